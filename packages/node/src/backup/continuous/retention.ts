/** Removes the files of a backup that no restore to a time in the kept period needs. */
import type { Archive } from "./archive.ts";

/** If the newest snapshot is damaged, a restore begins with the one before. */
const minSnapshots = 2;
/** An incomplete snapshot may belong to an earlier leader that is still writing it. */
const uploadMs = 6 * 3_600_000;

/** @param keepMs all states of this last period stay restorable */
export async function removeOldFiles(archive: Archive, nowMs: number, keepMs: number): Promise<void> {
  const snapshots = await archive.snapshots();
  const complete = snapshots.filter(({ isComplete }) => isComplete);
  // A snapshot from a clock that was ahead is at least as old as the next one with a possible time.
  const timeAt = (index: number): number => complete.slice(index).find(({ atMs }) => atMs <= nowMs)?.atMs ?? nowMs;
  const firstKept = complete.findIndex((_snapshot, index) => timeAt(index) > nowMs - keepMs);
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
