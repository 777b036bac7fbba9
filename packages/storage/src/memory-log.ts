/**
 * A volatile log in shared memory. It survives the end of its thread, but not of its process. It has segments like the
 * file log, so that the driver can limit the size of both in the same way.
 *
 *     record   length 4 | kind 4 | position 8 | body, padded to 8
 *
 * A record of kind 1 has no body and begins a segment. One of kind 2 refers to buffers for a part of its body: see
 * `kept-buffers.ts`.
 */
import { copyBytes, joinedParts } from "@synod/wire/internal";
import { StorageError } from "./error.ts";
import { LogBuffers, type BufferChange, type KeptBuffers, type ReferringRecord } from "./kept-buffers.ts";
import { notBytes, requireTrimPosition } from "./arguments.ts";
import type { Log, Recovery } from "./log.ts";
import { MemoryHalf, newMemoryArea, type MemoryArea } from "./memory-area.ts";

const what = "memory log";
const recordHeaderBytes = 16;
const isRecord = 0;
const beginsSegment = 1;
const refersToBuffers = 2;
/** The index of the control word with the length of the first half. */
const lengthWords = 2;
/**
 * This is more than a snapshot in memory can have. The learner writes the next snapshot when its log is as large as the
 * last one.
 */
const defaultMaxBytes = 768 * 1024 * 1024;

interface Segment {
  readonly start: number;
  maxPosition: number;
  /** The buffers that its records refer to, and how many bytes of them. */
  readonly buffers: Set<number>;
  elsewhereBytes: number;
}

/** Memory for a log, and the buffers that its records refer to, which its owner changes by `changeBuffers`. */
export interface MemoryLogArea extends MemoryArea {
  readonly buffers: KeptBuffers;
}

/**
 * Creates the memory for a log.
 *
 * @param maxBytes the largest size of the log; `append` throws "full" above it
 */
export function newMemoryLogArea(maxBytes = defaultMaxBytes): MemoryLogArea {
  return { ...newMemoryArea(maxBytes), buffers: new Map() };
}

export class MemoryLog implements Log {
  /** Word 0: the half in use. Words 2 and 3: the length of each half that readers may see. */
  readonly #control: Int32Array<SharedArrayBuffer>;
  readonly #halves: readonly [MemoryHalf, MemoryHalf];
  readonly #buffers: LogBuffers;
  readonly #mayRefer: boolean;
  /** The half in use, as this log has found or left it. */
  #used: 0 | 1 = 0;
  #segments: Segment[] = [];
  #end = 0;
  /** Bytes that records refer to. */
  #elsewhereBytes = 0;
  #failure: StorageError | undefined;

  /**
   * @param tell tells the owner of the area which buffers to keep; it returns when the owner will hear that, whatever happens to
   * this thread. Without it records are copied.
   */
  constructor(area: MemoryLogArea, tell?: (change: BufferChange) => void) {
    this.#buffers = new LogBuffers(area.buffers, tell ?? (() => undefined));
    this.#mayRefer = tell !== undefined;
    this.#control = new Int32Array(area.control);
    this.#halves = [new MemoryHalf(area.halves[0], what), new MemoryHalf(area.halves[1], what)];
  }

  get segmentBytes(): number {
    const segment = this.#segments.at(-1);
    return segment === undefined ? 0 : this.#end - segment.start + segment.elsewhereBytes;
  }

  get sizeBytes(): number {
    return this.#end + this.#elsewhereBytes;
  }

  recover(visit: (record: Uint8Array) => void): Recovery {
    if (this.#segments.length > 0) throw new Error("the log was recovered before");
    this.#used = Atomics.load(this.#control, 0) === 0 ? 0 : 1;
    for (const half of this.#halves) half.refresh();
    const { bytes, view } = this.#halves[this.#used];
    const end = Atomics.load(this.#control, lengthWords + this.#used);
    const recovery = { records: 0, sizeBytes: 0, tornBytes: 0 };
    this.#segments.push(newSegment(0));
    while (this.#end < end) {
      const at = this.#end;
      const length = view.getUint32(at, true);
      const body = at + recordHeaderBytes;
      this.#end = paddedEnd(body + length);
      const kind = view.getUint32(at + 4, true);
      if (kind === beginsSegment) {
        if (at > 0) this.#segments.push(newSegment(at));
        continue;
      }
      const segment = this.#requireUsable();
      segment.maxPosition = Math.max(segment.maxPosition, view.getFloat64(at + 8, true));
      const written = bytes.subarray(body, body + length);
      const record = kind === refersToBuffers ? this.#whole(written, segment) : written.slice();
      recovery.records += 1;
      recovery.sizeBytes += record.length;
      visit(record);
    }
    this.#retainBuffers();
    return recovery;
  }

  append(record: Uint8Array, position: number): void {
    this.appendParts([record], position);
  }

  appendParts(parts: readonly Uint8Array[], position: number): void {
    if (!Number.isSafeInteger(position) || position < 0) {
      throw new RangeError(`position: expected an integer from 0, got ${position}`);
    }
    for (const part of parts) if (part.BYTES_PER_ELEMENT !== 1) throw notBytes("record", part);
    // A record in one part has no long fields.
    const referring = this.#mayRefer && parts.length > 1 ? this.#buffers.refer(parts) : undefined;
    if (referring === undefined) this.#put(parts, isRecord, position);
    else {
      this.#put(referring.parts, refersToBuffers, position, referring.elsewhereBytes);
      this.#refers(this.#requireUsable(), referring);
    }
  }

  sync(done: (failure?: StorageError) => void): void {
    if (this.#failure === undefined) this.#publish();
    done(this.#failure);
  }

  rotate(checkpoint: readonly Uint8Array[]): void {
    for (const record of checkpoint) if (record.BYTES_PER_ELEMENT !== 1) throw notBytes("record", record);
    const start = this.#end;
    this.#put([], beginsSegment, 0);
    if (start > 0) this.#segments.push(newSegment(start));
    for (const record of checkpoint) this.#put([record], isRecord, 0);
    this.#publish();
  }

  trim(position: number): void {
    requireTrimPosition(position);
    this.#requireUsable();
    const kept = this.#segments.findIndex(
      ({ maxPosition }, index) => maxPosition > position || index === this.#segments.length - 1,
    );
    const start = this.#segments[kept]?.start ?? 0;
    if (start === 0) return;
    const other = this.#used === 0 ? 1 : 0;
    const length = this.#end - start;
    const target = this.#halves[other];
    this.#grow(target, length, 0);
    copyBytes(this.#halves[this.#used].bytes, start, this.#end, target.bytes, 0);
    Atomics.store(this.#control, lengthWords + other, length);
    Atomics.store(this.#control, 0, other);
    this.#used = other;
    this.#segments = this.#segments.slice(kept).map((one) => ({ ...one, start: one.start - start }));
    this.#end = length;
    this.#retainBuffers();
  }

  close(): void {
    this.#failure ??= new StorageError("io", what, "the log is closed");
  }

  /** @param elsewhereBytes bytes that it refers to, which count for the limit */
  #put(parts: readonly Uint8Array[], kind: number, position: number, elsewhereBytes = 0): void {
    const segment = this.#requireUsable();
    let sizeBytes = 0;
    for (const { length } of parts) sizeBytes += length;
    const at = this.#end;
    const end = paddedEnd(at + recordHeaderBytes + sizeBytes);
    const half = this.#halves[this.#used];
    const allBytes = end + this.#elsewhereBytes + elsewhereBytes;
    if (allBytes > half.bytes.length) this.#grow(half, end, allBytes - end);
    half.view.setUint32(at, sizeBytes, true);
    half.view.setUint32(at + 4, kind, true);
    half.view.setFloat64(at + 8, position, true);
    let next = at + recordHeaderBytes;
    for (const part of parts) {
      copyBytes(part, 0, part.length, half.bytes, next);
      next += part.length;
    }
    this.#end = end;
    if (position > segment.maxPosition) segment.maxPosition = position;
  }

  #grow(half: MemoryHalf, sizeBytes: number, elsewhereBytes: number): void {
    try {
      half.reserve(sizeBytes, elsewhereBytes);
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  #refers(segment: Segment, { numbers, elsewhereBytes }: Pick<ReferringRecord, "numbers" | "elsewhereBytes">): void {
    for (const number of numbers) segment.buffers.add(number);
    segment.elsewhereBytes += elsewhereBytes;
    this.#elsewhereBytes += elsewhereBytes;
  }

  /** The record that was written with references, in a buffer of its own. */
  #whole(written: Uint8Array, segment: Segment): Uint8Array {
    const record = this.#buffers.restore(written);
    this.#refers(segment, record);
    return joinedParts(record.parts);
  }

  /** Counts what the segments refer to, and gives up the buffers that none of them needs. */
  #retainBuffers(): void {
    const needed = new Set<number>();
    this.#elsewhereBytes = 0;
    for (const { buffers, elsewhereBytes } of this.#segments) {
      for (const number of buffers) needed.add(number);
      this.#elsewhereBytes += elsewhereBytes;
    }
    this.#buffers.retain(needed);
  }

  #publish(): void {
    Atomics.store(this.#control, lengthWords + this.#used, this.#end);
  }

  /** @returns the segment that records are appended to */
  #requireUsable(): Segment {
    if (this.#failure !== undefined) throw this.#failure;
    const segment = this.#segments.at(-1);
    if (segment === undefined) throw new Error("the log must be recovered first");
    return segment;
  }

  #fail(cause: unknown): StorageError {
    if (!(cause instanceof StorageError)) throw cause;
    this.#failure = cause;
    return cause;
  }
}

function newSegment(start: number): Segment {
  return { start, maxPosition: 0, buffers: new Set(), elsewhereBytes: 0 };
}

function paddedEnd(end: number): number {
  return (end + 7) & ~7;
}
