/**
 * Decides whether the next ballot of a proposer is fast. Each collision needs a new ballot. If collisions are frequent,
 * it is better that the leader orders commands for a while (*Generalized Consensus and Paxos*, Lamport 2005: classic
 * ballots).
 */
import type { Slot } from "../log-messages.ts";
import type { FallBack } from "./configuration.ts";

export class PaceKeeper {
  readonly #fallBack: FallBack;
  /** For each recent collision, the number of commands that were chosen at that time. */
  #collisions: Slot[] = [];
  #classicTicks = 0;

  constructor(fallBack: FallBack) {
    this.#fallBack = fallBack;
  }

  get isClassic(): boolean {
    return this.#classicTicks > 0;
  }

  /** @param chosenThrough the number of chosen commands in all instances */
  collided(chosenThrough: Slot): void {
    const { windowCommands, mostCollisions, classicTicks } = this.#fallBack;
    this.#collisions = [...this.#collisions.filter((at) => at > chosenThrough - windowCommands), chosenThrough];
    if (this.#collisions.length <= mostCollisions) return;
    this.#collisions = [];
    this.#classicTicks = classicTicks;
  }

  tick(): void {
    if (this.#classicTicks > 0) this.#classicTicks -= 1;
  }
}
