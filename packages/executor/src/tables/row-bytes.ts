/**
 * A row of a table as it is stored.
 *
 *     row   the version of the machine that wrote it, in decimal digits | ":" | value
 */
import { exactKindOf, flatCopyOf, freeze, isObject, textOfValue, valueOfText } from "@synod/values/internal";
import { showValues } from "./keys.ts";
import type { Fields } from "./ordering.ts";

export const maxRowBytes = 1024 * 1024;

export interface EncodedRow {
  readonly text: string;
  /** A frozen copy. */
  readonly row: Fields;
  /** Whether several readers may get that copy. */
  readonly isImmutable: boolean;
}

/** @throws TypeError */
export function requireFields(value: unknown, table: string, what: string): asserts value is Fields {
  const kind = isObject(value) ? exactKindOf(value) : undefined;
  if (kind === "object" || kind === "bare") return;
  const got = isObject(value) ? `an instance of ${value.constructor?.name}` : showValues([value]);
  throw new TypeError(`${table}: ${what} must be a plain object, got ${got}`);
}

/** @throws TypeError if it is not plain data; RangeError if it is too large */
export function encodeRow(value: unknown, version: number, table: string, maxBytes = maxRowBytes): EncodedRow {
  requireFields(value, table, "a row");
  const header = `${version}:`;
  const flat = flatCopyOf(header, value);
  if (flat !== undefined && flat.text.length <= maxBytes)
    return { text: flat.text, row: flat.copy as Fields, isImmutable: true };
  const refusal = (): Error =>
    new RangeError(`${table}: a row may take at most ${maxBytes} bytes; split it into several rows`);
  const text = header + textOfValue(value, { maxBytes, refusal }, "row");
  const row = decodeRow(text);
  return { text, row, isImmutable: freeze(row) };
}

export function versionOf(text: string): number {
  return Number.parseInt(text, 10);
}

/** A new copy, which is not frozen. */
export function decodeRow(text: string): Fields {
  // Only objects are stored.
  return valueOfText(text.slice(text.indexOf(":") + 1)) as Fields;
}
