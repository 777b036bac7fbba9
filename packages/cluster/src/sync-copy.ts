/** Makes copied files durable. Neither `cp` nor Node's copying does that, so a power failure could empty them. */
import { errorCode, nodeFiles } from "@synod/storage/internal";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** @param isCopied chooses among the entries of the folder itself; by default all */
export function syncCopiedFolder(folder: string, isCopied: (name: string) => boolean = () => true): void {
  for (const name of readdirSync(folder).filter(isCopied)) syncEntry(join(folder, name));
  nodeFiles().syncFolder(folder);
}

/** It follows links, because the folder of a node or a role may be on another disk. */
function syncEntry(path: string): void {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found?.isDirectory() === true) syncCopiedFolder(path);
    else if (found?.isFile() === true) syncCopiedFile(path);
  } catch (failure) {
    // It belongs to another user, as lost+found does. If the node needs it, it reports that when it opens it.
    if (![failure, Object(failure).cause].map(errorCode).includes("EACCES")) throw failure;
  }
}

export function syncCopiedFile(path: string): void {
  // Only Windows needs the permission to write.
  const file = nodeFiles().open(path, process.platform === "win32" ? "write" : "read");
  try {
    file.syncNow();
  } finally {
    file.close();
  }
}
