/** Converts the rows of earlier versions, with the option `migrate` of their table. */
import type { MachineDefinition, RowConversion } from "@synod/machines/internal";
import { copyOf } from "@synod/values/internal";
import type { Fields } from "./ordering.ts";
import { requireFields } from "./row-bytes.ts";

/** By version. Those of `previous` count too, so that the next version need not repeat them. */
export function conversionsOf(code: MachineDefinition | undefined, table: string): ReadonlyMap<number, RowConversion> {
  const own = code !== undefined && Object.hasOwn(code.tables, table) ? code.tables[table] : undefined;
  if (own === undefined) return new Map();
  const steps = Object.entries(own.migrate).map(([version, step]) => [Number(version), step] as const);
  return new Map([...conversionsOf(code?.previous, table), ...steps]);
}

/** A corrected conversion that changes other fields counts as a new one. */
export function nameOfStep([version, step]: readonly [number, RowConversion]): string {
  return JSON.stringify([version, typeof step === "object" && Object.keys(step).toSorted()]);
}

export function mayChange(step: RowConversion, fields: readonly string[]): boolean {
  return typeof step !== "object" || fields.some((field) => Object.hasOwn(step, field));
}

/** Throws what the user's code throws. */
export function converted(old: Fields, step: RowConversion, table: string): Fields {
  if (typeof step === "function") {
    const row = step(old as never);
    requireFields(row, table, "the result of migrate");
    return row;
  }
  // The indexes of the other fields rely on these staying as they are, so each function gets a copy.
  const fields = Object.entries(step).map(([field, convert]) => [field, convert(copyOf(old) as never)]);
  const row = Object.entries({ ...old, ...Object.fromEntries(fields) });
  return Object.fromEntries(row.filter(([field, value]) => value !== undefined || !Object.hasOwn(step, field)));
}
