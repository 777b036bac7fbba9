/** Makes a learner write a snapshot of everything that it has applied so far. */
import { tickMilliseconds, type RoleStatus } from "@synod/protocol";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type { Actor } from "./actor.ts";

/** After this many milliseconds, writing a snapshot is given up. */
const mostMs = 600_000;
/** A copy of the rows gets one more millisecond for each of these bytes. */
const rowBytesPerMs = 2000;
/**
 * In protocols where replicas may apply commands in different orders for a moment, how long to wait until they agree,
 * in milliseconds.
 */
const settlingMs = 5000;

/**
 * Resolves when the snapshot is durable. Rejects with the reason if there will be none.
 *
 * @param withRows whether a copy of the snapshot is to give the whole state, as for a backup
 */
export async function freshSnapshot(learner: Actor, isRunning: () => boolean, withRows = false): Promise<void> {
  const before = learner.status();
  const wanted = Number(before["delivered"]);
  const limitMs = mostMs + (withRows ? Number(before["rowBytes"] ?? 0) / rowBytesPerMs : 0);
  const since = performance.now();
  const isWritten = ({ snapshotSlot, snapshotLacksRows }: RoleStatus): boolean =>
    !(Number(snapshotSlot) < wanted || (withRows && snapshotLacksRows === true));
  while (!isWritten(learner.status())) {
    const isSettled = learner.snapshot(withRows);
    await setTimeout(tickMilliseconds);
    if (!isRunning()) throw new Error("its learner has stopped");
    const { snapshotsWithoutRoom, machineFailure, storageFailure } = learner.status();
    const waitedMs = performance.now() - since;
    const failure = storageFailure ?? machineFailure;
    if (failure !== undefined) throw new Error(String(failure));
    if (snapshotsWithoutRoom !== before["snapshotsWithoutRoom"]) throw new Error("its disk has no room for a snapshot");
    if (!isSettled && waitedMs > settlingMs) {
      throw new Error(
        "replicas may have applied the last commands in different orders; try again when the cluster has a leader",
      );
    }
    if (waitedMs > limitMs) throw new Error(`no snapshot was written within ${Math.round(limitMs / 1000)} s`);
  }
}
