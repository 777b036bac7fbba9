/**
 * Locks a folder, so that no other process (in this or another container) and no other part of this process can open
 * it.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { StorageError } from "./error.ts";
import { showHolder, signHolder } from "./lock-holder.ts";
import { attempt, nodeFiles } from "./node-files.ts";
import { takeLock } from "./system-lock.ts";

export interface FolderLock {
  release(): void;
  [Symbol.dispose](): void;
}

/**
 * Locks `folder`, creating it if necessary. The lock ends with `release`, or when the calling thread or process ends. A
 * copy of the folder is not locked.
 *
 * @throws StorageError "in-use" when another process or thread has the lock
 */
export function lockFolder(folder: string): FolderLock {
  nodeFiles().createFolder(folder);
  const taken = attempt(folder, "lock", () => take(folder));
  if (typeof taken === "string") throw new StorageError("in-use", folder, `in use by ${taken}`);
  return taken;
}

/** Returns the lock, or a description of its present owner. */
function take(folder: string): FolderLock | string {
  const drop = takeLock(join(folder, "lock"));
  if (drop === undefined) return showHolder(folder);
  let sign: string | undefined;
  let isHeld = true;
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    try {
      if (sign !== undefined) rmSync(sign, { force: true });
    } finally {
      drop();
    }
  };
  try {
    sign = signHolder(folder);
    return { release, [Symbol.dispose]: release };
  } catch (cause) {
    release();
    throw cause;
  }
}
