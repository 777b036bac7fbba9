/** Before a cluster with a user's code stops, it writes snapshots. The next start then runs no command with changed code. */
import { pause, type RoleReport, type Supervisor } from "@synod/actors/internal";
import * as Effect from "effect/Effect";

/**
 * How often the replicas are asked whether they have reached the same slot. One that is behind may need another's
 * snapshot, for which it alone waits a second.
 */
const tries = 250;
/** The time between two tries. */
const pauseMs = 20;

/** How often the snapshots are written if the log has grown meanwhile. */
const maxRounds = 5;

/** Returns whether all replicas have a snapshot with the commands that they had applied. */
export const writeLastSnapshot = Effect.fnUntraced(function* (supervisor: Supervisor): Effect.fn.Return<boolean> {
  const replicas = supervisor.actors.filter(({ plan }) => plan.roles.includes("learner")).length;
  for (let left = tries; left > 0; left--) {
    const learners = (yield* supervisor.report).filter(({ role }) => role === "learner").map(({ status }) => status);
    if (learners.length < replicas || learners.some(({ machineFailure }) => machineFailure !== undefined)) return false;
    if (new Set(learners.map(({ delivered }) => delivered)).size === 1)
      return yield* Effect.isSuccess(supervisor.snapshot);
    yield* pause(pauseMs);
  }
  return false;
});

/**
 * Returns whether each replica has a snapshot with all commands that any replica has run. A command may still be under way when
 * the clients close, and the next start would run it on the replicas whose snapshot lacks it.
 */
export const writeCompleteSnapshot = Effect.fnUntraced(function* (supervisor: Supervisor): Effect.fn.Return<boolean> {
  for (let left = maxRounds; left > 0; left--) {
    if (!(yield* writeLastSnapshot(supervisor))) return false;
    yield* pause(pauseMs);
    if (snapshotsReach(yield* supervisor.report, ["highestSlot", "delivered"])) return true;
  }
  // After a crash, an acceptor may keep votes that were never chosen. If they are chosen later, all replicas run the same version.
  return snapshotsReach(yield* supervisor.report, ["delivered"]);
});

/** Whether all snapshots include the highest slot that any role reports in these fields. */
function snapshotsReach(reports: readonly RoleReport[], fields: readonly string[]): boolean {
  const last = Math.max(...reports.flatMap(({ status }) => fields.map((field) => Number(status[field] ?? 0))));
  return reports.every(({ role, status }) => role !== "learner" || Number(status["snapshotSlot"]) >= last);
}
