/** Values as byte strings, with one character for each byte, and as deeply frozen objects. The bytes are those of `value-bytes.ts`. */
import { byteString, type ByteReader } from "@synod/wire/internal";
import { viewMark } from "./exact-data.ts";
import { writePrimitive } from "./items.ts";
import { isObject, itemsOf, kindOf, kinds } from "./plain-data.ts";
import { readValue, throughBytes, writeExact, type SizeLimit } from "./value-bytes.ts";

const objectTag = kinds.indexOf("object");

function textOf({ source, endOffset }: ByteReader): string {
  return byteString(source, 0, endOffset);
}

/** @param name begins the path in an error @throws like `writeExact` */
export function textOfValue(value: unknown, limit?: SizeLimit, name = "value"): string {
  return throughBytes((writer) => writeExact(writer, value, limit, [[name, value]]), textOf);
}

/** @throws DecodeError */
export function valueOfText(text: string): unknown {
  return throughBytes((writer) => writer.rawText(text), readValue);
}

/**
 * The quick way for a plain object that has only small primitives: a header followed by its text, and a frozen copy. Undefined for
 * other objects.
 */
export function flatCopyOf(
  header: string,
  object: object,
): { readonly text: string; readonly copy: object } | undefined {
  if (Object.getPrototypeOf(object) !== Object.prototype || viewMark in object) return undefined;
  const copy: Record<string, unknown> = { ...object };
  const keys = Object.keys(copy);
  for (const key of keys) if (!isSmallPrimitive(copy[key])) return undefined;
  if (Object.getOwnPropertySymbols(copy).length > 0) return undefined;
  const text = throughBytes((writer) => {
    writer.rawText(header);
    writer.u8(objectTag);
    writer.u32(2 * keys.length);
    for (const key of keys) {
      writePrimitive(writer, key);
      writePrimitive(writer, copy[key]);
    }
  }, textOf);
  return { text, copy: Object.freeze(copy) };
}

function isSmallPrimitive(value: unknown): boolean {
  if (typeof value === "string") return value.length <= 4096;
  return !isObject(value) && typeof value !== "function" && typeof value !== "symbol";
}

/** Freezes a value that was just read. Returns false if it has a date, map, set or bytes, which can still be changed. */
export function freeze(value: object): boolean {
  const found = [value];
  let isImmutable = true;
  for (const object of found) {
    const kind = kindOf(object);
    isImmutable &&= kind === "object" || kind === "array" || kind === "bare";
    if (kind === "bytes" || Object.isFrozen(object)) continue;
    Object.freeze(object);
    for (const item of itemsOf(object, kind)) if (isObject(item)) found.push(item);
  }
  return isImmutable;
}
