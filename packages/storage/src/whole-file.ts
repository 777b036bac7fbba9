/**
 * Writes small files completely or not at all: after a crash, the file has its old content or the new one.
 */
import { writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { nodeFiles, syncFolderLater } from "./node-files.ts";
import { renameSync } from "./rename.ts";

export function writeWholeFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { flush: true });
  renameSync(`${path}.new`, path);
  nodeFiles().syncFolder(dirname(path));
}

/**
 * Like `writeWholeFile`, but in the background.
 *
 * @param isWanted called before the new text replaces the old one; return false to keep the old one, for example
 *   because newer text was written meanwhile
 */
export async function writeWholeFileLater(path: string, text: string, isWanted = () => true): Promise<void> {
  await writeFile(`${path}.later`, text, { flush: true });
  if (!isWanted()) return;
  renameSync(`${path}.later`, path);
  await syncFolderLater(dirname(path));
}
