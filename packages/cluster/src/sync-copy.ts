/** Makes copied files durable. Neither `cp` nor Node's copying does that, so a power failure could empty them. */
import { nodeFiles } from "@synod/storage";
import { readdirSync } from "node:fs";
import { join } from "node:path";

/** @param isCopied chooses among the entries of the folder itself; by default all */
export function syncCopiedFolder(folder: string, isCopied: (name: string) => boolean = () => true): void {
  for (const entry of readdirSync(folder, { withFileTypes: true }).filter(({ name }) => isCopied(name))) {
    if (entry.isDirectory()) syncCopiedFolder(join(folder, entry.name));
    else if (entry.isFile()) syncCopiedFile(join(folder, entry.name));
  }
  nodeFiles().syncFolder(folder);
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
