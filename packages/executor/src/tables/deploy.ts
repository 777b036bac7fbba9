/** Gives the catalog the tables that a version of a machine defines. It takes the same time at any size. */
import type { MachineDefinition, TableDefinition } from "@synod/machines/internal";
import type { Catalog, TableRecord } from "./catalog.ts";
import { conversionsOf, mayChange, nameOfStep } from "./conversion.ts";
import { requireFittingRows } from "./misfits.ts";
import { continuePass } from "./pass.ts";
import { StoredTable } from "./stored-table.ts";
import type { StoredTables } from "./table-call.ts";

/** So many rows are converted and indexed at once, so that no call waits for a small table. */
const firstRows = 1000;
const firstBytes = 8 * 1024 * 1024;

type IndexDefinition = TableDefinition["indexes"][number];

/** Undefined if the code needs a deploy first. */
export function tablesFor(catalog: Catalog, code: MachineDefinition): StoredTables | undefined {
  const records = catalog.tablesOf(code.name);
  if (records.length !== Object.keys(code.tables).length || !records.every((record) => fits(record, code)))
    return undefined;
  return new Map(records.map((record) => [record.name, new StoredTable(catalog.rows, record, code)]));
}

function fits({ name, key, indexes, columns = [], steps, pass }: TableRecord, code: MachineDefinition): boolean {
  const definition = Object.hasOwn(code.tables, name) ? code.tables[name] : undefined;
  const conversions = conversionsOf(code, name);
  return (
    definition !== undefined &&
    isSameList(key, definition.key) &&
    isSameList(columns, definition.columns ?? []) &&
    indexes.length === definition.indexes.length &&
    indexes.every((index) => definition.indexes.some((other) => isSameIndex(index, other))) &&
    [...conversions].every((step) => steps.includes(nameOfStep(step))) &&
    (pass?.steps ?? []).every((version) => conversions.has(version))
  );
}

/**
 * The caller undoes the writes if this throws.
 *
 * @param from the version that has run before
 * @throws TypeError if rows would be lost, or misread
 */
export function deploy(
  catalog: Catalog,
  code: MachineDefinition,
  from: number,
  notify: (notice: string) => void,
): StoredTables {
  const { rows } = catalog;
  const withRows = catalog.tablesOf(code.name).filter((old) => new StoredTable(rows, old).ordering.count("") > 0);
  for (const { name } of withRows) {
    if (Object.hasOwn(code.tables, name) || code.dropTables.includes(name)) continue;
    throw new TypeError(
      `the table ${name} has rows, but is not in tables; keep it, or name it in dropTables to delete them`,
    );
  }
  const records = Object.entries(code.tables).map(([name, definition]) => {
    const old = withRows.find((each) => each.name === name);
    const record =
      old === undefined ? created(catalog, code, name, definition) : changed(catalog, code, old, definition, from);
    const table = new StoredTable(rows, record, code);
    requireFittingRows(table, code.version);
    return withFirstRows(table, catalog.passRows ?? firstRows, notify);
  });
  catalog.save(code.name, records);
  return new Map(records.map((record) => [record.name, new StoredTable(rows, record, code)]));
}

function created(
  catalog: Catalog,
  code: MachineDefinition,
  name: string,
  { key, indexes, columns }: TableDefinition,
): TableRecord {
  return {
    id: catalog.newId(),
    name,
    key,
    columns,
    indexes: indexes.map((index) => ({ ...index, id: catalog.newId(), isReady: true })),
    steps: Array.from(conversionsOf(code, name), nameOfStep),
    pass: undefined,
  };
}

function changed(
  catalog: Catalog,
  code: MachineDefinition,
  old: TableRecord,
  definition: TableDefinition,
  from: number,
): TableRecord {
  const { name } = old;
  if (!isSameList(old.key, definition.key))
    throw new TypeError(
      `the rows of the table ${name} have the key ${old.key.join(", ")}; keep it, or copy them into a new table`,
    );
  const { columns } = definition;
  if (
    (old.columns === undefined) !== (columns === undefined) ||
    old.columns?.some((each, at) => each !== columns?.[at])
  )
    throw new TypeError(`the table ${name} has rows, so its columns can only be added to`);
  const conversions = conversionsOf(code, name);
  const pending = old.pass?.steps ?? [];
  const lacking = pending.find((version) => !conversions.has(version));
  if (lacking !== undefined)
    throw new TypeError(
      `some rows of the table ${name} are older than version ${lacking}; keep that version in its migrate`,
    );
  const added = [...conversions].filter((step) => !old.steps.includes(nameOfStep(step)));
  const [late] = added.find(([version]) => version <= from && !pending.includes(version)) ?? [];
  if (late !== undefined)
    throw new TypeError(
      `the table ${name} has a new migrate for version ${late}, but version ${from} has run already; give it a later version`,
    );
  const kept = definition.indexes.map((index) =>
    added.some(([, step]) => mayChange(step, index.fields))
      ? undefined
      : old.indexes.find((other) => isSameIndex(index, other)),
  );
  const beginsPass = added.length > 0 || kept.includes(undefined);
  const indexes = definition.indexes.map((index, at) => {
    const same = kept[at];
    return same !== undefined && (same.isReady || !beginsPass)
      ? same
      : { ...index, id: catalog.newId(), isReady: false };
  });
  const hasWork = pending.length > 0 || indexes.some(({ isReady }) => !isReady);
  const pass = beginsPass
    ? { next: "", rows: 0, steps: [...pending, ...added.map(([version]) => version)] }
    : hasWork
      ? old.pass
      : undefined;
  return { ...old, columns, indexes, steps: Array.from(conversions, nameOfStep), pass };
}

function withFirstRows(table: StoredTable, count: number, notify: (notice: string) => void): TableRecord {
  const { pass } = table.record;
  // A pass that an earlier deploy has begun must not stop this one, which may bring the command that repairs a row.
  if (pass?.next !== "") return table.record;
  const endBytes = table.rows.dirtyBytes + firstBytes;
  let left = count;
  const hasTime = (): boolean => left-- > 0 && table.rows.dirtyBytes < endBytes;
  const record = continuePass(table, pass, { hasTime, convert: (_key, work) => work(), notify });
  if (record.pass?.obstacle !== undefined) throw new TypeError(record.pass.obstacle);
  return record;
}

function isSameIndex(one: IndexDefinition, other: IndexDefinition): boolean {
  return one.name === other.name && one.isUnique === other.isUnique && isSameList(one.fields, other.fields);
}

function isSameList(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((field, at) => field === other[at]);
}
