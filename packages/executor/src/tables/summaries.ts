/** What operators see of a table. */
import type { Catalog } from "./catalog.ts";
import { StoredTable } from "./stored-table.ts";

export interface IndexSummary {
  readonly name: string;
  readonly fields: readonly string[];
  readonly isUnique: boolean;
  /** False while it fills. */
  readonly isReady: boolean;
  /** How many rows a unique index has too many, because they are older than it. */
  readonly duplicates: number;
}

export interface TableSummary {
  readonly name: string;
  readonly key: readonly string[];
  /** The number of its rows. */
  readonly rows: number;
  readonly indexes: readonly IndexSummary[];
  /** While its rows are converted or indexed after a deploy: how many are done, and what keeps the others from it. */
  readonly progress: { readonly rows: number; readonly obstacle: string | undefined } | undefined;
}

export function tableSummaries(catalog: Catalog, machine: string): readonly TableSummary[] {
  return catalog.tablesOf(machine).map((record) => {
    const { name, key, pass } = record;
    const table = new StoredTable(catalog.rows, record);
    const rows = table.ordering.count("");
    const indexes = table.indexes.map(({ record: index, duplicates }) => {
      return { name: index.name, fields: index.fields, isUnique: index.isUnique, isReady: index.isReady, duplicates };
    });
    return { name, key, rows, indexes, progress: pass && { rows: Math.min(pass.rows, rows), obstacle: pass.obstacle } };
  });
}
