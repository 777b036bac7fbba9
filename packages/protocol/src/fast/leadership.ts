/**
 * The state of a proposer that leads a term. It first finishes slots in which a value may have been chosen. In a fast
 * term, it then sends Any, and makes sure that every slot gets a value, even if acceptors collide or a request reaches
 * only some of them. In a classic term, it orders the requests itself, as in Multi-Paxos.
 */
import { addressOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import { Attendance } from "../leader/attendance.ts";
import type { Preparation } from "../leader/preparation.ts";
import type { RequestQueue } from "../leader/queue.ts";
import { countAcceptors, isPhase2Quorum, shortageOf, type Shortage } from "../quorum.ts";
import { noOp, sameValue, type Value } from "../value.ts";
import { isFast, termOf } from "./ballots.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import type { Accepted, HeartbeatAck, Message, Slot } from "./messages.ts";
import { OpenSlots, type OpenSlot } from "./open-slots.ts";
import { valueToPick } from "./picking.ts";
import { RecentRequests } from "./recent.ts";

/** If a slot of a fast ballot is still open after this many repetitions, the leader switches to a classic term. */
const mostTries = 4;

export class Leadership {
  readonly #configuration: Configuration;
  readonly #ballot: Ballot;
  readonly #acceptors: readonly Address[];
  /** The roles that get heartbeats in addition to the acceptors: the other proposers, and the learners. */
  readonly #observers: readonly Address[];
  readonly #attendance: Attendance;
  readonly #slots: OpenSlots;
  /** The result of phase 1, until its values are proposed again. */
  #preparation: Preparation | undefined;
  /** The last slot in which a value may have been chosen in an earlier term. New requests get later slots. */
  readonly #recoverThrough: Slot;
  /** Whether the leader has sent Any. */
  #isOpen = false;
  /** The slots of recent requests. */
  readonly #placed: RecentRequests;
  /** For each of the last slots chosen in a fast ballot: whether acceptors collided in it. */
  readonly #collisions: boolean[] = [];
  #isStuck = false;
  /** Acceptors whose last heartbeat answer reported that they have no Any. */
  readonly #closed = new Set<Address>();
  #heartbeatTicks = 0;

  constructor(configuration: Configuration, node: number, ballot: Ballot, preparation: Preparation) {
    const { nodes, quorums, timing } = configuration;
    this.#configuration = configuration;
    this.#ballot = ballot;
    this.#acceptors = nodes.map((each) => addressOf("acceptor", each));
    this.#observers = nodes.flatMap((each) =>
      each === node ? [addressOf("learner", each)] : [addressOf("proposer", each), addressOf("learner", each)],
    );
    this.#attendance = new Attendance(
      timing,
      nodes,
      preparation.answered,
      preparation.chosenThrough,
      preparation.ageTicks,
    );
    this.#slots = new OpenSlots(quorums, ballot, preparation.chosenThrough);
    this.#preparation = preparation;
    this.#recoverThrough = Math.max(preparation.highest, preparation.chosenThrough);
    this.#placed = new RecentRequests(timing.electionTicks);
  }

  get commitPoint(): Slot {
    return this.#slots.commitPoint;
  }

  get slotsInFlight(): number {
    return this.#slots.size;
  }

  get isFast(): boolean {
    return isFast(this.#ballot);
  }

  /** Whether all slots that phase 1 found are chosen. */
  get hasRecovered(): boolean {
    return this.commitPoint >= this.#recoverThrough;
  }

  /** Whether acceptors vote for clients' requests. The leader then forwards late requests to them. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Set when too few acceptors have answered recently for a classic ballot. */
  get shortage(): Shortage | undefined {
    const { quorums } = this.#configuration;
    const { present } = this.#attendance;
    return isPhase2Quorum(quorums, present) ? undefined : shortageOf(quorums, present);
  }

  /** Whether enough acceptors have answered recently for a fast ballot. */
  get reachesFastQuorum(): boolean {
    return countAcceptors(this.#attendance.present) >= this.#configuration.quorums.fast;
  }

  get isVouchedFor(): boolean {
    return this.#attendance.isVouchedFor;
  }

  /**
   * Whether a classic term would be better, because acceptors collide too often, too few answer, or a slot makes no
   * progress.
   */
  get shouldFallBack(): boolean {
    if (!this.isFast) return false;
    const collisions = this.#collisions.filter((collided) => collided).length;
    return collisions > this.#configuration.fallBack.mostCollisions || !this.reachesFastQuorum || this.#isStuck;
  }

  /** Sends a heartbeat with the commit point to all roles, and Any again to acceptors that lack it. */
  announce(out: Output): void {
    if (this.#isOpen) for (const to of this.#closed) this.#sendAny(to, out);
    const heartbeat: Message = { kind: "Heartbeat", ballot: this.#ballot, commitPoint: this.commitPoint };
    for (const to of this.#acceptors) out.send.push({ to, message: heartbeat });
    for (const to of this.#observers) out.send.push({ to, message: heartbeat });
    this.#heartbeatTicks = 0;
  }

  /**
   * Proposes the values that phase 1 found, in slot order. Only after that may acceptors vote for clients' requests.
   */
  flush(queue: RequestQueue, out: Output): void {
    const { limits, quorums } = this.#configuration;
    const hasRoom = (): boolean => this.#slots.size < limits.windowSlots && this.#slots.sizeBytes < limits.windowBytes;
    while (this.#preparation !== undefined && hasRoom()) {
      const slot = this.#slots.highest + 1;
      if (slot > this.#recoverThrough) {
        this.#preparation = undefined;
        break;
      }
      const value = valueToPick(quorums, this.#preparation.quorum, this.#preparation.reportsOf(slot));
      this.#propose(slot, this.#ballot, value, out);
    }
    if (this.#preparation !== undefined) return;
    if (this.isFast) this.#open(queue, out);
    else
      while (hasRoom()) {
        const next = queue.take();
        if (next === undefined) return;
        this.#propose(this.#slots.highest + 1, this.#ballot, next.value, out);
      }
  }

  /** Phase 2a of a fast ballot, for all slots after those that the leader has finished. */
  #open(queue: RequestQueue, out: Output): void {
    if (!this.#isOpen) {
      this.#isOpen = true;
      for (const to of this.#acceptors) this.#sendAny(to, out);
    }
    for (let next = queue.take(); next !== undefined; next = queue.take()) this.relay(next.value, out);
  }

  /**
   * Sends a request to all acceptors, because some may not have received it, or because it lost its slot to another
   * request.
   */
  relay(command: Value, out: Output): void {
    for (const to of this.#acceptors) out.send.push({ to, message: { kind: "Request", sequence: 0, command } });
  }

  vote(node: number, { ballot, slot, chosenThrough, value }: Accepted, out: Output): void {
    this.#attendance.heard(node);
    this.#knows(chosenThrough);
    const { commitPoint } = this.#slots;
    if (termOf(ballot) !== termOf(this.#ballot) || slot <= commitPoint) return;
    if (slot > commitPoint + this.#configuration.limits.learnerSlots) return;
    const open = this.#slots.at(slot);
    if (!open.vote(node, ballot, value)) return;
    if (open.chosen !== undefined) this.#advance(out);
    else if (open.tally.isCollided) this.#recover(slot, open, out);
  }

  acknowledged(from: Address, node: number, { chosenThrough, isOpen }: HeartbeatAck, out: Output): void {
    this.#attendance.heard(node);
    this.#knows(chosenThrough);
    this.#advance(out);
    if (isOpen) this.#closed.delete(from);
    else this.#closed.add(from);
  }

  tick(out: Output): void {
    this.#placed.tick();
    this.#resend(out);
    this.#heartbeatTicks += 1;
    if (this.#heartbeatTicks >= this.#configuration.timing.heartbeatTicks) this.announce(out);
    this.#attendance.tick(this.commitPoint);
  }

  #knows(chosenThrough: Slot): void {
    this.#attendance.knows(chosenThrough);
    this.#slots.areChosenThrough(chosenThrough);
  }

  #advance(out: Output): void {
    for (let next = this.#slots.takeChosen(); next !== undefined; next = this.#slots.takeChosen()) {
      const { slot, open, value } = next;
      this.#placed.add(value, slot);
      if (!this.#isOpen) continue;
      this.#collisions.push(open.hasCollided);
      if (this.#collisions.length > this.#configuration.fallBack.windowSlots) this.#collisions.shift();
      for (const lost of open.seen) if (!sameValue(lost, value)) this.#putElsewhere(lost, out);
    }
  }

  /**
   * A request lost its slot to another one. Unless it already has a further slot, it gets one now, so its client need
   * not repeat it.
   */
  #putElsewhere(lost: Value, out: Output): void {
    if (lost.length === 0 || this.#placed.slotOf(lost) !== undefined || this.#slots.hasVoteFor(lost)) return;
    this.relay(lost, out);
  }

  /**
   * No value can get a quorum in this ballot any more. If the next ballot is fast, the acceptors recover by themselves.
   * Otherwise, these votes are phase 1b of the next ballot, and the leader proposes in it at once (coordinated
   * recovery, *Fast Paxos* §3).
   */
  #recover(slot: Slot, open: OpenSlot, out: Output): void {
    open.hasCollided = true;
    const { ballot, isPhase1OfNext } = open.tally;
    if (isFast(ballot + 1) || !isPhase1OfNext) return;
    const value = open.tally.nextValue((voted) => this.#placed.slotOf(voted) !== undefined);
    this.#placed.add(value, slot);
    this.#propose(slot, ballot + 1, value, out);
  }

  #propose(slot: Slot, ballot: Ballot, value: Value, out: Output): void {
    this.#slots.at(slot).propose(ballot, value);
    this.#sendAccept(this.#acceptors, slot, ballot, value, out);
  }

  /**
   * Repeats proposals without an answer. In slots where acceptors voted for requests themselves, it proposes the value
   * with the most votes.
   */
  #resend(out: Output): void {
    for (const [slot, open] of this.#slots.all()) {
      open.ageTicks += 1;
      this.#fill(slot, open, out);
      if (open.chosen !== undefined || open.ageTicks < this.#configuration.timing.retryTicks) continue;
      open.ageTicks = 0;
      open.tries += 1;
      const { proposal, tally } = open;
      if (proposal?.ballot === tally.ballot)
        this.#sendAccept(this.#silent(open), slot, tally.ballot, proposal.value, out);
      // An acceptor that has already voted repeats its vote, which may have been lost.
      else this.#sendAccept(this.#acceptors, slot, tally.ballot, tally.mostVoted ?? noOp, out);
      if (isFast(tally.ballot) && open.tries >= mostTries) this.#isStuck = true;
    }
  }

  /**
   * Some acceptors may have missed a request. They put the next request into its slot, and stay one slot behind the
   * others. So if some have voted in a slot and no value is chosen soon, the leader asks the remaining ones to vote for
   * the same value. Otherwise, a client that repeats its requests at the wrong times could keep the acceptors apart for
   * ever.
   */
  #fill(slot: Slot, open: OpenSlot, out: Output): void {
    const { ballot, mostVoted } = open.tally;
    if (open.isFilled || open.chosen !== undefined || mostVoted === undefined || !isFast(ballot)) return;
    if (open.ageTicks < this.#configuration.timing.catchUpTicks) return;
    open.isFilled = true;
    this.#sendAccept(this.#silent(open), slot, ballot, mostVoted, out);
  }

  #silent({ tally }: OpenSlot): readonly Address[] {
    const { nodes } = this.#configuration;
    return this.#acceptors.filter((_, index) => !tally.hasVoted(nodes[index] ?? 0));
  }

  #sendAccept(to: readonly Address[], slot: Slot, ballot: Ballot, value: Value, out: Output): void {
    const message: Message = { kind: "Accept", ballot, slot, commitPoint: this.commitPoint, value };
    for (const acceptor of to) out.send.push({ to: acceptor, message });
  }

  #sendAny(to: Address, out: Output): void {
    out.send.push({ to, message: { kind: "Any", ballot: this.#ballot, from: this.#recoverThrough + 1 } });
  }
}
