/** A folder for the rows of a replay. They may be larger than memory, so it must be on a disk. */
import { errorCode, lockFolder, nodeFiles, StorageError } from "@synod/storage/internal";
import { accessSync, constants, lstatSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const prefix = "synod-replay-";
/** A folder that is younger may not have its lock yet. */
const lockingMs = 10_000;

export interface TemporaryFolder {
  readonly path: string;
  readonly remove: () => void;
}

/** The system's folder for large temporary files. Many systems keep `/tmp` in memory. */
export function systemTemporary(): string {
  if (process.env["TMPDIR"] !== undefined || process.platform === "win32") return tmpdir();
  try {
    accessSync("/var/tmp", constants.W_OK);
    return "/var/tmp";
  } catch (failure) {
    if (errorCode(failure) === undefined) throw failure;
    return tmpdir();
  }
}

/** It also removes the folders that killed processes have left there. @throws StorageError */
export function newTemporaryFolder(parent: string): TemporaryFolder {
  try {
    nodeFiles().createFolder(parent);
    for (const name of nodeFiles().list(parent)) if (name.startsWith(prefix)) removeIfAbandoned(join(parent, name));
    const path = mkdtempSync(join(parent, prefix));
    const lock = lockFolder(path);
    const remove = (): void => {
      process.off("exit", remove);
      lock.release();
      rmSync(path, { recursive: true, force: true });
    };
    // After Ctrl-C, the process may end before its owner has cleaned up.
    process.once("exit", remove);
    return { path, remove };
  } catch (cause) {
    if (errorCode(cause) === undefined) throw cause;
    throw new StorageError("io", parent, `cannot hold temporary files: ${String(cause)}`, { cause });
  }
}

function removeIfAbandoned(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory() !== true || found.uid !== (process.getuid?.() ?? found.uid)) return;
  if (Date.now() - found.mtimeMs < lockingMs) return;
  try {
    lockFolder(path).release();
  } catch (failure) {
    if (failure instanceof StorageError && failure.reason === "in-use") return;
    throw failure;
  }
  rmSync(path, { recursive: true, force: true });
}
