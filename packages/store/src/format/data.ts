/** Keys and values can be given as text, which is stored in UTF-8, or as bytes. */
import { limits } from "@synod/protocol";
import type { ByteWriter } from "@synod/wire";
import { illFormed, IllFormedText, LimitError, utf8, utf8Length, writeText } from "@synod/replica/internal";

/** A text or bytes. */
export type Data = string | Uint8Array;

/** The bytes of a key. @throws LimitError, or TypeError for anything other than valid text or bytes */
export function keyData(key: Data, field = "key"): Uint8Array {
  return withinLimit(bytesOf(field, key), "keyBytes", limits.largeStoredBytes);
}

/** The bytes of a value. @throws LimitError, or TypeError for anything other than valid text or bytes */
export function valueData(value: Data, field = "value", limitBytes: number = limits.storedBytes): Uint8Array {
  return withinLimit(bytesOf(field, value), "storedBytes", limitBytes);
}

/** The same for a store with revisions, which accepts larger values. */
export function largeValueData(value: Data, field?: string): Uint8Array {
  return valueData(value, field, limits.largeStoredBytes);
}

/** Writes a value without its length. @throws the errors of `largeValueData` */
export function writeLargeValue(writer: ByteWriter, value: Data): void {
  if (typeof value !== "string") return writer.raw(largeValueData(value));
  checkText(value);
  // The text is encoded directly into the command, because a separate buffer would take longer than everything else.
  writeText(writer, value);
}

/** The most bytes of UTF-8 for each unit of a text. */
const mostUnitBytes = 3;

/** @throws the errors of `largeValueData` */
function checkText(value: string): void {
  const fault = illFormed("value", value);
  if (fault !== undefined) throw new IllFormedText(fault);
  const limitBytes = limits.largeStoredBytes;
  if (mostUnitBytes * value.length <= limitBytes) return;
  const valueBytes = utf8Length(value);
  if (valueBytes > limitBytes) throw new LimitError("storedBytes", valueBytes, { limitBytes });
}

/** Whether this is a `Uint8Array`. It may come from another realm, such as that of a test runner. */
export function isBytes(given: unknown): given is Uint8Array {
  return given instanceof Uint8Array || typeName(given) === "Uint8Array";
}

/** For a key or value that is kept longer than the reply that contains it. */
export function asCopy(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return new Uint8Array(bytes);
}

function bytesOf(field: string, given: unknown): Uint8Array {
  if (typeof given === "string") {
    const fault = illFormed(field, given);
    if (fault !== undefined) throw new IllFormedText(fault);
    return utf8(given);
  }
  if (isBytes(given)) return given;
  throw new TypeError(`${field}: expected a string or a Uint8Array, got ${nameOf(given)}`);
}

function withinLimit(bytes: Uint8Array, limit: "keyBytes" | "storedBytes", limitBytes = limits[limit]): Uint8Array {
  if (bytes.length > limitBytes) throw new LimitError(limit, bytes.length, { limitBytes });
  return bytes;
}

function nameOf(given: unknown): string {
  if (given === undefined || given === null) return String(given);
  return typeof given === "object" || typeof given === "function"
    ? typeName(given)
    : `the ${typeof given} ${String(given)}`;
}

/** `Array`, `Date`, `ArrayBuffer` ... */
function typeName(given: unknown): string {
  return Object.prototype.toString.call(given).slice("[object ".length, -1);
}
