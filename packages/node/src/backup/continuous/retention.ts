/** Removes the files of a backup that no restore to a time in the kept period needs. */
import type { Archive } from "./archive.ts";
import type { SnapshotEntry } from "./names.ts";

/** If the newest snapshot is damaged, a restore begins with the one before. */
const minSnapshots = 2;
/** An incomplete snapshot may belong to an earlier leader that is still writing it. */
const uploadMs = 6 * 3_600_000;

/**
 * @param keepMs all states of this last period stay restorable
 * @param snapshotMs the longest time between two snapshots while the backup works
 */
export async function removeOldFiles(
  archive: Archive,
  nowMs: number,
  keepMs: number,
  snapshotMs: number,
): Promise<void> {
  const snapshots = await archive.snapshots();
  const complete = snapshots.filter(({ isComplete }) => isComplete);
  const firstKept = agesOf(complete, nowMs, snapshotMs).findIndex((ageMs) => ageMs < keepMs);
  const needed = Math.min((firstKept < 0 ? complete.length : firstKept) - 1, complete.length - minSnapshots);
  const oldest = complete[Math.max(0, needed)];
  for (const { folder, isComplete, slot, atMs } of snapshots) {
    if (isComplete ? slot < (oldest?.slot ?? 0) : atMs < nowMs - uploadMs) await archive.removeSnapshot(folder);
  }
  if (oldest === undefined) return;
  // The last folder may still be written to.
  for (const folder of (await archive.logFolders()).slice(0, -1).filter((first) => first <= oldest.slot)) {
    const logs = await archive.logsIn(folder);
    if (logs.every(({ last }) => last.slot <= oldest.slot)) await archive.removeLogs(folder);
  }
}

/**
 * Adds up the gaps between the snapshots. A gap of more than `snapshotMs`, forward or back, may come from a wrong clock, which a node
 * cannot notice if it starts with it. So no gap counts for more than that.
 */
function agesOf(snapshots: readonly SnapshotEntry[], nowMs: number, snapshotMs: number): readonly number[] {
  const ages: number[] = [];
  let ageMs = 0;
  let nextMs = nowMs;
  for (const { atMs } of snapshots.toReversed()) {
    ageMs += Math.max(-snapshotMs, Math.min(snapshotMs, nextMs - atMs));
    nextMs = atMs;
    ages.push(ageMs);
  }
  return ages.toReversed();
}
