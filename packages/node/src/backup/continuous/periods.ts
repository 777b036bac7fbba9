/**
 * When each backup in a target was written. A restored or recovered cluster follows the one before it. A rehearsal or a clone runs beside
 * it, and then each has writes that the other lacks.
 */
import type { Archive } from "./archive.ts";
import { MissingKey } from "./backup-error.ts";
import { findHead, type Head } from "./head.ts";
import type { SnapshotEntry } from "./names.ts";

export interface Period {
  readonly archive: Archive;
  /** The oldest complete snapshot. Without one, nothing can be restored. */
  readonly first: SnapshotEntry | undefined;
  /** Undefined also if the backup has another key. */
  readonly head: Head | undefined;
  /** When its cluster last wrote there; 0 if it has no files. */
  readonly toMs: number;
}

export async function periodOf(archive: Archive): Promise<Period> {
  const snapshots = (await archive.snapshots()).filter(({ isComplete }) => isComplete);
  const head = await findHead(archive).catch((failure: unknown) => {
    if (!(failure instanceof MissingKey)) throw failure;
    return undefined;
  });
  const newest = head?.newest ?? (await archive.newestLog());
  const toMs = Math.max(snapshots.at(-1)?.atMs ?? 0, newest?.last.atMs ?? 0, head?.atMs ?? 0);
  return { archive, first: snapshots[0], head, toMs };
}

export function follows({ archive, first }: Period, earlier: Period): boolean {
  const isLater = archive.cluster === earlier.archive.cluster && archive.generation > earlier.archive.generation;
  return isLater && first !== undefined && earlier.toMs <= first.atMs;
}
