/**
 * Linearizable reads without a log write. A read is answered from a state that includes every slot acknowledged before the
 * read arrived, once a phase 2 quorum has confirmed, after the read arrived, that it has promised no higher ballot.
 *
 * A leader with a lease need not ask: while the lease runs, such a quorum promises no higher ballot.
 *
 * Values that were chosen without this leader's knowledge were chosen by the members of slots after its last proposal.
 * So a quorum of each membership that governs any of the next alpha slots must confirm. While the leader does not know
 * these memberships, reads wait.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import type { Clock } from "../output.ts";
import { isPhase2Quorum, noAcceptors } from "../quorum.ts";
import { membersAmong, withMember, type Membership } from "../reconfiguration/memberships.ts";
import type { Output } from "./delivery.ts";
import type { Grants } from "./lease.ts";
import type { Read, Reconfigure, Slot, Transfer } from "./messages.ts";
import { wantsIndex, type IndexedRead } from "./read-indexes.ts";
import { RoundTimes } from "./round-times.ts";
import { clientsWait, waitingTicks } from "./stale-reads.ts";

/** Asks whether what an administrator requests is already so. It is never sent: the leader answers it itself. */
export interface Confirmation extends Read {
  readonly request: Reconfigure | Transfer;
}

export interface PendingRead extends IndexedRead {
  readonly read: Read | Confirmation;
  /** The heartbeat round whose answers confirm the read. */
  readonly round: number;
}

export class PendingReads {
  #memberships: readonly Membership[];
  /** Whether no read can be confirmed now, because members may change without this leader's knowledge. */
  isHeld = false;
  /** When all slots up to here are chosen, the members that must confirm reads are known. */
  heldThrough: Slot = 0;
  /** The waiting reads, in the order in which they arrived. So their rounds never decrease. */
  waiting: PendingRead[] = [];
  /** The round of the last heartbeat sent. */
  #sent = 0;
  /** The highest round that each acceptor, by node, has answered. */
  readonly #answered = new Map<number, number>();
  #confirmed = 0;
  /** The nodes that have answered, in the order of their answers to the latest heartbeat. The others follow. */
  readonly #quickest: number[] = [];
  readonly #wakesFew: boolean;
  readonly #grants: Grants | undefined;
  readonly #times: RoundTimes | undefined;
  #leasedReads = 0;
  /** Above 0 while clients of learners wait for writes: see `StaleReads`. */
  readersTicks = 0;
  /** The nodes of these learners, and the commit point that they were told last. */
  readonly #readers = new Set<number>();
  toldReaders: Slot = 0;

  /**
   * @param memberships a phase 2 quorum of each of these must confirm
   * @param grants needed if leaders have leases
   * @param wakesFew see `Configuration`
   * @param clock without it, only one round is under way at a time
   */
  constructor(memberships: readonly Membership[], grants?: Grants, wakesFew = false, clock?: Clock) {
    this.#memberships = memberships;
    this.#wakesFew = wakesFew;
    this.#grants = grants;
    this.#times = clock && new RoundTimes(clock);
  }

  /** The members that confirm reads are known once every slot up to this one is chosen. */
  holdThrough(slot: Slot): void {
    this.heldThrough = Math.max(this.heldThrough, slot);
  }

  /**
   * From now on, these members confirm reads, with the next round. Waiting reads must also see everything up to `slot`.
   */
  confirmedBy(memberships: readonly Membership[], slot: Slot): void {
    this.#memberships = memberships;
    const round = this.#sent + 1;
    this.waiting = this.waiting.map((read) => ({ ...read, round, slot: Math.max(read.slot, slot) }));
  }

  /** Adds a read. The next heartbeat is the first one that can confirm it. */
  add(client: Address, read: Read, slot: Slot): void {
    this.waiting.push({ client, read, slot, round: this.#sent + 1 });
    if (roleOf(client) !== "learner") return;
    if (clientsWait(read)) {
      this.readersTicks = waitingTicks;
      this.#readers.add(nodeOf(client));
    } else this.#readers.delete(nodeOf(client));
  }

  /** The nodes to tell of a new commit point at once, while `readersTicks` is above 0; undefined for all. */
  get readers(): ReadonlySet<number> | undefined {
    return this.#wakesFew ? this.#readers : undefined;
  }

  /** Whether clients of a node wait for writes, while `readersTicks` is above 0. */
  hasReaders(node: number): boolean {
    return this.#readers.has(node);
  }

  /** How many rounds, and slots with small requests, may be under way at once. */
  get depth(): number {
    return this.#times?.pipeline.depth ?? 1;
  }

  /** Whether a heartbeat should be sent for waiting reads. */
  get wantsRound(): boolean {
    if (this.isHeld) return false;
    const last = this.waiting.at(-1);
    return last !== undefined && last.round > this.#sent && this.#sent - this.#confirmed < this.depth;
  }

  /** The nodes to ask for waiting reads: the smallest quorum of those that answer first, so that the others sleep on; undefined for all. */
  get confirmers(): readonly number[] | undefined {
    if (!this.#wakesFew) return undefined;
    for (let count = 1; count < this.#quickest.length; count++) {
      const nodes = this.#quickest.slice(0, count);
      if (this.#areQuorum(nodes)) return nodes;
    }
    return undefined;
  }

  /** The round of the last heartbeat. */
  get lastRound(): number {
    return this.#sent;
  }

  /** Returns the round of the next heartbeat. */
  nextRound(): number {
    this.#sent += 1;
    this.#grants?.sends(this.#sent);
    this.#times?.sends(this.#sent);
    return this.#sent;
  }

  /** Whether the leader has a lease now, because the grants of a phase 2 quorum have not ended. */
  get hasLease(): boolean {
    return this.#grants !== undefined && !this.isHeld && this.#areQuorum(this.#grants.running);
  }

  /** Removes and returns the reads that can be answered under the lease, if there is one now. */
  leased(): readonly PendingRead[] {
    if (this.waiting.length === 0 || !this.hasLease) return [];
    this.#leasedReads += this.waiting.length;
    return this.waiting.splice(0);
  }

  /** Removes and returns the reads that the acceptors of the leader's node and of the asking one can confirm by themselves. */
  confirmedOnTheWay(leader: number): readonly PendingRead[] {
    if (this.isHeld || !this.waiting.some(wantsIndex)) return [];
    const taken: PendingRead[] = [];
    const others: PendingRead[] = [];
    for (const read of this.waiting) {
      (wantsIndex(read) && this.#areQuorum([leader, nodeOf(read.client)]) ? taken : others).push(read);
    }
    this.waiting = others;
    return taken;
  }

  #areQuorum(nodes: Iterable<number>): boolean {
    return this.#memberships.every((each) => isPhase2Quorum(each.quorums, membersAmong(each, nodes)));
  }

  /** The number of reads that were answered under the lease. */
  get leasedReads(): number {
    return this.#leasedReads;
  }

  /** An acceptor has answered a round. Returns the reads that are confirmed now. */
  answered(node: number, round: number): readonly PendingRead[] {
    if (round <= (this.#answered.get(node) ?? 0)) return [];
    this.#answered.set(node, round);
    if (this.#wakesFew) this.#rank(node, round);
    // Find the highest round that a quorum has answered.
    for (const candidate of this.#answered.values()) {
      if (candidate <= this.#confirmed) continue;
      if (!this.#memberships.every((membership) => this.#isConfirmed(membership, candidate))) continue;
      this.#confirmed = candidate;
      this.#times?.confirmed(candidate);
    }
    if (this.isHeld) return [];
    const next = this.waiting.findIndex((read) => read.round > this.#confirmed);
    return this.waiting.splice(0, next === -1 ? this.waiting.length : next);
  }

  /** Moves a node before those that have not answered this round yet. */
  #rank(node: number, round: number): void {
    const nodes = this.#quickest;
    let place = 0;
    for (const other of nodes) {
      if (other === node) return;
      if ((this.#answered.get(other) ?? 0) < round) break;
      place += 1;
    }
    const before = nodes.indexOf(node);
    if (before !== -1) nodes.splice(before, 1);
    nodes.splice(place, 0, node);
  }

  #isConfirmed(membership: Membership, round: number): boolean {
    let set = noAcceptors;
    for (const [node, highest] of this.#answered) if (highest >= round) set = withMember(membership, set, node);
    return isPhase2Quorum(membership.quorums, set);
  }

  /** Removes and returns all waiting reads, because they cannot be confirmed any more. */
  clear(): readonly PendingRead[] {
    return this.waiting.splice(0);
  }
}

/** Asks the read's learner to answer it, from a state that is new enough. */
export function answer({ client, read, slot }: PendingRead, out: Output): void {
  const to = addressOf("learner", read.learner);
  out.send.push({ to, message: { kind: "ReadAt", slot, client, query: read.query } });
}
