/**
 * The file operations that a log needs. The same log runs over real files, over a disk that fails on purpose, and over
 * a simulated one. Every operation throws a StorageError "io", or "full" when there is no room.
 */
import { StorageError } from "./error.ts";

export interface OpenFile {
  readonly path: string;
  /**
   * Reads bytes from offset `at` into `into`, and returns their number. It may be less than requested; only 0 means the
   * end of the file.
   */
  read(into: Uint8Array, at: number): number;
  /**
   * Writes `bytes` from `start` to `end` to the file at offset `at`, and returns how many bytes it wrote, which may be
   * fewer.
   */
  write(bytes: Uint8Array, start: number, end: number, at: number): number;
  size(): number;
  truncate(sizeBytes: number): void;
  /**
   * Makes everything written before this call durable, and then calls `done`, immediately or later. After a failure,
   * the content of the disk is unknown, and the system may report the failure only once.
   */
  sync(done: (failure?: StorageError) => void): void;
  /** Whether its path still leads to this file. Only a layer whose files other programs can change has this. */
  isAtPath?(): boolean;
  /** Whether the last sync took so long that work which blocks the thread should wait for a better moment. */
  readonly isStalled?: boolean;
  /** The same as `sync`, but returns when the sync is done. */
  syncNow(): void;
  /** Closes the file after the running syncs. Never throws. Data that was not synced may be lost. */
  close(): void;
}

export interface FileLayer {
  /** Opens a file for reading ("read") or for changing its content ("write"), or creates an empty one ("create"). */
  open(path: string, mode: "read" | "write" | "create"): OpenFile;
  /** The names in a folder, in any order; empty when the folder does not exist. */
  list(folder: string): readonly string[];
  /** Creates a folder and its parents, and makes them durable. Does nothing if the folder exists. */
  createFolder(folder: string): void;
  /**
   * Renames a file and replaces the file `to` if there is one. Like created and removed names, the new name is durable
   * only after a sync of the folder.
   */
  rename(from: string, to: string): void;
  remove(path: string): void;
  syncFolder(folder: string): void;
  /** Syncs the folder of a file and then empties the file, while the thread does other work. Both take long on a busy disk. */
  readonly emptyLater?: ((path: string, done: (failure?: StorageError) => void) => void) | undefined;
  /** Removes a file whose space is not needed at once. Returns false if `remove` must do it. */
  readonly removeGradually?: ((path: string) => boolean) | undefined;
  /** Keeps the content of a file readable after `removeGradually`, until the returned function is called. */
  readonly hold?: ((path: string) => (() => void) | undefined) | undefined;
}

/** The end of the name of a file that `hold` creates. A crash may leave it behind. */
export const heldSuffix = ".held";

/** Fills `into` with the bytes from offset `at` on. */
export function readWhole(file: OpenFile, into: Uint8Array, at: number): void {
  let filled = 0;
  while (filled < into.length) {
    const count = file.read(into.subarray(filled), at + filled);
    if (count === 0) throw new StorageError("io", `${file.path} at byte ${at + filled}`, "the file ends too early");
    filled += count;
  }
}

/** Writes all of `bytes` from `start` to `end`, with as many calls as the file layer needs. */
export function writeWhole(file: OpenFile, bytes: Uint8Array, start: number, end: number, at: number): void {
  let from = start;
  while (from < end) {
    const count = file.write(bytes, from, end, at + from - start);
    if (count === 0) {
      throw new StorageError("io", `${file.path} at byte ${at + from - start}`, `wrote none of ${end - from} bytes`);
    }
    from += count;
  }
}
