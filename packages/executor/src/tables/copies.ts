/** The tables of a machine at one moment, for the invariants of tests. */
import type { MachineDefinition } from "@synod/machines/internal";
import { MemoryRows } from "@synod/rows/internal";
import { keySpace } from "../key-spaces.ts";
import { Rows } from "../rows.ts";
import { idsOf, type Catalog } from "./catalog.ts";
import { Table } from "./handles.ts";
import { afterAll } from "./keys.ts";
import { bytesOfId } from "./ordering.ts";
import { StoredTable } from "./stored-table.ts";

/** Gives tables by name, which can only be read. @param code of the version that the machine had */
export type TablesCopy = (code: MachineDefinition) => Readonly<Record<string, unknown>>;

export function copyTables(catalog: Catalog, machine: string): TablesCopy {
  const records = catalog.tablesOf(machine);
  const starts = idsOf(records).flatMap((id) => [keySpace.table + bytesOfId(id), keySpace.count + bytesOfId(id)]);
  const cells = starts.flatMap((start) =>
    Array.from(catalog.rows.scan(start, start + afterAll), ({ key, value }) => ({ key, value })),
  );
  return (code) => {
    const rows = new Rows(() => new MemoryRows());
    rows.begin("copy");
    for (const { key, value } of cells) rows.add(key, value);
    const access = { isOpen: true, mayWrite: false, reads: undefined };
    return Object.fromEntries(
      records.map((record) => [record.name, new Table(access, new StoredTable(rows, record, code))]),
    );
  };
}
