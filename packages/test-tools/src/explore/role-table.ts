/**
 * Tabulates the behaviour of a role. The production code of the role runs once for each of its states and each input;
 * after that, a search only looks up the result.
 */
import { createHash } from "node:crypto";
import { newOutput, showAddress, type Output, type RoleMachine } from "@synod/protocol";
import type { Learned, Posted, SmallCluster, SmallRole } from "@synod/museum/internal";
import type { Messages } from "./messages.ts";
import type { StateReader } from "./state-text.ts";

/**
 * An input of a role. Even numbers stand for a restart, a tick, or a message. The following odd number stands for the
 * same input, but from then on the disk loses what the role writes, until the role restarts.
 */
export type Input = number;

export const restart: Input = 0;
export const tick: Input = 2;

export function inputOf(message: number): Input {
  return 2 * message + 4;
}

/** The number of the message in an input; negative if the input is not a message. */
export function messageOf(input: Input): number {
  return (input - 4) >> 1;
}

export function withoutDisk(input: Input): Input {
  return input | 1;
}

export interface Effect {
  /** The next state. */
  readonly next: number;
  /** The number of the set of messages that the role sends. */
  readonly sent: number;
  readonly learned: readonly Learned[];
  /** Whether the role has written to its disk. */
  readonly hasWritten: boolean;
  /** The reason why the role has stopped for good: a rule on which it relies was broken. */
  readonly failure?: string;
}

/** How a role reached a state. */
interface Life<Entry> {
  /** The previous state; undefined when the role has just started. */
  readonly before: number | undefined;
  readonly input: Input;
  /** The contents of its disk. */
  readonly disk: readonly Entry[];
  /** Whether the disk loses new data until the role restarts. */
  readonly isDiskLost: boolean;
}

type Role<Message, Entry extends Message, Delivery> = RoleMachine<Message, Entry, Delivery>;

export class RoleTable<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly role: SmallRole<Message, Entry, Delivery>;
  readonly #cluster: SmallCluster<Message, Entry, Delivery>;
  readonly #reader: StateReader;
  readonly #messages: Messages<Message>;
  readonly #lives: Life<Entry>[] = [];
  readonly #states = new Map<string, number>();
  /** By what is on a disk: what a role holds that starts with it, as a digest. */
  readonly #restarted = new Map<string, string>();
  /** For each state, the effects by input; undefined for a step beyond the limits. */
  readonly #effects: Map<Input, Effect | undefined>[] = [];

  constructor(
    role: SmallRole<Message, Entry, Delivery>,
    cluster: SmallCluster<Message, Entry, Delivery>,
    messages: Messages<Message>,
    reader: StateReader,
  ) {
    this.role = role;
    this.#cluster = cluster;
    this.#messages = messages;
    this.#reader = reader;
    reader.compare(role.create(), role.create());
    this.start([]);
  }

  /** The number of known states of the role. */
  get size(): number {
    return this.#lives.length;
  }

  get crashes(): boolean {
    return this.#cluster.crashes;
  }

  /** Whether the disk loses new data until the role restarts. */
  isDiskLost(state: number): boolean {
    return this.#life(state).isDiskLost;
  }

  /** The state of a role that starts with this disk. */
  start(disk: readonly Entry[]): number {
    return this.#enter(this.#started(disk), { before: undefined, input: restart, disk, isDiskLost: false });
  }

  effect(state: number, input: Input): Effect | undefined {
    const effects = this.#effects[state];
    if (effects === undefined) throw new RangeError(`there is no state ${state}`);
    if (!effects.has(input)) effects.set(input, this.#run(state, input));
    return effects.get(input);
  }

  /** The state that corresponds to this one after roles have exchanged their names. */
  renamed(state: number, renameMessage: (message: number) => number, target: this): number {
    const { before, input, disk, isDiskLost } = this.#life(state);
    if (before === undefined) return target.start(disk);
    const message = messageOf(input);
    const renamed = message < 0 ? input : inputOf(renameMessage(message)) | Number(isDiskLost);
    const effect = target.effect(this.renamed(before, renameMessage, target), renamed);
    if (effect === undefined) throw new Error("roles that should be equivalent behave differently");
    return effect.next;
  }

  /**
   * The effect of an input in the opening. The next state is a new one, which is not compared with others: fields that make no
   * difference afterwards may do so here.
   */
  open(state: number, input: Input): Effect | undefined {
    return this.#run(state, input, (_role, life) => this.#add(life));
  }

  #run(state: number, input: Input, enter = this.#enter): Effect | undefined {
    const { disk } = this.#life(state);
    if (input === restart) {
      return { next: this.start(disk), sent: this.#messages.setOf([]), learned: [], hasWritten: false };
    }
    const role = this.#rebuild(state);
    const out = newOutput<Message, Entry, Delivery>();
    const isDiskLost = (input & 1) === 1;
    const { address } = this.role;
    try {
      this.#take(role, input, out);
    } catch (failure) {
      const message = failure instanceof Error ? failure.message : String(failure);
      return { next: state, sent: 0, learned: [], hasWritten: false, failure: message };
    }
    const { allows, bounds } = this.#cluster;
    const learned = out.deliver.flatMap((delivery) => this.#cluster.learnedIn(delivery) ?? []);
    // With a known bug, a learner could learn one slot after the other without end.
    if (learned.some(({ slot }) => slot > (bounds["slots"] ?? Infinity))) return undefined;
    const posted = [...out.send, ...(isDiskLost ? [] : out.sendAfterPersist)];
    if (![...posted.map(({ message }) => message), ...out.persist].every((message) => allows(message)))
      return undefined;
    const kept = isDiskLost || out.persist.length === 0 ? disk : [...disk, ...out.persist];
    return {
      next: enter(role, { before: state, input, disk: kept, isDiskLost }),
      sent: this.#messages.setOf(
        posted
          .map(({ to, message }) => ({ from: address, to, message }))
          .filter((each) => this.#matters(each))
          .map((each) => this.#messages.numberOf(each)),
      ),
      learned,
      hasWritten: out.persist.length > 0,
    };
  }

  /** Whether a role receives the message, or a rule depends on it. */
  #matters(posted: Posted<Message>): boolean {
    const { roles, isLost, votesIn } = this.#cluster;
    if (this.role.part === "learns") return false;
    const receiver = isLost(posted) ? undefined : roles.find(({ address }) => address === posted.to);
    if (this.role.part === "answers" && receiver?.part === "answers") {
      const [from, to] = [posted.from, posted.to].map(showAddress);
      throw new Error(`${from} and ${to} only answer, and one sends the other a ${posted.message.kind}`);
    }
    return receiver !== undefined || votesIn(posted).length > 0;
  }

  /** One turn of the driver, with one message or tick. */
  #take(role: Role<Message, Entry, Delivery>, input: Input, out: Output<Message, Entry, Delivery>): void {
    if ((input | 1) === (tick | 1)) role.tick(out);
    else {
      const { from, message } = this.#messages.at(messageOf(input));
      role.step(from, message, out);
    }
    role.flush(out);
  }

  /** Creates a role in this state: starts it again, and repeats its inputs since then. */
  #rebuild(state: number): Role<Message, Entry, Delivery> {
    const inputs: Input[] = [];
    let life = this.#life(state);
    for (; life.before !== undefined; life = this.#life(life.before)) inputs.push(life.input);
    const role = this.#started(life.disk);
    for (const input of inputs.reverse()) this.#take(role, input, newOutput());
    return role;
  }

  #started(disk: readonly Entry[]): Role<Message, Entry, Delivery> {
    const role = this.role.create();
    for (const entry of disk) role.restore(entry);
    return role;
  }

  /** A state is identified by the fields of the role, and by the fields that it would have after a restart. */
  readonly #enter = (role: Role<Message, Entry, Delivery>, life: Life<Entry>): number => {
    const disk = JSON.stringify(life.disk);
    let restarted = this.#restarted.get(disk);
    if (restarted === undefined) this.#restarted.set(disk, (restarted = this.#digest(this.#started(life.disk))));
    const key = `${this.#digest(role)}${restarted}${life.isDiskLost}`;
    const known = this.#states.get(key);
    if (known !== undefined) return known;
    this.#states.set(key, this.#lives.length);
    return this.#add(life);
  };

  #add(life: Life<Entry>): number {
    this.#effects.push(new Map());
    return this.#lives.push(life) - 1;
  }

  #digest(role: Role<Message, Entry, Delivery>): string {
    return createHash("md5").update(this.#reader.textOf(role)).digest("base64");
  }

  #life(state: number): Life<Entry> {
    const life = this.#lives[state];
    if (life === undefined) throw new RangeError(`there is no state ${state}`);
    return life;
  }
}
