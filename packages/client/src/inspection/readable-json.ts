/**
 * Plain data as JSON that people can read and type. What JSON lacks is an object with one property, whose name begins with `$`:
 *
 *     {"$map": [[key, value]]}   {"$set": [1, 2]}    {"$date": "2030-01-01T00:00:00.000Z"}   {"$bigint": "12"}
 *     {"$bytes": "base64"}       {"$number": "NaN"}  {"$undefined": true}                    {"$object": {"$set": 1}}
 *
 * `$object` keeps an object from being mistaken for one of these. A property that is undefined is left out. Two more cannot be read
 * back: `{"$ref": path}` stands for the object at that path of the JSON, and `{"$tooDeep": true}` for what is nested too deeply.
 */
import { byteString } from "@synod/wire/internal";

export type ReadableJson =
  | (string | number | boolean | null)
  | readonly ReadableJson[]
  | { readonly [key: string]: ReadableJson };

type Path = readonly (string | number)[];

const maxDepth = 500;
/** An object that appears in several places is written again, until these copies have this weight. One in itself never is. */
const maxRepeatedWeight = 1_000_000;
/** The weight of a value, beside that of its characters or bytes. */
const valueWeight = 10;

export function toReadableJson(data: unknown): ReadableJson {
  const paths = new Map<object, Path>();
  const open = new Set<object>();
  let repeatedWeight = 0;
  let openRepeats = 0;
  const convert = (value: unknown, path: Path): ReadableJson => {
    if (openRepeats > 0) repeatedWeight += valueWeight + lengthOf(path.at(-1)) + lengthOf(value);
    if (typeof value !== "object" || value === null) return ofPrimitive(value);
    const first = paths.get(value);
    if (first !== undefined && (open.has(value) || repeatedWeight > maxRepeatedWeight)) return { $ref: first };
    if (path.length > maxDepth) return { $tooDeep: true };
    const repeats = first === undefined ? 0 : 1;
    if (first !== undefined && value instanceof Uint8Array) repeatedWeight += value.length;
    paths.set(value, first ?? path);
    open.add(value);
    openRepeats += repeats;
    const json = ofObject(value, (inner, ...keys) => convert(inner, [...path, ...keys]));
    openRepeats -= repeats;
    open.delete(value);
    return json;
  };
  return convert(data, []);
}

function lengthOf(value: unknown): number {
  return typeof value === "string" || typeof value === "bigint" ? String(value).length : 0;
}

function ofPrimitive(value: unknown): ReadableJson {
  if (typeof value === "bigint") return { $bigint: String(value) };
  if (typeof value === "number") return Number.isFinite(value) ? value : { $number: String(value) };
  return typeof value === "string" || typeof value === "boolean" || value === null ? value : { $undefined: true };
}

function ofObject(value: object, convert: (inner: unknown, ...keys: Path) => ReadableJson): ReadableJson {
  if (Array.isArray(value)) return Array.from(value, (item, at) => convert(item, at));
  if (value instanceof Set) return { $set: Array.from(value, (item, at) => convert(item, "$set", at)) };
  if (value instanceof Map) return { $map: Array.from(value, (pair, at) => convert(pair, "$map", at)) };
  if (value instanceof Date) return { $date: value.toJSON() };
  if (value instanceof Uint8Array) return { $bytes: btoa(byteString(value)) };
  const properties = Object.entries(value).filter(([, held]) => held !== undefined);
  const within = isTagged(properties) ? ["$object"] : [];
  const json = Object.fromEntries(properties.map(([key, held]) => [key, convert(held, ...within, key)]));
  return within.length > 0 ? { $object: json } : json;
}

const readers: Readonly<Record<string, (body: unknown) => unknown>> = {
  $map: (body) => new Map(listOf("$map", body).map(pairOf)),
  $set: (body) => new Set(listOf("$set", body).map(fromReadableJson)),
  $date: (body) =>
    typeof body === "string" && !Number.isNaN(Date.parse(body)) ? new Date(body) : refuse("$date", "a time"),
  $bigint: (body) =>
    typeof body === "string" && /^-?\d+$/.test(body) ? BigInt(body) : refuse("$bigint", "digits in quotes"),
  $bytes: (body) =>
    typeof body === "string" && /^[A-Za-z\d+/]*={0,2}$/.test(body) && body.length % 4 === 0
      ? Uint8Array.from(atob(body), (each) => each.charCodeAt(0))
      : refuse("$bytes", "Base64"),
  $number: (body) => (/^(NaN|-?Infinity)$/.test(String(body)) ? Number(body) : refuse("$number", "NaN or Infinity")),
  $undefined: () => undefined,
  $object: (body) => readProperties(Object.entries(Object(body))),
  $ref: () => refuse("$ref", "the value itself"),
  $tooDeep: () => refuse("$tooDeep", "the value itself"),
};

/** @param json a result of `JSON.parse`. @throws TypeError */
export function fromReadableJson(json: unknown): unknown {
  if (typeof json !== "object" || json === null) return json;
  if (Array.isArray(json)) return json.map(fromReadableJson);
  const properties = Object.entries(json);
  const [tag = "", body] = properties[0] ?? [];
  return isTagged(properties) ? readers[tag]?.(body) : readProperties(properties);
}

type Properties = readonly (readonly [string, unknown])[];

function isTagged(properties: Properties): boolean {
  return properties.length === 1 && Object.hasOwn(readers, properties[0]?.[0] ?? "");
}

function readProperties(properties: Properties): object {
  return Object.fromEntries(properties.map(([key, held]) => [key, fromReadableJson(held)]));
}

function pairOf(pair: unknown): readonly [unknown, unknown] {
  if (!Array.isArray(pair) || pair.length !== 2) return refuse("$map", "pairs of a key and a value");
  return [fromReadableJson(pair[0]), fromReadableJson(pair[1])];
}

function listOf(tag: string, body: unknown): readonly unknown[] {
  return Array.isArray(body) ? body : refuse(tag, "an array");
}

function refuse(tag: string, expected: string): never {
  throw new TypeError(`${tag}: expected ${expected}`);
}
