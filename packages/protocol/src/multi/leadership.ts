/** A proposer while it leads: phase 2 for slot after slot, heartbeats, and reads, all in one ballot. */
import { addressOf, homeOf, nodeOf, roleOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import { Attendance } from "../leader/attendance.ts";
import type { Preparation } from "../leader/preparation.ts";
import type { Origin, RequestQueue } from "../leader/queue.ts";
import { empty, type Clock } from "../output.ts";
import { shortageOf, type Shortage } from "../quorum.ts";
import { isMembershipValue, type Memberships } from "../reconfiguration/memberships.ts";
import type { Value } from "../value.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import { HeartbeatTimer } from "./heartbeat-timer.ts";
import type { Grants } from "./lease.ts";
import { governingAfter, Members, type Leader } from "./members.ts";
import type { Heartbeat, HeartbeatAck, Message, Read, Slot } from "./messages.ts";
import { sendAgain, sendToOthers } from "./proposals.ts";
import { ReadIndexes, wantsIndex } from "./read-indexes.ts";
import { answer, PendingReads, type Confirmation, type PendingRead } from "./reads.ts";
import type { Roster } from "./roster.ts";
import { Agenda, Window } from "./window.ts";

/** Requests of this size together are worth a slot of their own. */
const collectedBytes = 256 * 1024;

/** A transfer gets time for its three round trips and one more, each as long as phase 1. */
const answerTrips = 4;
/** The limit of that time in election timeouts, because a transfer delays writes. */
const maxAnswerElections = 10;

export class Leadership implements Leader {
  /** How long a transfer or a change of members waits for answers: an election time, or longer between distant nodes. */
  readonly answerTicks: number;
  readonly #configuration: Configuration;
  readonly node: number;
  readonly ballot: Ballot;
  readonly #ownLearner: Address;
  readonly window: Window;
  readonly agenda: Agenda;
  readonly reads: PendingReads;
  /** Undefined until a learner asks for an index, which none does in a cluster within one process. */
  #indexes: ReadIndexes | undefined;
  readonly attendance: Attendance;
  readonly #roster: Roster;
  readonly members: Members;
  /** The commit point in the last Accept or heartbeat. */
  #announced: Slot;
  /** The nodes with a chosen request of their own. They answer it themselves, so they need the commit point at once. */
  readonly #answering = new Set<number>();
  readonly #heartbeats: HeartbeatTimer;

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
    this.node = node;
    this.ballot = ballot;
    this.#ownLearner = addressOf("learner", node);
    this.#roster = roster;
    const { chosenThrough, answered, ageTicks } = preparation;
    const { electionTicks } = configuration.timing;
    this.answerTicks = Math.max(electionTicks, Math.min(answerTrips * ageTicks, maxAnswerElections * electionTicks));
    const members = memberships.membersFrom(chosenThrough + 1);
    this.window = new Window(configuration.limits, chosenThrough);
    const governing = governingAfter(memberships, chosenThrough);
    const { wakesFew, isThrifty = false } = configuration;
    this.reads = new PendingReads(governing, grants, wakesFew, isThrifty ? clock : undefined);
    this.agenda = new Agenda(preparation, configuration.limits.windowSlots);
    this.#announced = chosenThrough;
    this.attendance = new Attendance(configuration.timing, members, answered, chosenThrough, ageTicks);
    // The reports may contain a change of members that the promising acceptors have chosen.
    if (preparation.reports(isMembershipValue)) this.reads.holdThrough(this.agenda.recoverThrough);
    this.#heartbeats = new HeartbeatTimer(configuration, chosenThrough);
    this.members = new Members(configuration, this, memberships, roster);
  }

  get commitPoint(): Slot {
    return this.window.commitPoint;
  }

  /** The last slot that may have been filled by now. */
  get lastFilled(): Slot {
    return Math.max(this.window.nextSlot - 1, this.agenda.recoverThrough);
  }

  /** Set when too few acceptors answer. Such a leader only blocks a proposer that reaches a quorum. */
  get shortage(): Shortage | undefined {
    const short = this.members.governing.find((membership) => !this.attendance.reaches(membership));
    return short && shortageOf(short.quorums, this.attendance.among(short));
  }

  /** Every request that waits for an answer. */
  origins(): readonly Origin[] {
    return [
      ...[...this.window].flatMap(([, { origins }]) => origins),
      ...this.reads.clear().map(({ client, read }) => ({ client, sequence: read.sequence })),
      ...this.members.askers,
    ];
  }

  heartbeat(round = this.reads.nextRound()): Heartbeat {
    const { bytes: memberships } = this.members.memberships;
    return { kind: "Heartbeat", ballot: this.ballot, commitPoint: this.window.commitPoint, round, memberships };
  }

  /** Sends a heartbeat with the commit point to all receivers. */
  announce(out: Output): void {
    this.members.audience.hears(this.heartbeat(), out);
    this.#announced = this.window.commitPoint;
    this.#heartbeats.sent(this.#announced);
  }

  /** Proposes the values that phase 1 found, in slot order, then waiting requests, while the window has room. */
  flush(queue: RequestQueue, out: Output): void {
    if (this.members.isPending || this.members.changing !== undefined) this.members.flush(out);
    while (this.window.hasRoom && this.#proposeNext(queue, out));
    // Reads wait while future members have not all promised, or may still be chosen.
    const isHeld = this.members.succession?.isReady === false || this.window.commitPoint < this.reads.heldThrough;
    if (this.reads.isHeld && !isHeld) this.reads.confirmedBy(this.members.governing, this.lastFilled);
    this.reads.isHeld = isHeld;
    if (this.reads.waiting.length > 0) {
      for (const read of this.reads.confirmedOnTheWay(this.node)) this.#answer(read, out);
      for (const read of this.reads.leased()) this.#answer(read, out);
      if (this.reads.wantsRound) this.members.audience.asks(this.heartbeat(), out, this.reads.confirmers);
    }
    this.#indexes?.flush(this.window.commitPoint, out);
    if (this.#answering.size > 0) {
      this.members.audience.learns(this.heartbeat(0), out, this.#answering);
      this.#answering.clear();
    }
    // Accepts contain the commit point. If none follows, clients that wait at other nodes need not wait for the next tick.
    if (this.reads.readersTicks <= 0 || this.#announced === this.window.commitPoint) return;
    if (this.reads.toldReaders === this.window.commitPoint || this.window.size >= this.reads.depth) return;
    this.members.audience.learns(this.heartbeat(0), out, this.reads.readers);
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
    for (const { slot, value, origins } of chosen) {
      for (const { client } of origins) {
        const home = homeOf(client);
        if (home !== 0 && home !== this.node) this.#answering.add(home);
      }
      if (isMembershipValue(value)) this.members.chosen(slot, value);
      if (isTold) out.send.push({ to: this.#ownLearner, message: { kind: "Learned", slot, value } });
    }
    empty(chosen);
  }

  /** Takes a read. Returns false when too many reads wait. */
  read(client: Address, read: Read): boolean {
    if (this.reads.waiting.length >= this.#configuration.limits.pendingReads) return false;
    this.reads.add(client, read, this.#readIndexFor(client));
    return true;
  }

  /**
   * A request that seems to be fulfilled waits among the reads, because another node may lead by now. If too many wait, it is dropped,
   * and its client repeats it.
   */
  confirm(client: Address, request: Confirmation["request"]): void {
    const { sequence } = request;
    // A copy that outlasted the answer could cancel a join that its client has requested since.
    const isCopy = ({ client: asker, read }: PendingRead): boolean =>
      asker === client && read.sequence === sequence && "request" in read;
    if (this.reads.waiting.some(isCopy)) return;
    const read: Confirmation = { kind: "Read", sequence, learner: this.node, query: new Uint8Array(), request };
    this.read(client, read);
  }

  /**
   * The commit point is enough once it includes the slots of earlier leaders (Ongaro, *Consensus*, §6.4), unless learners count votes and
   * may be ahead of it. A client also waits for the slots in flight, because it takes a request that its reads overtake for lost.
   */
  #readIndexFor(client: Address): Slot {
    const { isThrifty = false, learning } = this.#configuration;
    if (!isThrifty || learning === "every" || roleOf(client) !== "learner") return this.lastFilled;
    return Math.max(this.window.commitPoint, this.agenda.recoverThrough);
  }

  acknowledged(node: number, answered: HeartbeatAck, out: Output): void {
    const { round, chosenThrough, missingThrough } = answered;
    this.attendance.heard(node);
    if (missingThrough === 0) this.attendance.knows(chosenThrough);
    this.members.acknowledged(node, answered, out);
    for (const read of this.reads.answered(node, round)) this.#answer(read, out);
  }

  #answer(read: PendingRead, out: Output): void {
    const { client, read: asked } = read;
    if ("request" in asked) this.#confirmed(client, asked, out);
    else if (wantsIndex(read)) (this.#indexes ??= new ReadIndexes(this.ballot, this.node)).add(read);
    else answer(read, out);
  }

  #confirmed(client: Address, { sequence, request }: Confirmation, out: Output): void {
    if (request.kind === "Reconfigure") this.members.confirmed(client, request, out);
    else out.send.push({ to: client, message: { kind: "Transferred", sequence } });
  }

  /** Asks an acceptor to promise this ballot again. The answer waits for its disk, which is its only purpose. */
  asksAgain(node: number, out: Output): void {
    const message: Message = { kind: "Prepare", ballot: this.ballot, from: this.window.nextSlot };
    out.send.push({ to: addressOf("acceptor", node), message });
  }

  /** The number of ticks before the next heartbeat, if nothing else needs them. */
  get quietTicks(): number {
    if (this.window.size > 0) return 0;
    const quietTicks = this.#heartbeats.quietTicks(this.#announced, this.window.commitPoint);
    return Math.max(0, Math.min(quietTicks, this.attendance.quietTicks, this.members.quietTicks));
  }

  pass(ticks: number): void {
    this.reads.readersTicks -= ticks;
    this.#heartbeats.pass(ticks, this.#announced, this.window.commitPoint);
    this.attendance.pass(ticks);
    this.members.pass(ticks);
  }

  tick(out: Output): void {
    const { memberships, succession } = this.members;
    if (this.#roster.tick(memberships, this.window.commitPoint)) this.#callOthers(out);
    this.members.followRoster(out);
    sendAgain(this.window, this.#roster, this.#configuration.timing.retryTicks, this.#accept, out);
    succession?.tick(this.#roster.called(succession.period.membership), out);
    this.reads.readersTicks -= 1;
    if (this.#heartbeats.tick(this.#announced, this.window.commitPoint)) this.announce(out);
    this.attendance.tick(this.window.commitPoint);
    this.members.tick(out);
  }

  /** Some members have fallen silent or answer again, so other acceptors get the proposals. */
  #callOthers(out: Output): void {
    const { audience, succession } = this.members;
    const before = new Set(audience.acceptors);
    this.members.govern();
    sendToOthers(this.window, this.#roster, before, this.#accept, out);
    succession?.ask(this.#roster.called(succession.period.membership), out);
  }

  /** Proposes in the next slot. Returns false when there is nothing to propose, or the slot's members are not ready. */
  #proposeNext(queue: RequestQueue, out: Output): boolean {
    const slot = this.window.nextSlot;
    const { succession, changing, memberships } = this.members;
    if (succession !== undefined && slot >= succession.period.from && !this.members.endSuccession()) return false;
    const { isThrifty = false, wakesFew = false, learning } = this.#configuration;
    if (isThrifty && this.#collects(queue)) return false;
    const next = this.agenda.take(slot, this.window.commitPoint, changing, queue);
    if (next === undefined) return false;
    const { value, origins } = next;
    const membership = memberships.at(slot);
    this.window.add(value, origins, membership);
    if (isMembershipValue(value)) {
      this.reads.holdThrough(slot);
      this.agenda.fill(slot + this.#configuration.alphaSlots);
    }
    const accept = this.#accept(slot, value);
    // A learner that counts votes has no value until its own acceptor wakes.
    const spares = isThrifty || (wakesFew && learning === "distinguished");
    // Only requests are delayed, and none while the members change.
    const mayDelay = spares && origins.length > 0 && !this.members.isPending;
    const hasNews = this.reads.readersTicks > 0 && this.reads.toldReaders < this.window.commitPoint;
    for (const to of this.#roster.called(membership)) {
      // Clients that wait for writes need the commit point in the Accept, unless they know it.
      const mayWait = mayDelay && this.window.spare.includes(to) && !(hasNews && this.reads.hasReaders(nodeOf(to)));
      out.send.push(mayWait ? { to, message: accept, mayWait } : { to, message: accept });
    }
    this.#announced = this.window.commitPoint;
    return true;
  }

  /** Whether the waiting requests should wait for the slot that was just proposed: see `isThrifty`. */
  #collects({ sizeBytes }: RequestQueue): boolean {
    if (sizeBytes === 0 || sizeBytes >= collectedBytes) return false;
    if (!this.agenda.hasRecovered || this.members.isPending) return false;
    return this.window.isYoung && this.window.size >= this.reads.depth;
  }

  readonly #accept = (slot: Slot, value: Value): Message => ({
    kind: "Accept",
    ballot: this.ballot,
    slot,
    commitPoint: this.window.commitPoint,
    value,
  });
}
