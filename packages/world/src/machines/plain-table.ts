/** A table as a plain map, which is sorted anew for each read. It has one field as its key, and numbers and strings as values. */
import { DuplicateKey, RowNotFound, type RowPageOptions, type TableDefinition } from "@synod/machines/internal";

type Value = number | string | undefined;
export type PlainRow = Readonly<Record<string, Value>>;
export type PlainRows = Map<Value, PlainRow>;

/** What commands and queries get in place of the table. It changes `rows`. */
export function plainTable(name: string, { key: [key = ""], indexes }: TableDefinition, rows: PlainRows): object {
  const put = (row: PlainRow): PlainRow => {
    const others = [...rows.values()].filter((other) => other[key] !== row[key]);
    for (const { fields } of indexes.filter(({ isUnique }) => isUnique)) {
      if (others.some((other) => fields.every((field) => row[field] !== undefined && other[field] === row[field])))
        throw new DuplicateKey("", name, undefined);
    }
    rows.set(row[key], row);
    return row;
  };
  return {
    ...Object.fromEntries(indexes.map((index) => [index.name, plainIndex([...index.fields, key], rows)])),
    ...plainIndex([key], rows),
    put,
    insert(row: PlainRow) {
      if (rows.has(row[key])) throw new DuplicateKey("", name, undefined);
      return put(row);
    },
    update(id: Value, fields: PlainRow) {
      if (!rows.has(id)) throw new RowNotFound("", name);
      return put({ ...rows.get(id), ...fields });
    },
    delete: (id: Value) => rows.delete(id),
  };
}

/** Converts the rows of an earlier version. Each conversion is for single fields. */
export function convertedRows(old: PlainRows, from: number, { migrate }: TableDefinition): PlainRows {
  const steps = Object.entries(migrate).filter(([version]) => Number(version) > from);
  const converted = (row: PlainRow, [, step]: (typeof steps)[number]): PlainRow => ({
    ...row,
    ...Object.fromEntries(Object.entries(step).map(([field, convert]) => [field, convert(row)])),
  });
  return new Map(Array.from(old, ([id, row]) => [id, steps.reduce(converted, row)]));
}

function plainIndex(fields: readonly string[], rows: PlainRows): object {
  const valuesOf = (row: PlainRow): readonly Value[] => fields.map((field) => row[field]);
  const select = (prefix: readonly Value[] = [], options: RowPageOptions<Value> = {}): PlainRow[] => {
    const { from, to, reverse = false, after } = options;
    const sign = reverse ? -1 : 1;
    const last = typeof after === "string" ? valuesOf(JSON.parse(after)) : undefined;
    return [...rows.values()]
      .filter((row) => compare(prefix, valuesOf(row)) === 0)
      .filter((row) => from === undefined || compare([...prefix, from], valuesOf(row)) <= 0)
      .filter((row) => to === undefined || compare([...prefix, to], valuesOf(row)) > 0)
      .filter((row) => last === undefined || sign * compare(last, valuesOf(row)) < 0)
      .toSorted((one, other) => sign * compare(valuesOf(one), valuesOf(other)));
  };
  return {
    get: (value: Value) => select([value])[0],
    rows: select,
    count: (...range: Parameters<typeof select>) => select(...range).length,
    page(prefix: readonly Value[], options: RowPageOptions<Value>) {
      const { limit = 100 } = options;
      const all = select(prefix, options);
      return { rows: all.slice(0, limit), next: all.length > limit ? JSON.stringify(all[limit - 1]) : undefined };
    },
  };
}

/** Compares as many values as the first list has. A missing value sorts first. */
function compare(values: readonly Value[], others: readonly Value[]): number {
  const at = values.findIndex((value, index) => value !== others[index]);
  if (at === -1) return 0;
  const one = values[at];
  const other = others[at];
  return one === undefined || (other !== undefined && one < other) ? -1 : 1;
}
