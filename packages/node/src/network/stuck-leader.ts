/** Decides when a leader hands over because its replica does not work. Only the leader's replica ends leases and starts timers. */
import type { RoleStatus } from "@synod/protocol";

/** All replicas may be stuck, and would then pass the leadership around. So the pause doubles, up to this many seconds. */
const maxPauseSeconds = 32;
/** A long command delays the other replicas as well, so a replica counts as stuck only after this many seconds. */
const patienceSeconds = 5;

export class StuckLeader {
  #pauseSeconds = 1;
  #waitedSeconds = 0;
  /** The applied slot and the commit point at the previous look. */
  #before = { delivered: 0, commitPoint: 0 };

  /**
   * Called once a second. Returns true when the node should hand over.
   *
   * @param learner undefined if its thread has not answered since the previous look
   */
  look(proposer: RoleStatus, learner: RoleStatus | undefined): boolean {
    const before = this.#before;
    const delivered = Number(learner?.["delivered"] ?? before.delivered);
    this.#before = { delivered, commitPoint: Number(proposer["commitPoint"] ?? 0) };
    const hasHalted = learner?.["halted"] === true;
    const standsStill = delivered === before.delivered && delivered < before.commitPoint;
    if (learner !== undefined && !hasHalted && !standsStill) {
      [this.#pauseSeconds, this.#waitedSeconds] = [1, 0];
      return false;
    }
    this.#waitedSeconds += 1;
    const pauseSeconds = Math.max(this.#pauseSeconds, hasHalted ? 0 : patienceSeconds);
    if (proposer["state"] !== "leading" || this.#waitedSeconds <= pauseSeconds) return false;
    [this.#pauseSeconds, this.#waitedSeconds] = [Math.min(2 * pauseSeconds, maxPauseSeconds), 0];
    return true;
  }
}
