/** Divides the report of a thread into reports of its roles. */
import type { NodeRole, RoleStatus } from "@synod/protocol";
import * as Effect from "effect/Effect";
import type { RoleReport, ThreadReport } from "./control.ts";
import type { ActorError } from "./errors.ts";
import { pause } from "./real-time.ts";

/** How long to wait for the report of a thread, in milliseconds. */
const patienceMs = 5000;

/** The reports of a thread; empty when the thread ends meanwhile or does not answer in time. */
export function reportInTime(
  report: Effect.Effect<readonly ThreadReport[], ActorError>,
): Effect.Effect<readonly ThreadReport[]> {
  return report.pipe(
    Effect.catchTag("ActorError", () => Effect.succeed([])),
    Effect.raceFirst(Effect.as(pause(patienceMs), [])),
  );
}

export function rolesOfThread(report: ThreadReport): readonly RoleReport[] {
  const { roles, syncs, snapshotSyncs: _, executor: _executor, ...ofThread } = report;
  return roles.map((role) => ({
    ...role,
    status: { ...role.status, ...ofThread, ...syncStatus(syncs, role.role) },
  }));
}

/** The total time of syncs, and how long the running one has taken so far. */
function syncStatus(syncs: ThreadReport["syncs"], role: NodeRole): RoleStatus {
  const report = syncs[role];
  if (report === undefined) return {};
  const count = report.counts.reduce((sum, each) => sum + each, 0);
  return {
    meanSyncMs: count === 0 ? 0 : (1000 * report.seconds) / count,
    recentSyncMs: 1000 * report.recentSeconds,
    runningSyncMs: 1000 * report.runningSeconds,
  };
}
