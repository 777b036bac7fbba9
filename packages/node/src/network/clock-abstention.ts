/** Keeps a node whose clock is wrong from leading. It has the majority's time, so it may still lead if no other node does. */
import type { RoleStatus } from "@synod/protocol";

/** After this many seconds without a leader, it takes part in elections again. */
const patienceSeconds = 3;
/** A handover delays writes, and may fail. So the pause before the next one doubles, up to this many seconds. */
const maxPauseSeconds = 64;

export class ClockAbstention {
  #abstains = false;
  #leaderlessSeconds = 0;
  #pauseSeconds = 0;
  #waitedSeconds = 0;

  /** Whether to drop a message that would make this node the leader. */
  drops(kind: string): boolean {
    if (!this.#abstains) return false;
    return kind === "TakeOver" || (kind === "ProbeReply" && this.#leaderlessSeconds < patienceSeconds);
  }

  /**
   * Called once a second. Returns whether this node should hand over now.
   *
   * @param abstains whether its clock is wrong, and that of another node which can lead is right
   */
  look(abstains: boolean, proposer: RoleStatus): boolean {
    this.#abstains = abstains;
    const hasLeader = Number(proposer["leader"]) > 0 && proposer["missesLeader"] !== true;
    this.#leaderlessSeconds = hasLeader ? 0 : this.#leaderlessSeconds + 1;
    if (!abstains) this.#pauseSeconds = 0;
    if (!abstains || proposer["state"] !== "leading" || ++this.#waitedSeconds <= this.#pauseSeconds) return false;
    this.#pauseSeconds = Math.min(Math.max(2, 2 * this.#pauseSeconds), maxPauseSeconds);
    this.#waitedSeconds = 0;
    return true;
  }
}
