/** Runs the rounds of peers in simulated time. Each question, answer and step happens at a moment of its own. */
import { addressOf } from "@synod/protocol";
import type { PeerStep } from "@synod/protocol/internal";
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import { Fingerprint, tickKind } from "../base/fingerprint.ts";
import type { Randomness } from "../base/randomness.ts";
import type { Course } from "../course.ts";
import type { RunOptions } from "../run/options.ts";
import { clusterOf, nameOf, type Answer } from "./machine.ts";
import { PeerWorld, type PeerParts } from "./peer-world.ts";

/** What a fault does while it lasts. */
export interface Disturbance {
  /** Whether a message between two machines is lost. */
  readonly cuts?: (from: number, to: number) => boolean;
  /** Whether the DNS leaves a machine out of the list of another one. */
  readonly hides?: (from: number, machine: number) => boolean;
  /** How much longer a machine takes for something, in microseconds. */
  readonly delays?: (machine: number) => number;
}

/** How long a real peer waits for an answer. */
const answerTime = 2000 * ms;
/** The shortest pause of a real peer. */
const pauseTime = 100 * ms;
/** The pause of a real peer that has nothing to do. */
const restTime = 10_000 * ms;
const meetingTime = 200 * ms;

export class TimedPeers {
  readonly world: PeerWorld;
  readonly disturbances = new Set<Disturbance>();
  readonly fingerprint = new Fingerprint();
  events = 0;
  readonly #course: Course;
  readonly #randomness: Randomness;
  readonly #options: RunOptions;
  /** The longest usual time of a message or a write. */
  readonly #latency: number;
  /** For each machine that is up, an object that stands for its process. */
  readonly #lives = new Map<number, { isWoken: boolean; isSettled: boolean; wake?: () => void }>();

  constructor(
    count: number,
    replaced: Partial<PeerParts>,
    course: Course,
    randomness: Randomness,
    options: RunOptions,
  ) {
    this.#course = course;
    this.#randomness = randomness;
    this.#options = options;
    this.#latency = randomness.pick([2, 30, 150, 400]) * ms;
    const reaches = (one: number, other: number): boolean => !this.#isCut(one, other) && !this.#isCut(other, one);
    this.world = new PeerWorld(count, { replaced, report: course.report, reaches });
  }

  /** Starts the process of a machine, in place of one that runs. */
  start(machine: number, settings: Parameters<PeerWorld["start"]>[1]): void {
    this.stop(machine);
    this.world.start(machine, settings);
    this.#lives.set(machine, { isWoken: false, isSettled: false });
    this.#options.lived?.(this.#course.clock.now, `server ${machine}`, "starts");
    if (this.world.at(machine).folder.disk !== undefined) this.#course.reached.count("restarts");
    this.#ask(machine);
    this.#meetOthers(machine);
  }

  stop(machine: number): void {
    if (this.#lives.delete(machine)) this.#options.lived?.(this.#course.clock.now, `server ${machine}`, "ends");
    this.world.stop(machine);
  }

  #ask(machine: number): void {
    const { clock } = this.#course;
    const life = this.#lives.get(machine);
    if (life === undefined) return;
    life.isWoken = false;
    const shown = this.world.at(machine).list.filter((each) => !this.#some(({ hides }) => hides?.(machine, each)));
    const answers = new Map<number, Answer>();
    let isOver = false;
    const decide = (): void => {
      if (isOver || this.#lives.get(machine) !== life) return;
      isOver = true;
      const silent = shown.filter((each) => !answers.has(each)).map(nameOf);
      const inOrder = shown.flatMap((each) => answers.get(each) ?? []);
      this.#carryOut(machine, this.world.decide(machine, inOrder, silent, clock.now / ms));
    };
    let open = shown.length;
    const hear = (other: number, answer: Answer | undefined): void => {
      if (answer !== undefined) answers.set(other, answer);
      if (--open === 0) decide();
    };
    for (const other of shown) {
      this.#send(machine, other, () => {
        const answer = this.#answer(other, machine, life.isSettled);
        this.#send(other, machine, () => hear(other, answer));
      });
    }
    clock.after(answerTime, decide);
  }

  /** Undefined if the machine is down, and so refuses the connection. */
  #answer(machine: number, asker: number, isSettled: boolean): Answer | undefined {
    const life = this.#lives.get(machine);
    const answer = this.world.answerOf(machine);
    if (life === undefined || answer === undefined) return undefined;
    if (!isSettled) {
      life.isWoken = true;
      life.wake?.();
    }
    const { token, node = 0, proposal = [], view } = answer;
    const state = { kind: "State", token, node, proposal: clusterOf(proposal), members: view?.members.join("+") ?? "" };
    if (asker !== machine) this.#show(machine, asker, state);
    return answer;
  }

  #carryOut(machine: number, step: PeerStep): void {
    const { world } = this;
    const { clock, reached } = this.#course;
    const life = this.#lives.get(machine);
    if (life === undefined) return;
    const next = (): void => this.#later(machine, pauseTime, () => this.#ask(machine));
    const soon = (act: () => void): void => this.#later(machine, this.#timeOf(machine), act);
    const newNode = (founders: Parameters<PeerWorld["newNode"]>[1], node: number): void => {
      this.#show(machine, machine, { kind: "NewNode", node, cluster: clusterOf(founders) });
      reached.count(step.kind === "found" ? "founders" : "claims");
      world.newNode(machine, founders, node);
      next();
    };
    life.isSettled = step.kind === "rest";
    switch (step.kind) {
      case "rest": {
        const wake = (): void => {
          if (life.wake !== wake) return;
          delete life.wake;
          next();
        };
        life.wake = wake;
        return life.isWoken ? wake() : this.#later(machine, restTime, wake);
      }
      case "wait":
        return next();
      case "retire":
        reached.count("retired-nodes");
        return next();
      case "found":
        if (world.at(machine).process?.memory.proposed === undefined) reached.count("late-founders");
        return soon(() => newNode(step.founders, step.node));
      // A request to the log may be chosen after its peer has crashed.
      case "claim":
        return clock.after(this.#timeOf(machine), () => {
          const node = world.claim(machine, step);
          if (this.#lives.get(machine) === life) soon(node === undefined ? next : () => newNode(step.founders, node));
        });
      case "change": {
        const { add, remove } = step;
        const cluster = world.at(machine).folder.disk?.cluster ?? "";
        this.#show(machine, machine, { kind: "Change", add, remove });
        return clock.after(this.#timeOf(machine), () => {
          if (world.change(machine, cluster, add, remove))
            reached.count(add === 0 ? "members-removed" : remove === 0 ? "members-added" : "members-replaced");
          if (this.#lives.get(machine) === life) next();
        });
      }
    }
  }

  #meetOthers(machine: number): void {
    this.#later(machine, this.#randomness.integer(1, 2 * meetingTime), () => {
      this.world.meet(machine, this.#randomness.pick(this.world.numbers));
      this.#meetOthers(machine);
    });
  }

  /** Acts after a time, unless the process has ended by then. */
  #later(machine: number, microseconds: number, act: () => void): void {
    const life = this.#lives.get(machine);
    this.#course.clock.after(microseconds, () => {
      if (this.#lives.get(machine) !== life) return;
      this.#count(machine);
      act();
    });
  }

  #send(from: number, to: number, arrive: () => void): void {
    if (this.#isCut(from, to)) return;
    this.#course.clock.after(this.#timeOf(from), () => {
      this.#count(to);
      arrive();
    });
  }

  #count(machine: number): void {
    this.events += 1;
    this.fingerprint.add(tickKind, this.#course.clock.now, machine);
  }

  #show<Message extends { readonly kind: string }>(from: number, to: number, message: Message): void {
    this.#options.sent?.(this.#course.clock.now, addressOf("server", from), addressOf("server", to), message);
  }

  #timeOf(machine: number): number {
    let time = this.#randomness.integer(1, this.#latency);
    for (const { delays } of this.disturbances) time += delays?.(machine) ?? 0;
    return time;
  }

  #isCut(from: number, to: number): boolean {
    return from !== to && this.#some(({ cuts }) => cuts?.(from, to));
  }

  #some(holds: (disturbance: Disturbance) => boolean | undefined): boolean {
    for (const disturbance of this.disturbances) if (holds(disturbance) === true) return true;
    return false;
  }
}
