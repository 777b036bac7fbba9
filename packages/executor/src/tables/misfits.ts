/**
 * Notices a forgotten or wrong `migrate` of a table, as far as its first and last rows show it. A stored row is the output of a schema,
 * and need not be a valid input. So most complaints of the schema prove nothing.
 */
import { issuesOf, validated, type StandardSchema } from "@synod/machines/internal";
import { isObject } from "@synod/values/internal";
import { afterAll, showValues } from "./keys.ts";
import type { Fields } from "./ordering.ts";
import { decodeRow } from "./row-bytes.ts";
import type { StoredTable } from "./stored-table.ts";
import { fieldSchemasOf } from "./validation.ts";

const rowsAtEachEnd = 100;

/** @throws TypeError */
export function requireFittingRows(table: StoredTable, version: number): void {
  const { schema, ordering, record } = table;
  // The deploy may bring the command that repairs the row.
  if (schema === undefined || record.pass?.obstacle !== undefined) return;
  for (const isReverse of [false, true]) {
    let left = rowsAtEachEnd;
    for (const { key, value } of table.rows.scan(ordering.start, ordering.start + afterAll, isReverse)) {
      if (left-- === 0) break;
      const stored = decodeRow(value);
      const row = table.isOld(value) ? table.convert(key, value).row : stored;
      const misfit = misfitOf(schema, row, stored, version);
      if (misfit !== undefined)
        throw new TypeError(`the row ${showValues(ordering.valuesOf(row))} of the table ${record.name} ${misfit}`);
    }
  }
}

function misfitOf(schema: StandardSchema, row: Fields, stored: Fields, version: number): string | undefined {
  const lacking = neededFields(schema, row).find((field) => !Object.hasOwn(row, field));
  if (lacking !== undefined)
    return `lacks the field ${lacking}; give the table migrate: { ${version}: { ${lacking}: (old) => … } }`;
  for (const [field, own] of Object.entries(fieldSchemasOf(schema) ?? {})) {
    const value = row[field];
    if (isObject(value) || Object.is(value, stored[field])) continue;
    const [issue] = issuesOf(validated(own, value, field));
    if (issue !== undefined && !mayTransform(own)) return `gets an invalid ${field} from migrate: ${issue.message}`;
  }
  return undefined;
}

/** Includes those that the schema requires, and those for which it has a default. */
function neededFields(schema: StandardSchema, row: Fields): readonly string[] {
  const result = validated(schema, { ...row }, "a table");
  if (result.issues === undefined)
    return Object.entries(Object(result.value)).flatMap(([field, value]) => (value === undefined ? [] : field));
  // Valibot keeps the entries of an object that it transforms as a whole. Effect has `fields`, which are no Standard Schemas.
  const { pipe, fields = {} }: { pipe?: unknown; fields?: object } = Object(schema);
  const schemas = Array.isArray(pipe) ? {} : (fieldSchemasOf(schema) ?? {});
  const refused = issuesOf(result).map(({ path }) => path);
  const hasDefault = (own: StandardSchema): boolean => Object(validated(own, undefined, "a field")).value !== undefined;
  return [
    ...refused.filter((field) => Object.hasOwn(schemas, field) || Object.hasOwn(fields, field)),
    ...Object.entries(schemas).flatMap(([field, own]) => (!Object.hasOwn(row, field) && hasDefault(own) ? field : [])),
  ];
}

/** False only if its Standard JSON Schema is the same for inputs and outputs. */
function mayTransform(schema: StandardSchema): boolean {
  const { jsonSchema } = Object(schema["~standard"]);
  const options = { target: "draft-2020-12" };
  try {
    return JSON.stringify(jsonSchema.input(options)) !== JSON.stringify(jsonSchema.output(options));
  } catch {
    // It has none, or JSON Schema cannot express it.
    return true;
  }
}
