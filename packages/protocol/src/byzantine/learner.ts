/**
 * The learner of Byzantine Paxos. It finds out which values are chosen, and delivers each slot once, in order.
 *
 * It learns a value in one of three ways: from the votes of a quorum, with the value from its own node's acceptor; from
 * the logs of f + 1 acceptors; or from equal snapshots of f + 1 learners.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import { keyOf } from "../digest.ts";
import { needsSnapshot } from "../equal-snapshots.ts";
import { keptBytes } from "../kept-bytes.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import { isLargePage } from "../replication/acceptor-log.ts";
import type { ReplicatedLearner } from "../replication/delivery.ts";
import { LearnerWithoutLog } from "../replication/learner-without-log.ts";
import { SnapshotFetch } from "../replication/snapshot-fetch.ts";
import type { Value } from "../value.ts";
import { Believing } from "./believing.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import type { Accepted, AcceptedValue, CatchUp, Chosen, Entry, FetchSnapshot } from "./messages.ts";
import type { Message, Slot, SnapshotPart } from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { believedBy } from "./quorums.ts";
import { Tally } from "./tally.ts";

/** A learner that has asked this often for the first part of a snapshot probably finds no equal ones. */
const maxAttempts = 8;
/** After a large page of values, the next one may take this many election times. Asking earlier would cause copies that delay it. */
const pageElections = 4;
/** If the own acceptor leaves this many questions unanswered, it is probably down. */
const maxUnanswered = 10;

export class Learner
  extends LearnerWithoutLog
  implements RoleMachine<Message, Entry, Delivery>, ReplicatedLearner<Message, Entry, Delivery>
{
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #self: Address;
  readonly #ownAcceptor: Address;
  readonly #acceptors: readonly Address[];
  readonly #tally: Tally;
  /** The last vote of this node's acceptor in each slot. */
  readonly #values = new Map<Slot, { readonly key: string; readonly digest: Uint8Array; readonly value: Value }>();
  readonly #told: Believing;
  /** Digests of recently delivered values, by slot, because this node's acceptor may ask again. */
  readonly #delivered = new Map<Slot, Uint8Array>();
  /** All slots up to this one have been delivered. */
  #through: Slot = 0;
  /** The slot up to which this node's acceptor has been informed. */
  #toldThrough: Slot = 0;
  /** All slots up to this one are chosen, as far as some honest node knows. */
  #known: Slot = 0;
  /** The slot of the host's newest durable snapshot. */
  #snapshot: Slot = 0;
  /** After a start, the log of this node's acceptor may contain values that no message has mentioned yet. */
  #starting = true;
  /** The number of questions since the own acceptor last answered. */
  #unanswered = 0;
  /** Negative while a large page is expected. */
  #stuckTicks = 0;
  #fetch: SnapshotFetch | undefined;
  /** Ticks since another learner last caused a snapshot. */
  #servedTicks = 0;
  /** How often each other learner has asked for the first part of the present snapshot, and for no later one. */
  readonly #attempts = new Map<Address, number>();

  constructor(configuration: Configuration, node: number) {
    super();
    const { quorums, nodes } = configuration;
    this.#configuration = configuration;
    this.#node = node;
    this.#self = addressOf("learner", node);
    this.#ownAcceptor = addressOf("acceptor", node);
    this.#acceptors = nodes.map((each) => addressOf("acceptor", each));
    this.#tally = new Tally(quorums.quorum, believedBy(quorums));
    this.#told = new Believing(quorums, node);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, this.#self, from, message)) return;
    switch (message.kind) {
      case "Accepted":
        return this.#accepted(nodeOf(from), message, out);
      case "AcceptedValue":
        return this.#acceptedValue(message, out);
      case "Known":
        this.#known = Math.max(this.#known, message.slot);
        return;
      case "Chosen":
        return this.#chosen(from, message, out);
      case "CatchUp":
        return this.#remind(from, message, out);
      case "FetchSnapshot":
        return this.#serve(from, message, out);
      case "SnapshotPart":
        return this.#part(from, message, out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#servedTicks += 1;
    if (this.#fetch !== undefined) {
      if (!this.#fetch.tick(out)) this.#fetch = undefined;
      return;
    }
    const isBehind = this.#starting || Math.max(this.#known, this.#tally.reached) > this.#through;
    if (!isBehind) {
      this.#stuckTicks = 0;
      return;
    }
    this.#stuckTicks += 1;
    if (this.#stuckTicks <= 0) return;
    const { catchUpTicks, retryTicks } = this.#configuration.timing;
    // Asks soon after it got stuck, and then repeats the question at the usual interval.
    if (this.#stuckTicks === catchUpTicks || this.#stuckTicks % retryTicks === 0) this.#ask(out);
  }

  /** Informs this node's acceptor of the values that were delivered since the last time. */
  flush(out: Output): void {
    if (this.#toldThrough >= this.#through) return;
    this.#tellLearned(this.#toldThrough + 1, out);
    this.#toldThrough = this.#through;
  }

  status(): RoleStatus {
    return {
      delivered: this.#through,
      known: this.#known,
      slotsHeld: this.#tally.size,
      fetchedBytes: this.#fetch?.fetchedBytes ?? 0,
    };
  }

  /** The host's state machine contains everything up to `slot`, from its own snapshot or from those of other nodes. */
  installed(slot: Slot, out: Output): void {
    this.#fetch = undefined;
    if (slot > this.#through) {
      this.#through = slot;
      this.#toldThrough = Math.max(this.#toldThrough, slot);
      this.#forget(slot);
    }
    this.#advance(out);
  }

  /** The fetched bytes are not a valid snapshot, so the learner fetches it again. */
  refused(): void {
    this.#fetch = undefined;
  }

  /** The host has a durable snapshot of everything up to `slot`, so the log before it may be dropped. */
  snapshotted(slot: Slot, out: Output): void {
    this.#snapshot = Math.max(this.#snapshot, slot);
    this.#attempts.clear();
    for (const to of this.#acceptors) out.send.push({ to, message: { kind: "Trim", slot } });
  }

  #accepted(acceptor: number, message: Accepted, out: Output): void {
    const { slot } = message;
    if (slot <= this.#through || slot > this.#through + this.#configuration.limits.learnerSlots) return;
    this.#tally.add(acceptor, message);
    this.#advance(out);
  }

  #acceptedValue({ slot, digest, value }: AcceptedValue, out: Output): void {
    if (slot <= this.#through) return this.#tellAgain(slot, out);
    if (slot > this.#through + this.#configuration.limits.learnerSlots) return;
    this.#values.set(slot, { key: keyOf(digest), digest, value });
    this.#advance(out);
  }

  #advance(out: Output): void {
    for (;;) {
      const slot = this.#through + 1;
      const held = this.#values.get(slot);
      if (held === undefined || this.#tally.chosen(slot) !== held.key) return;
      this.#deliver(slot, held.value, held.digest, out);
    }
  }

  #deliver(slot: Slot, value: Value, digest: Uint8Array, out: Output): void {
    this.#through = slot;
    this.#stuckTicks = 0;
    this.#forget(slot);
    this.#delivered.set(slot, keptBytes(digest));
    this.#delivered.delete(slot - this.#configuration.limits.learnerSlots);
    out.deliver.push({ kind: "chosen", slot, value });
    if (needsSnapshot(slot, value)) out.deliver.push({ kind: "snapshot" });
  }

  #forget(through: Slot): void {
    this.#tally.forget(through);
    for (const slot of this.#values.keys()) if (slot <= through) this.#values.delete(slot);
  }

  /**
   * Asks all acceptors at once, because f + 1 must give the same answer. After a start, the own acceptor is enough if
   * it answers and has all values.
   */
  #ask(out: Output): void {
    this.#told.clear();
    const message: CatchUp = { kind: "CatchUp", from: this.#through + 1 };
    this.#unanswered += 1;
    const isOwnEnough = this.#starting && this.#unanswered <= maxUnanswered;
    for (const to of isOwnEnough ? [this.#ownAcceptor] : this.#acceptors) out.send.push({ to, message });
  }

  #chosen(from: Address, message: Chosen, out: Output): void {
    if (roleOf(from) !== "acceptor") return;
    const isLarge = isLargePage(message);
    if (from === this.#ownAcceptor) {
      this.#unanswered = 0;
      this.#starting &&= isLarge;
    }
    const before = this.#through;
    // An acceptor can use a repair only if it knows every earlier slot, so values learned from votes go first.
    this.flush(out);
    this.#told.add(nodeOf(from), message);
    for (;;) {
      const slot = this.#through + 1;
      const told = this.#told.valueOf(slot);
      if (told === undefined) break;
      const value = keptBytes(told);
      this.#deliver(slot, value, this.#configuration.digest(value), out);
      // Forwards the values to this node's acceptor, which ignores those that it has.
      if (from !== this.#ownAcceptor) {
        out.send.push({
          to: this.#ownAcceptor,
          message: { kind: "Chosen", from: slot, values: [{ value }], trimmedThrough: 0 },
        });
      }
    }
    this.#advance(out);
    if (this.#through > before && (this.#starting || this.#known > this.#through)) {
      this.#ask(out);
      if (isLarge) this.#stuckTicks = -pageElections * this.#configuration.timing.electionTicks;
    } else if (this.#told.isTrimmed(this.#through + 1)) this.#fetchSnapshot(out);
  }

  #fetchSnapshot(out: Output): void {
    if (this.#fetch !== undefined) return;
    const { timing, quorums, nodes } = this.#configuration;
    const others = nodes.filter((node) => node !== this.#node);
    this.#fetch = new SnapshotFetch(timing, believedBy(quorums), others);
    this.#fetch.ask(out);
  }

  /** This node's acceptor asks because it missed a message, or because its log lacks slots that a snapshot covers. */
  #remind(from: Address, { from: first }: CatchUp, out: Output): void {
    if (from !== this.#ownAcceptor) return;
    if (this.#snapshot >= first) {
      out.send.push({ to: from, message: { kind: "Trim", slot: this.#snapshot } });
    } else this.#tellLearned(first, out);
  }

  /**
   * This node's acceptor votes for a slot that has been learned, so it may have missed the message. One slot is enough:
   * it then asks for the rest. If all acceptors have missed it and the window is full, no other message would tell
   * them, and no further slot could be chosen.
   */
  #tellAgain(slot: Slot, out: Output): void {
    const digest = this.#delivered.get(slot);
    if (digest === undefined) return;
    out.send.push({ to: this.#ownAcceptor, message: { kind: "Learned", from: slot, values: [{ digest }] } });
  }

  #tellLearned(first: Slot, out: Output): void {
    const values: { readonly digest: Uint8Array }[] = [];
    for (let slot = first; slot <= this.#through; slot++) {
      const digest = this.#delivered.get(slot);
      if (digest === undefined) break;
      values.push({ digest });
    }
    if (values.length > 0) out.send.push({ to: this.#ownAcceptor, message: { kind: "Learned", from: first, values } });
  }

  /**
   * Sends a part of a snapshot. If no new values are chosen, snapshots that nodes make on request are equal. But they replace the
   * one that is being fetched, so they are made only if the fetch fails to begin.
   */
  #serve(to: Address, { slot, offset }: FetchSnapshot, out: Output): void {
    const attempts = slot === 0 ? (this.#attempts.get(to) ?? 0) + 1 : 0;
    this.#attempts.set(to, attempts);
    if (attempts >= maxAttempts && this.#servedTicks >= 4 * this.#configuration.timing.electionTicks) {
      this.#servedTicks = 0;
      out.deliver.push({ kind: "snapshot" });
    }
    out.deliver.push({ kind: "serve", to, slot, offset });
  }

  #part(from: Address, part: SnapshotPart, out: Output): void {
    const believed = this.#fetch?.part(from, part, this.#through, out);
    if (believed === undefined) return;
    const { slot, offset, sizeBytes, bytes } = believed;
    out.deliver.push({ kind: "part", slot, offset, sizeBytes, bytes });
  }
}
