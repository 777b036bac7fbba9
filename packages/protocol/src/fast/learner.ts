/**
 * The learner of Fast Paxos. It counts the votes of all acceptors, and delivers chosen values in slot order, each slot
 * once. A value is chosen when a quorum of its ballot has voted for it; a fast ballot needs a fast quorum.
 *
 * It reports learned values to the acceptor of its node, because an acceptor cannot know whether the value that it
 * voted for was chosen.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import { lastSlot } from "../replication/acceptor-log.ts";
import { CatchingUp } from "../replication/catching-up.ts";
import type { ReplicatedLearner } from "../replication/delivery.ts";
import { LearnerWithoutLog } from "../replication/learner-without-log.ts";
import { noOp, type Value } from "../value.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { LearnedSlots } from "./learned-slots.ts";
import type { Accepted, CatchUp, Chosen, Entry, FetchSnapshot, Message } from "./messages.ts";
import type { Slot } from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { Recounts } from "./recounts.ts";
import { Tally } from "./tally.ts";

export class Learner
  extends LearnerWithoutLog
  implements RoleMachine<Message, Entry, Delivery>, ReplicatedLearner<Message, Entry, Delivery>
{
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #ownAcceptor: Address;
  readonly #tallies = new Map<Slot, Tally>();
  readonly #catchingUp: CatchingUp;
  /** All slots up to this one have been delivered. */
  #delivered: Slot = 0;
  /** All slots up to this one are chosen, as far as any role knows. */
  #known: Slot = 0;
  /** The slot of the host's newest durable snapshot. */
  #snapshot: Slot = 0;
  /** Values that were learned from votes, to be reported to this node's acceptor. */
  readonly #learned: LearnedSlots;
  readonly #recounts: Recounts;

  constructor(configuration: Configuration, node: number) {
    super();
    this.#configuration = configuration;
    this.#node = node;
    this.#ownAcceptor = addressOf("acceptor", node);
    this.#catchingUp = new CatchingUp(configuration, node);
    this.#learned = new LearnedSlots(configuration.limits.learnerSlots);
    this.#recounts = new Recounts(configuration.quorums, node, configuration.limits.learnerSlots);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Accepted":
        return this.#vote(nodeOf(from), message, out);
      case "Heartbeat":
        this.#known = Math.max(this.#known, message.commitPoint);
        return;
      case "Chosen":
        return this.#chosen(from, message, out);
      case "CatchUp":
        return this.#remind(from, message, out);
      case "FetchSnapshot":
        return this.#serve(from, message, out);
      case "SnapshotPart":
        return this.#catchingUp.part(from, message, this.#delivered, out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#catchingUp.tick(this.#delivered, this.#known, out);
  }

  flush(out: Output): void {
    this.#tellAcceptor(out);
  }

  status(): RoleStatus {
    return {
      delivered: this.#delivered,
      known: this.#known,
      slotsHeld: this.#tallies.size,
      ...this.#catchingUp.status(),
    };
  }

  installed(slot: Slot, out: Output): void {
    this.#catchingUp.finished();
    if (slot > this.#delivered) {
      this.#delivered = slot;
      this.#known = Math.max(this.#known, slot);
      for (const held of this.#tallies.keys()) if (held <= slot) this.#tallies.delete(held);
    }
    this.#advance(out);
  }

  refused(): void {
    this.#catchingUp.finished();
  }

  snapshotted(slot: Slot, out: Output): void {
    this.#snapshot = Math.max(this.#snapshot, slot);
    for (const node of this.#configuration.nodes) {
      out.send.push({ to: addressOf("acceptor", node), message: { kind: "Trim", slot } });
    }
  }

  #vote(acceptor: number, { ballot, slot, chosenThrough, value }: Accepted, out: Output): void {
    this.#known = Math.max(this.#known, chosenThrough);
    if (acceptor === this.#node) {
      this.#learned.isKnown(chosenThrough);
      this.#recounts.isKnown(chosenThrough);
    }
    if (slot <= this.#delivered) return this.#recount(acceptor, ballot, slot, value, out);
    if (slot > this.#delivered + this.#configuration.limits.learnerSlots) return;
    let tally = this.#tallies.get(slot);
    if (tally === undefined) {
      tally = new Tally(this.#configuration.quorums);
      this.#tallies.set(slot, tally);
    }
    if (!tally.add(acceptor, ballot, value) || tally.chosen === undefined) return;
    this.#known = Math.max(this.#known, slot);
    this.#advance(out);
  }

  /**
   * Counts votes for a slot that was already delivered. This is not necessary if the learner still has the value and
   * can report it to the acceptor.
   */
  #recount(acceptor: number, ballot: Ballot, slot: Slot, value: Value, out: Output): void {
    if (this.#learned.has(slot)) return;
    const message = this.#recounts.vote(acceptor, ballot, slot, value);
    if (message !== undefined) out.send.push({ to: this.#ownAcceptor, message });
  }

  #advance(out: Output): void {
    for (;;) {
      const slot = this.#delivered + 1;
      const tally = this.#tallies.get(slot);
      const value = tally?.chosen;
      if (tally === undefined || value === undefined) return;
      const isHeld = tally.hasVotedFor(this.#node, value);
      this.#learned.add(slot, { isHeld, value: isHeld ? noOp : value });
      this.#deliver(slot, value, out);
    }
  }

  #deliver(slot: Slot, value: Value, out: Output): void {
    this.#tallies.delete(slot);
    this.#delivered = slot;
    if (slot > this.#known) this.#known = slot;
    out.deliver.push({ kind: "chosen", slot, value });
  }

  #tellAcceptor(out: Output): void {
    const message = this.#learned.takeUntold();
    if (message !== undefined) out.send.push({ to: this.#ownAcceptor, message });
  }

  /**
   * The log of an acceptor contains later values. Values from another node's acceptor are also forwarded to the
   * acceptor of this node.
   */
  #chosen(from: Address, message: Chosen, out: Output): void {
    const before = this.#delivered;
    for (const [index, { value }] of message.values.entries()) {
      if (message.from + index === this.#delivered + 1) this.#deliver(this.#delivered + 1, value, out);
    }
    if (nodeOf(from) !== this.#node && lastSlot(message) > before) out.send.push({ to: this.#ownAcceptor, message });
    this.#advance(out);
    this.#catchingUp.answered(from, message, this.#delivered, this.#delivered > before, out);
  }

  /**
   * The acceptor of this node asks for slots. It does not need those that a snapshot of this learner covers. Others
   * were in a lost message: the learner has kept the values that it sent, because after a restart the acceptor may know
   * less than its votes reported. If the values are in no log any more, but only in this learner's state, the host
   * makes a new snapshot.
   */
  #remind(from: Address, { from: first }: CatchUp, out: Output): void {
    if (from !== this.#ownAcceptor) return;
    // The acceptor asks only for chosen slots. There may be no leader to mention them until this learner has them.
    this.#known = Math.max(this.#known, first);
    const learned = this.#learned.from(first) ?? this.#recounts.from(first);
    if (this.#snapshot >= first) out.send.push({ to: from, message: { kind: "Trim", slot: this.#snapshot } });
    else if (learned !== undefined) out.send.push({ to: from, message: learned });
    else if (this.#delivered >= first) out.deliver.push({ kind: "snapshot" });
  }

  #serve(from: Address, { slot, offset }: FetchSnapshot, out: Output): void {
    out.deliver.push({ kind: "serve", to: from, slot, offset });
  }
}
