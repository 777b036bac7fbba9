import type { Limits } from "@synod/actors/internal";
import { quotaWishOf } from "@synod/store/internal";
import { readdirSync, statfsSync, statSync } from "node:fs";
import { totalmem } from "node:os";
import { join } from "node:path";
import type { CheckedOptions } from "./options.ts";

/** A node needs room for its rows, for a copy in a snapshot, and for those of another node while it catches up. */
const copiesOnDisk = 4;
/** Without a folder, the replica and the executor each hold the rows, in several times their size. */
const copiesInMemory = 4;

/**
 * The limits that the nodes of this process wish. They share the memory of its machine or container, and the disk of the folder.
 *
 * @param folder it exists; undefined if all data is in memory
 */
export function quotaOf(options: CheckedOptions, nodes: number, folder: string | undefined): Limits {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  const quota = quotaWishOf(options.quotaBytes, memoryBytes / nodes);
  const fitting = folder === undefined ? quota.quotaBytes / copiesInMemory : roomOf(folder) / nodes / copiesOnDisk;
  return { ...quota, rowLimitBytes: options.rowLimitBytes ?? Math.floor(fitting) };
}

/** What the folder takes, and what is free on its disk. */
function roomOf(folder: string): number {
  const { bavail, bsize } = statfsSync(folder);
  return bavail * bsize + sizeOf(folder);
}

function sizeOf(folder: string): number {
  let sum = 0;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    // Only root may read this folder of a volume.
    if (entry.name === "lost+found") continue;
    sum += entry.isDirectory() ? sizeOf(path) : (statSync(path, { throwIfNoEntry: false })?.size ?? 0);
  }
  return sum;
}
