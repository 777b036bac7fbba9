/**
 * Lets a node that is far behind give way in an election. The learner on the leader's node answers the clients, so they would wait for it
 * to catch up. The node gives way only once until there is a leader again, because the others may be unable to lead (Ng, Haridi and
 * Carbone, *Omni-Paxos* 2023, §2: constrained election).
 */
import type { Slot } from "./messages.ts";

export class Candidacy {
  readonly #node: number;
  readonly #maxLagSlots: number;
  /** What the acceptors that answered the last probe know to be chosen: that of this node, and the most advanced one. */
  #own: Slot | undefined;
  #highest: Slot = 0;
  #hasGivenWay = false;

  /** @param maxLagSlots by how many slots the acceptors of a working leader can differ */
  constructor(node: number, maxLagSlots: number) {
    this.#node = node;
    this.#maxLagSlots = maxLagSlots;
  }

  probes(): void {
    this.#own = undefined;
    this.#highest = 0;
  }

  answered(node: number, chosenThrough: Slot): void {
    if (node === this.#node) this.#own = chosenThrough;
    this.#highest = Math.max(this.#highest, chosenThrough);
  }

  /** The probe has succeeded. Returns true if the proposer should not prepare yet. */
  givesWay(): boolean {
    if (this.#hasGivenWay || this.#own === undefined) return false;
    return (this.#hasGivenWay = this.#highest - this.#own > this.#maxLagSlots);
  }

  hasLeader(): void {
    this.#hasGivenWay = false;
  }
}
