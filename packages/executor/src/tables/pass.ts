/** Walks through a table after a deploy: it stores the rows converted, and fills the new indexes. */
import { messageOf } from "@synod/replica/internal";
import type { Cell } from "../rows.ts";
import type { Pass, TableRecord } from "./catalog.ts";
import { duplicatesAdvice } from "./handles.ts";
import { afterAll, showValues } from "./keys.ts";
import type { EncodedRow } from "./row-bytes.ts";
import type { StoredTable } from "./stored-table.ts";

export interface PassHost {
  /** Asked before each row. */
  hasTime(): boolean;
  /** Runs the conversion of a row, which is code of users. */
  convert(key: string, work: () => EncodedRow): EncodedRow;
  notify(notice: string): void;
}

/** Returns the table with its new progress, which the caller must save. At a row that fails, the pass has an `obstacle`. */
export function continuePass(table: StoredTable, { next, rows, steps }: Pass, host: PassHost): TableRecord {
  const { record, ordering } = table;
  const { start } = ordering;
  for (const cell of table.rows.scan(start + next, start + afterAll)) {
    const pass = { next: cell.key.slice(start.length), rows: rows++, steps };
    if (!host.hasTime()) return { ...record, pass };
    try {
      visit(table, cell, pass.next, host);
    } catch (failure) {
      table.rows.requireSound();
      const key = showValues(ordering.valuesOf(table.storedRow(cell, cell.value)));
      return {
        ...record,
        pass: { ...pass, obstacle: `the row ${key} of ${record.name} fails: ${messageOf(failure)}` },
      };
    }
  }
  return { ...record, indexes: record.indexes.map((index) => ({ ...index, isReady: true })), pass: undefined };
}

/** A conversion may give another result each time, so the row is stored as its entries have it. */
function visit(table: StoredTable, cell: Cell & { readonly value: string }, key: string, host: PassHost): void {
  const { value } = cell;
  const next = table.isOld(value) ? host.convert(key, () => table.convert(cell.key, value)) : undefined;
  const row = next?.row ?? table.storedRow(cell, value);
  const filling = table.indexes.filter(({ record }) => !record.isReady);
  const entries = filling.map((index) => ({ index, indexed: index.indexed(row) }));
  if (next !== undefined) table.store(cell.key, next);
  for (const { index, indexed } of entries)
    if (index.fill(indexed, key))
      host.notify(index.duplicate("has several rows", indexed.values, duplicatesAdvice).message);
}
