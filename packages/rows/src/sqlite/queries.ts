/**
 * Checked reads on one connection. SQLite's pages have no checksums, so each row has its own. A damaged key could also hide a row
 * from a search. But that search then ends beside the damaged key, so the keys on both sides of its end are checked.
 */
import { byteString } from "@synod/wire/internal";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { isUint8Array } from "node:util/types";
import { checksumOfRow } from "../block.ts";
import { RowsDamaged, type Position, type Row } from "../row-store.ts";
import { keySumOf, positionIn } from "./database.ts";
import type { EmptyRanges } from "./empty-ranges.ts";

/** A range ends early when its values have this size. */
const maxRangeBytes = 1024 * 1024;

/** Damage can give a column any type. */
type Columns = readonly unknown[];

export class Queries {
  readonly #path: string;
  readonly #empty: EmptyRanges | undefined;
  readonly #statements: Readonly<
    Record<"head" | "row" | "large" | "keyFrom" | "keyBefore" | "rowsFrom" | "rowsBefore", StatementSync>
  >;

  /** @param empty only for a connection that does not write */
  constructor(database: DatabaseSync, path: string, empty?: EmptyRanges) {
    const prepare = (sql: string): StatementSync => {
      const statement = database.prepare(sql);
      statement.setReturnArrays(true);
      return statement;
    };
    const from = "FROM rows WHERE key >= ? ORDER BY key";
    const before = "FROM rows WHERE key < ? ORDER BY key DESC";
    this.#path = path;
    this.#empty = empty;
    this.#statements = {
      head: prepare("SELECT position FROM head"),
      row: prepare("SELECT checksum, value FROM rows WHERE key = ?"),
      large: prepare("SELECT value FROM large WHERE id = ?"),
      keyFrom: prepare(`SELECT key, keySum ${from} LIMIT 1`),
      keyBefore: prepare(`SELECT key, keySum ${before} LIMIT 1`),
      rowsFrom: prepare(`SELECT key, keySum, checksum, value ${from}`),
      rowsBefore: prepare(`SELECT key, keySum, checksum, value ${before}`),
    };
  }

  position(): Position {
    const position = positionIn(columnsOf(this.#statements.head.get())?.[0], this.#path);
    this.#empty?.follow(position);
    return position;
  }

  /** For a caller that would notice a hidden row by itself. */
  find(key: string, bytes: Uint8Array): Row | undefined {
    const found = columnsOf(this.#statements.row.get(bytes));
    return found && this.#rowOf(key, bytes, found[0], found[1]);
  }

  get(key: string): Row | undefined {
    if (this.#empty?.covers(key, key) === true) return undefined;
    const { keyFrom, keyBefore } = this.#statements;
    const bytes = Buffer.from(key, "latin1");
    const found = this.find(key, bytes);
    if (found !== undefined) return found;
    const after = neighbour(keyBefore, bytes);
    const before = neighbour(keyFrom, bytes);
    this.#empty?.add(after, before);
    return undefined;
  }

  /** See `RowView`. @param to undefined for no end, unless `isReverse` */
  range(from: string, to: string | undefined, limit: number, isReverse: boolean): Row[] {
    if (to !== undefined && this.#empty?.covers(from, to) === true) return [];
    const { rowsFrom, rowsBefore, keyFrom, keyBefore } = this.#statements;
    const start = Buffer.from(isReverse ? (to ?? "") : from, "latin1");
    const rows: Row[] = [];
    let sizeBytes = 0;
    if (limit <= 0) return rows;
    const behind = neighbour(isReverse ? keyFrom : keyBefore, start);
    for (const found of (isReverse ? rowsBefore : rowsFrom).iterate(start)) {
      const [stored, keySum, checksum, value] = columnsOf(found) ?? [];
      const bytes = checkedKey(stored, keySum);
      const key = byteString(bytes);
      const last = rows.at(-1)?.key;
      if (last !== undefined && (isReverse ? key >= last : key <= last))
        throw new RowsDamaged("its keys are out of order");
      if (last === undefined && !isReverse && key !== from) this.#empty?.add(behind, key);
      if (key < from || (to !== undefined && key >= to)) break;
      const row = this.#rowOf(key, bytes, checksum, value);
      sizeBytes += row.value.length;
      if (rows.push(row) >= limit || sizeBytes >= maxRangeBytes) break;
    }
    return rows;
  }

  #rowOf(key: string, keyBytes: Uint8Array, checksum: unknown, stored: unknown): Row {
    const value = typeof stored === "number" ? columnsOf(this.#statements.large.get(stored))?.[0] : stored;
    if (!isUint8Array(value) || (checksumOfRow(keyBytes, value) | 0) !== checksum)
      throw new RowsDamaged("a row does not have its checksum");
    return { key, value: byteString(value), checksum: checksum >>> 0 };
  }
}

/** Node's types do not know `setReturnArrays`. */
function columnsOf(row: object | undefined): Columns | undefined {
  return row as Columns | undefined;
}

/** @throws RowsDamaged */
function neighbour(search: StatementSync, key: Uint8Array): string | undefined {
  const found = columnsOf(search.get(key));
  return found && byteString(checkedKey(found[0], found[1]));
}

function checkedKey(key: unknown, keySum: unknown): Uint8Array {
  if (isUint8Array(key) && keySumOf(key) === keySum) return key;
  throw new RowsDamaged("a key does not have its checksum");
}
