/** Reads and writes the rows of one table, and keeps its indexes. A key is the bytes of its values. */
import type { MachineDefinition, RowConversion, StandardSchema } from "@synod/machines/internal";
import { freeze } from "@synod/values/internal";
import type { Cell, Rows } from "../rows.ts";
import type { TableRecord } from "./catalog.ts";
import { Columns } from "./column-bytes.ts";
import { conversionsOf, converted } from "./conversion.ts";
import { bytesOfValue, showValues } from "./keys.ts";
import { Ordering, type Fields } from "./ordering.ts";
import { decodeRow, encodeRow, versionOf, type EncodedRow } from "./row-bytes.ts";
import { StoredIndex, type Indexed } from "./stored-index.ts";

export class StoredTable {
  readonly rows: Rows;
  readonly record: TableRecord;
  readonly ordering: Ordering;
  readonly indexes: readonly StoredIndex[];
  readonly schema: StandardSchema | undefined;
  readonly #version: number;
  readonly #maxRowBytes: number | undefined;
  readonly #columns: Columns | undefined;
  /** The conversions that some rows may still need, beginning with the earliest. */
  readonly #steps: readonly (readonly [version: number, step: RowConversion])[];
  /** The same string is quicker to find than an equal one. */
  #lastKey: string | undefined;
  #lastStoredKey = "";

  /** @param code without it, the table can only be read, and gives its rows as they are stored */
  constructor(rows: Rows, record: TableRecord, code?: MachineDefinition) {
    const { id, name, key, indexes, pass } = record;
    this.rows = rows;
    this.record = record;
    const isBuiltIn = code?.tables[name]?.isBuiltIn === true;
    this.ordering = new Ordering(rows, id, name, key, false, !isBuiltIn);
    this.indexes = indexes.map((index) => new StoredIndex(rows, record, index, !isBuiltIn));
    this.schema = code?.tables[name]?.schema;
    this.#columns = record.columns && new Columns(record.columns);
    this.#version = code?.version ?? 0;
    this.#maxRowBytes = isBuiltIn ? Infinity : undefined;
    const steps =
      pass === undefined ? [] : [...conversionsOf(code, name)].filter(([version]) => pass.steps.includes(version));
    this.#steps = steps.toSorted(([one], [other]) => one - other);
  }

  cellOf(key: string): Cell {
    const cell = this.rows.cellOf(key === this.#lastKey ? this.#lastStoredKey : this.ordering.start + key);
    this.#lastKey = key;
    this.#lastStoredKey = cell.key;
    return cell;
  }

  /** Throws what a conversion throws. */
  rowOf(cell: Cell): Fields | undefined {
    const { value } = cell;
    if (value === undefined) return undefined;
    return this.isOld(value) ? this.convert(cell.key, value).row : this.storedRow(cell, value);
  }

  /** Frozen, and not converted. */
  storedRow(cell: Cell, text: string): Fields {
    if (cell.decoded !== undefined) return cell.decoded as Fields;
    const row = this.#decode(text);
    if (freeze(row)) cell.decoded = row;
    return row;
  }

  isOld(text: string): boolean {
    return this.#steps.length > 0 && this.#steps.some(([version]) => version > versionOf(text));
  }

  /** @param storedKey that of its cell */
  convert(storedKey: string, text: string): EncodedRow {
    const { name } = this.record;
    let row = this.#decode(text);
    const values = this.ordering.valuesOf(row);
    for (const [version, step] of this.#steps) if (version > versionOf(text)) row = converted(row, step, name);
    const encoded = this.encode(row);
    if (this.ordering.start + this.keyOf(encoded.row) === storedKey) return encoded;
    throw new TypeError(
      `${name}: migrate changes the key ${showValues(values)}; copy the rows into a new table instead`,
    );
  }

  /** @throws TypeError, RangeError */
  encode(row: unknown): EncodedRow {
    if (this.#columns !== undefined) return this.#columns.encode(row as Fields, this.#version);
    return encodeRow(row, this.#version, this.record.name, this.#maxRowBytes);
  }

  /** @throws TypeError, RangeError */
  keyOf(row: Fields): string {
    return this.ordering.bytesOf(this.ordering.valuesOf(row));
  }

  /** Replaces or deletes a row, or throws and changes nothing. @param cell the present one of this key */
  write(key: string, cell: Cell, next: EncodedRow | undefined): void {
    const { value } = cell;
    if (value !== undefined && next !== undefined && this.indexes.length === 0) return this.store(cell.key, next);
    const old = value === undefined ? undefined : this.storedRow(cell, value);
    this.rows.atomically(() => {
      for (const index of this.indexes) this.#reindex(index, key, cell, old, next?.row);
      this.store(cell.key, next);
      const only = old === undefined ? next?.row : next === undefined ? old : undefined;
      if (only !== undefined) this.ordering.recount(this.ordering.valuesOf(only), old === undefined ? 1 : -1);
    });
  }

  /** Leaves the indexes and counters as they are. */
  store(storedKey: string, next: EncodedRow | undefined): void {
    this.rows.set(storedKey, next?.text, next?.isImmutable === true ? next.row : undefined);
  }

  #decode(text: string): Fields {
    return this.#columns === undefined ? decodeRow(text) : this.#columns.decode(text);
  }

  #reindex(index: StoredIndex, key: string, cell: Cell, old: Fields | undefined, row: Fields | undefined): void {
    const hasEntry = index.record.isReady || key < (this.record.pass?.next ?? "");
    if (
      hasEntry &&
      old !== undefined &&
      row !== undefined &&
      index.record.fields.every((field) => old[field] === row[field])
    )
      return;
    const after = row && index.indexed(row);
    const before = hasEntry && old !== undefined ? index.indexed(old) : undefined;
    if (before?.bytes === after?.bytes) return;
    if (after !== undefined && index.isExclusive(after.values)) this.#requireFree(index, cell, after, hasEntry);
    if (before !== undefined) index.delete(before, key);
    if (after !== undefined && hasEntry) index.add(after, key);
  }

  /** @throws DuplicateKey; IndexNotReady if the rows that the index has not reached may have these values */
  #requireFree(index: StoredIndex, cell: Cell, after: Indexed, hasEntry: boolean): void {
    const { next, obstacle } = this.record.pass ?? {};
    // The index cannot get ready before this row is replaced.
    const isObstacle = obstacle !== undefined && cell.value !== undefined && cell.key === this.ordering.start + next;
    const old = hasEntry || isObstacle ? undefined : this.rowOf(cell);
    if (old !== undefined && index.ordering.valuesOf(old).map(bytesOfValue).join("") === after.bytes) return;
    index.requireFree(after);
    if (!isObstacle) index.requireReady();
  }
}
