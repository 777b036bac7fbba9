/**
 * A durable log: append-only segments in a folder.
 *
 * Appended records gather in memory. A sync writes them with one write, and makes them durable with one `fdatasync`,
 * which covers everything appended before (group commit). Only one sync runs at a time, because the system may report a
 * lost write to only one of two overlapping syncs.
 */
import { StorageError } from "./error.ts";
import type { FileLayer } from "./files.ts";
import type { AcceptsLoss, Log, Recovery } from "./log.ts";
import { LogEnd } from "./log-end.ts";
import { LogReading, type OlderSegment } from "./log-reading.ts";
import { nodeFiles } from "./node-files.ts";
import { notBytes, requireTrimPosition } from "./arguments.ts";
import { headerBytes, maxRecordBytes, sealPosition } from "./segment.ts";
import { SegmentFolder, type CurrentSegment } from "./segment-folder.ts";
import { SegmentWriter, Staging } from "./segment-writer.ts";

type Done = (failure?: StorageError) => void;

export interface FileLogOptions {
  /**
   * The log extends its file by this many zeroes in advance when it writes little at a time. This makes each sync
   * cheaper. 0 by default.
   */
  readonly roomBytes?: number;
}

export class FileLog implements Log {
  readonly #folder: string;
  readonly #files: FileLayer;
  readonly #segments: SegmentFolder;
  readonly #staging = new Staging();
  readonly #room: Uint8Array;
  readonly #older: OlderSegment[] = [];
  #olderBytes = 0;
  /** The number of the oldest segment when the log was opened. */
  #first = 1;
  /** Includes removed segments, because a crash may bring them back. */
  #maxOlderPosition = 0;
  #writer: SegmentWriter | undefined;
  /** Undefined if no other program can change the files. */
  #end: LogEnd | undefined;
  #failure: StorageError | undefined;
  /** The last trim, which concerns only the segments that were full then, and whether one of them is being removed. */
  #trimming = { position: 0, through: 0 };
  #isDropping = false;
  #syncing = false;
  /** Callbacks that wait for the next sync. */
  #next: Done[] = [];

  /**
   * @param folder the folder of the segments; `recover` creates it if necessary. Nobody else may use it: see
   *   `lockFolder`
   * @param owner names the role that the log belongs to, in at most 64 bytes of UTF-8; `recover` refuses a log with
   *   another owner
   */
  constructor(folder: string, owner: string, files: FileLayer = nodeFiles(), { roomBytes = 0 }: FileLogOptions = {}) {
    this.#room = new Uint8Array(roomBytes);
    this.#folder = folder;
    this.#files = files;
    this.#segments = new SegmentFolder(folder, owner, files);
  }

  get segmentBytes(): number {
    return this.#writer?.sizeBytes ?? 0;
  }

  get sizeBytes(): number {
    return this.#olderBytes + this.segmentBytes;
  }

  get isStalled(): boolean {
    return this.#writer?.file.isStalled === true;
  }

  /** Whether a copy has taken the place of this log, and lacks durable records. Also after `close`. @throws StorageError */
  isReplacedByOldCopy(): boolean {
    return this.#end?.isBeyond(this.#files) === true;
  }

  recover(visit: (record: Uint8Array) => void, acceptsLoss?: AcceptsLoss, segmentEnded?: () => void): Recovery {
    if (this.#writer !== undefined || this.#failure !== undefined) throw new Error("the log is already open");
    const numbers = this.#segments.find();
    const last = numbers.at(-1);
    this.#first = numbers[0] ?? 1;
    if (last === undefined) {
      this.#appendTo(this.#segments.create(1, [], 0));
      return { records: 0, sizeBytes: 0, tornBytes: 0 };
    }
    const reading = new LogReading(this.#segments, last, visit, acceptsLoss);
    for (const number of numbers.slice(0, -1)) {
      reading.readOlder(number);
      if (reading.recovery.damage === undefined) segmentEnded?.();
    }
    const current = reading.readLast();
    for (const segment of reading.older) this.#addOlder(segment);
    this.#appendTo(current);
    if (reading.isForgotten) this.trim(Infinity);
    return reading.recovery;
  }

  append(record: Uint8Array, position: number): void {
    this.appendParts([record], position);
  }

  appendParts(parts: readonly Uint8Array[], position: number): void {
    let sizeBytes = 0;
    for (const part of parts) {
      if (part.BYTES_PER_ELEMENT !== 1) throw notBytes("record", part);
      sizeBytes += part.length;
    }
    if (!Number.isSafeInteger(position) || position < 0 || position === sealPosition) {
      throw new RangeError(`position: expected an integer from 0 to ${sealPosition - 1}, got ${position}`);
    }
    requireFit(sizeBytes);
    const writer = this.#usable();
    try {
      writer.append(parts, sizeBytes, position);
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  sync(done: Done): void {
    this.#next.push(done);
    if (!this.#syncing) this.#begin(this.#takeNext());
  }

  rotate(checkpoint: readonly Uint8Array[]): void {
    const writer = this.#usable();
    // The operating system may report a lost write only to the sync that is running. A second sync could then succeed
    // although data was lost.
    if (this.#syncing) throw new RangeError("rotate: a sync is running; wait until it is done");
    for (const record of checkpoint) {
      if (record.BYTES_PER_ELEMENT !== 1) throw notBytes("record", record);
      requireFit(record.length);
    }
    try {
      writer.flush();
      // Only the last segment may have an incomplete end, so this one is completed before the next begins.
      if (writer.cut() || writer.durableBytes < writer.writtenBytes) writer.file.syncNow();
      const { header, sizeBytes, maxPosition } = writer;
      const positionBefore = Math.max(maxPosition, this.#maxOlderPosition);
      const next = this.#createAfter(header.number, checkpoint, positionBefore);
      writer.file.close();
      this.#addOlder({ number: header.number, sizeBytes, maxPosition });
      this.#appendTo(next);
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  /** The segment is created by its path, so it would continue a copy that has taken the place of this log. */
  #createAfter(number: number, checkpoint: readonly Uint8Array[], positionBefore: number): CurrentSegment {
    this.#end?.requireInPlace();
    const next = this.#segments.create(number + 1, checkpoint, positionBefore);
    try {
      this.#end?.requireInPlace();
      return next;
    } catch (cause) {
      next.file.close();
      throw cause;
    }
  }

  *readOlder(position: number, skipped = 0): Generator<readonly Uint8Array[], void> {
    const wanted = this.#older.filter(
      ({ number, maxPosition }) => number >= this.#first + skipped && maxPosition >= position,
    );
    for (const { number } of wanted) {
      const records: Uint8Array[] = [];
      this.#segments.readOlder(number, (record) => void records.push(record));
      yield records;
    }
  }

  trim(position: number, enoughBytes = Infinity): void {
    requireTrimPosition(position);
    this.#usable();
    const before = this.#olderBytes;
    this.#trimming = { position, through: this.#older.at(-1)?.number ?? 0 };
    try {
      // Removes one segment at a time and waits until that is durable. Otherwise a crash could undo the removal of an
      // earlier segment but not of a later one, which would leave a gap.
      for (let oldest = this.#older[0]; oldest !== undefined; oldest = this.#older[0]) {
        if (this.#isDropping || oldest.maxPosition > position || before - this.#olderBytes >= enoughBytes) return;
        this.#drop(oldest, enoughBytes < Infinity);
      }
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  #drop({ number, sizeBytes }: OlderSegment, mayWait: boolean): void {
    this.#end?.requireInPlace();
    let isLater = false;
    this.#isDropping = true;
    this.#segments.dropFirst(number, mayWait, (failure) => {
      this.#isDropping = false;
      if (failure !== undefined) this.#fail(failure);
      else if (isLater) this.#dropNext();
    });
    isLater = true;
    this.#older.shift();
    this.#olderBytes -= sizeBytes;
  }

  /** Continues the last trim after a removal in the background. The next append or sync reports a failure. */
  #dropNext(): void {
    const [oldest] = this.#older;
    const { position, through } = this.#trimming;
    if (this.#failure !== undefined || oldest === undefined) return;
    try {
      if (oldest.maxPosition <= position && oldest.number <= through) this.#drop(oldest, true);
    } catch (cause) {
      this.#fail(cause);
    }
  }

  close(): void {
    const writer = this.#writer;
    if (writer === undefined) return;
    // A seal says that everything before it is durable. While a sync runs, that is not known.
    if (this.#failure === undefined && !this.#syncing) this.#seal(writer);
    this.#fail(new StorageError("io", this.#folder, "the log is closed"));
    this.#writer = undefined;
    writer.file.close();
    this.#reportFailure(this.#takeNext());
  }

  #usable(): SegmentWriter {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#writer === undefined) throw new Error("the log must be recovered first");
    return this.#writer;
  }

  #begin(waiting: readonly Done[]): void {
    if (this.#failure !== undefined) {
      this.#reportFailure(waiting);
      return;
    }
    const writer = this.#usable();
    try {
      writer.flush();
    } catch (cause) {
      this.#fail(cause);
      this.#reportFailure(waiting);
      return;
    }
    if (writer.durableBytes === writer.writtenBytes) {
      for (const done of waiting) done();
      return;
    }
    const { writtenBytes: through, lastRecordAt } = writer;
    this.#syncing = true;
    writer.file.sync((failure) => {
      this.#syncing = false;
      if (failure !== undefined) this.#fail(failure);
      else if (this.#failure === undefined) this.#advanceEnd(lastRecordAt);
      if (this.#failure !== undefined) {
        this.#reportFailure([...waiting, ...this.#takeNext()]);
        return;
      }
      writer.durableBytes = through;
      for (const done of waiting) done();
      if (!this.#syncing && this.#next.length > 0) this.#begin(this.#takeNext());
    });
  }

  #advanceEnd(lastRecordAt: number): void {
    try {
      this.#end?.advance(lastRecordAt);
    } catch (cause) {
      this.#fail(cause);
    }
  }

  #takeNext(): readonly Done[] {
    const next = this.#next;
    this.#next = [];
    return next;
  }

  #reportFailure(waiting: readonly Done[]): void {
    for (const done of waiting) done(this.#failure);
  }

  /** Remembers the first failure. After it, the content of the disk is unknown. */
  #fail(cause: unknown): StorageError {
    this.#failure ??=
      cause instanceof StorageError ? cause : new StorageError("io", this.#folder, String(cause), { cause });
    return this.#failure;
  }

  /**
   * Appends a seal when the log is closed. It proves that all records before it were durable, so that later damage to
   * the last record is not mistaken for a torn end. The log is correct without a seal, so writing it may fail.
   */
  #seal(writer: SegmentWriter): void {
    const nothingNew = writer.sealed || writer.sizeBytes === headerBytes;
    if (nothingNew || this.#syncing || writer.durableBytes < writer.sizeBytes) return;
    try {
      this.#end?.requireInPlace();
      writer.append([], 0, sealPosition);
      writer.flush();
      writer.cut();
    } catch (cause) {
      this.#fail(cause);
    }
  }

  #appendTo({ file, reader }: CurrentSegment): void {
    this.#writer = new SegmentWriter(file, reader.header, this.#staging, reader, this.#room);
    this.#end = file.isAtPath && new LogEnd(file, reader.end);
  }

  #addOlder(segment: OlderSegment): void {
    this.#older.push(segment);
    this.#olderBytes += segment.sizeBytes;
    this.#maxOlderPosition = Math.max(this.#maxOlderPosition, segment.maxPosition);
  }
}

function requireFit(sizeBytes: number): void {
  if (sizeBytes > maxRecordBytes)
    throw new RangeError(`record: expected at most ${maxRecordBytes} bytes, got ${sizeBytes}`);
}
