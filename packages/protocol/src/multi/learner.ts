/**
 * The learner of Multi-Paxos. It finds out which values are chosen, and delivers each slot once, in order.
 *
 * It gets chosen values from the leader or the acceptor on its own node, from the log of another acceptor, or in the
 * snapshot of another learner. With `learning: "every"`, it counts votes (*Paxos Made Simple* §2.3), or combines a leader's
 * commit point with the value that its own acceptor has accepted in the same ballot.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import { ballotOwner, noBallot, type Ballot } from "../ballot.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import { isPhase2Quorum, noAcceptors, type AcceptorSet } from "../quorum.ts";
import { isMembershipValue, unchanged, withMember, type Memberships } from "../reconfiguration/memberships.ts";
import type { ReplicatedLearner } from "../replication/delivery.ts";
import { LearnerWithoutLog } from "../replication/learner-without-log.ts";
import type { Value } from "../value.ts";
import { firstMemberships, type Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { lastSlot } from "../replication/acceptor-log.ts";
import { CatchingUp } from "../replication/catching-up.ts";
import type { CatchUp, Chosen, Entry, FetchSnapshot, Heartbeat, Learned, Message, ReadAt, Slot } from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { Sources } from "./sources.ts";
import { StaleReads, type Aging } from "./stale-reads.ts";

/** The votes in the highest ballot of a slot, and the value of that ballot if it has arrived; or a chosen value. */
interface Tally {
  ballot: Ballot;
  votes: AcceptorSet;
  /** Whether a phase 2 quorum has voted. */
  isChosen: boolean;
  value: Value | undefined;
}

export class Learner
  extends LearnerWithoutLog
  implements RoleMachine<Message, Entry, Delivery>, ReplicatedLearner<Message, Entry, Delivery>
{
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #tallies = new Map<Slot, Tally>();
  readonly #catchingUp: CatchingUp;
  /** All slots up to this one have been delivered. */
  #delivered: Slot = 0;
  /** The memberships after every delivered slot. */
  #memberships: Memberships;
  readonly #sources: Sources;
  /** The commit point that the leader with the highest ballot has reported. */
  #commit: { readonly ballot: Ballot; readonly through: Slot } = { ballot: noBallot, through: 0 };
  /** All slots up to this one are chosen, as far as any role knows. */
  #known: Slot = 0;
  /** The slot of the snapshot from which the host has started. */
  #restored: Slot = 0;
  /** The newest durable snapshot up to which the log may be dropped. */
  #snapshot: { readonly slot: Slot; readonly memberships: Uint8Array } = { slot: 0, memberships: unchanged };
  #reads: ReadAt[] = [];
  /** The lowest slot that any of these reads waits for. */
  #readsWaitFor: Slot = Infinity;
  readonly #staleReads: StaleReads | undefined;

  /** @param aging if missing, the learner answers no reads from an old state, and the client must ask the leader */
  constructor(configuration: Configuration, node: number, aging?: Aging) {
    super();
    this.#configuration = configuration;
    this.#node = node;
    this.#memberships = firstMemberships(configuration);
    this.#sources = new Sources(this.#memberships);
    const sources = (): readonly number[] => this.#sources.nodesFrom(this.#delivered + 1, this.#memberships);
    const { timing } = configuration;
    this.#catchingUp = new CatchingUp(
      {
        timing,
        get nodes() {
          return sources();
        },
      },
      node,
    );
    this.#staleReads = aging && new StaleReads(configuration, node, aging);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Learned":
        return this.#learned(message, out);
      case "Accepted":
        this.#vote(nodeOf(from), message.ballot, message.slot, undefined);
        return this.#advance(out);
      case "AcceptedValue":
        this.#vote(nodeOf(from), message.ballot, message.slot, message.value);
        this.#learnCommit(message.ballot, message.commitPoint);
        return this.#advance(out);
      case "Heartbeat":
        this.#sources.hear(message);
        return this.#heartbeat(message, out);
      case "ReadAt":
        return this.#readAt(message, out);
      case "Request":
        if (from === addressOf("proposer", this.#node)) out.deliver.push({ kind: "request", request: message.command });
        return;
      case "StaleRead":
        return this.#staleReads?.take(from, message, out);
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
    this.#staleReads?.tick(this.leader, out);
  }

  get quietTicks(): number {
    return this.#catchingUp.isBehind(this.#delivered, this.#known) ? 0 : (this.#staleReads?.quietTicks ?? Infinity);
  }

  /** Chosen values wake the learner only while it is behind or clients wait. Otherwise the next heartbeat or read does. */
  get isAwaiting(): boolean {
    return this.#known > this.#delivered || this.#reads.length > 0 || this.#staleReads?.hasWoken === true;
  }

  pass(ticks: number): void {
    this.#catchingUp.pass(ticks, this.#delivered);
    this.#staleReads?.pass(ticks);
  }

  flush(out: Output): void {
    if (this.#staleReads?.isWanted === true) this.#staleReads.flush(this.leader, out);
  }

  status(): RoleStatus {
    return {
      ballot: this.#commit.ballot,
      delivered: this.#delivered,
      known: this.#known,
      slotsHeld: this.#tallies.size,
      pendingReads: this.#reads.length,
      ...(this.#staleReads && { staleReads: this.#staleReads.answered }),
      ...this.#catchingUp.status(),
    };
  }

  /** The host's state machine contains everything up to `slot`, from its own snapshot or from another learner's. */
  installed(slot: Slot, out: Output, memberships: Uint8Array): void {
    this.#catchingUp.finished();
    if (slot > this.#delivered) {
      const told = this.#memberships.from(memberships);
      if (told === undefined) throw new Error(`the history of memberships up to slot ${slot} cannot be read`);
      this.#memberships = told;
      this.#delivered = slot;
      this.#known = Math.max(this.#known, slot);
      for (const held of this.#tallies.keys()) if (held <= slot) this.#tallies.delete(held);
    }
    this.#advance(out);
  }

  fetchReplacement(node: number, after: Slot, out: Output): void {
    this.#catchingUp.fetchReplacement(node, after, out);
  }

  rewind(slot: Slot): void {
    this.#delivered = Math.min(this.#delivered, slot - 1);
  }

  /** The fetched bytes are not a valid snapshot. The learner fetches it again, from another learner. */
  refused(): void {
    this.#catchingUp.finished();
  }

  /**
   * The host has a durable snapshot of everything up to `slot`, so the log before it may be dropped. The acceptors of
   * other nodes are informed, too, because their own learners may be down.
   */
  snapshotted(slot: Slot, out: Output, memberships: Uint8Array): void {
    if (slot > this.#snapshot.slot) this.#snapshot = { slot, memberships };
    const mains = this.#memberships.mainsFrom(this.#delivered + 1);
    for (const node of new Set([...mains, this.#node])) {
      out.send.push({ to: addressOf("acceptor", node), message: { kind: "Trim", slot, memberships } });
    }
  }

  restored(slot: Slot, out: Output): void {
    this.#restored = slot;
    out.send.push({ to: addressOf("acceptor", this.#node), message: { kind: "Restored", slot } });
  }

  /** Only a separate node can afford a longer log, because it keeps older values on its disk alone. */
  needsLog(sizeBytes: number, out: Output): void {
    if (this.#configuration.isThrifty !== true) return;
    out.send.push({ to: addressOf("acceptor", this.#node), message: { kind: "KeepLog", sizeBytes } });
  }

  get isBehind(): boolean {
    return this.#known > this.#delivered;
  }

  /** The learner beside the leader gets each chosen value at once anyway. */
  woke(): void {
    if (this.leader !== this.#node) this.#staleReads?.woke();
  }

  /** The current leader, as far as this learner knows, or 0. */
  get leader(): number {
    return ballotOwner(this.#commit.ballot, this.#configuration.identities);
  }

  /**
   * Delivers a chosen value. If earlier slots are missing, because their messages were lost, the value waits for them. The waiting
   * values will be applied in one step, so they are limited. The others come from the log.
   */
  #learned({ slot, value }: Learned, out: Output): void {
    if (slot === this.#delivered + 1) {
      this.#deliver(slot, value, out);
      return this.#advance(out);
    }
    if (slot <= this.#delivered) return;
    if (slot > this.#known) this.#known = slot;
    const { learnerSlots, windowBytes } = this.#configuration.limits;
    if (slot > this.#delivered + learnerSlots || this.#waitingBytes >= windowBytes) return;
    this.#tallies.set(slot, { ballot: Infinity, votes: noAcceptors, isChosen: true, value });
  }

  get #waitingBytes(): number {
    let sizeBytes = 0;
    for (const { value } of this.#tallies.values()) sizeBytes += value?.length ?? 0;
    return sizeBytes;
  }

  #vote(acceptor: number, ballot: Ballot, slot: Slot, value: Value | undefined): void {
    if (slot <= this.#delivered || slot > this.#delivered + this.#configuration.limits.learnerSlots) return;
    let tally = this.#tallies.get(slot);
    if (tally === undefined || ballot > tally.ballot) {
      // Votes in different ballots are never counted together.
      tally = { ballot, votes: noAcceptors, isChosen: false, value: undefined };
      this.#tallies.set(slot, tally);
    }
    if (ballot < tally.ballot) return;
    if (value !== undefined) tally.value = value;
    // The members of later slots are not known yet, so their votes cannot be counted. The values of those slots come
    // from logs.
    if (slot > this.#delivered + this.#configuration.alphaSlots) return;
    const membership = this.#memberships.at(slot);
    tally.votes = withMember(membership, tally.votes, acceptor);
    tally.isChosen = isPhase2Quorum(membership.quorums, tally.votes);
    if (tally.isChosen && slot > this.#known) this.#known = slot;
  }

  #heartbeat({ ballot, commitPoint }: Heartbeat, out: Output): void {
    this.#learnCommit(ballot, commitPoint);
    this.#advance(out);
  }

  #learnCommit(ballot: Ballot, through: Slot): void {
    if (through > this.#known) this.#known = through;
    if (ballot < this.#commit.ballot) return;
    if (ballot > this.#commit.ballot || through > this.#commit.through) this.#commit = { ballot, through };
  }

  #advance(out: Output): void {
    for (;;) {
      const slot = this.#delivered + 1;
      const tally = this.#tallies.get(slot);
      if (tally?.value === undefined) break;
      // A value is chosen when a phase 2 quorum has accepted it in one ballot, or when the leader of its ballot reports
      // it as chosen.
      const isSaidChosen = tally.ballot === this.#commit.ballot && slot <= this.#commit.through;
      if (!tally.isChosen && !isSaidChosen) break;
      this.#deliver(slot, tally.value, out);
    }
    if (this.#readsWaitFor <= this.#delivered) this.#answerReads(out);
  }

  #deliver(slot: Slot, value: Value, out: Output): void {
    this.#delivered = slot;
    this.#tallies.delete(slot);
    if (slot > this.#known) this.#known = slot;
    if (isMembershipValue(value)) {
      this.#memberships = this.#memberships.chosen(slot, value);
      out.deliver.push({ kind: "chosen", slot, value, memberships: this.#memberships });
    } else out.deliver.push({ kind: "chosen", slot, value });
  }

  #readAt(read: ReadAt, out: Output): void {
    // This read is answered even if too many others wait: those of an earlier leader may wait for a slot that is never chosen.
    if (read.slot <= this.#delivered) return this.#answerRead(read, out);
    // The client repeats the read until its deadline.
    if (this.#reads.length >= this.#configuration.limits.pendingReads) return;
    this.#reads.push(read);
    this.#readsWaitFor = Math.min(this.#readsWaitFor, read.slot);
  }

  #answerReads(out: Output): void {
    const waiting: ReadAt[] = [];
    this.#readsWaitFor = Infinity;
    for (const read of this.#reads) {
      if (read.slot <= this.#delivered) this.#answerRead(read, out);
      else {
        waiting.push(read);
        this.#readsWaitFor = Math.min(this.#readsWaitFor, read.slot);
      }
    }
    this.#reads = waiting;
  }

  #answerRead({ client, query }: ReadAt, out: Output): void {
    if (client === addressOf("learner", this.#node)) this.#staleReads?.confirmed(query, out);
    else out.deliver.push({ kind: "read", client, query });
  }

  /**
   * The log of an acceptor contains later values. Values from another node's acceptor are also forwarded to the
   * acceptor of this node.
   */
  #chosen(from: Address, message: Chosen, out: Output): void {
    const before = this.#delivered;
    for (const [index, { value }] of message.values.entries()) {
      const slot = message.from + index;
      if (slot !== this.#delivered + 1) continue;
      this.#deliver(slot, value, out);
    }
    if (nodeOf(from) !== this.#node && lastSlot(message) > before) {
      out.send.push({ to: addressOf("acceptor", this.#node), message });
    }
    this.#advance(out);
    this.#catchingUp.answered(from, message, this.#delivered, this.#delivered > before, out);
  }

  /**
   * The acceptor of this node asks for slots. It does not need those that a snapshot of this learner covers. It may
   * have asked the other acceptors first, or a leader may require this node to have them. If values are only in this
   * learner's state, the host makes a new snapshot, even for a few values.
   */
  #remind(from: Address, { from: first }: CatchUp, out: Output): void {
    const to = addressOf("acceptor", this.#node);
    if (from !== to && roleOf(from) !== "proposer") return;
    if (this.#snapshot.slot >= first) out.send.push({ to, message: { kind: "Trim", ...this.#snapshot } });
    // A leader asks only for slots that the log has dropped already.
    else if (this.#restored >= first && from !== to) this.restored(this.#restored, out);
    else if (this.#delivered >= first) out.deliver.push({ kind: "snapshot" });
  }

  #serve(from: Address, { slot, offset }: FetchSnapshot, out: Output): void {
    out.deliver.push({ kind: "serve", to: from, slot, offset });
  }
}
