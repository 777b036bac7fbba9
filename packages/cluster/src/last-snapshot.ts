/** Before a cluster with a user's code stops, it writes snapshots. The next start then runs no command with changed code. */
import { pause, type RoleReport, type Supervisor } from "@synod/actors";
import * as Effect from "effect/Effect";

/** How often, and at which distance in milliseconds, the replicas are asked whether they have reached the same slot. */
const [tries, pauseMs] = [50, 20];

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
 * Returns whether all replicas have a snapshot with the whole log. A command may still be under way when the clients close, and
 * the next start would run it on the replicas whose snapshot lacks it.
 */
export const writeCompleteSnapshot = Effect.fnUntraced(function* (supervisor: Supervisor): Effect.fn.Return<boolean> {
  for (let left = maxRounds; left > 0; left--) {
    if (!(yield* writeLastSnapshot(supervisor))) return false;
    yield* pause(pauseMs);
    if (isAllInSnapshots(yield* supervisor.report)) return true;
  }
  return false;
});

function isAllInSnapshots(reports: readonly RoleReport[]): boolean {
  const last = Math.max(...reports.map(({ status }) => Number(status["highestSlot"] ?? status["delivered"] ?? 0)));
  return reports.every(({ role, status }) => role !== "learner" || Number(status["snapshotSlot"]) >= last);
}
