/** Finds out whether files have disappeared that a restore of the end of the backup needs. Only `verify` reads their contents. */
import type { Archive } from "./archive.ts";
import { BadFile } from "./backup-error.ts";
import { chainAmong, isPartName, type LogEntry, type SnapshotEntry } from "./names.ts";
import { partsOf, readManifest } from "./snapshots.ts";
import { logsAfter } from "./spans.ts";

/** Says what is missing to restore this snapshot and the log through this slot. Undefined if nothing is. */
export async function findMissing(archive: Archive, snapshot: SnapshotEntry, end: number): Promise<string | undefined> {
  return (await findMissingPart(archive, snapshot)) ?? (await findMissingLog(archive, snapshot.slot, end));
}

async function findMissingPart(archive: Archive, snapshot: SnapshotEntry): Promise<string | undefined> {
  const [manifest] = await Promise.allSettled([readManifest(archive, snapshot)]);
  if (manifest.status === "rejected" && manifest.reason instanceof BadFile) return manifest.reason.message;
  const there = new Set((await archive.filesIn(snapshot.folder)).filter(isPartName));
  // The snapshot may have another key. Then only the last parts can go unnoticed.
  const parts = manifest.status === "fulfilled" ? manifest.value.parts : Math.max(1, there.size);
  const missing = partsOf(snapshot, { parts }).find(({ name }) => !there.has(name));
  return missing && `${archive.show(missing.name)} is missing`;
}

/** Begins with the newest folder, because a week of the log has hundreds of them. */
async function findMissingLog(archive: Archive, after: number, end: number): Promise<string | undefined> {
  let logs: readonly LogEntry[] = [];
  let reached = after;
  for (const folder of (await archive.logFolders()).toReversed()) {
    if (reached >= end) break;
    const later = (await archive.logsIn(folder)).filter(({ last }) => last.slot > after);
    logs = [...later, ...logs];
    reached = logsAfter(chainAmong(logs), after).at(-1)?.last.slot ?? after;
  }
  return reached >= end ? undefined : `the file with slot ${reached + 1} is missing in ${archive.show("log")}`;
}
