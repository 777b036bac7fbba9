/**
 * Checks an acceptor's claim that its node has all values that it knows to be chosen. A leader relies on such claims when it
 * lets a member leave. Each value must be in the node's log, or in a durable snapshot of its own learner.
 */
import type * as multi from "@synod/protocol/internal/multi";
import type { Report } from "../base/violation.ts";
import type { ConsensusChecker } from "./consensus.ts";
import type { SnapshotsChecker } from "./snapshots.ts";
import type { WrittenLog } from "./written-log.ts";

interface Checkers {
  readonly consensus: Pick<ConsensusChecker, "chosen">;
  readonly snapshots: Pick<SnapshotsChecker, "durableOf">;
}

export class Holdings {
  readonly #node: number;
  readonly #log: WrittenLog;
  readonly #checkers: Checkers;
  readonly #report: Report;
  /** The values up to this slot were found for an earlier claim. Only a trim can have removed them. */
  #foundThrough = 0;

  constructor(node: number, log: WrittenLog, checkers: Checkers, report: Report) {
    this.#node = node;
    this.#log = log;
    this.#checkers = checkers;
    this.#report = report;
  }

  claims({ chosenThrough, missingThrough }: multi.Promised | multi.HeartbeatAck): void {
    if (missingThrough > 0) return;
    const { consensus, snapshots } = this.#checkers;
    const snapshot = snapshots.durableOf(this.#node);
    const first = 1 + (this.#log.trimmedThrough > snapshot ? snapshot : Math.max(snapshot, this.#foundThrough));
    for (let slot = first; slot <= chosenThrough; slot++) {
      // Other checkers report a slot that is not chosen at all.
      const value = consensus.chosen(slot);
      if (value === undefined || this.#log.has(slot, value)) continue;
      const says = `acceptor ${this.#node} says that its node has all values up to slot ${chosenThrough}`;
      return this.#report("holdings", `${says}, but slot ${slot} is neither in its log nor in its snapshot`);
    }
    this.#foundThrough = Math.max(this.#foundThrough, chosenThrough);
  }
}
