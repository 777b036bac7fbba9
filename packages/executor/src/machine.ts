/** The data of one machine in an executor: its journal as objects, and what the journal does not have yet. */
import { partBytes } from "@synod/replica/internal";
import { Holders, readValue, ValueWriter, applyWrites } from "@synod/values/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { writeSummary, type Summary } from "./batches/items.ts";
import type { Journal } from "./journal.ts";
import { haveTimersMoved, type TimersRoot } from "./migrations/earlier-timers.ts";
import { Timers } from "./timers.ts";

export type Roots = [state: object] | [state: object, earlierTimers: TimersRoot];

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
  timers: Timers;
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
  #journal: Journal;
  /** Whether the base has a root that the objects no longer have. */
  #isBaseOld = false;
  #counted: { baseBytes: number; writesBytes: number; sizeAtBase: number; basedAtMs: number };
  #rebase:
    | {
        readonly value: ValueWriter;
        readonly holders: Holders;
        readonly sizeBefore: number;
        baseBytes: number;
        writesBytes: number;
      }
    | undefined;

  /** Loads the objects. @param base that of the journal, if it is at hand @throws DecodeError */
  constructor(journal: Journal, base = journal.readBase()) {
    this.name = journal.name;
    // Only roots are written as a base.
    this.roots = readValue(new ByteReader(base), undefined, this.holders.add) as Roots;
    this.timers = new Timers(journal.rows, journal.name);
    this.#journal = journal;
    this.#counted = { baseBytes: base.length, writesBytes: 0, sizeAtBase: 0, basedAtMs: -Infinity };
    this.#follow(journal, undefined);
  }

  get journal(): Journal {
    return this.#journal;
  }

  /** Whether it has work for the next turn. */
  get isBusy(): boolean {
    return this.#rebase !== undefined || this.#journal.hasOldEntries || this.#isBaseOld;
  }

  get summary(): Summary {
    const timers = this.timers.hasChanged ? this.timers.count : this.#journal.summary.timers;
    return { version: this.version, sizeBytes: this.sizeBytes, timers };
  }

  /** They are rows now. */
  dropEarlierTimers(): void {
    this.roots.length = 1;
    this.#rebase = undefined;
    this.#isBaseOld = true;
  }

  /** Applies what another executor has added to its journal. */
  follow(journal: Journal): void {
    this.#follow(journal, this.#journal);
  }

  /** Applies `writes` from an offset on. So the objects are always what a later load of the journal gives. */
  commit(from: number, placeChanges?: ReadonlyMap<object, number>): void {
    placeChanges?.forEach((count, object) => this.#addPlaces(object, count));
    this.#reader.reset(this.writes.memory, from, this.writes.length);
    this.#apply(this.#reader);
  }

  /** Adds the changes of this turn to the journal, and a piece of the next base if that needs one. */
  endTurn(batch: ByteWriter, nowMs: number, pieceBytes = defaultPieceBytes): void {
    const { length: writesBytes } = this.writes;
    const journal = this.#journal;
    if (writesBytes === 0 && !this.isBusy && !this.timers.hasChanged) return;
    if (writesBytes > 0) journal.addWrites(this.writes.take(Math.min(2 * writesBytes, partBytes)));
    this.#counted.writesBytes += writesBytes;
    if (this.#rebase !== undefined) this.#rebase.writesBytes += writesBytes;
    else if (this.#isBaseOld || this.#needsBase(nowMs, pieceBytes)) {
      this.#isBaseOld = false;
      const value = new ValueWriter(this.roots);
      const holders = new Holders();
      value.onShared = holders.add;
      this.#rebase = { value, holders, sizeBefore: this.sizeBytes, baseBytes: 0, writesBytes: 0 };
      journal.beginBase();
    }
    this.#writePiece(Math.max(pieceBytes, rebaseSpeed * Math.min(writesBytes, pieceBytes)), nowMs);
    journal.deleteOldEntries();
    journal.save(this.summary);
    this.timers.hasChanged = false;
    writeSummary(batch, this.name, this.summary);
  }

  #follow(journal: Journal, earlier: Journal | undefined): void {
    for (const writes of journal.readWrites(earlier)) {
      this.#counted.writesBytes += writes.length;
      this.#apply(new ByteReader(writes));
    }
    this.#journal = journal;
    this.#rebase = undefined;
    this.version = journal.summary.version;
    this.sizeBytes = journal.summary.sizeBytes;
    this.timers = new Timers(journal.rows, this.name);
    if (this.roots.length > 1 && haveTimersMoved(journal.rows, this.name)) this.dropEarlierTimers();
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
    const counted = this.#counted;
    const { baseBytes, writesBytes, basedAtMs } = counted;
    counted.sizeAtBase ||= this.sizeBytes;
    if (writesBytes === 0) return false;
    const hasShrunk = baseBytes > pieceBytes && this.sizeBytes < counted.sizeAtBase / 2;
    const mayRecount = this.needsRecount && nowMs > basedAtMs + recountMs + baseBytes / recountBytesPerMs;
    return writesBytes > Math.max(baseBytes * writesShare, minWritesPieces * pieceBytes) || hasShrunk || mayRecount;
  }

  #writePiece(pieceBytes: number, nowMs: number): void {
    const rebase = this.#rebase;
    if (rebase === undefined) return;
    const piece = new ByteWriter();
    const isComplete = rebase.value.write(piece, pieceBytes);
    this.#journal.addPiece(piece.view());
    rebase.baseBytes += piece.length;
    if (!isComplete) return;
    this.#journal.endBase();
    const { value, sizeBefore, baseBytes, writesBytes } = rebase;
    this.sizeBytes += value.sizeBytes - sizeBefore;
    this.holders = rebase.holders;
    this.#counted = { baseBytes, writesBytes, sizeAtBase: value.sizeBytes, basedAtMs: nowMs };
    this.#rebase = undefined;
    this.needsRecount = false;
  }
}
