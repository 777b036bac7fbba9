/**
 * Tracks which acceptors have answered a leader recently, and whether any of them knows all chosen values. A leader
 * leads only while enough acceptors answer.
 */
import { timeoutOf, type Timing } from "../limits.ts";
import { isPhase2Quorum, noAcceptors, withAcceptor, type AcceptorSet } from "../quorum.ts";
import type { Membership } from "../reconfiguration/memberships.ts";
import type { Slot } from "../log-messages.ts";

export class Attendance {
  /** The election time. */
  readonly #periodTicks: number;
  /** The nodes whose acceptors answered in the current election time, and in the one before. */
  #heard: Set<number>;
  #heardBefore: ReadonlySet<number>;
  #hearingTicks: number;
  /**
   * The highest slot up to which some acceptor knows all values: in the current election time, and in the last one with
   * an answer.
   */
  #known: Slot | undefined;
  #knownBefore: Slot = -1;
  /** The commit point at the beginning of the current election time. */
  #commitBefore: Slot;
  #isVouchedFor = true;

  /**
   * @param nodes the nodes that have an acceptor; they have one election time to answer a new leader
   * @param heard nodes whose acceptors have promised
   * @param phase1Ticks how long their promises took. Their first answers may take as long
   */
  constructor(timing: Timing, nodes: readonly number[], heard: Iterable<number>, commitPoint: Slot, phase1Ticks = 0) {
    this.#periodTicks = timeoutOf(timing);
    this.#hearingTicks = Math.min(0, this.#periodTicks - phase1Ticks);
    this.#heard = new Set(heard);
    this.#heardBefore = new Set(nodes);
    this.#commitBefore = commitPoint;
  }

  /**
   * The acceptors that answered in the last two election times. Only for protocols in which a node's number is its
   * place.
   */
  get present(): AcceptorSet {
    return [...this.#heard, ...this.#heardBefore].reduce(withAcceptor, noAcceptors);
  }

  /** The members whose acceptors answered in the last two election times. */
  among({ members }: Membership): AcceptorSet {
    let set = noAcceptors;
    for (let index = 0; index < members.length; index++) {
      const node = members[index] ?? 0;
      if (this.#heard.has(node) || this.#heardBefore.has(node)) set = withAcceptor(set, index + 1);
    }
    return set;
  }

  /** Whether a phase 2 quorum has answered recently. */
  reaches(membership: Membership): boolean {
    return isPhase2Quorum(membership.quorums, this.among(membership));
  }

  /**
   * Whether some acceptor that answers knows every chosen value, or is still catching up. If all acceptors that knew
   * them are gone, the others may hold votes for a slot without knowing that its value is chosen, and no learner could
   * deliver that slot. Only a new phase 1, by any proposer that reaches a quorum, can then finish the slot.
   */
  get isVouchedFor(): boolean {
    return this.#isVouchedFor;
  }

  /** The leader begins to ask more nodes. They, too, get at least one election time to answer. */
  expects(nodes: readonly number[]): void {
    for (const node of nodes) this.#heard.add(node);
  }

  heard(node: number): void {
    this.#heard.add(node);
  }

  /** An acceptor reports that it knows all slots up to `chosenThrough` to be chosen. */
  knows(chosenThrough: Slot): void {
    this.#known = Math.max(this.#known ?? 0, chosenThrough);
  }

  /** The number of ticks before the one in which an election time ends. */
  get quietTicks(): number {
    return this.#periodTicks - this.#hearingTicks - 1;
  }

  pass(ticks: number): void {
    this.#hearingTicks += ticks;
  }

  tick(commitPoint: Slot): void {
    this.#hearingTicks += 1;
    if (this.#hearingTicks < this.#periodTicks) return;
    this.#hearingTicks = 0;
    this.#heardBefore = this.#heard;
    this.#heard = new Set();
    this.#judge();
    this.#commitBefore = commitPoint;
  }

  /**
   * An election time is over. If no acceptor answered in it, nothing follows, because a disk or a thread may be slow.
   */
  #judge(): void {
    if (this.#known === undefined) return;
    this.#isVouchedFor = this.#known >= this.#commitBefore || this.#known > this.#knownBefore;
    this.#knownBefore = this.#known;
    this.#known = undefined;
  }
}
