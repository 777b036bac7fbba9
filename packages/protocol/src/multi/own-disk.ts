/**
 * Checks whether the disk of the leader's own node keeps up. The acceptor there votes when its vote is durable. While the
 * disk stalls without failing, that vote is missing, so one more failure stops the cluster. With `learning: "every"`, the
 * learner there also waits for values from this acceptor, and the clients wait for their answers.
 *
 * A vote may also be lost, and chosen slots are not proposed again. So the leader asks the acceptor to promise once
 * more. That answer leaves only when everything that the acceptor had to write is durable.
 */
import { timeoutOf, type Timing } from "../limits.ts";
import type { Slot } from "./messages.ts";

/** The number of election times for which the acceptor may be silent. Other nodes wait as long for a silent leader. */
const patientElections = 2;

export class OwnDisk {
  readonly #timing: Timing;
  /** The last slot up to which the disk is known to keep up. */
  #answered: Slot;
  /** The commit point when the acceptor was last asked. */
  #asked: Slot = 0;
  #silentTicks = 0;

  constructor(timing: Timing, commitPoint: Slot) {
    this.#timing = timing;
    this.#answered = commitPoint;
  }

  get isStalled(): boolean {
    return this.#silentTicks > patientElections * timeoutOf(this.#timing);
  }

  /** The acceptor of this node votes for a slot. Everything that it had to write before is durable. */
  voted(slot: Slot): void {
    this.#answered = Math.max(this.#answered, slot);
    this.#silentTicks = 0;
  }

  /** The acceptor of this node promises once more. */
  promised(): void {
    this.voted(this.#asked);
  }

  /** Whether the acceptor owes an answer, so that ticks matter. */
  isAwaited(commitPoint: Slot): boolean {
    return commitPoint > this.#answered || this.#silentTicks > 0;
  }

  /** Returns true when the acceptor should be asked for its promise. */
  tick(commitPoint: Slot): boolean {
    if (commitPoint <= this.#answered) {
      this.#silentTicks = 0;
      return false;
    }
    this.#silentTicks += 1;
    if (this.#silentTicks % this.#timing.retryTicks !== 0) return false;
    this.#asked = commitPoint;
    return true;
  }
}
