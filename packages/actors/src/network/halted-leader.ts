/** Decides when a leader whose replica has halted hands over. Only the leader's replica ends leases and starts timers. */
import type { RoleStatus } from "@synod/protocol";

/** All replicas may have halted, and would then pass the leadership around. So the pause doubles, up to this many seconds. */
const maxPauseSeconds = 32;

export class HaltedLeader {
  #pauseSeconds = 1;
  #waitedSeconds = 0;

  /** Called once a second. Returns true when the node should hand over. */
  look(proposer: RoleStatus, learner: RoleStatus): boolean {
    if (learner["halted"] !== true) {
      [this.#pauseSeconds, this.#waitedSeconds] = [1, 0];
      return false;
    }
    this.#waitedSeconds += 1;
    if (proposer["state"] !== "leading" || this.#waitedSeconds <= this.#pauseSeconds) return false;
    [this.#pauseSeconds, this.#waitedSeconds] = [Math.min(2 * this.#pauseSeconds, maxPauseSeconds), 0];
    return true;
  }
}
