/**
 * The acceptor of Multi-Paxos: one promise for all slots, and one accepted proposal for each slot.
 *
 * Promises and accepted proposals are on stable storage before the answer leaves (*Paxos Made Simple* §2.5). The
 * acceptor also keeps the log: it answers learners that are behind, and drops slots that a durable snapshot covers.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import { noBallot, type Ballot } from "../ballot.ts";
import { timeoutOf } from "../limits.ts";
import type { Clock, RoleMachine, RoleStatus } from "../output.ts";
import { isFormer, isMembershipValue, membersAmong } from "../reconfiguration/memberships.ts";
import { AcceptorLog, lastSlot } from "../replication/acceptor-log.ts";
import { outlivesLosses } from "../quorum.ts";
import { LogKeeper, ownPageBytes } from "../replication/log-keeper.ts";
import { AcceptorMemberships } from "./acceptor-memberships.ts";
import { firstMemberships, type Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { Grant } from "./lease.ts";
import { leasing } from "./leasing.ts";
import type { Accept, CatchUp, Chosen, Entry, Heartbeat, Message, Prepare, Probe } from "./messages.ts";
import type { ReadIndex, Slot, Trim } from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { Sources } from "./sources.ts";

export class Acceptor implements RoleMachine<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #ownProposer: Address;
  readonly #ownLearner: Address;
  /** An auxiliary has no learner on its node, and stores only votes, not the whole log. */
  readonly #isAuxiliary: boolean;

  #promised: Ballot = noBallot;
  /** The first slot that was not known to be chosen when the last promise was written. */
  #recordedFrom: Slot = 1;
  /**
   * A damaged part of the log may have contained votes, or the knowledge of what is chosen, for slots up to this one.
   */
  #lostThrough: Slot = 0;
  readonly #log: AcceptorLog;
  readonly #memberships: AcceptorMemberships;
  readonly #sources: Sources;
  readonly #keeper: LogKeeper<Trim>;
  readonly #grant: Grant | undefined;
  #silentTicks: number;
  /** The highest ballot of a heartbeat. An acceptor that has missed an election promises it only with the next Accept. */
  #leaderBallot: Ballot = noBallot;
  /** An Accept that needs no vote is on the disks of a quorum already: see `flush`. */
  readonly syncDelayTicks: number;

  /** @param clock needed if the configuration has leases */
  constructor(configuration: Configuration, node: number, clock?: Clock) {
    this.#configuration = configuration;
    this.#node = node;
    this.syncDelayTicks = configuration.isThrifty === true ? 3 : 0;
    this.#isAuxiliary = configuration.auxiliaries.includes(node);
    this.#log = new AcceptorLog(configuration.limits);
    const log = this.#log;
    const first = firstMemberships(configuration);
    const memberships = new AcceptorMemberships(log, first);
    const heard = new Sources(first);
    this.#memberships = memberships;
    this.#sources = heard;
    const { timing, limits } = configuration;
    this.#keeper = new LogKeeper(
      {
        timing,
        limits,
        get nodes() {
          return heard.latest(memberships.now).mains;
        },
        // The newest members are asked as well. Members that chose the missing slots may have left, and until the
        // latest membership is in force, only they may have those values.
        get sources() {
          return heard.nodesFrom(log.chosenThrough + 1, memberships.now);
        },
        outlivesLosses: (nodes) => {
          const membership = heard.latest(memberships.now);
          return outlivesLosses(membership.quorums, membersAmong(membership, nodes));
        },
        forgot: (trim) => memberships.forgot(trim),
      },
      node,
      log,
    );
    this.#ownProposer = addressOf("proposer", node);
    this.#ownLearner = addressOf("learner", node);
    const leases = leasing(configuration.lease, clock);
    this.#grant = leases && new Grant(leases);
    // A new acceptor has received no heartbeat, so it does not prevent any node from becoming the leader.
    this.#silentTicks = timeoutOf(configuration.timing);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Prepare":
        return this.#prepare(from, message, out);
      case "Accept":
        return this.#accept(from, message, out);
      case "Heartbeat":
        return this.#heartbeat(from, message, out);
      case "ReadIndex":
        return this.#passOn(from, message, out);
      case "Probe":
        return this.#probe(from, message, out);
      case "CatchUp":
        return this.#catchUp(from, message, out);
      case "Chosen":
        return this.#repair(from, message, out);
      case "Trim":
        this.#sources.hear(message);
        if (this.#isAuxiliary) return this.#relieved(from, message, out);
        return this.#keeper.trim(from, message, out);
      case "KeepLog":
        return this.#keeper.keep(from, message.sizeBytes);
      case "Restored":
        return this.#keeper.restored(from, message.slot);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#silentTicks += 1;
    // The acceptor asks for slots that it has lost even if no leader has reported how far the others are.
    const known = this.lacks ? Math.max(this.#log.commitPoint, this.#lostThrough) : this.#log.commitPoint;
    if (!this.#isAuxiliary) this.#keeper.tick(known, out);
  }

  get quietTicks(): number {
    return this.#isAuxiliary || (!this.lacks && this.#keeper.isComplete(this.#log.commitPoint)) ? Infinity : 0;
  }

  pass(ticks: number): void {
    this.#silentTicks += ticks;
    if (!this.#isAuxiliary) this.#keeper.pass(this.#log.commitPoint);
  }

  /** An Accept that a thrifty leader has held back may arrive together with the commit point of its slot. Then it needs no vote. */
  flush({ sendAfterPersist: waiting }: Pick<Output, "sendAfterPersist"> = { sendAfterPersist: [] }): void {
    if (waiting.length === 0 || this.#configuration.isThrifty !== true) return;
    const needed = waiting.filter(({ to, message }) => to === this.#ownProposer || !this.#isLate(message));
    if (needed.length < waiting.length) waiting.splice(0, waiting.length, ...needed);
  }

  #isLate(message: Message): boolean {
    if (message.kind !== "Accepted" || this.#configuration.learning === "every") return false;
    return this.#log.isCommitted(message.ballot, message.slot);
  }

  restore(entry: Entry): void {
    switch (entry.kind) {
      case "Prepare":
        this.#promised = Math.max(this.#promised, entry.ballot);
        this.#recordedFrom = entry.from;
        this.#knew(entry.from - 1);
        return;
      case "Accept":
        this.#promised = Math.max(this.#promised, entry.ballot);
        this.#log.keep(entry);
        if (!this.#isAuxiliary) this.#log.learnCommit(entry.ballot, entry.commitPoint);
        return;
      case "Chosen":
        // The entry was written because everything before it was known to be chosen.
        this.#knew(entry.from - 1);
        this.#log.keepChosen(entry);
        this.#knew(lastSlot(entry));
        return;
      case "Trim":
        this.#log.forget(entry.slot);
        this.#memberships.forgot(entry);
        return;
    }
  }

  lost(through: Slot | undefined): boolean {
    // With two mains (Cheap Paxos), a main that lacks slots could remove the only one that has them.
    if (through === undefined || this.#configuration.auxiliaries.length > 0) return false;
    this.#lostThrough = Math.max(this.#lostThrough, through);
    return true;
  }

  /**
   * Whether votes are missing, although the promise is known. Until all slots that the lost votes may belong to are
   * known to be chosen, the acceptor votes but promises nothing. So every phase 1 quorum has another acceptor in common
   * with each phase 2 quorum that this one was in.
   */
  get lacks(): boolean {
    return this.#log.chosenThrough < this.#lostThrough;
  }

  /** All slots up to this one were known to be chosen when the entry was written. */
  #knew(through: Slot): void {
    if (this.lacks) this.#lostThrough = Math.max(this.#lostThrough, through);
    else this.#log.wasChosenThrough(through);
  }

  checkpoint(): readonly Entry[] {
    return [
      { kind: "Trim", slot: this.#log.trimmedThrough, memberships: this.#memberships.trimmed },
      { kind: "Prepare", ballot: this.#promised, from: this.#log.chosenThrough + 1 },
    ];
  }

  /** Nodes in one process share one copy of their values. A node on its own machine would keep a second store in memory. */
  rotated(older: (slot: Slot, skipped?: number) => Iterable<readonly Entry[]>): void {
    if (this.#configuration.isThrifty !== true) return;
    // Changes of members stay in memory. A start cannot apply them yet, because the Trim with the earlier ones may come later.
    this.#log.unload(isMembershipValue, (slot, segment) => {
      for (const entries of older(slot, segment)) {
        for (const entry of entries) this.#reload(entry);
        if (this.#log.valueOf(slot) !== undefined) return;
      }
    });
  }

  #reload(entry: Entry): void {
    if (entry.kind === "Accept") this.#log.reload(entry.slot, entry.value, entry.ballot);
    if (entry.kind !== "Chosen") return;
    for (const [index, { value }] of entry.values.entries()) this.#log.reload(entry.from + index, value);
  }

  status(): RoleStatus {
    return {
      ...(this.lacks ? { state: "recovering" } : {}),
      ballot: this.#promised,
      highestSlot: this.#log.highest,
      chosenThrough: this.#log.chosenThrough,
      trimmedThrough: this.#log.trimmedThrough,
      slotsHeld: this.#log.size,
    };
  }

  /**
   * Phase 1b. A ballot belongs to one proposer. So if the ballot is the promised one, this is a repeated Prepare or
   * asks for the next page. The answer is repeated, without a new promise. If a lease or lost votes forbid the promise,
   * the acceptor is silent, and the proposer repeats the Prepare.
   */
  #prepare(from: Address, { ballot, from: first }: Prepare, out: Output): void {
    if (ballot < this.#promised) {
      out.send.push({ to: from, message: { kind: "Rejected", ballot, promised: this.#promised } });
      return;
    }
    if (this.lacks) return;
    // A proposer that waits for the end of a lease counts as a leader. Otherwise other nodes could be elected at that
    // moment, and a transfer of leadership could fail again and again.
    this.#silentTicks = 0;
    if (this.#grant?.forbids(ballot) === true) return;
    this.#promise(ballot, out);
    const memberships = this.#memberships.now.bytes;
    const missingThrough = this.#missingThrough;
    out.sendAfterPersist.push({
      to: from,
      message: { ...this.#log.report(ballot, first), memberships, missingThrough },
    });
  }

  /**
   * Records the promise, and from which slot on the acceptor reports votes. The proposer will not finish earlier slots.
   * So the acceptor must not forget that they are chosen; otherwise no learner might ever learn their values. A leader
   * that relies on this knowledge asks for the promise again.
   */
  #promise(ballot: Ballot, out: Output): void {
    const from = this.#log.chosenThrough + 1;
    if (ballot === this.#promised && from <= this.#recordedFrom) return;
    this.#promised = ballot;
    this.#recordedFrom = from;
    out.persist.push({ kind: "Prepare", ballot, from });
  }

  /** Phase 2b: "an acceptor can accept a proposal numbered n iff it has not responded to a prepare request having a
   * number greater than n" (P1a, §2.2). */
  #accept(from: Address, message: Accept, out: Output): void {
    const { ballot, slot, commitPoint } = message;
    if (ballot < this.#promised) {
      out.send.push({ to: from, message: { kind: "Rejected", ballot, promised: this.#promised } });
      return;
    }
    this.#silentTicks = 0;
    // A trimmed slot is chosen, and the acceptor reports this to later proposers, so this vote need not be stored. The
    // answer is still needed. Without it, a leader that has to finish the slot might not get its quorum.
    if (slot <= this.#log.trimmedThrough) {
      this.#promise(ballot, out);
      out.sendAfterPersist.push({ to: from, message: { kind: "Accepted", ballot, slot } });
      return;
    }
    this.#promised = ballot;
    const isNew = this.#log.keep(message);
    if (isNew) out.persist.push(message);
    this.#hearCommit(from, ballot, commitPoint, out);
    out.sendAfterPersist.push({ to: from, message: { kind: "Accepted", ballot, slot }, mayWait: true });
    if (this.#configuration.learning === "every") this.#tellEveryLearner(message, isNew, out);
  }

  /**
   * Takes the commit point of a leader, and sends the learner of this node the values that are chosen now. An auxiliary
   * ignores it. It has no learner to inform, and if it reported a slot as chosen, a leader would not finish that slot,
   * although no main might know it. So it reports its votes until all mains have the slot.
   */
  #hearCommit(leader: Address, ballot: Ballot, commitPoint: Slot, out: Output): void {
    if (this.#isAuxiliary) return;
    const log = this.#log;
    const before = log.chosenThrough;
    log.learnCommit(ballot, commitPoint);
    // The learner on the leader's node gets them from the leader.
    if (leader === this.#ownProposer || this.#configuration.learning === "every") return;
    for (let slot = before + 1; slot <= log.chosenThrough; slot++) {
      const value = log.valueOf(slot);
      if (value !== undefined)
        out.send.push({ to: this.#ownLearner, message: { kind: "Learned", slot, value }, mayWait: true });
    }
  }

  /** Each learner counts votes itself (§2.3). The value goes only to the learner of this node. */
  #tellEveryLearner({ ballot, slot, commitPoint, value }: Accept, isNew: boolean, out: Output): void {
    // Sent only once. While a disk stalls, the leader repeats its proposal, and each answer would keep the value in
    // memory.
    if (isNew && !this.#isAuxiliary) {
      const message: Message = { kind: "AcceptedValue", ballot, slot, commitPoint, value };
      out.sendAfterPersist.push({ to: this.#ownLearner, message });
    }
    for (const node of this.#memberships.now.latest.membership.mains) {
      if (node === this.#node) continue;
      out.sendAfterPersist.push({ to: addressOf("learner", node), message: { kind: "Accepted", ballot, slot } });
    }
  }

  /**
   * The leader reports that all mains know the values up to a slot. This is logged, so that it is known after a
   * restart.
   */
  #relieved(from: Address, trim: Trim, out: Output): void {
    if (roleOf(from) === "proposer") this.#keeper.relieve(trim, out);
  }

  #heartbeat(from: Address, message: Heartbeat, out: Output): void {
    const { ballot, commitPoint, round } = message;
    this.#sources.hear(message);
    if (ballot < this.#promised) {
      out.send.push({ to: from, message: { kind: "Rejected", ballot, promised: this.#promised } });
      return;
    }
    this.#silentTicks = 0;
    this.#leaderBallot = Math.max(this.#leaderBallot, ballot);
    this.#hearCommit(from, ballot, commitPoint, out);
    if (round === 0) return;
    // While a lease of another ballot runs, there is no answer. Otherwise the leader would count on this acceptor and
    // continue without its promise.
    if (this.#grant?.give(ballot) === false) return;
    // This answer contains nothing that a lost vote could make untrue, so it need not wait for a sync. The leader of
    // this ballot has a durable promise, and a higher promise would have rejected the heartbeat.
    const { chosenThrough } = this.#log;
    const missingThrough = this.#missingThrough;
    if (this.#grant !== undefined) {
      out.send.push({ to: from, message: { kind: "ClockReading", ballot, round, shown: this.#grant.clockShows } });
    }
    const answer: Message = { kind: "HeartbeatAck", ballot, round, chosenThrough, missingThrough };
    out.send.push({ to: from, message: answer, mayWait: true });
  }

  /** If the disk has lost a value, a snapshot of this node's learner replaces the damaged segment, and the asking node fetches that. */
  #catchUp(from: Address, message: CatchUp, out: Output): void {
    this.#keeper.catchUp(from, message, out);
    if (this.#log.isUnreadable(message.from)) out.send.push({ to: this.#ownLearner, message });
  }

  /**
   * A learner stays with the node that has answered it last, even for values that the leader has sent here meanwhile. So if the learner
   * of this node forwards values, it gets the next ones that this log has.
   */
  #repair(from: Address, message: Chosen, out: Output): void {
    this.#keeper.repair(from, message, out);
    if (from !== this.#ownLearner) return;
    const next = this.#log.chosenFrom(lastSlot(message) + 1, ownPageBytes);
    if (next.values.length > 0) out.send.push({ to: from, message: next });
  }

  /** Confirms a read by passing it on, as an answer to a heartbeat would: see `read-indexes.ts`. */
  #passOn(from: Address, message: ReadIndex, out: Output): void {
    const { ballot, commitPoint: slot, node, query } = message;
    if (ballot < this.#promised) return;
    if (node !== this.#node) {
      if (from === this.#ownProposer) out.send.push({ to: addressOf("acceptor", node), message });
      return;
    }
    this.#hearCommit(from, ballot, slot, out);
    out.send.push({ to: this.#ownLearner, message: { kind: "ReadAt", slot, client: this.#ownLearner, query } });
  }

  /** An auxiliary stores only votes, so it lacks nothing. */
  get #missingThrough(): Slot {
    return this.#isAuxiliary ? 0 : this.#keeper.missingThrough;
  }

  /**
   * Whether a former member is still needed. It may be the last node with slots that are missing here. So it gets no
   * answer that allows it to stop until this node's learner has a snapshot of them.
   */
  #needs(node: number, out: Output): boolean {
    const missingThrough = this.#missingThrough;
    if (missingThrough === 0 || !isFormer(this.#memberships.now.latest.membership, node)) return false;
    out.send.push({ to: this.#ownLearner, message: { kind: "CatchUp", from: missingThrough } });
    return true;
  }

  /**
   * The asking node may be a former member, which stops when enough members know the values that it helped to choose.
   * They must still know them after a restart.
   */
  #probe(from: Address, { round }: Probe, out: Output): void {
    if (this.#needs(nodeOf(from), out)) return;
    this.#promise(this.#promised, out);
    const isSilent = this.#silentTicks >= timeoutOf(this.#configuration.timing);
    const leaderSilent = isSilent && this.#grant?.isRunning !== true;
    const memberships = this.#memberships.now.bytes;
    const { chosenThrough } = this.#log;
    const promised = Math.max(this.#promised, this.#leaderBallot);
    out.sendAfterPersist.push({
      to: from,
      message: { kind: "ProbeReply", round, promised, leaderSilent, chosenThrough, memberships },
    });
  }
}
