/**
 * A proposer while it leads: phase 2 for slot after slot, heartbeats, and reads, all in one ballot.
 *
 * The members of a slot are known once all slots up to alpha before it are chosen (*Paxos Made Simple* §3), and the
 * leader never has more than alpha slots in flight. When members change, the new ones promise the same ballot before
 * the first slot that they govern.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import { Attendance } from "../leader/attendance.ts";
import type { Preparation } from "../leader/preparation.ts";
import type { Origin, RequestQueue } from "../leader/queue.ts";
import { empty, type Clock } from "../output.ts";
import { shortageOf, type Shortage } from "../quorum.ts";
import { isMade, type Change } from "../reconfiguration/change.ts";
import { isFormer, isMembershipValue } from "../reconfiguration/memberships.ts";
import type { Membership, Memberships, Period } from "../reconfiguration/memberships.ts";
import type { ChangeRefusal } from "../reconfiguration/messages.ts";
import type { Value } from "../value.ts";
import { Audience } from "./audience.ts";
import { Changing, refusal } from "./changing.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import { RemovalNotices } from "./removal-notices.ts";
import { Handover } from "./handover.ts";
import { HeartbeatTimer } from "./heartbeat-timer.ts";
import type { Grants } from "./lease.ts";
import type { Heartbeat, HeartbeatAck, Message, Promised, Read, Reconfigure, Slot } from "./messages.ts";
import { sendAgain, sendToOthers } from "./proposals.ts";
import { ReadIndexes, wantsIndex } from "./read-indexes.ts";
import { answer, PendingReads, type PendingRead, type ReadOfMembers } from "./reads.ts";
import { relieve, type Roster } from "./roster.ts";
import { Succession } from "./succession.ts";
import { Agenda, Window } from "./window.ts";

/** Requests of this size together are worth a slot of their own. */
const collectedBytes = 256 * 1024;

/** A transfer gets time for its three round trips and one more, each as long as phase 1. It delays writes, so this has a limit. */
const [answerTrips, maxAnswerElections] = [4, 10];

export class Leadership {
  /** How long a transfer or a change of members waits for answers: an election time, or longer between distant nodes. */
  readonly answerTicks: number;
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #ballot: Ballot;
  readonly #ownLearner: Address;
  readonly window: Window;
  readonly #agenda: Agenda;
  readonly reads: PendingReads;
  /** Undefined until a learner asks for an index, which none does in a cluster within one process. */
  #indexes: ReadIndexes | undefined;
  readonly attendance: Attendance;
  readonly #roster: Roster;
  readonly #handover: Handover;
  readonly #removalNotices: RemovalNotices;
  /** The memberships at the commit point. */
  memberships: Memberships;
  /** The memberships that govern slots from the commit point on. */
  #governing: readonly Membership[] = [];
  #audience: Audience;
  /** The newest membership with which phase 1 has begun, and the newest one in force; undefined until then. */
  #prepared: Period | undefined;
  #inForce: Period | undefined;
  #succession: Succession | undefined;
  #changing: Changing | undefined;
  /** The commit point in the last Accept or heartbeat. */
  #announced: Slot;
  readonly #heartbeats: HeartbeatTimer;
  #isOutrun = false;

  /** @param memberships the memberships after every value that `preparation` knows to be chosen */
  constructor(
    configuration: Configuration,
    node: number,
    ballot: Ballot,
    preparation: Preparation,
    memberships: Memberships,
    roster: Roster,
    grants: Grants | undefined,
    clock: Clock | undefined,
  ) {
    this.#configuration = configuration;
    this.#node = node;
    this.#ballot = ballot;
    this.#ownLearner = addressOf("learner", node);
    this.memberships = memberships;
    this.#roster = roster;
    const { chosenThrough, answered, ageTicks } = preparation;
    const { electionTicks } = configuration.timing;
    this.answerTicks = Math.max(electionTicks, Math.min(answerTrips * ageTicks, maxAnswerElections * electionTicks));
    const members = memberships.membersFrom(chosenThrough + 1);
    this.window = new Window(configuration.limits, chosenThrough);
    this.#governing = memberships.periodsFrom(chosenThrough + 1).map(({ membership }) => membership);
    const { wakesFew, isThrifty = false } = configuration;
    this.reads = new PendingReads(this.#governing, grants, wakesFew, isThrifty ? clock : undefined);
    this.#agenda = new Agenda(preparation, configuration.limits.windowSlots);
    this.#announced = chosenThrough;
    this.attendance = new Attendance(configuration.timing, members, answered, chosenThrough, ageTicks);
    // The reports may contain a change of members that the promising acceptors have chosen.
    if (preparation.reports(isMembershipValue)) this.reads.holdThrough(this.#agenda.recoverThrough);
    if (memberships.latest.from <= chosenThrough + 1) this.#prepared = this.#inForce = memberships.latest;
    this.#handover = new Handover(memberships.periods.length === 1, chosenThrough);
    this.#heartbeats = new HeartbeatTimer(configuration, chosenThrough);
    this.#removalNotices = new RemovalNotices(configuration.timing);
    this.#audience = this.#newAudience();
  }

  get commitPoint(): Slot {
    return this.window.commitPoint;
  }

  /** Whether this leader must stop: the members continue without its node, or another leader is further ahead. */
  get isOver(): boolean {
    // Earlier members, unaware of the change, may have elected a node that is no longer a member.
    const hasLeft = !this.#isPending() && isFormer(this.memberships.latest.membership, this.#node);
    return this.#isOutrun || (hasLeft && this.#handover.isOver);
  }

  /** The last slot that some acceptor knows to be chosen, also after a restart. */
  get knownThrough(): Slot {
    return this.#handover.lasting.highest;
  }

  /** Set when too few acceptors answer. Such a leader only blocks a proposer that reaches a quorum. */
  get shortage(): Shortage | undefined {
    const short = this.#governing.find((membership) => !this.attendance.reaches(membership));
    return short && shortageOf(short.quorums, this.attendance.among(short));
  }

  /** Whether a new change of members may begin: no change is under way, and no unfinished slot can contain one. */
  get mayChange(): boolean {
    const isInForce = this.commitPoint + 1 >= this.memberships.latest.from;
    return this.#changing === undefined && isInForce && this.#knowsMembers;
  }

  /** False while an unfinished slot may contain a change of members. */
  get #knowsMembers(): boolean {
    return this.#agenda.hasRecovered && !this.reads.isHeld;
  }

  /** Every request that waits for an answer. */
  origins(): readonly Origin[] {
    return [
      ...[...this.window].flatMap(([, { origins }]) => origins),
      ...this.reads.clear().map(({ client, read }) => ({ client, sequence: read.sequence })),
      ...(this.#changing?.askers ?? []),
      ...this.#handover.askers,
    ];
  }

  /** Sends a heartbeat with the commit point to all receivers. */
  announce(out: Output): void {
    this.#audience.hears(this.#heartbeat(), out);
    this.#announced = this.window.commitPoint;
    this.#heartbeats.sent(this.#announced);
  }

  /** Proposes the values that phase 1 found, in slot order, then waiting requests, while the window has room. */
  flush(queue: RequestQueue, out: Output): void {
    if (this.#isPending()) this.#follow(out);
    if (this.#changing?.isReadyToCheck(this.window.commitPoint, this.#configuration.limits.windowSlots) === true) {
      this.#changing.beginCheck(this.reads.lastRound + 1, this.window.commitPoint);
      this.announce(out);
    }
    while (this.window.hasRoom && this.#proposeNext(queue, out));
    // Reads wait while future members have not all promised, or may still be chosen.
    const isHeld = this.#succession?.isReady === false || this.window.commitPoint < this.reads.heldThrough;
    if (this.reads.isHeld && !isHeld) this.reads.confirmedBy(this.#governing, this.#lastFilled);
    this.reads.isHeld = isHeld;
    if (this.reads.waiting.length > 0) {
      for (const read of this.reads.confirmedOnTheWay(this.#node)) this.#answer(read, out);
      for (const read of this.reads.leased()) this.#answer(read, out);
      if (this.reads.wantsRound) this.#audience.asks(this.#heartbeat(), out, this.reads.confirmers);
    }
    this.#indexes?.flush(this.window.commitPoint, out);
    // Accepts contain the commit point. If none follows, clients that wait at other nodes need not wait for the next tick.
    if (this.reads.readersTicks <= 0 || this.#announced === this.window.commitPoint) return;
    if (this.reads.toldReaders === this.window.commitPoint || this.window.size >= this.reads.depth) return;
    this.#audience.learns(this.#heartbeat(0), out, this.reads.readers);
    this.reads.toldReaders = this.window.commitPoint;
    if (this.reads.readers === undefined) this.#announced = this.window.commitPoint;
  }

  /**
   * Counts a vote. The leader "plays the roles of the distinguished proposer and the distinguished learner" (*Paxos Made
   * Simple* §2.5). So it alone gets the votes, and it sends chosen values to the learner of its node, which answers the
   * clients.
   */
  vote(slot: Slot, node: number, out: Output): void {
    this.#roster.hears?.(node);
    this.window.vote(slot, node);
    const { chosen } = this.window;
    if (chosen.length === 0) return;
    const isTold = this.#configuration.learning === "distinguished";
    for (const { slot, value } of chosen) {
      if (isMembershipValue(value)) this.memberships = this.memberships.chosen(slot, value);
      if (isTold) out.send.push({ to: this.#ownLearner, message: { kind: "Learned", slot, value } });
    }
    empty(chosen);
  }

  /** Phase 1b of future members, or a repeated promise of current members. */
  promised(from: Address, promise: Promised, out: Output): void {
    this.#handover.lasting.promised(nodeOf(from), promise);
    this.#handOver(out);
    const succession = this.#succession;
    if (succession === undefined || succession.isReady) return;
    const called = this.#roster.called(succession.period.membership);
    if (!succession.promised(from, promise, called, out)) this.#isOutrun = true;
    if (!succession.isReady) return;
    const { highest } = succession.preparation;
    this.#agenda.found(highest);
    this.reads.holdThrough(highest);
  }

  /** Takes a read. Returns false when too many reads wait. */
  read(client: Address, read: Read): boolean {
    if (this.reads.waiting.length >= this.#configuration.limits.pendingReads) return false;
    this.reads.add(client, read, this.#readIndexFor(client));
    return true;
  }

  /**
   * The commit point is enough once it includes the slots of earlier leaders (Ongaro, *Consensus*, §6.4), unless learners count votes and
   * may be ahead of it. A client also waits for the slots in flight, because it takes a request that its reads overtake for lost.
   */
  #readIndexFor(client: Address): Slot {
    const { isThrifty = false, learning } = this.#configuration;
    if (!isThrifty || learning === "every" || roleOf(client) !== "learner") return this.#lastFilled;
    return Math.max(this.window.commitPoint, this.#agenda.recoverThrough);
  }

  /** Takes a request to change the members. A change that is already made is confirmed like a read. */
  reconfigure(client: Address, { sequence, add, remove }: Reconfigure, out: Output): void {
    const { membership } = this.memberships.latest;
    if (add === remove && add > membership.highest && add <= this.#configuration.identities) {
      const message = this.#heartbeat(0);
      for (const role of ["acceptor", "proposer", "learner"] as const)
        out.send.push({ to: addressOf(role, add), message });
      return void out.send.push({ to: client, message: refusal(sequence, "it changes nothing") });
    }
    // The number of a former member is never used again, so no later leader can have undone its removal.
    this.#change({ client, sequence }, { add, remove }, add === 0 && isFormer(membership, remove), out);
  }

  /** @param isConfirmed whether it is certain that no later leader had undone the change when the request arrived */
  #change({ client, sequence }: Origin, change: Change, isConfirmed: boolean, out: Output): void {
    const { from, membership } = this.memberships.latest;
    const isInForce = this.window.commitPoint + 1 >= from;
    if (this.#changing?.isSame(change) === true) return this.#changing.asks(client, sequence);
    if (isMade(membership, change) && this.#keepOut(change.remove, out)) {
      if (!isConfirmed) this.#confirm({ client, sequence }, change);
      else if (!isInForce || !this.#handover.isOver) this.#handover.awaitedBy({ client, sequence });
      else out.send.push({ to: client, message: { kind: "Reconfigured", sequence, number: membership.number, from } });
      return;
    }
    const next = this.mayChange ? this.#roster.changed(membership, change) : "another change is under way";
    if (typeof next === "string") out.send.push({ to: client, message: refusal(sequence, next) });
    else this.#begin(new Changing(change, next), client, sequence);
  }

  /** The request waits among the reads. If too many wait, it is dropped, and its client repeats it. */
  #confirm({ client, sequence }: Origin, change: Change): void {
    // A copy that outlasted the answer could cancel a join that its client has requested since.
    const isCopy = ({ client: asker, read }: PendingRead): boolean =>
      asker === client && read.sequence === sequence && "change" in read;
    if (this.reads.waiting.some(isCopy)) return;
    const read: ReadOfMembers = { kind: "Read", sequence, learner: this.#node, query: new Uint8Array(), change };
    this.read(client, read);
  }

  /** A node that is removed while it joins must not become a member afterwards. Returns false if that may be proposed already. */
  #keepOut(node: number, out: Output): boolean {
    if (node > this.memberships.latest.membership.highest && !this.#knowsMembers) return false;
    if (node === 0 || this.#changing?.change.add !== node) return true;
    if (this.#changing.joiner === 0) return false;
    this.#refuseChange("the node was removed while it joined", out);
    return true;
  }

  acknowledged(node: number, answered: HeartbeatAck, out: Output): void {
    const { round, chosenThrough, missingThrough } = answered;
    this.attendance.heard(node);
    if (missingThrough === 0) this.attendance.knows(chosenThrough);
    this.#roster.hears?.(node);
    this.#roster.knows(node, chosenThrough);
    this.#changing?.hears(node, answered);
    const needsHolders = this.#changing?.needsHolders === true || !this.#handover.isOver || this.#roster.awaits > 0;
    if (missingThrough > 0 && needsHolders) {
      out.send.push({ to: addressOf("learner", node), message: { kind: "CatchUp", from: missingThrough } });
    }
    if (this.#handover.asks(node, answered, this.memberships.latest, this.#roster.awaits)) this.asksAgain(node, out);
    for (const read of this.reads.answered(node, round)) this.#answer(read, out);
  }

  #answer(read: PendingRead, out: Output): void {
    const { client, read: asked } = read;
    if ("change" in asked) this.#change({ client, sequence: asked.sequence }, asked.change, true, out);
    else if (wantsIndex(read)) (this.#indexes ??= new ReadIndexes(this.#ballot, this.#node)).add(read);
    else answer(read, out);
  }

  /** Asks an acceptor to promise this ballot again. The answer waits for its disk, which is its only purpose. */
  asksAgain(node: number, out: Output): void {
    const message: Message = { kind: "Prepare", ballot: this.#ballot, from: this.window.nextSlot };
    out.send.push({ to: addressOf("acceptor", node), message });
  }

  /** The number of ticks before the next heartbeat, if nothing else needs them. */
  get quietTicks(): number {
    const isWaiting = this.window.size > 0 || !this.#roster.isFixed;
    const isChanging = this.#succession !== undefined || this.#changing !== undefined || !this.#handover.isOver;
    if (isWaiting || isChanging || this.isOver) return 0;
    const quietTicks = this.#heartbeats.quietTicks(this.#announced, this.window.commitPoint);
    return Math.max(0, Math.min(quietTicks, this.attendance.quietTicks, this.#removalNotices.quietTicks));
  }

  pass(ticks: number): void {
    this.reads.readersTicks -= ticks;
    this.#heartbeats.pass(ticks, this.#announced, this.window.commitPoint);
    this.attendance.pass(ticks);
    this.#removalNotices.pass(ticks);
  }

  tick(out: Output): void {
    this.#attend(out);
    sendAgain(this.window, this.#roster, this.#configuration.timing.retryTicks, this.#accept, out);
    this.#succession?.tick(this.#roster.called(this.#succession.period.membership), out);
    this.reads.readersTicks -= 1;
    if (this.#heartbeats.tick(this.#announced, this.window.commitPoint)) this.announce(out);
    this.attendance.tick(this.window.commitPoint);
    if (this.#changing !== undefined) this.#judgeChange(this.#changing, out);
    const former = this.#isPending() ? undefined : this.#removalNotices.tick(this.memberships.latest.membership);
    if (former !== undefined && former !== this.#node) {
      out.send.push({ to: addressOf("proposer", former), message: this.#heartbeat() });
    }
  }

  /** The last slot that may have been filled by now. */
  get #lastFilled(): Slot {
    return Math.max(this.window.nextSlot - 1, this.#agenda.recoverThrough);
  }

  /** Whether future members have been chosen. */
  #isPending(): boolean {
    return this.memberships.latest !== this.#inForce;
  }

  #begin(changing: Changing, client: Address, sequence: number): void {
    changing.asks(client, sequence);
    this.#changing = changing;
    this.#govern();
  }

  /** If some members have fallen silent or answer again, other acceptors get proposals, and the members may change. */
  #attend(out: Output): void {
    const { commitPoint } = this.window;
    if (this.#roster.tick(this.memberships, commitPoint)) {
      const before = new Set(this.#audience.acceptors);
      this.#govern();
      sendToOthers(this.window, this.#roster, before, this.#accept, out);
      this.#succession?.ask(this.#roster.called(this.#succession.period.membership), out);
    }
    const wanted = this.mayChange && this.#roster.wanted(this.memberships.latest.membership, commitPoint);
    if (wanted) this.#changing = new Changing(wanted.change, wanted.next);
    const relief = this.#roster.relief(this.memberships, commitPoint, this.#handover.lasting);
    if (relief !== undefined) relieve(relief, out);
  }

  #judgeChange(changing: Changing, out: Output): void {
    const refused = changing.tick(this.answerTicks, this.window.commitPoint, this.#configuration.limits.windowSlots);
    if (refused !== undefined) this.#refuseChange(refused, out);
  }

  #refuseChange(reason: ChangeRefusal, out: Output): void {
    this.#changing?.refuse(reason, out);
    this.#changing = undefined;
    this.#govern();
  }

  /** Follows chosen changes of members: prepares future members, and brings them into force. */
  #follow(out: Output): void {
    const { latest } = this.memberships;
    if (latest !== this.#prepared) this.#prepare(latest, out);
    if (this.window.commitPoint + 1 >= latest.from) this.#comesIntoForce(out);
  }

  #prepare(latest: Period, out: Output): void {
    this.#prepared = latest;
    this.#handover.begins();
    this.attendance.expects(latest.membership.members);
    const called = this.#roster.called(latest.membership);
    this.#succession = new Succession(latest, called, this.#ballot, this.#configuration.timing, out);
    this.#agenda.fill(latest.from);
    this.#govern();
  }

  #comesIntoForce(out: Output): void {
    const { latest } = this.memberships;
    this.#inForce = latest;
    const changing = this.#changing;
    this.#changing = undefined;
    this.#govern();
    this.announce(out);
    this.#handover.inForce(latest.membership, changing, out);
    // They may have promised all of that before this leader had counted the votes: then no promise comes.
    this.#handOver(out);
    if (!this.reads.isHeld) this.reads.confirmedBy(this.#governing, this.#lastFilled);
  }

  /** Informs earlier members of the values that they have chosen, until the later members know these durably. */
  #handOver(out: Output): void {
    if (this.#handover.ends(this.memberships.latest, this.window.commitPoint, out)) this.#govern();
  }

  /** Determines the memberships in force, and the receivers of heartbeats. */
  #govern(): void {
    this.#governing = this.memberships.periodsFrom(this.window.commitPoint + 1).map(({ membership }) => membership);
    this.#audience = this.#newAudience();
  }

  #newAudience(): Audience {
    const mains = this.memberships.mainsFrom(this.#handover.isOver ? this.commitPoint + 1 : 0);
    const followers = this.#roster.followers(this.memberships.latest.membership);
    const nodes = [...new Set([...mains, ...followers, this.#changing?.joiner ?? 0])].filter((node) => node > 0);
    const called = this.#governing.flatMap((membership) => this.#roster.called(membership));
    return new Audience(this.#node, nodes, called);
  }

  /** Proposes in the next slot. Returns false when there is nothing to propose, or the slot's members are not ready. */
  #proposeNext(queue: RequestQueue, out: Output): boolean {
    const slot = this.window.nextSlot;
    if (this.#succession !== undefined && slot >= this.#succession.period.from) {
      if (!this.#succession.isReady) return false;
      this.#agenda.succeed(this.#succession.preparation);
      this.#succession = undefined;
    }
    const { isThrifty = false } = this.#configuration;
    if (isThrifty && this.#collects(queue)) return false;
    const next = this.#agenda.take(slot, this.window.commitPoint, this.#changing, queue);
    if (next === undefined) return false;
    const { value, origins } = next;
    const membership = this.memberships.at(slot);
    this.window.add(value, origins, membership);
    if (isMembershipValue(value)) {
      this.reads.holdThrough(slot);
      this.#agenda.fill(slot + this.#configuration.alphaSlots);
    }
    const accept = this.#accept(slot, value);
    for (const to of this.#roster.called(membership)) {
      out.send.push(
        isThrifty && this.#isSpare(nodeOf(to)) ? { to, message: accept, mayWait: true } : { to, message: accept },
      );
    }
    this.#announced = this.window.commitPoint;
    return true;
  }

  /** Nothing is delayed while the leader finishes earlier slots, or the members change. */
  get #mayDelay(): boolean {
    return this.#agenda.hasRecovered && !this.#isPending();
  }

  /** Whether the waiting requests should wait for the slot that was just proposed: see `isThrifty`. */
  #collects({ sizeBytes }: RequestQueue): boolean {
    if (sizeBytes === 0 || sizeBytes >= collectedBytes || !this.#mayDelay) return false;
    return this.window.isYoung && this.window.size >= this.reads.depth;
  }

  /**
   * Whether the next slot will probably be chosen without a node, and the commit point is no news for its clients. If they wait for
   * writes, the Accept leaves together with the next commit point.
   */
  #isSpare(node: number): boolean {
    const hasNews = this.reads.hasReaders(node) && this.reads.toldReaders < this.window.commitPoint;
    return this.#mayDelay && this.window.wasChosenWithout(node) && !hasNews;
  }

  readonly #accept = (slot: Slot, value: Value): Message => ({
    kind: "Accept",
    ballot: this.#ballot,
    slot,
    commitPoint: this.window.commitPoint,
    value,
  });

  #heartbeat(round = this.reads.nextRound()): Heartbeat {
    const { bytes: memberships } = this.memberships;
    return { kind: "Heartbeat", ballot: this.#ballot, commitPoint: this.window.commitPoint, round, memberships };
  }
}
