/**
 * Checks each read at the moment when a replica answers it. Its state must cover everything that was chosen before the
 * read arrived, whether or not those writes concern the read. A read may accept an answer that is a certain time older.
 */
import type { Address } from "@synod/protocol";
import { byteString } from "@synod/wire";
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
  /** For each read, the time before which all chosen values must be in its answer. */
  readonly #since = new Map<string, number>();

  /** @param now the simulated time in microseconds */
  constructor(now: () => number, report: Report) {
    this.#now = now;
    this.#report = report;
  }

  /** All slots up to this one are chosen. */
  chosen(through: number): void {
    while (this.#chosenAt.length < through) this.#chosenAt.push(this.#now());
  }

  /** Any answer to a copy of a read is valid for all copies, so the first arrival counts. */
  arrives(read: ReplicaRead, ageMicroseconds: number): void {
    const key = keyOf(read);
    if (!this.#since.has(key)) this.#since.set(key, this.#now() - ageMicroseconds);
  }

  /** A replica answers any read from the state after a slot. */
  answers(read: ReplicaRead, slot: number): void {
    const nextAt = this.#chosenAt[slot];
    if (nextAt === undefined || nextAt >= (this.#since.get(keyOf(read)) ?? 0)) return;
    const age = `${Math.floor((this.#now() - nextAt) / 1000)} ms ago, which is longer than the read accepts`;
    this.#report("reads", `node ${read.node} answers a read at slot ${slot}, but the next slot was chosen ${age}`);
  }
}

function keyOf({ node, client, query }: ReplicaRead): string {
  return `${node} ${client} ${byteString(query)}`;
}
