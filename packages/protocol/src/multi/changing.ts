/**
 * A change of members that an administrator requested, from the request until it is in force or refused.
 *
 * A joining node catches up first, because members that know nothing would form a quorum that cannot continue. Then a
 * quorum of the new members must answer a new heartbeat, because a node that answered earlier may have failed since.
 * Enough of them must also have every chosen value, so that a copy survives the failures that they tolerate. The copies
 * of a leaving node are lost with it.
 */
import type { Address } from "../address.ts";
import type { Origin } from "../leader/queue.ts";
import { countAcceptors, isPhase1Quorum, isPhase2Quorum, outlivesLosses } from "../quorum.ts";
import type { Change } from "../reconfiguration/change.ts";
import { membersAmong, type Membership } from "../reconfiguration/memberships.ts";
import { changeRefusals, type ChangeRefusal } from "../reconfiguration/messages.ts";
import { WaitingClients } from "./waiting-clients.ts";
import type { Output } from "./delivery.ts";
import type { ChangeRefused, HeartbeatAck, Slot } from "./messages.ts";

/** In multiples of the leader's `answerTicks`: how long a new member may take to answer. It may be more distant than the leader's quorum. */
const silentTimes = 5;
/** The same for each step of catching up. */
const patientTimes = 20;
/** The same for how far a joining node may stay behind. Under load, a distant one always lacks the slots of a few round trips. */
const behindTimes = 10;

/** A check of which new members are up. Only answers to heartbeats that were sent after its beginning count. */
interface MemberCheck {
  /** The first round of heartbeats that counts. */
  readonly round: number;
  /** The last slot that was known to be chosen at that time. */
  readonly through: Slot;
  readonly answered: Set<number>;
  /** The members among them that have all values up to `through`. */
  readonly holders: Set<number>;
  ageTicks: number;
}

export class Changing {
  readonly change: Change;
  /** The membership to propose; undefined once it is proposed. */
  #next: Membership | undefined;
  readonly #askers = new WaitingClients();
  #ageTicks = 0;
  /** The last slot that the joining node knows to be chosen; undefined until it answers. */
  #joinerKnows: Slot | undefined;
  /** The check of which new members answer; undefined before it begins. */
  #check: MemberCheck | undefined;
  /** The commit point at each tick of the last `behindTimes`, and the one before these. */
  readonly #commitPoints: Slot[] = [];
  #earlierPoint: Slot = Infinity;

  constructor(change: Change, next: Membership) {
    this.change = change;
    this.#next = next;
  }

  /** The joining node, which must catch up first; 0 if there is none. */
  get joiner(): number {
    return this.#next === undefined ? 0 : this.change.add;
  }

  get askers(): readonly Origin[] {
    return this.#askers.all;
  }

  /** Whether other nodes may soon need the whole state. This is not so while the joining node is far behind. */
  get needsHolders(): boolean {
    return this.#next === undefined || this.#check !== undefined;
  }

  isSame({ add, remove }: Change): boolean {
    return this.change.add === add && this.change.remove === remove;
  }

  /** A client requests this change, possibly again. */
  asks(client: Address, sequence: number): void {
    this.#askers.add(client, sequence);
  }

  /** The acceptor of a node answers a round of heartbeats. */
  hears(node: number, { round, chosenThrough, missingThrough }: HeartbeatAck): void {
    if (this.#check !== undefined && round >= this.#check.round) {
      this.#check.answered.add(node);
      if (missingThrough > 0) this.#check.holders.delete(node);
      else if (chosenThrough >= this.#check.through) this.#check.holders.add(node);
    }
    if (node !== this.joiner || chosenThrough <= (this.#joinerKnows ?? -1)) return;
    this.#joinerKnows = chosenThrough;
    this.#ageTicks = 0;
  }

  /** Whether to check now which new members are up. If a node joins, it must be near the commit point first. */
  isReadyToCheck(commitPoint: Slot, nearSlots: number): boolean {
    return this.#next !== undefined && this.#check === undefined && this.#keepsUp(commitPoint, nearSlots);
  }

  /**
   * Begins the check. Members that answer heartbeats from `round` on are up, and should have all values up to
   * `through`.
   */
  beginCheck(round: number, through: Slot): void {
    this.#check = { round, through, answered: new Set(), holders: new Set(), ageTicks: 0 };
  }

  /**
   * The membership to propose now; undefined until the joining node is near the commit point and enough members answer
   * and have all values.
   */
  readyAt(commitPoint: Slot, nearSlots: number): Membership | undefined {
    const next = this.#next;
    if (next === undefined || !this.#keepsUp(commitPoint, nearSlots)) return undefined;
    return this.#check !== undefined && lackOf(next, this.#check) === undefined ? next : undefined;
  }

  #keepsUp(commitPoint: Slot, nearSlots: number): boolean {
    return this.#isNear(Math.min(commitPoint - nearSlots, this.#earlierPoint));
  }

  /** Whether the joining node, if there is one, has answered and knows all slots up to this one. */
  #isNear(through: Slot): boolean {
    return this.joiner === 0 || (this.#joinerKnows !== undefined && this.#joinerKnows >= through);
  }

  /** The membership has been proposed, so it may be chosen from now on. */
  proposed(): void {
    this.#next = undefined;
  }

  /** The reason why the change is impossible; undefined while it may still succeed. */
  tick(answerTicks: number, commitPoint: Slot, nearSlots: number): ChangeRefusal | undefined {
    if (this.#next === undefined) return undefined;
    this.#ageTicks += 1;
    if (this.#commitPoints.push(commitPoint) > behindTimes * answerTicks)
      this.#earlierPoint = this.#commitPoints.shift() ?? Infinity;
    if (this.#check !== undefined) this.#check.ageTicks += 1;
    const isLate = (this.#check?.ageTicks ?? 0) > silentTimes * answerTicks;
    if (!this.#isNear(commitPoint - nearSlots)) {
      // Under load, the joining node is near the commit point only at times. By then, members that answered long ago
      // may have failed.
      if (isLate) this.#check = undefined;
      const isSilent = this.#joinerKnows === undefined;
      if (this.#ageTicks <= (isSilent ? silentTimes : patientTimes) * answerTicks) return undefined;
      return isSilent ? "the new node has not answered" : "the new node has not caught up in time";
    }
    return this.#check !== undefined && isLate ? lackOf(this.#next, this.#check) : undefined;
  }

  /** Tells every client that waits for the change that it was refused. */
  refuse(reason: ChangeRefusal, out: Output): void {
    for (const { client, sequence } of this.#askers.all) {
      out.send.push({ to: client, message: refusal(sequence, reason, this.#next, this.#check?.answered) });
    }
  }
}

/** The answer that refuses a change. If too few new members answer, it contains their number. */
export function refusal(
  sequence: number,
  reason: ChangeRefusal,
  next?: Membership,
  answered: Iterable<number> = [],
): ChangeRefused {
  const told = reason === "too few of the new members answer" ? next : undefined;
  return {
    kind: "ChangeRefused",
    sequence,
    reason: changeRefusals.indexOf(reason),
    reachable: told === undefined ? 0 : countAcceptors(membersAmong(told, answered)),
    needed: told === undefined ? 0 : Math.max(told.quorums.phase1, told.quorums.phase2),
  };
}

/** The reason why the new members cannot continue without the leaving node; undefined if they can. */
function lackOf(next: Membership, { answered, holders }: MemberCheck): ChangeRefusal | undefined {
  const { quorums, mains } = next;
  const answering = membersAmong(next, answered);
  if (!isPhase1Quorum(quorums, answering) || !isPhase2Quorum(quorums, answering)) {
    return "too few of the new members answer";
  }
  // Auxiliaries store no values.
  const having = mains.filter((node) => holders.has(node));
  return outlivesLosses(quorums, membersAmong(next, having))
    ? undefined
    : "too few of the new members have the whole state yet";
}
