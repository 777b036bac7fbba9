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

/** The end of a path. Whole paths would cost each value its depth. */
interface Place {
  readonly within: Place | undefined;
  readonly keys: Path;
  readonly depth: number;
}

interface Converter {
  readonly convert: (inner: unknown, ...keys: Path) => ReadableJson;
  /** The items for which there is room. */
  readonly fitting: <Item>(items: Iterable<Item>) => Iterable<Item>;
}

const maxDepth = 500;
/** An object that appears in several places is written again, until these copies have this weight. One in itself never is. */
const maxRepeatedWeight = 1_000_000;
/** The weight of a value, beside that of its characters or bytes. */
const valueWeight = 10;
/** Indentation may add this many characters to a text, or as many as that has. */
const freeIndentation = 1_000_000;

/** @param maxLength only this many characters of its text are wanted. What lies behind them may be missing. */
export function toReadableJson(data: unknown, maxLength = Infinity): ReadableJson {
  const places = new Map<object, Place>();
  const open = new Set<object>();
  let repeatedWeight = 0;
  let openRepeats = 0;
  // The text so far has at least this length.
  let length = 0;
  function* fitting<Item>(items: Iterable<Item>): Generator<Item, void> {
    for (const item of items) {
      if (length > maxLength) return;
      yield item;
    }
  }
  const convert = (value: unknown, place: Place): ReadableJson => {
    const ownLength = lengthOf(place.keys.at(-1)) + lengthOf(value);
    length += 1 + ownLength;
    if (openRepeats > 0) repeatedWeight += valueWeight + ownLength;
    if (typeof value !== "object" || value === null) return ofPrimitive(value);
    const first = places.get(value);
    if (first !== undefined && (open.has(value) || repeatedWeight > maxRepeatedWeight)) {
      const path = pathTo(first);
      for (const key of path) length += 1 + lengthOf(key);
      return { $ref: path };
    }
    if (place.depth > maxDepth) return { $tooDeep: true };
    const repeats = first === undefined ? 0 : 1;
    if (value instanceof Uint8Array) {
      length += value.length;
      repeatedWeight += repeats * value.length;
    }
    places.set(value, first ?? place);
    open.add(value);
    openRepeats += repeats;
    const json = ofObject(value, {
      convert: (inner, ...keys) => convert(inner, { within: place, keys, depth: place.depth + keys.length }),
      fitting,
    });
    openRepeats -= repeats;
    open.delete(value);
    return json;
  };
  return convert(data, { within: undefined, keys: [], depth: 0 });
}

/** With a line for each value, unless it is nested so deeply that the text would be mostly spaces. */
export function indentedJson(json: ReadableJson, indent: number): string {
  const compact = JSON.stringify(json);
  const spacesOf = (value: ReadableJson, depth: number): number =>
    typeof value === "object" && value !== null
      ? Object.values(value).reduce<number>((sum, inner) => sum + spacesOf(inner, depth + 1), 2 * depth * indent)
      : depth * indent;
  const isTooDeep = spacesOf(json, 0) > Math.max(freeIndentation, compact.length);
  return isTooDeep ? compact : JSON.stringify(json, undefined, indent);
}

function pathTo(end: Place): Path {
  const parts: Path[] = [];
  for (let place: Place | undefined = end; place !== undefined; place = place.within) parts.push(place.keys);
  return parts.reverse().flat();
}

function lengthOf(value: unknown): number {
  return typeof value === "string" || typeof value === "bigint" ? String(value).length : 0;
}

function ofPrimitive(value: unknown): ReadableJson {
  if (typeof value === "bigint") return { $bigint: String(value) };
  if (typeof value === "number") return Number.isFinite(value) ? value : { $number: String(value) };
  return typeof value === "string" || typeof value === "boolean" || value === null ? value : { $undefined: true };
}

function ofObject(value: object, { convert, fitting }: Converter): ReadableJson {
  if (Array.isArray(value)) return Array.from(fitting(value), (item, at) => convert(item, at));
  if (value instanceof Set) return { $set: Array.from(fitting(value), (item, at) => convert(item, "$set", at)) };
  if (value instanceof Map) return { $map: Array.from(fitting(value), (pair, at) => convert(pair, "$map", at)) };
  if (value instanceof Date) return { $date: value.toJSON() };
  if (value instanceof Uint8Array) return { $bytes: btoa(byteString(value)) };
  const properties = Object.entries(value).filter(([, held]) => held !== undefined);
  const within = isTagged(properties) ? ["$object"] : [];
  const json = Object.fromEntries(
    Array.from(fitting(properties), ([key, held]) => [key, convert(held, ...within, key)]),
  );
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
