/**
 * Replaces the contents of a data folder, and keeps the old ones in it. The folder may be a mount point, so it cannot be
 * renamed itself.
 *
 *     recovery.new/        the new contents, while they are written
 *     recovery.ready/      the same when they are complete; from then on, the next start or recovery finishes the swap
 *     before-recovery-N/   the old contents
 */
import { generationFile } from "@synod/actors/internal";
import { isThere, lockFolder, nodeFiles } from "@synod/storage/internal";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { revokedFile } from "../network/revoked-file.ts";

const files = [
  generationFile,
  revokedFile,
  "cluster.json",
  "disks.json",
  ...["starts", "places", "client-urls"].flatMap((name) => [name, `${name}.json`]),
  "machine-version",
];
const isOfCluster = (name: string): boolean =>
  [...files, "peer.json", "former"].includes(name) || /^node-\d+(\.start)?$/.test(name);

/** Returns an empty folder for the new contents. The caller has the lock of `data`, as for the next three functions. */
export function beginSwap(data: string): string {
  finishSwap(data);
  abandonSwap(data);
  const unfinished = join(data, "recovery.new");
  nodeFiles().createFolder(join(unfinished, "old"));
  return unfinished;
}

/** Frees the room of new contents that were not committed. */
export function abandonSwap(data: string): void {
  rmSync(join(data, "recovery.new"), { recursive: true, force: true });
}

/** Returns the folder with the old contents; undefined if there were none. */
export function commitSwap(data: string): string | undefined {
  nodeFiles().rename(join(data, "recovery.new"), join(data, "recovery.ready"));
  nodeFiles().syncFolder(data);
  return finishSwap(data);
}

/** Each step can be repeated after a crash. */
export function finishSwap(data: string): string | undefined {
  const ready = join(data, "recovery.ready");
  if (!isThere(ready)) return undefined;
  const old = join(ready, "old");
  let kept: string | undefined;
  if (isThere(old)) {
    move(data, old);
    if (nodeFiles().list(old).length === 0) rmSync(old, { recursive: true });
    else nodeFiles().rename(old, (kept = nextKeptFolder(data)));
    for (const folder of [data, ready]) nodeFiles().syncFolder(folder);
  }
  move(ready, data);
  rmSync(ready, { recursive: true });
  nodeFiles().syncFolder(data);
  return kept;
}

/** For a caller without the lock. */
export function finishInterruptedSwap(data: string): void {
  if (!isThere(join(data, "recovery.ready"))) return;
  const lock = lockFolder(data);
  try {
    finishSwap(data);
  } finally {
    lock.release();
  }
}

function nextKeptFolder(data: string): string {
  for (let count = 1; ; count++) {
    const folder = join(data, `before-recovery-${count}`);
    if (!isThere(folder)) return folder;
  }
}

function move(from: string, to: string): void {
  for (const name of nodeFiles().list(from).filter(isOfCluster)) nodeFiles().rename(join(from, name), join(to, name));
  for (const folder of [to, from]) nodeFiles().syncFolder(folder);
}
