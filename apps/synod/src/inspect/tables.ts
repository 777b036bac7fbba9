/** The tables of machines, for a terminal. */
import { visible } from "@synod/calls/internal";
import type { IndexSummary, MachineSummary, TableSummary } from "@synod/executor/internal";
import { columns } from "./text.ts";

/** Empty if no machine has a table. The many empty tables of built-in machines are left out. */
export function tableLines(
  machines: readonly Pick<MachineSummary, "name" | "tables" | "isBuiltIn">[],
): readonly string[] {
  const all = machines.flatMap(({ name, tables, isBuiltIn }) =>
    tables.filter(({ rows }) => !isBuiltIn || rows > 0).map((table) => ({ ...table, name: `${name} ${table.name}` })),
  );
  if (all.length === 0) return [];
  const cells = all.map(({ name, rows, key, indexes }) => [
    name,
    rows,
    key.join(", "),
    indexes.map(showIndex).join("; ") || "-",
  ]);
  return ["", ...columns([["table", "rows", "key", "indexes"], ...cells]), ...all.flatMap(progressLines), ""];
}

function showIndex({ name, fields, isUnique, isReady, duplicates }: IndexSummary): string {
  const notes = [isUnique && "unique", !isReady && "filling", duplicates > 0 && `duplicates: ${duplicates}`];
  return [`${name} (${fields.join(", ")})`, ...notes.filter(Boolean)].join(", ");
}

function progressLines({ name, rows, progress }: TableSummary): readonly string[] {
  if (progress === undefined) return [];
  const obstacle = progress.obstacle === undefined ? "" : `; the others wait, because ${progress.obstacle}`;
  return [visible(`${name}: ${progress.rows} of ${rows} rows are converted and indexed${obstacle}`)];
}
