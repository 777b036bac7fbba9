/** The tables and indexes that the code of users gets. Each belongs to one call. */
import { checkInput, DuplicateKey, RowNotFound, type RowPage } from "@synod/machines/internal";
import type { Cell } from "../rows.ts";
import { afterAll, showValues } from "./keys.ts";
import type { Fields, Ordering } from "./ordering.ts";
import { cursorOf, rangeOf, type KeyRange } from "./ranges.ts";
import type { ReadSet } from "./read-set.ts";
import { requireFields } from "./row-bytes.ts";
import { StoredIndex } from "./stored-index.ts";
import type { StoredTable } from "./stored-table.ts";
import { patched } from "./validation.ts";

export interface Access {
  /** False when the call has returned. */
  readonly isOpen: boolean;
  readonly mayWrite: boolean;
  /** Gets what a subscription reads. */
  readonly reads: ReadSet | undefined;
  /** A page of a table ends early when its rows take more than this. */
  readonly pageBytes?: number;
}

export const duplicatesAdvice = ", which are older than the index; change or delete all but one of them";

export class Index {
  readonly #access: Access;
  readonly #table: StoredTable;
  /** Undefined for the table itself. */
  readonly #index: StoredIndex | undefined;

  constructor(access: Access, table: StoredTable, index?: StoredIndex) {
    this.#access = access;
    this.#table = table;
    this.#index = index;
  }

  get(key: unknown): Fields | undefined {
    const ordering = this.#open();
    const bytes = ordering.bytesOfWhole(key);
    const index = this.#index;
    if (index === undefined) return this.#rowAt(bytes);
    if (!index.record.isUnique)
      throw new TypeError(`the index ${ordering.name} is not unique, so it has no get; use page`);
    const values: readonly unknown[] = Array.isArray(key) ? key : [key];
    if (!index.isExclusive(values)) return undefined;
    this.#access.reads?.addRange(ordering.start + bytes, ordering.start + bytes + afterAll);
    const [entry, other] = index.entriesWith(bytes);
    if (other !== undefined) throw index.duplicate("has several rows", values, duplicatesAdvice);
    return entry && this.#rowOf(entry);
  }

  page(prefix?: unknown, options?: unknown): RowPage<Fields> {
    const ordering = this.#open();
    const range = rangeOf(ordering, "page", prefix, options);
    const rows: Fields[] = [];
    let last = "";
    let leftBytes = this.#access.pageBytes ?? Infinity;
    for (const cell of this.#cells(ordering, range)) {
      if (rows.length === range.limit || leftBytes < 0)
        return { rows, next: cursorOf(ordering, range, last.slice(ordering.start.length)) };
      rows.push(this.#rowOf(cell));
      last = cell.key;
      leftBytes -= cell.value?.length ?? 0;
    }
    return { rows, next: undefined };
  }

  rows(prefix?: unknown, options?: unknown): Generator<Fields, undefined> {
    const ordering = this.#open();
    return this.#rows(this.#cells(ordering, rangeOf(ordering, "rows", prefix, options)));
  }

  count(prefix?: unknown, options?: unknown): number {
    const ordering = this.#open();
    const { reads } = this.#access;
    const { prefix: bytes, from, to } = rangeOf(ordering, "count", prefix, options);
    return from === bytes && to === bytes + afterAll
      ? ordering.count(bytes, reads)
      : ordering.countBetween(from, to, reads);
  }

  *#rows(cells: Generator<Cell, undefined>): Generator<Fields, undefined> {
    this.#open();
    // Otherwise a loop that moves each row ahead in the index would never end.
    const seen = this.#index !== undefined && this.#access.mayWrite ? new Set<string>() : undefined;
    for (const cell of cells) {
      if (seen?.has(StoredIndex.keyOf(cell)) === true) continue;
      seen?.add(StoredIndex.keyOf(cell));
      yield this.#rowOf(cell);
      this.#open();
    }
    return undefined;
  }

  /** A subscription depends only on the part of the range that it has walked through. */
  *#cells({ start }: Ordering, { from, to, isReverse }: KeyRange): Generator<Cell, undefined> {
    const read = this.#access.reads?.addRange(start + from, start + to);
    for (const cell of this.#table.rows.scan(start + from, start + to, isReverse, this.#access.mayWrite)) {
      if (read !== undefined) Object.assign(read, isReverse ? { from: cell.key } : { to: `${cell.key}\0` });
      yield cell;
    }
    if (read !== undefined) Object.assign(read, { from: start + from, to: start + to });
    return undefined;
  }

  #rowOf(cell: Cell): Fields {
    const row = this.#index === undefined ? this.#table.rowOf(cell) : this.#rowAt(StoredIndex.keyOf(cell));
    if (row === undefined) throw new Error(`an index of ${this.#table.record.name} has an entry without a row`);
    return row;
  }

  #rowAt(key: string): Fields | undefined {
    const cell = this.#table.cellOf(key);
    this.#access.reads?.addKey(cell.key);
    return this.#table.rowOf(cell);
  }

  #open(): Ordering {
    requireOpen(this.#access, this.#table);
    const index = this.#index;
    if (index === undefined) return this.#table.ordering;
    // A query may catch the error, and must run again when the index is ready.
    if (!index.record.isReady) this.#access.reads?.addEverything();
    index.requireReady();
    return index.ordering;
  }
}

export class Table extends Index {
  readonly #access: Access;
  readonly #table: StoredTable;

  constructor(access: Access, table: StoredTable) {
    super(access, table);
    this.#access = access;
    this.#table = table;
    for (const index of table.indexes)
      (this as Record<string, unknown>)[index.record.name] = new Index(access, table, index);
  }

  insert(row: unknown): Fields {
    return this.#put(row, "insert");
  }

  put(row: unknown): Fields {
    return this.#put(row, "put");
  }

  update(key: unknown, fields: unknown): Fields {
    const table = this.#openForWrite();
    const { name } = table.record;
    const bytes = table.ordering.bytesOfWhole(key);
    requireFields(fields, name, "the fields of an update");
    const cell = table.cellOf(bytes);
    const old = table.rowOf(cell);
    if (old === undefined)
      throw new RowNotFound(`the table ${name} has no row with the key ${showValues([key].flat())}`, name);
    const next = table.encode(patched(table.schema, old, fields, `${name}.update`));
    if (table.record.key.some((field) => old[field] !== next.row[field]) && table.keyOf(next.row) !== bytes)
      throw new TypeError(`${name}.update cannot change the key; delete the row, and insert a new one`);
    table.write(bytes, cell, next);
    return next.row;
  }

  delete(key: unknown): boolean {
    const table = this.#openForWrite();
    const bytes = table.ordering.bytesOfWhole(key);
    const cell = table.cellOf(bytes);
    if (cell.value === undefined) return false;
    table.write(bytes, cell, undefined);
    return true;
  }

  #put(row: unknown, method: "insert" | "put"): Fields {
    const table = this.#openForWrite();
    const { name } = table.record;
    const next = table.encode(table.schema === undefined ? row : checkInput(table.schema, row, `${name}.${method}`));
    const key = table.keyOf(next.row);
    const cell = table.cellOf(key);
    if (method === "insert" && cell.value !== undefined) {
      const shown = showValues(table.ordering.valuesOf(next.row));
      throw new DuplicateKey(`the table ${name} has a row with the key ${shown}`, name, undefined);
    }
    table.write(key, cell, next);
    return next.row;
  }

  #openForWrite(): StoredTable {
    requireOpen(this.#access, this.#table);
    if (this.#access.mayWrite) return this.#table;
    throw new TypeError(`a query cannot change the table ${this.#table.record.name}; use a command`);
  }
}

function requireOpen({ isOpen }: Access, { record }: StoredTable): void {
  if (isOpen) return;
  throw new TypeError(`the table ${record.name} belongs to a call that has ended; keep none in a variable outside it`);
}
