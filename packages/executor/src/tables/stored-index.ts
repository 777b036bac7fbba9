/** The entries of one index. They follow from the rows as these are stored, so keeping them needs no code of users. */
import { DuplicateKey, IndexNotReady } from "@synod/machines/internal";
import type { Cell, Rows } from "../rows.ts";
import type { IndexRecord, TableRecord } from "./catalog.ts";
import { afterAll, showValues } from "./keys.ts";
import { duplicates, Ordering, type Fields } from "./ordering.ts";

/** What an index has of a row. */
export interface Indexed {
  readonly values: readonly unknown[];
  readonly bytes: string;
}

export class StoredIndex {
  readonly record: IndexRecord;
  readonly ordering: Ordering;
  readonly #rows: Rows;
  readonly #table: TableRecord;

  constructor(rows: Rows, table: TableRecord, record: IndexRecord, countsPrefixes: boolean) {
    this.#rows = rows;
    this.#table = table;
    this.record = record;
    this.ordering = new Ordering(rows, record.id, `${table.name}.${record.name}`, record.fields, true, countsPrefixes);
  }

  /** The key of the row that an entry stands for. */
  static keyOf({ key, value }: Cell): string {
    return key.slice(-Number(value));
  }

  /** @throws TypeError, RangeError */
  indexed(row: Fields): Indexed {
    const values = this.ordering.valuesOf(row);
    return { values, bytes: this.ordering.bytesOf(values) };
  }

  /** Whether no other row may have these values. */
  isExclusive(values: readonly unknown[]): boolean {
    return this.record.isUnique && values.every((value) => value !== undefined && value !== null);
  }

  entriesWith(bytes: string): Generator<Cell, undefined> {
    const start = this.ordering.start + bytes;
    return this.#rows.scan(start, start + afterAll);
  }

  /** @throws IndexNotReady */
  requireReady(): void {
    if (this.record.isReady) return;
    const { rows = 0, obstacle } = this.#table.pass ?? {};
    const state =
      obstacle === undefined
        ? `is being filled, and has ${rows} rows so far; try again soon`
        : `cannot be filled: ${obstacle}`;
    throw new IndexNotReady(`the index ${this.ordering.name} ${state}`);
  }

  /** Looks only at the entries so far. @throws DuplicateKey */
  requireFree({ values, bytes }: Indexed): void {
    if (this.isExclusive(values) && this.#has(bytes)) throw this.duplicate("has a row", values, "");
  }

  duplicate(has: string, values: readonly unknown[], advice: string): DuplicateKey {
    const message = `the unique index ${this.ordering.name} ${has} with ${showValues(values)}${advice}`;
    return new DuplicateKey(message, this.#table.name, this.record.name);
  }

  add({ values, bytes }: Indexed, key: string): void {
    this.#rows.add(this.ordering.start + bytes + key, String(key.length));
    this.ordering.recount(values, 1);
  }

  /** Adds a row that is older than the index. Returns whether it is the first duplicate. */
  fill(indexed: Indexed, key: string): boolean {
    const isDuplicate = this.isExclusive(indexed.values) && this.#has(indexed.bytes);
    if (isDuplicate) this.ordering.setCounter(duplicates, this.duplicates + 1);
    this.add(indexed, key);
    return isDuplicate && this.duplicates === 1;
  }

  delete({ values, bytes }: Indexed, key: string): void {
    this.#rows.set(this.ordering.start + bytes + key, undefined);
    this.ordering.recount(values, -1);
    if (this.isExclusive(values) && this.duplicates > 0 && this.#has(bytes))
      this.ordering.setCounter(duplicates, this.duplicates - 1);
  }

  /** How many rows a unique index has too many, because they are older than it. */
  get duplicates(): number {
    return this.record.isUnique ? this.ordering.counter(duplicates) : 0;
  }

  #has(bytes: string): boolean {
    return this.entriesWith(bytes).next().done !== true;
  }
}
