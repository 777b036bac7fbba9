/** Runs the schema of a table. Stored fields are its output already, so an update must not transform them again. */
import {
  checkInput,
  InvalidInput,
  issuesOf,
  maxIssues,
  validated,
  type StandardSchema,
} from "@synod/machines/internal";
import { setProperty } from "@synod/values/internal";
import type { Fields } from "./ordering.ts";
import { requireFields } from "./row-bytes.ts";

/** @param call such as `orders.update` @throws InvalidInput; TypeError if the schema cannot check single fields */
export function patched(schema: StandardSchema | undefined, old: Fields, patch: Fields, call: string): Fields {
  const row = { ...old, ...patch };
  if (schema === undefined) return row;
  const result = validated(schema, { ...row }, call);
  const output = result.issues === undefined ? result.value : outputByField(schema, old, patch, issuesOf(result), call);
  requireFields(output, call, "the output of the schema");
  for (const field of Object.keys(patch)) {
    if (Object.hasOwn(output, field)) setProperty(row, field, output[field]);
    else Reflect.deleteProperty(row, field);
  }
  return row;
}

/** Standard Schema has no way to a field's schema. These are the ways of zod and valibot. */
export function fieldSchemasOf(schema: StandardSchema): Readonly<Record<string, StandardSchema>> | undefined {
  const { shape, entries }: Partial<Record<string, Record<string, StandardSchema>>> = Object(schema);
  const schemas = shape ?? entries;
  return typeof schemas === "object" ? schemas : undefined;
}

/** A stored field may be no valid input, such as a date that was made of a string. That is no fault of the update. */
function outputByField(
  schema: StandardSchema,
  old: Fields,
  patch: Fields,
  issues: InvalidInput["issues"],
  call: string,
): Fields {
  const before = issuesOf(validated(schema, { ...old }, call));
  const own = issues.filter(
    ({ path, message }) =>
      path === "" ||
      Object.keys(patch).some((field) => `${path}.`.startsWith(`${field}.`)) ||
      !before.some((issue) => issue.path === path && issue.message === message),
  );
  if (own.length > 0) throw new InvalidInput(call, own.slice(0, maxIssues));
  const schemas = fieldSchemasOf(schema);
  if (schemas === undefined) {
    const reason = `the schema does not accept the stored field ${issues[0]?.path} as an input`;
    throw new TypeError(`${call} cannot check single fields, because ${reason}; use put with the whole row`);
  }
  const fields = Object.entries(schemas).filter(([field]) => Object.hasOwn(patch, field));
  return Object.fromEntries(fields.map(([field, each]) => [field, checkInput(each, patch[field], call)]));
}
