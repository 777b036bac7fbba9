/** A table as a plain map, which is sorted anew for each read. Its keys and indexes have numbers and strings. */
import { DuplicateKey, RowNotFound, type RowPageOptions, type TableDefinition } from "@synod/machines/internal";

type Value = number | string | undefined;
export type PlainRow = Readonly<Record<string, Value>>;
/** By the values of their keys, as JSON. */
export type PlainRows = Map<string, PlainRow>;
type Values = Value | readonly Value[];

/** What commands and queries get in place of the table. It changes `rows`. */
export function plainTable(name: string, { key, indexes }: TableDefinition, rows: PlainRows): object {
  const idOf = (values: Values): string => JSON.stringify([values].flat());
  const idOfRow = (row: PlainRow): string => idOf(key.map((field) => row[field]));
  const put = (row: PlainRow): PlainRow => {
    const id = idOfRow(row);
    for (const { fields } of indexes.filter(({ isUnique }) => isUnique)) {
      const isEqual = (other: PlainRow): boolean =>
        fields.every((field) => row[field] !== undefined && other[field] === row[field]);
      if (rows.entries().some(([otherId, other]) => otherId !== id && isEqual(other)))
        throw new DuplicateKey("", name, undefined);
    }
    rows.set(id, { ...row });
    return row;
  };
  return {
    ...Object.fromEntries(indexes.map((index) => [index.name, plainIndex([...index.fields, ...key], rows)])),
    ...plainIndex(key, rows),
    get: (values: Values) => rows.get(idOf(values)),
    put,
    insert(row: PlainRow) {
      if (rows.has(idOfRow(row))) throw new DuplicateKey("", name, undefined);
      return put(row);
    },
    update(values: Values, fields: PlainRow) {
      if (!rows.has(idOf(values))) throw new RowNotFound("", name);
      return put({ ...rows.get(idOf(values)), ...fields });
    },
    delete: (values: Values) => rows.delete(idOf(values)),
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
  const select = (
    prefix: readonly Value[] | RowPageOptions<Values> = [],
    options: RowPageOptions<Values> = {},
  ): PlainRow[] => {
    if (!("length" in prefix)) return select([], prefix);
    const { from, to, reverse = false, after } = options;
    const sign = reverse ? -1 : 1;
    const last = typeof after === "string" ? valuesOf(JSON.parse(after)) : undefined;
    return [...rows.values()]
      .filter((row) => compare(prefix, valuesOf(row)) === 0)
      .filter((row) => from === undefined || compare(prefix.concat(from), valuesOf(row)) <= 0)
      .filter((row) => to === undefined || compare(prefix.concat(to), valuesOf(row)) > 0)
      .filter((row) => last === undefined || sign * compare(last, valuesOf(row)) < 0)
      .toSorted((one, other) => sign * compare(valuesOf(one), valuesOf(other)));
  };
  return {
    get: (values: Values) => select([values].flat())[0],
    rows: (...range: Parameters<typeof select>) => select(...range).values(),
    count: (...range: Parameters<typeof select>) => select(...range).length,
    page(prefix: readonly Value[], options: RowPageOptions<Values>) {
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
