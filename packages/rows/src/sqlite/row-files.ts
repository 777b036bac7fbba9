/**
 * The files of rows in a folder. Nothing may open them but SQLite, because closing any descriptor of a file drops the locks of the process.
 *
 *     rows-N.db         the rows, with SQLite's -wal and -shm; the highest N counts, and an import has the next one
 *     rows-N.db.new     a file that is not complete yet
 *     rows.damaged      the last file that was discarded
 */
import { isThere, nodeFiles, renameSync } from "@synod/storage/internal";
import { constants, copyFileSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";

const files = nodeFiles();

function numberOf(name: string): number {
  return Number(/^rows-([1-9]\d{0,14})\.db$/.exec(name)?.[1] ?? 0);
}

/** The file need not exist. */
export function currentFile(folder: string): string {
  return join(folder, `rows-${Math.max(1, ...files.list(folder).map(numberOf))}.db`);
}

export function nextFile(path: string): string {
  return join(dirname(path), `rows-${numberOf(basename(path)) + 1}.db`);
}

/** Removes all but this file. If it is missing, its write-ahead log must go, too, because SQLite would apply that to the next one. */
export function removeLeftovers(path: string): void {
  const folder = dirname(path);
  const kept = isThere(path) ? ["", "-wal", "-shm"].map((end) => basename(path) + end) : [];
  for (const name of files.list(folder))
    if (/^rows-\d+\.db/.test(name) && !kept.includes(name)) rmSync(join(folder, name), { force: true });
}

/** Copies the rows of a store that no process has open. Opening them in place would write to their folder. */
export function copyRowFiles(from: string, to: string): void {
  const name = basename(currentFile(from));
  for (const each of [name, `${name}-wal`]) {
    if (isThere(join(from, each))) copyFileSync(join(from, each), join(to, each), constants.COPYFILE_FICLONE);
  }
}

export function removeFile(path: string): void {
  for (const end of ["", "-wal", "-shm"]) rmSync(path + end, { force: true });
}

export function createFolderOf(path: string): void {
  files.createFolder(dirname(path));
}

export function renameDurably(from: string, to: string): void {
  files.rename(from, to);
  files.syncFolder(dirname(to));
}

export function setAside(path: string): void {
  removeLeftovers(path);
  if (!isThere(path)) return;
  const aside = join(dirname(path), "rows.damaged");
  removeFile(aside);
  renameDurably(path, aside);
  if (isThere(`${path}-wal`)) renameSync(`${path}-wal`, `${aside}-wal`);
  removeFile(path);
}
