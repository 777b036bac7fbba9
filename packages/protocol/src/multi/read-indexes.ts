/**
 * Answers the question of another node's learner in one round trip. The answer passes the acceptors of both nodes, and each
 * passes it on only if it has promised no higher ballot:
 *
 *     learner  -> leader               : Read
 *     leader   -> own acceptor         : ReadIndex      once the slots that the read must see are chosen
 *     acceptor -> acceptor of the node : ReadIndex
 *     acceptor -> own learner          : ReadAt
 *
 * If these two acceptors are a phase 2 quorum, they have confirmed the read after it began, as the answers to a heartbeat would
 * (Ongaro, *Consensus: Bridging Theory and Practice*, §6.4). Otherwise a heartbeat confirms it first.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import type { Output } from "./delivery.ts";
import type { Read, Slot } from "./messages.ts";
import { takesIndex } from "./stale-reads.ts";

export interface IndexedRead {
  readonly client: Address;
  readonly read: Read;
  /** The state must have applied this slot. */
  readonly slot: Slot;
}

export function wantsIndex({ client, read }: IndexedRead): boolean {
  return roleOf(client) === "learner" && takesIndex(read);
}

export class ReadIndexes {
  readonly #ballot: Ballot;
  readonly #node: number;
  /** By node, because the answer to the last question of a learner also answers its earlier ones. */
  readonly #waiting = new Map<number, IndexedRead>();

  constructor(ballot: Ballot, node: number) {
    this.#ballot = ballot;
    this.#node = node;
  }

  add(read: IndexedRead): void {
    this.#waiting.set(nodeOf(read.client), read);
  }

  flush(commitPoint: Slot, out: Output): void {
    for (const [node, { slot, read }] of this.#waiting) {
      if (slot > commitPoint) continue;
      this.#waiting.delete(node);
      const message = { kind: "ReadIndex", ballot: this.#ballot, commitPoint, node, query: read.query } as const;
      out.send.push({ to: addressOf("acceptor", this.#node), message });
    }
  }
}
