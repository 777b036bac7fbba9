/**
 * Decides when a leader hands over because its replica does not work, since only the leader's replica ends leases and starts timers.
 * A long command stops all replicas alike, so only the time counts in which the replica of another node works.
 */
import type { RoleStatus } from "@synod/protocol";

/** How long a replica that has not halted may stand still, in seconds. */
const patienceSeconds = 5;
/** A handover delays writes, and may fail. So the pause before the next one doubles, up to this many seconds. */
const maxPauseSeconds = 32;

export class StuckLeader {
  #pauseSeconds = 1;
  #waitedSeconds = 0;
  #delivered = 0;
  /** The applied slot of each other node that has reported it since the previous look. */
  readonly working = new Map<number, number>();

  /**
   * Called once a second. Returns the node that should lead in place of this one, if any.
   *
   * @param learner undefined if its thread has not answered since the previous look
   */
  look(proposer: RoleStatus, learner: RoleStatus | undefined): number | undefined {
    const [[successor, slot] = [undefined, 0]] = [...this.working].sort(([, one], [, other]) => other - one);
    this.working.clear();
    const before = this.#delivered;
    this.#delivered = Number(learner?.["delivered"] ?? before);
    const hasHalted = learner?.["halted"] === true;
    const keepsUp = this.#delivered > before || before >= Number(proposer["commitPoint"] ?? 0);
    if (learner !== undefined && !hasHalted && keepsUp) {
      this.#pauseSeconds = 1;
      this.#waitedSeconds = 0;
      return undefined;
    }
    if (successor === undefined || slot < before || proposer["state"] !== "leading") return undefined;
    const pauseSeconds = Math.max(this.#pauseSeconds, hasHalted ? 0 : patienceSeconds);
    if (++this.#waitedSeconds <= pauseSeconds) return undefined;
    this.#pauseSeconds = Math.min(2 * pauseSeconds, maxPauseSeconds);
    this.#waitedSeconds = 0;
    return successor;
  }
}
