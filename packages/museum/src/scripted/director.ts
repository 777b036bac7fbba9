/**
 * The events of a script, on a cluster of Multi-Paxos in which node 1 leads. Nobody times out by itself, and the messages that
 * roles send at regular intervals are lost. So a run has only what its script asks for.
 */
import { addressOf, nodeOf, roleOf, type Address } from "@synod/protocol";
import type * as multi from "@synod/protocol/multi";
import {
  MultiPlay,
  type MultiSettings,
  type Sent,
  type Ticket,
  type Trace,
  type TracedMessage,
} from "@synod/stage/internal";

/** Longer than any script, in units of time. */
const never = 1000;
const timing: multi.Timing = { heartbeatTicks: 40, electionTicks: never, retryTicks: never, catchUpTicks: never };
const routine = /^(Heartbeat|Probe|CatchUp)$/;

const proposer = (node: number): Address => addressOf("proposer", node);

export interface Delivery {
  /** The acceptors that the proposer reaches from now on. Without it, they stay the same; at first they are all. */
  readonly to?: readonly number[];
  /** Messages of this kind are lost during the event. */
  readonly lost?: multi.Message["kind"];
  /** Messages of this kind stay on their way, until `deliverLate`. */
  readonly late?: multi.Message["kind"];
  /** Whether heartbeats reach the acceptors during the event, as they do for a read. */
  readonly hasHeartbeats?: boolean;
  /** When the next event begins; by default when all has come to rest. */
  readonly units?: number;
}

export class Director {
  readonly #play: MultiPlay;
  readonly #unitsToRest: number;
  readonly #learnersCount: boolean;
  readonly #reached = new Map<Address, readonly number[]>();
  /** The times at which heartbeats were let through. */
  readonly #heartbeats = new Set<number>();
  #delivery: Delivery = {};
  #lastWrite: Ticket | undefined;

  constructor(settings: MultiSettings) {
    this.#play = new MultiPlay({ ...settings, timing: { ...timing, ...settings.timing } });
    this.#unitsToRest = 10 + 2 * (settings.syncUnits ?? 0);
    this.#learnersCount = settings.learning === "every";
    this.#play.prologue(2);
    // A read waits for the answers to earlier heartbeats, so the script begins just after these.
    this.#play.stage.run(20);
    this.#play.raiseCurtain();
    this.#play.stage.lose((sent) => this.#isLost(sent));
    this.#play.stage.slow((from, to, { kind }) => (from === to ? 0 : kind === this.#delivery.late ? never : 1));
  }

  /** A client asks the proposer of a node to add a line to the journal. */
  write(client: number, line: string, node: number, delivery?: Delivery): void {
    this.#lastWrite = this.#play.request(client, line, node);
    this.#run(node, delivery);
  }

  /** The client of the last write repeats it. */
  writeAgain(node: number): void {
    if (this.#lastWrite === undefined) throw new Error("no client has written yet");
    this.#play.retry(this.#lastWrite, node);
    this.#run();
  }

  read(client: number, node: number, delivery?: Delivery): void {
    this.#play.read(client, node);
    this.#run(node, { ...delivery, hasHeartbeats: true });
  }

  /** A proposer begins phase 1, as it does when it misses the leader. */
  lead(node: number, delivery?: Delivery): void {
    this.#play.stage.note(`proposer ${node} hears no leader, and tries to lead`);
    this.handOver(node, node, delivery);
  }

  handOver(leader: number, successor: number, delivery?: Delivery): void {
    const { stage } = this.#play;
    const ballot = Math.max(1, Number(stage.role(proposer(leader)).status().ballot));
    stage.post(proposer(leader), proposer(successor), { kind: "TakeOver", ballot });
    this.#run(successor, delivery);
  }

  restart(role: "proposer" | "acceptor", node: number): void {
    const { stage } = this.#play;
    stage.crash(addressOf(role, node));
    stage.run(stage.now);
    stage.restart(addressOf(role, node));
    stage.run(stage.now);
  }

  cutOff(...nodes: readonly number[]): void {
    const { stage } = this.#play;
    stage.split(nodes);
    stage.note(`${nodes.length === 1 ? `node ${nodes[0]} is` : `nodes ${nodes.join(" and ")} are`} cut off`);
    stage.run(stage.now);
  }

  deliverLate(): void {
    const { stage } = this.#play;
    for (const [index, { kind, from, arrives = 0 }] of stage.messages.entries()) {
      if (arrives < never) continue;
      stage.note(`the late ${kind} of ${from} arrives`);
      stage.decide(index, "deliver");
    }
    this.#run();
  }

  duplicateLastVote(): void {
    const { stage } = this.#play;
    const last = stage.messages.findLastIndex(({ kind }) => kind === "Accepted");
    stage.note("the network delivers that vote a second time");
    stage.decide(last, "duplicate");
    this.#run();
  }

  trace(scenario: string): Trace {
    const { messages, notes } = this.#play.stage;
    return { protocol: "multi", scenario, messages, notes, outcome: this.#play.outcome("") };
  }

  /** Whether a message is part of the story. The others are lost routine, make a proposer begin, or repeat slot 1. */
  isShown({ at, from, to, kind, slot }: TracedMessage): boolean {
    // Only learners that count the votes need their values.
    if (kind === "AcceptedValue") return this.#learnersCount;
    if (routine.test(kind)) return kind === "Heartbeat" && this.#heartbeats.has(at) && to.startsWith("acceptor");
    return from !== to && !(kind === "Learned" && slot === 1);
  }

  #isLost({ at, from, to, message: { kind } }: Sent<multi.Message>): boolean {
    const isToAcceptor = roleOf(to) === "acceptor";
    if (kind === "Heartbeat" && isToAcceptor && this.#delivery.hasHeartbeats === true) this.#heartbeats.add(at);
    else if (routine.test(kind) || (kind === "AcceptedValue" && !this.#learnersCount)) return true;
    return kind === this.#delivery.lost || (isToAcceptor && this.#reached.get(from)?.includes(nodeOf(to)) === false);
  }

  #run(node = 0, delivery: Delivery = {}): void {
    const { stage } = this.#play;
    if (delivery.to !== undefined) this.#reached.set(proposer(node), delivery.to);
    this.#delivery = delivery;
    stage.run(stage.now + (delivery.units ?? this.#unitsToRest) - 1);
    this.#delivery = {};
  }
}
