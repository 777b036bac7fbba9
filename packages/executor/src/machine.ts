/** The data of one machine in an executor: its journal as objects, and what the journal does not have yet. */
import { partBytes } from "@synod/replica/internal";
import { Holders, readValue, ValueWriter, applyWrites } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { beginItem, writeItem, writeSummary, type Summary } from "./journal/items.ts";
import { TimerHeap, type Timers } from "./timer-heap.ts";

export type Roots = readonly [state: object, timers: Timers];

/** The size of a piece of a new base. */
const defaultPieceBytes = 256 * 1024;
/** Fewer writes than would fill this many pieces are not worth a new base. */
const minWritesPieces = 8;
/** The writes may reach this share of their base. A byte of them takes longer to load, and a failover waits for that. */
const writesShare = 0.5;
/** A base is written this many times as fast as the writes that come meanwhile. */
const rebaseSpeed = 8;
/** A base that only corrects the size follows the last one after at least this long. */
const recountMs = 1000;
/** It waits a further millisecond for each of these bytes in the last base. */
const recountBytesPerMs = 10_000;

export class Machine {
  readonly name: string;
  readonly roots: Roots;
  readonly timers: TimerHeap;
  version = 0;
  /** An estimate of its memory. Each base corrects it. */
  sizeBytes = 0;
  holders = new Holders();
  /** Grows with each change. */
  changes = 0;
  /** Whether the estimate may have caused a refusal. */
  needsRecount = false;
  /** The writes of this turn. */
  readonly writes = new ByteWriter();
  readonly #reader = new ByteReader(this.writes.memory);
  #journal: { baseBytes: number; writesBytes: number; sizeAtBase: number; basedAtMs: number };
  #rebase:
    | {
        readonly value: ValueWriter;
        readonly holders: Holders;
        readonly sizeBefore: number;
        baseBytes: number;
        writesBytes: number;
      }
    | undefined;

  /** @throws DecodeError */
  constructor(name: string, base: Uint8Array) {
    this.name = name;
    // Only roots are written as a base.
    this.roots = readValue(new ByteReader(base), undefined, this.holders.add) as Roots;
    this.timers = new TimerHeap(this.roots[1]);
    this.#journal = { baseBytes: base.length, writesBytes: 0, sizeAtBase: 0, basedAtMs: -Infinity };
  }

  get isRebasing(): boolean {
    return this.#rebase !== undefined;
  }

  get summary(): Summary {
    return { version: this.version, sizeBytes: this.sizeBytes, timers: this.roots[1].byId.size };
  }

  /** Applies writes that the journal has. */
  follow(writes: Uint8Array): void {
    this.#journal.writesBytes += writes.length;
    this.#apply(new ByteReader(writes));
  }

  /** Applies `writes` from an offset on. So the objects are always what a later load of the journal gives. */
  commit(from: number, placeChanges?: ReadonlyMap<object, number>): void {
    placeChanges?.forEach((count, object) => this.#addPlaces(object, count));
    this.#reader.reset(this.writes.memory, from, this.writes.length);
    this.#apply(this.#reader);
  }

  abandonRebase(): void {
    this.#rebase = undefined;
  }

  /** Adds the changes of this turn to its batch, and a piece of the next base if the journal needs one. */
  endTurn(batch: ByteWriter, nowMs: number, pieceBytes = defaultPieceBytes): void {
    const { length: writesBytes } = this.writes;
    const start = batch.length;
    if (writesBytes > 0) writeItem(batch, "writes", this.name, this.writes.take(Math.min(2 * writesBytes, partBytes)));
    this.#journal.writesBytes += writesBytes;
    if (this.#rebase !== undefined) this.#rebase.writesBytes += writesBytes;
    else if (this.#needsBase(nowMs, pieceBytes)) {
      const value = new ValueWriter(this.roots);
      const holders = new Holders();
      value.onShared = holders.add;
      this.#rebase = { value, holders, sizeBefore: this.sizeBytes, baseBytes: 0, writesBytes: 0 };
      beginItem(batch, "rebase", this.name);
    }
    this.#writePiece(batch, Math.max(pieceBytes, rebaseSpeed * Math.min(writesBytes, pieceBytes)), nowMs);
    if (batch.length > start) this.summarize(batch);
  }

  summarize(batch: ByteWriter): void {
    writeSummary(batch, this.name, this.summary);
  }

  #apply(writeSets: ByteReader): void {
    const value = this.#rebase?.value;
    const willChange = value && ((object: object): void => value.preserve(object));
    while (writeSets.remaining > 0) applyWrites(this.roots, writeSets, willChange, this.#addPlaces);
    this.changes += 1;
  }

  readonly #addPlaces = (object: object, count = 1): void => {
    this.holders.add(object, count);
    this.#rebase?.holders.add(object, count);
  };

  #needsBase(nowMs: number, pieceBytes: number): boolean {
    const journal = this.#journal;
    const { baseBytes, writesBytes, basedAtMs } = journal;
    journal.sizeAtBase ||= this.sizeBytes;
    if (writesBytes === 0) return false;
    const hasShrunk = baseBytes > pieceBytes && this.sizeBytes < journal.sizeAtBase / 2;
    const mayRecount = this.needsRecount && nowMs > basedAtMs + recountMs + baseBytes / recountBytesPerMs;
    return writesBytes > Math.max(baseBytes * writesShare, minWritesPieces * pieceBytes) || hasShrunk || mayRecount;
  }

  #writePiece(batch: ByteWriter, pieceBytes: number, nowMs: number): void {
    const rebase = this.#rebase;
    if (rebase === undefined) return;
    beginItem(batch, "piece", this.name);
    const start = batch.length;
    const isComplete = rebase.value.write(batch, start + pieceBytes);
    batch.setU32(start - 4, batch.length - start);
    rebase.baseBytes += batch.length - start;
    if (!isComplete) return;
    beginItem(batch, "rebased", this.name);
    const { value, sizeBefore, baseBytes, writesBytes } = rebase;
    this.sizeBytes += value.sizeBytes - sizeBefore;
    this.holders = rebase.holders;
    this.#journal = { baseBytes, writesBytes, sizeAtBase: value.sizeBytes, basedAtMs: nowMs };
    this.#rebase = undefined;
    this.needsRecount = false;
  }
}
