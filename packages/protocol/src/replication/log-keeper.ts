/**
 * Maintains the log of an acceptor: answers learners that are behind, fetches missing values from other nodes, and
 * drops values that a durable snapshot covers.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import type { Bounds, Timing } from "../limits.ts";
import type { Envelope } from "../output.ts";
import { isLargePage, lastSlot } from "./acceptor-log.ts";
import { mostPatience } from "./catching-up.ts";
import type { CatchUp, Chosen, Slot, Trim } from "../log-messages.ts";

/**
 * The size of a page for the learner of the same node. Asking again costs it no round trip, and while it applies a page, an acceptor
 * in its thread cannot vote.
 */
export const ownPageBytes = 128 * 1024;

/** The parts of the configuration that this class needs. */
export interface Keeping<T extends Trim = Trim> {
  /** The nodes that have an acceptor with a log and a learner with snapshots. */
  readonly nodes: readonly number[];
  /** Nodes whose acceptors may have values that this log lacks, including nodes that may be about to leave. */
  readonly sources: readonly number[];
  readonly timing: Timing;
  readonly limits: Bounds;
  /** Whether one of these nodes remains after any loss of nodes that the quorums tolerate. */
  readonly outlivesLosses: (nodes: readonly number[]) => boolean;
  /** Called when the log has dropped slots. */
  readonly forgot?: (trim: T) => void;
}

/** The log that is maintained. */
export interface KeptLog {
  /** The log has dropped all slots up to here. */
  readonly trimmedThrough: Slot;
  /** All slots up to here are known to be chosen, and the log contains, or contained, the chosen values. */
  readonly chosenThrough: Slot;
  /** Bytes of the stored values. */
  readonly sizeBytes: number;
  /** Chosen values from a slot on, as many as fit into an answer. */
  chosenFrom(from: Slot, maxBytes?: number): Chosen;
  /** Replaces accepted values by chosen ones. */
  keepChosen(message: Chosen): void;
  /** Drops all slots up to here. */
  forget(through: Slot): void;
}

/** The part of an output that this class fills. */
interface Output<T> {
  readonly send: { push(...envelopes: Envelope<CatchUp | Chosen>[]): unknown };
  readonly persist: { push(entry: Chosen | T): unknown };
  trimThrough: number;
}

/** @typeParam T the message by which a learner reports its durable snapshot */
export class LogKeeper<T extends Trim = Trim> {
  readonly #keeping: Keeping<T>;
  readonly #node: number;
  readonly #ownLearner: Address;
  readonly #log: KeptLog;
  /** The newest durable snapshot that each node's learner has reported, by node. */
  readonly #snapshots = new Map<number, T>();
  /** The number of ticks for which the log has lacked chosen values without making progress. */
  #stuckTicks = 0;
  #stuckAt: Slot = 0;
  /** After a large page, the next one is under way. For this many ticks no other node is asked, because it would send a copy. */
  #pageTicks = 0;
  /** All slots up to here are chosen, as reported by a leader. */
  #known: Slot = 0;
  /** The last node that was asked for missing values: its acceptor or, on this node, the learner. */
  #source: number;
  /** The slot of the newest durable snapshot that this node's own learner has reported. */
  #ownSnapshot: Slot = 0;
  /** The size of the log that this learner has asked for. */
  #neededBytes = 0;

  constructor(keeping: Keeping<T>, node: number, log: KeptLog) {
    this.#keeping = keeping;
    this.#node = node;
    this.#ownLearner = addressOf("learner", node);
    this.#log = log;
    this.#source = node;
  }

  /** @param known all slots up to here are chosen, as reported by a leader */
  tick(known: Slot, out: Output<T>): void {
    this.#known = known;
    this.#mend(out);
    const trim = this.#dueTrim;
    if (trim !== undefined) this.#forget(trim, out);
  }

  /**
   * Whether the log has all values that are known to be chosen, and can drop none. Then a tick changes nothing.
   *
   * @param known all slots up to here are chosen, as reported by a leader
   */
  isComplete(known: Slot): boolean {
    return known <= this.#log.chosenThrough && this.#dueTrim === undefined;
  }

  /** Passes ticks while the log is complete. */
  pass(known: Slot): void {
    this.#known = known;
    this.#source = this.#node;
    this.#pageTicks = 0;
    this.#advances();
  }

  catchUp(from: Address, { from: first }: CatchUp, out: Output<T>): void {
    const page = this.#log.chosenFrom(first, from === this.#ownLearner ? ownPageBytes : Infinity);
    out.send.push({ to: from, message: page });
    // A learner that asks for dropped slots will next ask the learner of this node for its snapshot, and may reach no
    // other one. An existing snapshot that covers `first` is enough. Making a new one would interrupt the transfer.
    if (first <= this.missingThrough) {
      out.send.push({ to: this.#ownLearner, message: { kind: "CatchUp", from: first } });
    }
  }

  /**
   * The learner of this node, or another acceptor, has sent values that this log lacks. They are stored, so that the
   * log is complete after the next restart.
   */
  repair(from: Address, message: Chosen, out: Output<T>): void {
    if (from !== this.#ownLearner && roleOf(from) !== "acceptor") return;
    if (message.from > this.#log.chosenThrough + 1 || lastSlot(message) <= this.#log.chosenThrough) return;
    out.persist.push(message);
    this.#log.keepChosen(message);
    this.#pageTicks = isLargePage(message) ? mostPatience * this.#keeping.timing.electionTicks : 0;
    // The sender has more values, so the next page is requested at once. One page per turn would be too slow for an
    // acceptor that lacks many.
    if (from !== this.#ownLearner && this.#log.chosenThrough < this.#known) {
      out.send.push({ to: from, message: { kind: "CatchUp", from: this.#log.chosenThrough + 1 } });
    }
  }

  /** The mains have these slots, so an auxiliary may drop them. */
  relieve(trim: T, out: Output<T>): void {
    this.#forget(trim, out);
  }

  /**
   * The last slot that this node may lack because its log has dropped it; 0 if it lacks none. If the log grew too long
   * before the own learner had a snapshot, only other nodes have these values. After a restart, this is unknown until
   * the own learner has reported its snapshot.
   */
  get missingThrough(): Slot {
    const { trimmedThrough } = this.#log;
    return trimmedThrough <= this.#ownSnapshot ? 0 : trimmedThrough;
  }

  /**
   * Whether this node may have been the only one that knew values which its log has dropped, and has lost them with its
   * learner's snapshot. In that case the acceptor must promise nothing. Otherwise a new leader would learn from it that
   * those slots are chosen, would not finish them, and no learner could ever get their values. The other nodes finish
   * these slots without this acceptor. When their leader reports that, the own learner makes a new snapshot.
   *
   * @param known all slots up to here are chosen, as reported by a leader
   */
  isForgetful(known: Slot, out: Pick<Output<T>, "send">): boolean {
    if (this.missingThrough <= known) return false;
    out.send.push({ to: this.#ownLearner, message: { kind: "CatchUp", from: this.missingThrough } });
    return true;
  }

  /**
   * A learner's snapshot is durable. The log keeps the values that its own learner still lacks, as long as there is
   * room.
   */
  trim(from: Address, trim: T, out: Output<T>): void {
    if (from === this.#ownLearner) {
      this.#ownSnapshot = Math.max(this.#ownSnapshot, trim.slot);
      this.#forget(trim, out);
    } else if (roleOf(from) === "learner") {
      const before = this.#snapshots.get(nodeOf(from));
      if (before === undefined || trim.slot > before.slot) this.#snapshots.set(nodeOf(from), trim);
    }
  }

  /** The learner of this node has a durable snapshot of this slot. The log stays, for other nodes that are behind. */
  restored(from: Address, slot: Slot): void {
    if (from === this.#ownLearner) this.#ownSnapshot = Math.max(this.#ownSnapshot, slot);
  }

  /** The learner of this node needs a log of up to this size, to restart without the snapshot of another node. */
  keep(from: Address, sizeBytes: number): void {
    if (from === this.#ownLearner) this.#neededBytes = sizeBytes;
  }

  /**
   * Asks the other acceptors, in turn, for values that a leader reports as chosen and that this log lacks, because the
   * acceptor missed the Accept or has one of an older ballot. Otherwise a single acceptor might be the only one with
   * such a value. If the others have dropped it after a snapshot, the learner of this node is asked last, and reports
   * its own snapshot.
   */
  #mend(out: Output<T>): void {
    const { chosenThrough } = this.#log;
    if (this.#known <= chosenThrough) return this.pass(this.#known);
    if (chosenThrough > this.#stuckAt) return this.#advances();
    this.#stuckTicks += 1;
    const { sources, timing } = this.#keeping;
    if (this.#stuckTicks < this.#pageTicks || this.#stuckTicks % timing.retryTicks !== 0) return;
    const asked = [...sources.filter((node) => node !== this.#node), this.#node];
    this.#source = asked[(asked.indexOf(this.#source) + 1) % asked.length] ?? this.#node;
    const to = this.#source === this.#node ? this.#ownLearner : addressOf("acceptor", this.#source);
    out.send.push({ to, message: { kind: "CatchUp", from: chosenThrough + 1 } });
  }

  #advances(): void {
    this.#stuckAt = this.#log.chosenThrough;
    this.#stuckTicks = 0;
  }

  /** The own learner may be down or behind, or may fail to write its snapshot. But the log must not grow for ever. */
  get #dueTrim(): T | undefined {
    if (this.#log.sizeBytes <= Math.max(this.#keeping.limits.logBytes, this.#neededBytes)) return undefined;
    const held = this.#heldElsewhere();
    return held !== undefined && held.slot > this.#log.trimmedThrough ? held : undefined;
  }

  /**
   * Everything up to the returned slot is in durable snapshots of other nodes, so many that one remains after every
   * tolerated failure.
   */
  #heldElsewhere(): T | undefined {
    const { nodes, outlivesLosses } = this.#keeping;
    // A former member may have disappeared, and its snapshot with it.
    for (const node of this.#snapshots.keys()) if (!nodes.includes(node)) this.#snapshots.delete(node);
    const newestFirst = [...this.#snapshots].sort(([, one], [, other]) => other.slot - one.slot);
    const holders: number[] = [];
    for (const [node, trim] of newestFirst) {
      holders.push(node);
      if (outlivesLosses(holders)) return trim;
    }
    return undefined;
  }

  #forget(trim: T, out: Output<T>): void {
    if (trim.slot <= this.#log.trimmedThrough) return;
    // The page that is under way may now be useless, and then nothing would ask for the next one.
    if (trim.slot > this.#log.chosenThrough) this.#pageTicks = 0;
    this.#log.forget(trim.slot);
    this.#keeping.forgot?.(trim);
    out.persist.push(trim);
    out.trimThrough = trim.slot;
  }
}
