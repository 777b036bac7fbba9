/**
 * The segments of a log, stored as files in a folder: finds, creates, repairs and removes them.
 *
 * A segment is created under a temporary name, synced, and renamed. So each file with the name of a segment was
 * complete once, and a crash cannot explain a short or damaged beginning.
 *
 * An empty marker file lies before the first segment and after the last one. Its name is that of an unfinished segment.
 * So each segment has a neighbour on both sides, and a missing segment leaves a gap. Earlier releases remove the marker
 * files when they open a log; without markers, the segments that exist count as complete.
 */
import { join } from "node:path";
import { isDamage, StorageError } from "./error.ts";
import { readWhole, writeWhole, type FileLayer, type OpenFile } from "./files.ts";
import { segmentName, segmentNumber, unfinishedName, unfinishedNumber } from "./segment.ts";
import { SegmentReader } from "./segment-reader.ts";
import { writeNewSegment } from "./segment-writer.ts";

type Visit = (record: Uint8Array) => void;

/** The segment that records are appended to. */
export interface CurrentSegment {
  readonly reader: SegmentReader;
  readonly file: OpenFile;
  /** The size of the torn end that was cut off. */
  readonly tornBytes: number;
}

const rewriteBytes = 1024 * 1024;

export class SegmentFolder {
  readonly #folder: string;
  readonly #owner: string;
  readonly #files: FileLayer;
  /** The numbers of the marker files. */
  readonly #ends = new Set<number>();

  constructor(folder: string, owner: string, files: FileLayer) {
    this.#folder = folder;
    this.#owner = owner;
    this.#files = files;
  }

  /**
   * The numbers of the segments, in order. Removes unfinished segments that a crash left behind.
   *
   * @throws StorageError "corrupt" when a segment is missing
   */
  find(): readonly number[] {
    this.#files.createFolder(this.#folder);
    const names = this.#files.list(this.#folder);
    const segments = numbersIn(names, segmentNumber).toSorted((one, other) => one - other);
    const unfinished = numbersIn(names, unfinishedNumber);
    // If there is no segment at all, the log is new or completely lost: see `requireLog`.
    const missing = segments.length === 0 ? undefined : (gapIn(segments) ?? gapIn([...segments, ...unfinished]));
    if (missing !== undefined) {
      const detail = "this log segment is missing: put it back if you have moved it";
      throw new StorageError("corrupt", this.#path(missing), detail);
    }
    const first = segments[0];
    const last = segments.at(-1);
    for (const number of unfinished) {
      if (number + 1 === first || number - 1 === last) this.#ends.add(number);
      else this.#files.remove(this.#unfinishedPath(number));
    }
    return segments;
  }

  /** Reads a segment that is not the last one. All of it had been durable. */
  readOlder(number: number, visit: Visit): SegmentReader {
    const file = this.#files.open(this.#path(number), "read");
    try {
      const reader = new SegmentReader(file, this.#owner, number);
      reader.read(visit);
      reader.requireWhole();
      return reader;
    } finally {
      file.close();
    }
  }

  /**
   * The highest position in all segments before this one, as later segments record it; undefined when none of them
   * does.
   */
  positionBefore(number: number, last: number): number | undefined {
    for (let next = number; next <= last; next++) {
      const file = this.#files.open(this.#path(next), "read");
      try {
        const position = new SegmentReader(file, this.#owner, next).positionBefore;
        if (position !== undefined) return position;
      } catch (cause) {
        if (!isDamage(cause)) throw cause;
      } finally {
        file.close();
      }
    }
    return undefined;
  }

  /**
   * An older segment that is cut off between two records looks whole. But the next one records the highest position before it.
   *
   * @throws StorageError "corrupt" if the segment that was read does not reach that position
   */
  requireComplete(reader: SegmentReader): void {
    const { number } = reader.header;
    if ((this.positionBefore(number + 1, number + 1) ?? 0) <= reader.maxPosition) return;
    // Without a checkpoint, this segment does not know the positions of earlier ones.
    if (number === 1 || this.positionBefore(number, number) !== undefined) throw reader.cutOff();
  }

  /** Reads the last segment, cuts off its torn end, and makes the rest durable. */
  openLast(number: number, visit: Visit): CurrentSegment {
    const file = this.#files.open(this.#path(number), "write");
    try {
      const reader = new SegmentReader(file, this.#owner, number);
      reader.read(visit);
      this.#repair(file, reader);
      return { reader, file, tornBytes: reader.tornBytes };
    } catch (cause) {
      file.close();
      throw cause;
    }
  }

  /**
   * Creates a segment that begins with `checkpoint`. It is durable when this returns. `positionBefore` is the highest
   * position in all earlier segments.
   */
  create(number: number, checkpoint: readonly Uint8Array[], positionBefore: number): CurrentSegment {
    const unfinished = this.#unfinishedPath(number);
    const file = this.#files.open(unfinished, "create");
    try {
      writeNewSegment(file, this.#owner, number, checkpoint, positionBefore);
      file.syncNow();
    } finally {
      file.close();
    }
    // A crash must not leave two segments without the marker before the first one.
    if (number === 2) {
      this.#makeEnd(0);
      this.#files.syncFolder(this.#folder);
    }
    this.#files.rename(unfinished, this.#path(number));
    this.#ends.delete(number);
    // One sync makes all names durable. If it fails in between, the unfinished segment still exists, so there is no
    // gap.
    this.#makeEnd(number + 1);
    return this.openLast(number, () => undefined);
  }

  /** Removes the first segment, and makes that durable. Its emptied file becomes the marker before the next segment. Calls `done` at once, or later if it `mayWait`. */
  dropFirst(number: number, mayWait: boolean, done: (failure?: StorageError) => void): void {
    const rest = this.#unfinishedPath(number);
    this.#files.rename(this.#path(number), rest);
    this.#files.remove(this.#unfinishedPath(number - 1));
    this.#ends.delete(number - 1);
    this.#ends.add(number);
    if (mayWait && this.#files.emptyLater !== undefined) return this.#files.emptyLater(rest, done);
    this.#files.syncFolder(this.#folder);
    const file = this.#files.open(rest, "write");
    try {
      file.truncate(0);
    } finally {
      file.close();
    }
    done();
  }

  /** Creates the missing marker files, which an earlier release has removed. Everything that was found is durable. */
  enclose(first: number, last: number): void {
    const ends = last === 1 ? [2] : [first - 1, last + 1];
    const open = ends.filter((number) => !this.#ends.has(number));
    if (open.length === 0) return;
    for (const number of open) this.#makeEnd(number);
    this.#files.syncFolder(this.#folder);
  }

  #makeEnd(number: number): void {
    this.#files.open(this.#unfinishedPath(number), "create").close();
    this.#ends.add(number);
  }

  /**
   * Writes the end of the segment again, and cuts it off again, before a role relies on it. After a failed sync, the
   * system's cache may contain data that is missing on the disk but counts as written, and the disk may still contain
   * data behind the end.
   */
  #repair(file: OpenFile, reader: SegmentReader): void {
    // This is necessary even if there seems to be nothing to cut off. The file is lengthened first, because truncating
    // it to its present length may have no effect.
    if (reader.end === reader.sizeBytes) file.truncate(reader.end + 1);
    file.truncate(reader.end);
    for (let at = reader.durableBytes; at < reader.end; at += rewriteBytes) {
      const bytes = new Uint8Array(Math.min(rewriteBytes, reader.end - at));
      readWhole(file, bytes, at);
      writeWhole(file, bytes, 0, bytes.length, at);
    }
    file.syncNow();
    this.#files.syncFolder(this.#folder);
  }

  #path(number: number): string {
    return join(this.#folder, segmentName(number));
  }

  #unfinishedPath(number: number): string {
    return join(this.#folder, unfinishedName(number));
  }
}

function numbersIn(names: readonly string[], numberOf: (name: string) => number | undefined): readonly number[] {
  return names.map(numberOf).filter((number) => number !== undefined);
}

/** The first missing number between the lowest and the highest one. */
function gapIn(numbers: readonly number[]): number | undefined {
  const all = new Set(numbers);
  const highest = Math.max(...numbers);
  return numbers.map((number) => number + 1).find((next) => next < highest && !all.has(next));
}
