/**
 * The state of a machine as text, as earlier snapshots have it. Logs depend on the writer, too: they have checksums of this text, and
 * commands that were accepted or refused by a copy through it.
 *
 *     text       JSON: ["state/1", reference to the state, object 0, object 1, ...]
 *     reference  a text, boolean, null or number; [3] for object 3; ["NaN"], ["undefined"] ... for what JSON lacks
 *     object     ["object", key, reference, ...], ["map", reference, reference, ...], ["date", milliseconds] ...
 *
 * None of these functions is recursive, so the remaining stack of a thread never decides whether a state can be read.
 */
import { messageOf } from "@synod/replica/internal";
import { copyOfBytes, isBuffer, exactKindOf, type Kind } from "@synod/values/internal";
import { DecodeError } from "@synod/wire";
import { byteString } from "@synod/wire/internal";

const format = "state/1";

/** An object, and the place where it was first found. */
interface Found {
  readonly value: object;
  readonly within: Found | undefined;
  readonly key: unknown;
}

/** @throws TypeError, with the place, for values that are not plain data, such as functions */
export function encodeState(state: unknown, kindOf = exactKindOf): string {
  const numbers = new Map<object, number>();
  const found: Found[] = [];
  const refer = (value: unknown, within: Found | undefined, key: unknown): unknown => {
    if (typeof value !== "object" || value === null) return referToPrimitive(value, within, key);
    const number = numbers.get(value) ?? found.push({ value, within, key }) - 1;
    numbers.set(value, number);
    return [number];
  };
  const text: unknown[] = [format, refer(state, undefined, "state")];
  // The loop also encodes objects that are found while it runs.
  for (const each of found) text.push(encodeObject(each, kindOf(each.value), (value, key) => refer(value, each, key)));
  return JSON.stringify(text);
}

const kindsByPrototype = new Map<unknown, Kind>([
  [Object.prototype, "object"],
  [null, "bare"],
  [Array.prototype, "array"],
  [Map.prototype, "map"],
  [Set.prototype, "set"],
  [Date.prototype, "date"],
]);

/**
 * The copy for a command. Replicas run logged commands again, so what it refuses never changes: also bytes, and objects of other realms.
 *
 * @throws TypeError
 */
export function replayedCopyOf<State>(state: State): State {
  return decodeState(encodeState(state, (value) => kindsByPrototype.get(Object.getPrototypeOf(value))));
}

function referToPrimitive(value: unknown, within: Found | undefined, key: unknown): unknown {
  switch (typeof value) {
    case "function":
    case "symbol":
      throw noData(`a ${typeof value}`, within, key);
    case "bigint":
      return ["bigint", String(value)];
    case "undefined":
      return ["undefined"];
    case "number":
      return Object.is(value, -0) ? ["-0"] : Number.isFinite(value) ? value : [String(value)];
    default:
      return value;
  }
}

function encodeObject(
  found: Found,
  kind: Kind | undefined,
  refer: (value: unknown, key: unknown) => unknown,
): readonly unknown[] {
  const { value, within, key } = found;
  if (kind === "bytes") return [isBuffer(value) ? "buffer" : "bytes", byteString(value as Uint8Array)];
  const properties = propertiesOf(found);
  const entries = (): readonly unknown[] => properties.flatMap(([name, held]) => [name, refer(held, name)]);
  switch (kind) {
    case "object":
      return ["object", ...entries()];
    case "bare":
      return ["bare", ...entries()];
    case "array": {
      const { length } = value as readonly unknown[];
      const isWhole = properties.length === length && (length === 0 || properties.at(-1)?.[0] === String(length - 1));
      return isWhole
        ? ["array", ...properties.map(([name, held]) => refer(held, name))]
        : ["sparse", length, ...entries()];
    }
    case "map":
      if (properties.length > 0) break;
      return [
        "map",
        ...[...(value as Map<unknown, unknown>)].flatMap(([name, held]) => [refer(name, name), refer(held, name)]),
      ];
    case "set":
      if (properties.length > 0) break;
      return ["set", ...Array.from(value as Set<unknown>, (held) => refer(held, held))];
    case "date":
      if (properties.length > 0) break;
      return ["date", (value as Date).getTime()];
    case undefined:
      break;
  }
  throw noData(`an object of its own kind (${String(value.constructor?.name)})`, within, key);
}

/** The named properties of an object. Everything else would be lost in a snapshot, so it is refused. */
function propertiesOf(found: Found): readonly (readonly [name: string, value: unknown])[] {
  const { value } = found;
  const names = Reflect.ownKeys(value);
  if (Array.isArray(value)) names.splice(names.indexOf("length"), 1);
  return names.map((name) => {
    const { enumerable, value: held, get } = Object.getOwnPropertyDescriptor(value, name) ?? {};
    if (get !== undefined) throw noData("computed", found, name);
    if (typeof name === "symbol" || enumerable !== true) throw noData("hidden", found, name);
    return [name, held];
  });
}

function noData(what: string, within: Found | undefined, key: unknown): TypeError {
  const path = [key];
  for (let each = within; each !== undefined; each = each.within) path.unshift(each.key);
  const where = path.map((name) => (typeof name === "object" ? "{}" : String(name))).join(".");
  return new TypeError(`a state must be plain data, so that a snapshot can contain it: ${where} is ${what}`);
}

/**
 * Reads the state of a machine with the same name. The state itself is not checked. @throws DecodeError when the text
 * is not a state
 */
export function decodeState<State>(text: string): State {
  const [found, root, ...bodies] = readText(text);
  if (found !== format) throw noState(`"${format}", got ${JSON.stringify(found)}`);
  const objects = bodies.map(newObject);
  const valueOf = (reference: unknown): unknown => {
    if (!Array.isArray(reference)) return reference;
    const [what, digits]: readonly unknown[] = reference;
    if (what === "undefined") return undefined;
    if (what === "bigint") return BigInt(String(digits));
    if (typeof what !== "number") return Number(what);
    const object = objects[what];
    if (object === undefined) throw noState(`one of ${objects.length} objects, got ${what}`);
    return object;
  };
  for (const [index, object] of objects.entries()) fill(object, bodies[index] ?? [], valueOf);
  const state: unknown = valueOf(root);
  return state as State;
}

function readText(text: string): readonly [found?: unknown, root?: unknown, ...bodies: (readonly unknown[])[]] {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (failure) {
    throw noState(`JSON (${messageOf(failure)})`);
  }
  if (!Array.isArray(json)) throw noState("a list");
  const [found, root, ...bodies]: readonly unknown[] = json;
  return [found, root, ...bodies.map((body) => (Array.isArray(body) ? body : []))];
}

function newObject([kind, first]: readonly unknown[]): object {
  switch (kind) {
    case "object":
      return {};
    case "bare":
      return Object.create(null);
    case "array":
    case "sparse":
      return [];
    case "map":
      return new Map();
    case "set":
      return new Set();
    case "date":
      return new Date(typeof first === "number" ? first : NaN);
    case "bytes":
    case "buffer":
      return copyOfBytes(
        Uint8Array.from(String(first), (char) => char.charCodeAt(0)),
        kind === "buffer",
      );
    default:
      throw noState(`a kind of object, got ${JSON.stringify(kind)}`);
  }
}

function fill(object: object, [kind, ...parts]: readonly unknown[], valueOf: (reference: unknown) => unknown): void {
  if (object instanceof Date || object instanceof Uint8Array) return;
  if (object instanceof Set) for (const held of parts) object.add(valueOf(held));
  else if (object instanceof Map) for (const [name, held] of pairsOf(parts)) object.set(valueOf(name), valueOf(held));
  else if (Array.isArray(object) && kind === "array") for (const held of parts) object.push(valueOf(held));
  else {
    if (Array.isArray(object)) object.length = Number(parts.shift());
    // An assignment to `__proto__` would change the prototype instead of adding a key.
    const asKey = { writable: true, enumerable: true, configurable: true };
    for (const [name, held] of pairsOf(parts))
      Object.defineProperty(object, String(name), { ...asKey, value: valueOf(held) });
  }
}

function* pairsOf(parts: readonly unknown[]): Generator<readonly [unknown, unknown], undefined> {
  for (let at = 0; at < parts.length; at += 2) yield [parts[at], parts[at + 1]];
  return undefined;
}

function noState(expected: string): DecodeError {
  return new DecodeError("state", 0, expected);
}
