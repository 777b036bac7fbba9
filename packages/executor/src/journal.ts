/**
 * The objects of one machine as rows: a base, and the write sets since. Its entries are numbered, and only appended. The pieces of the
 * next base lie among the write sets that follow its beginning, and the head says which entries count.
 *
 *     head    version u32 | estimated memory integer | timers u32 | then integers: birth | oldest | base | end of base | next
 *     entry   kind u8 | bytes
 */
import { sizeOfRow } from "@synod/rows/internal";
import { byteString, ByteReader, ByteWriter } from "@synod/wire/internal";
import type { Summary } from "./batches/items.ts";
import { keySpace } from "./key-spaces.ts";
import type { Rows } from "./rows.ts";

/** Write sets that are longer than an entry begin in entries of the kind `more`. */
const entryKind = { piece: "p", writes: "w", more: "m" } as const;
const maxEntryBytes = 1024 * 1024;
/** A turn deletes at most this many old entries, and ends that after this many bytes. */
const maxDeletes = 1000;
const maxDeletedBytes = 4 * 1024 * 1024;

const places = ["birth", "oldest", "base", "endOfBase", "next"] as const;

/**
 * Numbers of entries. `birth` is where this version of the machine began, and `oldest` the first entry that is not deleted. The base
 * has the pieces from `base` on and before `endOfBase`, and all write sets from `base` on follow it.
 */
type Places = Record<(typeof places)[number], number>;

export class Journal {
  readonly name: string;
  summary: Summary = { version: 0, sizeBytes: 0, timers: 0 };
  readonly rows: Rows;
  readonly #at: Places = { birth: 0, oldest: 0, base: 0, endOfBase: 0, next: 0 };
  /** Where the base that is being written has begun. */
  #nextBase = 0;
  /** Undefined until somebody asks. */
  #sizeBytes: number | undefined;

  /** @param head its stored value; none for a machine that has not begun */
  constructor(rows: Rows, name: string, head?: string) {
    this.rows = rows;
    this.name = name;
    if (head === undefined) return;
    const reader = new ByteReader(bytesOf([head], 0));
    this.summary = { version: reader.u32("version"), sizeBytes: reader.integer("size"), timers: reader.u32("timers") };
    for (const place of places) this.#at[place] = reader.integer(place);
  }

  static all(rows: Rows): Journal[] {
    const heads = rows.scan(keySpace.head, keySpace.journal);
    return Array.from(heads, ({ key, value }) => new Journal(rows, key.slice(1), value));
  }

  get hasOldEntries(): boolean {
    return this.#at.oldest < this.#at.base;
  }

  /** What its entries take of the rows. The first call reads all of them. */
  get sizeBytes(): number {
    if (this.#sizeBytes !== undefined) return this.#sizeBytes;
    const { length } = this.#keyOf(0);
    let sum = 0;
    for (const entry of this.#entries(this.#at.oldest, this.#at.next)) sum += sizeOfRow(length, entry.length);
    return (this.#sizeBytes = sum);
  }

  readBase(): Uint8Array {
    const { base, endOfBase } = this.#at;
    return bytesOf(
      [...this.#entries(base, endOfBase)].filter((entry) => entry.startsWith(entryKind.piece)),
      1,
    );
  }

  /** Whether the objects of an earlier state of this journal can be brought up to date. */
  continues(earlier: Journal): boolean {
    return this.#at.birth === earlier.#at.birth && this.#at.oldest <= earlier.#at.next;
  }

  /** The write sets after the base, or after an earlier state of this journal. */
  *readWrites(earlier?: Journal): Generator<Uint8Array, undefined> {
    const begun: string[] = [];
    for (const entry of this.#entries(earlier === undefined ? this.#at.base : earlier.#at.next, this.#at.next)) {
      if (!entry.startsWith(entryKind.piece)) begun.push(entry);
      if (entry.startsWith(entryKind.writes)) yield bytesOf(begun.splice(0), 1);
    }
    return undefined;
  }

  /** Replaces all its data. */
  begin(base: Uint8Array): void {
    this.#at.birth = this.#at.next;
    this.beginBase();
    this.addPiece(base);
    this.endBase();
  }

  addWrites(writes: Uint8Array): void {
    this.#add(writes, entryKind.more, entryKind.writes);
  }

  /** The next base contains the write sets up to here. */
  beginBase(): void {
    this.#nextBase = this.#at.next;
  }

  addPiece(piece: Uint8Array): void {
    this.#add(piece, entryKind.piece, entryKind.piece);
  }

  endBase(): void {
    this.#at.base = this.#nextBase;
    this.#at.endOfBase = this.#at.next;
  }

  /** Deletes some of the entries before the base. */
  deleteOldEntries(): void {
    const at = this.#at;
    const end = Math.min(at.base, at.oldest + maxDeletes);
    for (let sizeBytes = 0; at.oldest < end && sizeBytes < maxDeletedBytes; at.oldest++) {
      const key = this.#keyOf(at.oldest);
      const length = this.rows.get(key)?.length ?? 0;
      sizeBytes += length;
      if (this.#sizeBytes !== undefined) this.#sizeBytes -= sizeOfRow(key.length, length);
      this.rows.set(key, undefined);
    }
  }

  /** Stores the head. Until then, the other changes do not count. */
  save(summary: Summary): void {
    const head = new ByteWriter(64);
    this.summary = summary;
    head.u32(summary.version);
    head.integer(Math.max(0, Math.round(summary.sizeBytes)));
    head.u32(summary.timers);
    for (const place of places) head.integer(this.#at[place]);
    this.rows.set(keySpace.head + this.name, byteString(head.view()));
  }

  remove(): void {
    for (let number = this.#at.oldest; number < this.#at.next; number++) this.rows.set(this.#keyOf(number), undefined);
    this.rows.set(keySpace.head + this.name, undefined);
  }

  #add(bytes: Uint8Array, kind: string, lastKind: string): void {
    for (let start = 0; start < bytes.length; start += maxEntryBytes) {
      const end = Math.min(start + maxEntryBytes, bytes.length);
      const entry = (end === bytes.length ? lastKind : kind) + byteString(bytes, start, end);
      const key = this.#keyOf(this.#at.next++);
      this.rows.add(key, entry);
      if (this.#sizeBytes !== undefined) this.#sizeBytes += sizeOfRow(key.length, entry.length);
    }
  }

  *#entries(from: number, to: number): Generator<string, undefined> {
    for (const { value } of this.rows.scan(this.#keyOf(from), this.#keyOf(to))) yield value;
    return undefined;
  }

  #keyOf(number: number): string {
    return `${keySpace.journal}${this.name}\0${number.toString(36).padStart(11, "0")}`;
  }
}

/** @param skipped the number of bytes that are left out at the beginning of each text */
function bytesOf(texts: readonly string[], skipped: number): Uint8Array {
  const bytes = new ByteWriter(texts.reduce((sum, { length }) => sum + length, 0));
  for (const text of texts) bytes.rawText(text.slice(skipped));
  return bytes.view();
}
