/**
 * The values of keys and indexes as byte strings that sort as the values do. They are stored for ever. No value's bytes begin with
 * those of another, so a list is its values one after the other.
 */
import { exactKindOf, isObject } from "@synod/values/internal";

const tag = {
  missing: "\x01",
  false: "\x02",
  true: "\x03",
  number: 4,
  bigint: "\x05",
  date: 6,
  string: "\x07",
} as const;

/** Sorts after all values. */
export const afterAll = "\xff";
export const maxKeyBytes = 2048;

const float = new DataView(new ArrayBuffer(8));

/** Undefined if a key cannot contain it. */
export function bytesOfValue(value: unknown): string | undefined {
  if (typeof value === "string") return tag.string + bytesOfString(value) + "\0";
  if (typeof value === "number") return bytesOfNumber(tag.number, value);
  if (value === undefined || value === null) return tag.missing;
  if (typeof value === "boolean") return value ? tag.true : tag.false;
  if (typeof value === "bigint") return tag.bigint + bytesOfBigint(value);
  return isDate(value) ? bytesOfNumber(tag.date, value.getTime()) : undefined;
}

function isDate(value: unknown): value is Date {
  return isObject(value) && exactKindOf(value) === "date";
}

/** Each UTF-16 unit by itself, as `<` compares them. The bytes 0 and 1 are escaped, because 0 ends the string. */
function bytesOfString(text: string): string {
  let at = 0;
  while (at < text.length && text.charCodeAt(at) > 1 && text.charCodeAt(at) < 0x80) at++;
  if (at === text.length) return text;
  let bytes = text.slice(0, at);
  for (; at < text.length && bytes.length <= maxKeyBytes; at++) {
    const unit = text.charCodeAt(at);
    if (unit <= 1) bytes += String.fromCharCode(1, unit + 1);
    else if (unit < 0x80) bytes += String.fromCharCode(unit);
    else if (unit < 0x4000) bytes += String.fromCharCode(0x80 | (unit >> 8), unit & 0xff);
    else bytes += String.fromCharCode(0xc0, unit >> 8, unit & 0xff);
  }
  return bytes;
}

/** With the sign bit flipped, and all bits of a negative number, floats sort as bytes. */
function bytesOfNumber(kind: number, value: number): string | undefined {
  if (Number.isNaN(value)) return undefined;
  // -0 is the same key as 0.
  float.setFloat64(0, value + 0);
  const high = float.getInt32(0) ^ (value < 0 ? -1 : 0x8000_0000);
  const low = float.getInt32(4) ^ (value < 0 ? -1 : 0);
  return String.fromCharCode(
    kind,
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}

/** The signed number of hexadecimal digits, and then these. A negative value is counted from the lowest with that many digits. */
function bytesOfBigint(value: bigint): string {
  const { length } = (value < 0n ? -value : value).toString(16);
  const digits = BigInt.asUintN(4 * length, value)
    .toString(16)
    .padStart(length, "0");
  const size = 0x8000 + (value < 0n ? -length : length);
  return String.fromCharCode((size >> 8) & 0xff, size & 0xff) + digits;
}

/** For error messages. */
export function showValues(values: readonly unknown[]): string {
  const shown = values.map((value) => {
    if (typeof value === "string") return JSON.stringify(value.length > 100 ? `${value.slice(0, 100)}…` : value);
    if (isDate(value)) return value.toJSON() ?? "an invalid date";
    if (Array.isArray(value)) return "an array";
    return isObject(value) || typeof value === "function" ? "an object" : String(value);
  });
  return shown.length === 1 ? String(shown[0]) : `[${shown.join(", ")}]`;
}
