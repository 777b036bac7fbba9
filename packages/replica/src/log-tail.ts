/**
 * The values that a replica has applied last, for the continuous backup. The oldest ones are dropped at a limit, so a
 * backup that is behind never makes the replica wait. The files of the backup contain the same records:
 *
 *     time in milliseconds integer | revision after the slot integer | value bytes
 */
import { ByteReader, ByteWriter, setIntegerAt } from "@synod/wire/internal";

/** A state of a replica. */
export interface LogPoint {
  readonly slot: number;
  /** 0 for a state machine without revisions. */
  readonly revision: number;
  /** When the slot was written, in milliseconds since 1970: see `LogTail.date`. */
  readonly atMs: number;
}

/** The records of successive slots. */
export interface LogRecords {
  readonly first: number;
  readonly last: LogPoint;
  readonly bytes: Uint8Array;
}

interface Chunk {
  readonly first: number;
  readonly writer: ByteWriter;
  /** The records before this offset have their final times. */
  datedBytes: number;
}

const headBytes = 20;
const chunkBytes = 256 * 1024;
/** `read` returns whole chunks until it has this many bytes. */
const readBytes = 8 * 1024 * 1024;
/** A node that applies a slot within this time has the more exact one, because a time in the log dates many slots. */
const promptMs = 1000;

export class LogTail {
  readonly #maxBytes: number;
  #chunks: Chunk[] = [];
  #sizeBytes = 0;
  #last = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  add(slot: number, value: Uint8Array, revision: number, atMs: number): void {
    // A snapshot has replaced the state.
    if (slot !== this.#last + 1) {
      this.#chunks = [];
      this.#sizeBytes = 0;
    }
    this.#last = slot;
    const writer = this.#writerFor(slot, headBytes + value.length);
    writer.integer(atMs);
    writer.integer(revision);
    writer.bytes(value);
  }

  /**
   * The log says that the slots since its last time, up to a revision, were written before this time. A node that replays its log, or
   * catches up, applies them much later.
   */
  date(revision: number, atMs: number): void {
    const dated = this.#chunks.findLastIndex(({ writer, datedBytes }) => datedBytes === writer.length);
    for (const chunk of this.#chunks.slice(dated + 1)) {
      const reader = new ByteReader(chunk.writer.view(), chunk.datedBytes);
      for (; chunk.datedBytes < chunk.writer.length; chunk.datedBytes = reader.offset) {
        const appliedMs = reader.integer("time");
        if (reader.integer("revision") > revision) return;
        if (appliedMs > atMs + promptMs) setIntegerAt(reader.numbers, chunk.datedBytes, atMs);
        reader.skip(reader.u32("value length"), "value");
      }
    }
  }

  /**
   * A copy of the records after a slot. They begin later if some were dropped.
   *
   * @param minBytes with fewer bytes than this, the result is undefined
   */
  read(after: number, minBytes: number): LogRecords | undefined {
    if (after >= this.#last) return undefined;
    const start = this.#chunks.findLastIndex(({ first }) => first <= after + 1);
    const chunks: Chunk[] = [];
    let sizeBytes = 0;
    for (const chunk of this.#chunks.slice(Math.max(0, start))) {
      if (sizeBytes >= readBytes) break;
      chunks.push(chunk);
      sizeBytes += chunk.writer.length;
    }
    const oldest = chunks[0];
    const newest = chunks.at(-1);
    if (oldest === undefined || newest === undefined || sizeBytes < minBytes) return undefined;
    let skipped = 0;
    for (const { slot, value } of recordsOf(oldest.first, oldest.writer.view())) {
      if (slot <= after) skipped += headBytes + value.length;
    }
    let last: LogPoint | undefined;
    for (const { value: _, ...point } of recordsOf(newest.first, newest.writer.view())) last = point;
    if (last === undefined || sizeBytes - skipped < minBytes) return undefined;
    const copy = new ByteWriter(sizeBytes - skipped);
    for (const chunk of chunks) copy.raw(chunk.writer.view().subarray(chunk === oldest ? skipped : 0));
    return { first: Math.max(oldest.first, after + 1), last, bytes: copy.view() };
  }

  /** Reuses the memory of the oldest chunk, so that a busy node makes no garbage. */
  #writerFor(slot: number, sizeBytes: number): ByteWriter {
    const open = this.#chunks.at(-1)?.writer;
    if (open !== undefined && open.length + sizeBytes <= open.memory.length) return open;
    const needed = Math.max(chunkBytes, sizeBytes);
    let spare: ByteWriter | undefined;
    while (this.#chunks.length > 0 && this.#sizeBytes + needed > this.#maxBytes) {
      spare = this.#chunks.shift()?.writer;
      this.#sizeBytes -= spare?.memory.length ?? 0;
    }
    // The chunk of a large value could exceed the limit when it is filled with small ones.
    const fits = (length: number): boolean =>
      length >= needed && this.#sizeBytes + length <= Math.max(needed, this.#maxBytes);
    const writer = spare !== undefined && fits(spare.memory.length) ? spare : new ByteWriter(needed);
    writer.clear();
    this.#chunks.push({ first: slot, writer, datedBytes: 0 });
    this.#sizeBytes += writer.memory.length;
    return writer;
  }
}

/** @throws DecodeError */
export function* recordsOf(first: number, bytes: Uint8Array): Generator<LogPoint & { readonly value: Uint8Array }> {
  const reader = new ByteReader(bytes);
  for (let slot = first; reader.offset < bytes.length; slot++) {
    yield { slot, atMs: reader.integer("time"), revision: reader.integer("revision"), value: reader.bytes("value") };
  }
}
