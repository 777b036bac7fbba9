/**
 * Checks that the next start would find what a log has written. A sync also succeeds for a file that was deleted, moved or
 * replaced, or that a copy has overwritten.
 */
import { basename, dirname } from "node:path";
import { StorageError } from "./error.ts";
import type { FileLayer, OpenFile } from "./files.ts";
import { recordHeaderBytes, segmentNumber } from "./segment.ts";

/** The file at the path of a log is gone, or lacks the last records of that log. */
export class DisplacedLog extends StorageError {
  constructor(path: string) {
    const detail = "this file was deleted, moved or replaced while it was in use, so no more writes are accepted";
    super("corrupt", path, `${detail}; it can be opened again when the original is back`);
  }
}

/** The header of the last durable record. It has a checksum, so no earlier state of the file has these bytes in this place. */
export class LogEnd {
  readonly #file: OpenFile;
  readonly #header = new Uint8Array(recordHeaderBytes);
  readonly #found = new Uint8Array(recordHeaderBytes);
  #at: number;

  /** Until a record is added, the last bytes of the segment stand for its header. */
  constructor(file: OpenFile, sizeBytes: number) {
    this.#file = file;
    this.#at = sizeBytes - recordHeaderBytes;
    file.read(this.#header, this.#at);
  }

  /** @throws StorageError */
  requireInPlace(): void {
    if (this.#file.isAtPath?.() === false || !this.#isIn(this.#file)) throw new DisplacedLog(this.#file.path);
  }

  /** Call this after a sync, before anybody relies on it. @param at the offset of the last record. @throws StorageError */
  advance(at: number): void {
    this.requireInPlace();
    const isWhole = this.#file.read(this.#found, at) === recordHeaderBytes;
    if (!isWhole || this.#found.every((byte) => byte === 0)) throw new DisplacedLog(this.#file.path);
    this.#header.set(this.#found);
    this.#at = at;
  }

  /** Whether the folder now has a log that ends earlier. This also works after the file is closed. @throws StorageError */
  isBeyond(files: FileLayer): boolean {
    const { path } = this.#file;
    const own = segmentNumber(basename(path)) ?? 0;
    const numbers = files.list(dirname(path)).flatMap((name) => segmentNumber(name) ?? []);
    if (!numbers.includes(own)) return numbers.length > 0 && numbers.every((number) => number < own);
    const file = files.open(path, "read");
    try {
      return !this.#isIn(file);
    } finally {
      file.close();
    }
  }

  #isIn(file: OpenFile): boolean {
    if (file.read(this.#found, this.#at) < recordHeaderBytes) return false;
    for (let at = 0; at < recordHeaderBytes; at++) if (this.#found[at] !== this.#header[at]) return false;
    return true;
  }
}
