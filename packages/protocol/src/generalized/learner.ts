/**
 * The learner of Generalized Paxos. It learns a growing history, and delivers each command once, in one of the orders
 * that the history allows.
 *
 * It learns from the votes of a quorum, from the logs of acceptors, instance by instance, or from the snapshot of
 * another learner. Other learners may deliver commuting commands in another order. At the end of each instance, all
 * have delivered the same commands.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import { ballotOwner, noBallot, type Ballot } from "../ballot.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import { CatchingUp } from "../replication/catching-up.ts";
import type { ReplicatedLearner } from "../replication/delivery.ts";
import { LearnerWithoutLog } from "../replication/learner-without-log.ts";
import type { CatchUp, Chosen, FetchSnapshot, Slot } from "../log-messages.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { Instance } from "./instance.ts";
import { instancesOf } from "./instance-log.ts";
import type { Interference } from "./interference.ts";
import type { Accepted, Entry, Heartbeat, Message } from "./messages.ts";
import { isPlausible } from "./plausible.ts";

/**
 * The number of later instances whose votes are kept. Two are enough, because a leader begins an instance only when it
 * knows the one before to be closed.
 */
const instancesAhead = 2;

export class Learner
  extends LearnerWithoutLog
  implements RoleMachine<Message, Entry, Delivery>, ReplicatedLearner<Message, Entry, Delivery>
{
  readonly #configuration: Configuration;
  readonly #interference: Interference;
  readonly #node: number;
  readonly #catchingUp: CatchingUp;
  #current: Instance;
  /** Later instances, by first slot. */
  readonly #ahead = new Map<Slot, Instance>();
  /** The number of delivered commands of the current instance. */
  #delivered = 0;
  /** All instances up to here are closed, as far as any role knows. */
  #known: Slot = 0;
  /** What the leader of the highest ballot last reported about the instance after its commit point. */
  #leader: Heartbeat = { kind: "Heartbeat", ballot: noBallot, commitPoint: 0, chosen: 0 };
  /** Ticks since the learner last learned something, while it lacks commands that a vote or a leader mentioned. */
  #waitingTicks = 0;
  /** The slot of the host's newest durable snapshot. */
  #snapshot: Slot = 0;

  constructor(configuration: Configuration, interference: Interference, node: number) {
    super();
    this.#configuration = configuration;
    this.#interference = interference;
    this.#node = node;
    this.#current = this.#newInstance(1);
    this.#catchingUp = new CatchingUp(configuration, node);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Accept":
        this.#instance(message.slot)?.begins(message);
        this.#heard(message.ballot, message.commitPoint, 0);
        return;
      case "Accepted":
        return this.#accepted(from, message);
      case "Learned":
        if (message.slot !== this.#current.slot) return;
        this.#current.isTold(message.history.map(({ command }) => command));
        return;
      case "Heartbeat":
        return this.#heard(message.ballot, message.commitPoint, message.chosen);
      case "Chosen":
        return this.#chosen(from, message, out);
      case "CatchUp":
        return this.#remind(from, message, out);
      case "FetchSnapshot":
        return this.#serve(from, message, out);
      case "SnapshotPart":
        return this.#catchingUp.part(from, message, this.#closedThrough, out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#catchingUp.tick(this.#closedThrough, this.#known, out);
    if (!this.#lacksVotes) {
      this.#waitingTicks = 0;
      return;
    }
    this.#waitingTicks += 1;
    const { catchUpTicks, retryTicks } = this.#configuration.timing;
    if (this.#waitingTicks % retryTicks === catchUpTicks % retryTicks) this.#inquire(out);
  }

  /** Counts all votes of the turn together. */
  flush(out: Output): void {
    this.#advance(out);
  }

  status(): RoleStatus {
    return {
      ballot: this.#leader.ballot,
      delivered: this.#closedThrough + this.#delivered,
      closedThrough: this.#closedThrough,
      known: this.#known,
      ...this.#catchingUp.status(),
    };
  }

  /** The host's state machine contains everything up to `slot`, from its own snapshot or from another learner's. */
  installed(slot: Slot, out: Output): void {
    this.#catchingUp.finished();
    // A snapshot always ends with an instance. Commands of the current instance have already been delivered.
    if (slot > this.#closedThrough + this.#delivered) {
      this.#known = Math.max(this.#known, slot);
      this.#enter(slot + 1);
    }
    this.#advance(out);
  }

  /** The fetched bytes are not a valid snapshot. The learner fetches it again, from another learner. */
  refused(): void {
    this.#catchingUp.finished();
  }

  /**
   * The host has a durable snapshot of everything up to `slot`, so the log before it may be dropped. The acceptors of
   * other nodes are informed, too, because their own learners may be down.
   */
  snapshotted(slot: Slot, out: Output): void {
    this.#snapshot = Math.max(this.#snapshot, slot);
    for (const node of this.#configuration.nodes) {
      out.send.push({ to: addressOf("acceptor", node), message: { kind: "Trim", slot } });
    }
  }

  /** All instances up to here are closed and delivered. */
  get #closedThrough(): Slot {
    return this.#current.slot - 1;
  }

  /** Whether acceptors have voted for commands that this learner lacks, or a leader has learned more. */
  get #lacksVotes(): boolean {
    if (this.#current.isUnsettled) return true;
    const { ballot, commitPoint, chosen } = this.#leader;
    return ballot !== noBallot && commitPoint === this.#closedThrough && chosen > this.#current.chosen.length;
  }

  #accepted(from: Address, message: Accepted): void {
    // An instance begins when the one before is closed. A learner that does not hear the leader has no other sign of that.
    this.#known = Math.max(this.#known, message.slot - 1);
    this.#instance(message.slot)?.accepted(nodeOf(from), message);
  }

  #heard(ballot: Ballot, commitPoint: Slot, chosen: number): void {
    this.#known = Math.max(this.#known, commitPoint);
    if (ballot >= this.#leader.ballot) this.#leader = { kind: "Heartbeat", ballot, commitPoint, chosen };
  }

  /** The instance that begins at a slot, if it is the current one or not far ahead of it. */
  #instance(slot: Slot): Instance | undefined {
    if (slot === this.#current.slot) return this.#current;
    if (slot < this.#current.slot) return undefined;
    let instance = this.#ahead.get(slot);
    if (instance === undefined && this.#ahead.size < instancesAhead) {
      instance = this.#newInstance(slot);
      this.#ahead.set(slot, instance);
    }
    return instance;
  }

  #newInstance(slot: Slot): Instance {
    return new Instance(slot, this.#configuration.quorums, this.#interference);
  }

  #enter(slot: Slot): void {
    this.#current = this.#ahead.get(slot) ?? this.#newInstance(slot);
    for (const ahead of this.#ahead.keys()) if (ahead <= slot) this.#ahead.delete(ahead);
    this.#delivered = 0;
    this.#waitingTicks = 0;
  }

  #advance(out: Output): void {
    for (;;) {
      this.#current.count();
      this.#deliver(out);
      if (!this.#current.isClosed) return;
      this.#known = Math.max(this.#known, this.#current.lastSlot);
      this.#enter(this.#current.lastSlot + 1);
    }
  }

  /**
   * Delivers the chosen commands that have not been delivered yet. The order of commands in a growing history never
   * changes.
   */
  #deliver(out: Output): void {
    const { slot, chosen } = this.#current;
    if (chosen.length === this.#delivered) return;
    for (const value of chosen.commandsFrom(this.#delivered)) {
      out.deliver.push({ kind: "chosen", slot: slot + this.#delivered, value, settled: value.length === 0 });
      this.#delivered += 1;
    }
    this.#waitingTicks = 0;
  }

  /**
   * Asks the acceptors for votes that were lost. Also asks the leader, which may reach a quorum when this learner does
   * not.
   */
  #inquire(out: Output): void {
    const { slot, ballot } = this.#current;
    for (const node of this.#configuration.nodes) {
      const message: Message = { kind: "Inquire", slot, ballot, from: this.#current.toldBy(node) };
      out.send.push({ to: addressOf("acceptor", node), message });
    }
    const leader = ballotOwner(this.#leader.ballot, this.#configuration.nodes.length);
    if (leader === 0) return;
    const message: Message = { kind: "Inquire", slot, ballot, from: this.#delivered };
    out.send.push({ to: addressOf("proposer", leader), message });
  }

  /**
   * The log of an acceptor contains later values. Values from another node's acceptor are also forwarded to the
   * acceptor of this node.
   */
  #chosen(from: Address, message: Chosen, out: Output): void {
    const before = this.#closedThrough;
    let slot = message.from;
    for (const instance of instancesOf(message.values)) {
      if (slot === this.#current.slot) this.#current.isTold(instance);
      slot += instance.length;
      this.#advance(out);
    }
    if (nodeOf(from) !== this.#node && slot - 1 > before) {
      out.send.push({ to: addressOf("acceptor", this.#node), message });
    }
    this.#catchingUp.answered(from, message, this.#closedThrough, this.#closedThrough > before, out);
  }

  /**
   * The acceptor of this node asks for instances. It does not need those that a snapshot of this learner covers. If
   * commands are in no log any more, but only in this learner's state, the host makes a new snapshot.
   */
  #remind(from: Address, { from: first }: CatchUp, out: Output): void {
    if (from !== addressOf("acceptor", this.#node)) return;
    // The acceptor asks only for chosen slots. There may be no leader to mention them until this learner has them.
    this.#known = Math.max(this.#known, first);
    if (this.#snapshot >= first) out.send.push({ to: from, message: { kind: "Trim", slot: this.#snapshot } });
    else if (this.#closedThrough >= first) out.deliver.push({ kind: "snapshot" });
  }

  #serve(from: Address, { slot, offset }: FetchSnapshot, out: Output): void {
    out.deliver.push({ kind: "serve", to: from, slot, offset });
  }
}
