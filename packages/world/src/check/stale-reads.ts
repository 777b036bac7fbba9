/**
 * Checks each read at the moment when a replica answers it. Its state must cover everything that was chosen before the
 * read arrived, whether or not those writes concern the read. A read may accept an answer that is a certain time older.
 */
import type { Address } from "@synod/protocol";
import { byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";

/** A read at the learner of a node. */
export interface ReplicaRead {
  readonly node: number;
  readonly client: Address;
  readonly query: Uint8Array;
}

export class StaleReadsChecker {
  readonly #now: () => number;
  readonly #report: Report;
  /** When each slot was chosen, together with all earlier ones. */
  readonly #chosenAt: number[] = [];
  /** When each slot was known to be chosen, and the reads that need cover only such slots. */
  readonly #knownAt: number[] = [];
  readonly #atCommitPoint = new Set<string>();
  /** For each read, the time before which all chosen values must be in its answer. */
  readonly #since = new Map<string, number>();

  /** The reads that only a learner has received, so that no leader confirms them. */
  readonly #unconfirmed = new Set<string>();
  /** When each question of a learner to the leader was first sent, and for each node the latest that was answered. */
  readonly #askedAt = new Map<string, number>();
  readonly #freshAt = new Map<number, number>();

  /** @param now the simulated time in microseconds */
  constructor(now: () => number, report: Report) {
    this.#now = now;
    this.#report = report;
  }

  /** All slots up to this one are chosen. */
  chosen(through: number): void {
    while (this.#chosenAt.length < through) this.#chosenAt.push(this.#now());
  }

  /** Some role knows that all slots up to this one are chosen. */
  known(through: number): void {
    while (this.#knownAt.length < through) this.#knownAt.push(this.#now());
  }

  /** The read index of this read is the leader's commit point, so it may lack slots that no client can have seen. */
  usesCommitPoint(read: ReplicaRead): void {
    this.#atCommitPoint.add(keyOf(read));
  }

  /** Any answer to a copy of a read is valid for all copies, so the copy that accepts the oldest state counts. */
  arrives(read: ReplicaRead, ageMicroseconds: number): void {
    const key = keyOf(read);
    if (ageMicroseconds === 0) this.#unconfirmed.delete(key);
    const before = this.#since.get(key);
    this.#since.set(key, Math.min(before ?? Infinity, this.#now() - ageMicroseconds));
    if (before === undefined && ageMicroseconds > 0) this.#unconfirmed.add(key);
  }

  /** A learner asks the leader how far its state must be. */
  asks(question: ReplicaRead): void {
    if (!this.#askedAt.has(keyOf(question))) this.#askedAt.set(keyOf(question), this.#now());
  }

  /** A learner receives the leader's answer to a read, which may be its own question. */
  confirms(read: ReplicaRead): void {
    const askedAt = this.#askedAt.get(keyOf(read)) ?? 0;
    this.#freshAt.set(read.node, Math.max(askedAt, this.#freshAt.get(read.node) ?? 0));
  }

  /** A replica answers any read from the state after a slot. */
  answers(read: ReplicaRead, slot: number): void {
    const since = this.#since.get(keyOf(read)) ?? 0;
    // The node cannot know whether anything was chosen after its question.
    if (this.#unconfirmed.has(keyOf(read)) && (this.#freshAt.get(read.node) ?? 0) < since) {
      return this.#report(
        "reads",
        `node ${read.node} answers a read, but its last confirmed question is older than the read accepts`,
      );
    }
    const nextAt = (this.#atCommitPoint.has(keyOf(read)) ? this.#knownAt : this.#chosenAt)[slot];
    if (nextAt === undefined || nextAt >= since) return;
    const age = `${Math.floor((this.#now() - nextAt) / 1000)} ms ago, which is longer than the read accepts`;
    this.#report("reads", `node ${read.node} answers a read at slot ${slot}, but the next slot was chosen ${age}`);
  }
}

function keyOf({ node, client, query }: ReplicaRead): string {
  return `${node} ${client} ${byteString(query)}`;
}
