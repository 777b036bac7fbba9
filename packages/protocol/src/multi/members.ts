/**
 * The members as a leader knows them, and their changes, from the request until the earlier members are no longer needed.
 *
 * The members of a slot are known once all slots up to alpha before it are chosen (*Paxos Made Simple* §3), and the
 * leader never has more than alpha slots in flight. When members change, the new ones promise the same ballot before
 * the first slot that they govern.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import type { Attendance } from "../leader/attendance.ts";
import type { Origin } from "../leader/queue.ts";
import { isMade, type Change } from "../reconfiguration/change.ts";
import { isFormer, type Membership, type Memberships, type Period } from "../reconfiguration/memberships.ts";
import type { ChangeRefusal } from "../reconfiguration/messages.ts";
import type { Value } from "../value.ts";
import { Audience } from "./audience.ts";
import { Changing, refusal } from "./changing.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import { Handover } from "./handover.ts";
import type { Heartbeat, HeartbeatAck, Promised, Reconfigure, Slot } from "./messages.ts";
import type { PendingReads } from "./reads.ts";
import { RemovalNotices } from "./removal-notices.ts";
import { relieve, type Roster } from "./roster.ts";
import { Succession } from "./succession.ts";
import type { Agenda, Window } from "./window.ts";

/** The parts of `Leadership` that a change of members needs. */
export interface Leader {
  readonly node: number;
  readonly ballot: Ballot;
  readonly answerTicks: number;
  readonly window: Window;
  readonly agenda: Agenda;
  readonly reads: PendingReads;
  readonly attendance: Attendance;
  readonly lastFilled: Slot;
  confirm(client: Address, request: Reconfigure): void;
  heartbeat(round?: number): Heartbeat;
  announce(out: Output): void;
  asksAgain(node: number, out: Output): void;
}

export class Members {
  /** The memberships at the commit point. */
  memberships: Memberships;
  /** The memberships that govern slots from the commit point on. */
  governing: readonly Membership[];
  audience: Audience;
  /** Whether future members have been chosen. */
  isPending: boolean;
  /** Phase 1 with the future members, until the leader proposes in their first slot. */
  succession: Succession | undefined;
  changing: Changing | undefined;
  readonly #configuration: Configuration;
  readonly #leader: Leader;
  readonly #roster: Roster;
  readonly #handover: Handover;
  readonly #removalNotices: RemovalNotices;
  /** The newest membership with which phase 1 has begun; undefined until then. */
  #prepared: Period | undefined;
  #isOutrun = false;

  constructor(configuration: Configuration, leader: Leader, memberships: Memberships, roster: Roster) {
    const { commitPoint } = leader.window;
    this.#configuration = configuration;
    this.#leader = leader;
    this.#roster = roster;
    this.memberships = memberships;
    this.isPending = memberships.latest.from > commitPoint + 1;
    if (!this.isPending) this.#prepared = memberships.latest;
    this.#handover = new Handover(memberships.periods.length === 1, commitPoint);
    this.#removalNotices = new RemovalNotices(configuration.timing);
    this.governing = governingAfter(memberships, commitPoint);
    this.audience = this.#newAudience();
  }

  /** Whether the members continue without the leader's node, or another leader is further ahead. */
  get mustLeaderStop(): boolean {
    // Earlier members, unaware of the change, may have elected a node that is no longer a member.
    const hasLeft = !this.isPending && isFormer(this.memberships.latest.membership, this.#leader.node);
    return this.#isOutrun || (hasLeft && this.#handover.isOver);
  }

  /** The last slot that some acceptor knows to be chosen, also after a restart. */
  get knownThrough(): Slot {
    return this.#handover.lasting.highest;
  }

  /** Whether a new change may begin: no change is under way, and no unfinished slot can contain one. */
  get mayChange(): boolean {
    return this.changing === undefined && this.#isLatestInForce && this.#areKnown;
  }

  /** The requests that wait for a change. */
  get askers(): readonly Origin[] {
    return [...(this.changing?.askers ?? []), ...this.#handover.askers];
  }

  /** Takes a request to change the members. A change that is already made is confirmed like a read. */
  reconfigure(client: Address, { sequence, add, remove }: Reconfigure, out: Output): void {
    const { membership } = this.memberships.latest;
    if (add === remove && add > membership.highest && add <= this.#configuration.identities) {
      const message = this.#leader.heartbeat(0);
      for (const role of ["acceptor", "proposer", "learner"] as const)
        out.send.push({ to: addressOf(role, add), message });
      return void out.send.push({ to: client, message: refusal(sequence, "it changes nothing") });
    }
    // The number of a former member is never used again, so no later leader can have undone its removal.
    this.#change({ client, sequence }, { add, remove }, add === 0 && isFormer(membership, remove), out);
  }

  /** Continues with a request that has waited among the reads. */
  confirmed(client: Address, { sequence, add, remove }: Reconfigure, out: Output): void {
    this.#change({ client, sequence }, { add, remove }, true, out);
  }

  /** A membership is chosen. */
  chosen(slot: Slot, value: Value): void {
    const { latest } = this.memberships;
    this.memberships = this.memberships.chosen(slot, value);
    this.isPending ||= this.memberships.latest !== latest;
  }

  /** Prepares future members and brings them into force, and checks which members of a requested change are up. */
  flush(out: Output): void {
    const { window, reads } = this.#leader;
    if (this.isPending && this.memberships.latest !== this.#prepared) this.#prepare(out);
    if (this.isPending && this.#isLatestInForce) this.#comesIntoForce(out);
    if (this.changing?.isReadyToCheck(window.commitPoint, this.#configuration.limits.windowSlots) === true) {
      this.changing.beginCheck(reads.lastRound + 1, window.commitPoint);
      this.#leader.announce(out);
    }
  }

  /** Phase 1b of future members, or a repeated promise of current members. */
  promised(from: Address, promise: Promised, out: Output): void {
    this.#handover.lasting.promised(nodeOf(from), promise);
    this.#handOver(out);
    const { succession } = this;
    if (succession === undefined || succession.isReady) return;
    const called = this.#roster.called(succession.period.membership);
    if (!succession.promised(from, promise, called, out)) this.#isOutrun = true;
    if (!succession.isReady) return;
    const { highest } = succession.preparation;
    this.#leader.agenda.found(highest);
    this.#leader.reads.holdThrough(highest);
  }

  /** The leader has reached the first slot of the future members. Returns false until they have promised. */
  endSuccession(): boolean {
    if (this.succession?.isReady !== true) return false;
    this.#leader.agenda.succeed(this.succession.preparation);
    this.succession = undefined;
    return true;
  }

  acknowledged(node: number, answered: HeartbeatAck, out: Output): void {
    const { chosenThrough, missingThrough } = answered;
    this.#roster.hears?.(node);
    this.#roster.knows(node, chosenThrough);
    this.changing?.hears(node, answered);
    const { awaits } = this.#roster;
    const needsHolders = this.changing?.needsHolders === true || !this.#handover.isOver || awaits > 0;
    if (missingThrough > 0 && needsHolders) {
      out.send.push({ to: addressOf("learner", node), message: { kind: "CatchUp", from: missingThrough } });
    }
    if (this.#handover.asks(node, answered, this.memberships.latest, awaits)) this.#leader.asksAgain(node, out);
  }

  /** The number of the next ticks in which there is nothing to do. */
  get quietTicks(): number {
    const isChanging = this.succession !== undefined || this.changing !== undefined || !this.#handover.isOver;
    return isChanging || !this.#roster.isFixed || this.mustLeaderStop ? 0 : this.#removalNotices.quietTicks;
  }

  pass(ticks: number): void {
    this.#removalNotices.pass(ticks);
  }

  /** Refuses a change that takes too long, and tells former members of their removal. */
  tick(out: Output): void {
    const { answerTicks, window, node } = this.#leader;
    const refused = this.changing?.tick(answerTicks, window.commitPoint, this.#configuration.limits.windowSlots);
    if (refused !== undefined) this.#refuse(refused, out);
    const former = this.isPending ? undefined : this.#removalNotices.tick(this.memberships.latest.membership);
    if (former !== undefined && former !== node) {
      out.send.push({ to: addressOf("proposer", former), message: this.#leader.heartbeat() });
    }
  }

  /** Begins the change that the roster wants, because members have fallen silent or answer again. */
  followRoster(out: Output): void {
    const { commitPoint } = this.#leader.window;
    const wanted = this.mayChange && this.#roster.wanted(this.memberships.latest.membership, commitPoint);
    if (wanted) this.changing = new Changing(wanted.change, wanted.next);
    const relief = this.#roster.relief(this.memberships, commitPoint, this.#handover.lasting);
    if (relief !== undefined) relieve(relief, out);
  }

  /** Determines the memberships in force, and the receivers of heartbeats. */
  govern(): void {
    this.governing = governingAfter(this.memberships, this.#leader.window.commitPoint);
    this.audience = this.#newAudience();
  }

  get #isLatestInForce(): boolean {
    return this.#leader.window.commitPoint + 1 >= this.memberships.latest.from;
  }

  /** False while an unfinished slot may contain a change of members. */
  get #areKnown(): boolean {
    return this.#leader.agenda.hasRecovered && !this.#leader.reads.isHeld;
  }

  /** @param isConfirmed whether it is certain that no later leader had undone the change when the request arrived */
  #change({ client, sequence }: Origin, change: Change, isConfirmed: boolean, out: Output): void {
    const { from, membership } = this.memberships.latest;
    if (this.changing?.isSame(change) === true) return this.changing.asks(client, sequence);
    if (isMade(membership, change) && this.#keepOut(change.remove, out)) {
      if (!isConfirmed) this.#leader.confirm(client, { kind: "Reconfigure", sequence, ...change });
      else if (!this.#isLatestInForce || !this.#handover.isOver) this.#handover.awaitedBy({ client, sequence });
      else out.send.push({ to: client, message: { kind: "Reconfigured", sequence, number: membership.number, from } });
      return;
    }
    const next = this.mayChange ? this.#roster.changed(membership, change) : "another change is under way";
    if (typeof next === "string") return void out.send.push({ to: client, message: refusal(sequence, next) });
    this.changing = new Changing(change, next);
    this.changing.asks(client, sequence);
    this.govern();
  }

  /** A node that is removed while it joins must not become a member afterwards. Returns false if that may be proposed already. */
  #keepOut(node: number, out: Output): boolean {
    if (node > this.memberships.latest.membership.highest && !this.#areKnown) return false;
    if (node === 0 || this.changing?.change.add !== node) return true;
    if (this.changing.joiner === 0) return false;
    this.#refuse("the node was removed while it joined", out);
    return true;
  }

  #refuse(reason: ChangeRefusal, out: Output): void {
    this.changing?.refuse(reason, out);
    this.changing = undefined;
    this.govern();
  }

  #prepare(out: Output): void {
    const { latest } = this.memberships;
    const { attendance, ballot, agenda } = this.#leader;
    this.#prepared = latest;
    this.#handover.begins();
    attendance.expects(latest.membership.members);
    const called = this.#roster.called(latest.membership);
    this.succession = new Succession(latest, called, ballot, this.#configuration.timing, out);
    agenda.fill(latest.from);
    this.govern();
  }

  #comesIntoForce(out: Output): void {
    const { changing } = this;
    this.isPending = false;
    this.changing = undefined;
    this.govern();
    this.#leader.announce(out);
    this.#handover.inForce(this.memberships.latest.membership, changing, out);
    // They may have promised all of that before this leader had counted the votes: then no promise comes.
    this.#handOver(out);
    const { reads, lastFilled } = this.#leader;
    if (!reads.isHeld) reads.confirmedBy(this.governing, lastFilled);
  }

  /** Informs earlier members of the values that they have chosen, until the later members know these durably. */
  #handOver(out: Output): void {
    if (this.#handover.ends(this.memberships.latest, this.#leader.window.commitPoint, out)) this.govern();
  }

  #newAudience(): Audience {
    const mains = this.memberships.mainsFrom(this.#handover.isOver ? this.#leader.window.commitPoint + 1 : 0);
    const followers = this.#roster.followers(this.memberships.latest.membership);
    const nodes = [...new Set([...mains, ...followers, this.changing?.joiner ?? 0])].filter((node) => node > 0);
    const called = this.governing.flatMap((membership) => this.#roster.called(membership));
    return new Audience(this.#leader.node, nodes, called);
  }
}

/** The memberships that govern the slots after this one. */
export function governingAfter(memberships: Memberships, slot: Slot): readonly Membership[] {
  return memberships.periodsFrom(slot + 1).map(({ membership }) => membership);
}
