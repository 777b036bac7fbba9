/** `table`: the definition of a table of a machine. */
import type { StandardSchema } from "./standard-schema.ts";
import type { FittingConversions, TableDefinition, TableDefinitions, TableOptions } from "./table-types.ts";

const optionNames = ["key", "indexes", "unique", "migrate"];
/** An index is a property of its table. */
const methodNames = ["get", "insert", "put", "update", "delete", "page", "rows", "count"];

/** Without the condition, TypeScript would infer the tables of a machine only after its commands. */
export type TableOfType<Row> = [Row] extends [object]
  ? <const Options extends TableOptions<Row>>(
      options: Options & NoInfer<FittingConversions<Row, Options>>,
    ) => TableDefinition<Row, Row, Omit<Options, "migrate">>
  : never;

/**
 * Defines a table, for the option `tables` of `defineMachine`. Its rows are on disk, and need not fit into memory. The schema checks
 * each row that is written, and its output is stored.
 *
 * @example
 * table(Order, { key: "id", indexes: { byCustomer: ["customer", "at"] } });
 * table<Order>()({ key: "id", indexes: { byCustomer: ["customer", "at"] } }); // only a type
 *
 * @throws TypeError that names an invalid option
 */
export function table<Input, Row extends object, const Options extends TableOptions<Row>>(
  schema: StandardSchema<Input, Row>,
  options: Options & NoInfer<FittingConversions<Row, Options>>,
): TableDefinition<Row, Input, Omit<Options, "migrate">>;
/** With only a type. TypeScript infers the names of the key and the indexes only in a second call. */
export function table<Row extends object>(): TableOfType<Row>;
/** With only a type, one field as the key, and no indexes. */
export function table<Row extends object>(options: {
  readonly key: TableOptions<Row>["key"] & string;
}): TableDefinition<Row, Row, { readonly key: TableOptions<Row>["key"] & string }>;
export function table(...given: readonly unknown[]): unknown {
  if (given.length === 0) return (options: unknown) => definitionOf(undefined, options);
  const [first, options] = given;
  if (typeof Object(first)["~standard"]?.validate === "function") return definitionOf(first as StandardSchema, options);
  if (given.length === 1) return definitionOf(undefined, first);
  throw new TypeError("table: expected a Standard Schema; for Effect, use Schema.toStandardSchemaV1");
}

function definitionOf(schema: StandardSchema | undefined, options: unknown): TableDefinition {
  const { key, indexes = {}, unique = {}, migrate = {} } = Object(options);
  const named = (group: object, isUnique: boolean): TableDefinition["indexes"] =>
    Object.entries(group).map(([name, fields]) => ({ name, fields, isUnique }));
  const definition = {
    schema,
    key: typeof key === "string" ? [key] : key,
    indexes: [...named(indexes, false), ...named(unique, true)],
    migrate,
  };
  const unknown = Object.keys(Object(options)).find((name) => !optionNames.includes(name));
  const fault = unknown === undefined ? faultOf(definition) : `there is no option ${unknown}`;
  if (fault !== undefined) throw new TypeError(`table: ${fault}`);
  return definition;
}

function faultOf({ key, indexes, migrate }: TableDefinition): string | undefined {
  if (!isFields(key)) return "key: expected the name of a field, or a list of different ones";
  for (const [at, { name, fields }] of indexes.entries()) {
    if (!isFields(fields)) return `the index ${name}: expected a list of different fields`;
    if (methodNames.includes(name) || name in Object.prototype)
      return `the index ${name} has the name of a method; rename it`;
    if (indexes.findIndex((other) => other.name === name) < at)
      return `${name} is in both indexes and unique; keep one`;
  }
  const expected = "migrate: expected functions by version, as in { 2: (old) => row }";
  if (typeof migrate !== "object" || migrate === null) return expected;
  for (const [version, step] of Object.entries(migrate)) {
    const functions = typeof step === "object" && step !== null ? Object.values(step) : [step];
    if (!/^[1-9]\d*$/.test(version) || !functions.every((each) => typeof each === "function")) return expected;
    if (typeof step === "object" && key.some((field) => Object.hasOwn(step, field)))
      return "migrate cannot change the key";
  }
  return undefined;
}

function isFields(fields: unknown): boolean {
  if (!Array.isArray(fields) || fields.length === 0) return false;
  return fields.every((field, at) => typeof field === "string" && fields.indexOf(field) === at);
}

/** Checks the options of a machine that concern its tables. */
export function faultOfTables(
  tables: TableDefinitions,
  dropTables: readonly string[],
  version: number,
): string | undefined {
  if (typeof tables !== "object" || tables === null) return "tables: expected an object with results of table()";
  if (!Array.isArray(dropTables) || !dropTables.every((name) => typeof name === "string"))
    return "dropTables: expected a list of names";
  for (const [name, each] of Object.entries(tables)) {
    if (!Array.isArray(each?.indexes) || !Array.isArray(each.key))
      return `tables.${name}: expected the result of table()`;
    if (dropTables.includes(name)) return `${name} is in both tables and dropTables; to begin anew, use another name`;
    const later = Object.keys(each.migrate).find((step) => Number(step) > version);
    if (later !== undefined)
      return `tables.${name}: migrate has the version ${later}; raise the version of the machine to that`;
  }
  return undefined;
}
