/** Turns the prefix, bounds and cursor that a caller gives into keys. */
import { InvalidInput, requireWhole, type RowPageOptions } from "@synod/machines/internal";
import { utf8 } from "@synod/replica/internal";
import { isObject } from "@synod/values/internal";
import { crc32c } from "@synod/wire";
import { afterAll, showValues } from "./keys.ts";
import type { Ordering } from "./ordering.ts";
import { requireFields } from "./row-bytes.ts";

/** Node and browsers have these. */
declare function btoa(bytes: string): string;
declare function atob(text: string): string;

const defaultLimit = 100;
const maxLimit = 10_000;
const rangeOptions = ["from", "to", "reverse"];
const pageOptions = [...rangeOptions, "limit", "after"];
const checkLength = 7;

/** Its keys lack the `start` of their ordering. */
export interface KeyRange {
  readonly prefix: string;
  readonly from: string;
  readonly to: string;
  readonly isReverse: boolean;
  readonly limit: number;
}

/** The options may stand in place of an empty prefix. @throws TypeError, RangeError; InvalidInput for a wrong cursor */
export function rangeOf(
  ordering: Ordering,
  method: "page" | "rows" | "count",
  first: unknown,
  second: unknown,
): KeyRange {
  const hasPrefix = !isObject(first) || Array.isArray(first) || second !== undefined;
  const [values = [], options = {}] = hasPrefix ? [first, second] : [[], first];
  const call = `${ordering.name}.${method}`;
  if (!Array.isArray(values)) throw new TypeError(`${call}: the prefix must be a list, got ${showValues([values])}`);
  requireFields(options, call, "the options");
  const known = method === "page" ? pageOptions : rangeOptions;
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${call}: there is no option ${unknown}, only ${known.join(", ")}`);
  const { from, to, reverse = false, limit = defaultLimit, after }: RowPageOptions<unknown> = options;
  if (typeof reverse !== "boolean") throw new TypeError(`${call}: reverse: expected true or false`);
  requireWhole(`${call}: limit`, limit, 1, maxLimit);
  const prefix = ordering.bytesOf(values);
  const bound = (value: unknown): string =>
    prefix + ordering.bytesOf(Array.isArray(value) ? value : [value], values.length);
  const range = {
    prefix,
    from: from === undefined ? prefix : bound(from),
    to: to === undefined ? prefix + afterAll : bound(to),
    isReverse: reverse,
    limit,
  };
  // JSON and URLSearchParams have null for a missing cursor.
  if (after === undefined || after === null) return range;
  const last = keyOfCursor(ordering, range, after);
  if (reverse) return last < range.to ? { ...range, to: last } : range;
  return last >= range.from ? { ...range, from: `${last}\0` } : range;
}

/** It has the last key of a page, and no id, so it outlives that row and a new filling of its index. */
export function cursorOf({ name, fields }: Ordering, { prefix, isReverse }: KeyRange, key: string): string {
  const rest = key.slice(prefix.length);
  const check = crc32c(utf8(JSON.stringify([name, fields, prefix, isReverse, rest]))) >>> 0;
  const text = btoa(rest).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  return check.toString(36).padStart(checkLength, "0") + text;
}

function keyOfCursor(ordering: Ordering, range: KeyRange, cursor: unknown): string {
  if (typeof cursor === "string" && /^[\w-]{7,6000}$/.test(cursor) && (cursor.length - checkLength) % 4 !== 1) {
    const key = range.prefix + atob(cursor.slice(checkLength).replaceAll("-", "+").replaceAll("_", "/"));
    if (cursorOf(ordering, range, key) === cursor) return key;
  }
  const message = "expected the next of a page with the same prefix and direction";
  throw new InvalidInput(`${ordering.name}.page`, [{ path: "after", message }]);
}
