/** The values of which states, inputs and answers consist, and the one way to take them apart and put them together. */

/** The position in this list is the number in bytes. */
export const kinds = ["object", "bare", "array", "map", "set", "date", "bytes"] as const;
export type Kind = (typeof kinds)[number];

/** Among the items of an array, it stands for a missing element. */
export const hole = Symbol("hole");

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/**
 * For objects of a state. Earlier logs depend on what it accepts, and on its messages; new values need `requireKind`.
 *
 * @throws TypeError for an instance of a class
 */
export function kindOf(value: object): Kind {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) return "object";
  if (prototype === null) return "bare";
  const { constructor } = value;
  if (constructor === Array) return "array";
  if (constructor === Map) return "map";
  if (constructor === Set) return "set";
  if (constructor === Date) return "date";
  if (value instanceof Uint8Array) return "bytes";
  throw notPlain(value instanceof Promise ? "a promise" : `an instance of ${constructor?.name}`);
}

/** @throws TypeError for functions and symbols */
export function requirePlain(primitive: unknown): void {
  if (typeof primitive === "function" || typeof primitive === "symbol") throw notPlain(`a ${typeof primitive}`);
}

function notPlain(what: string): TypeError {
  const plain =
    "objects, arrays, maps, sets, dates, Uint8Arrays, strings, numbers, bigints, booleans, null and undefined";
  return new TypeError(`${what} cannot be stored or sent; use ${plain}`);
}

/** What a value contains now, as a flat list. In objects and maps, each key is followed by its value. */
export function itemsOf(value: object, kind: Kind): readonly unknown[] {
  const items: unknown[] = [];
  if (kind === "date") items.push((value as Date).getTime());
  else if (kind === "bytes") items.push(new Uint8Array(value as Uint8Array));
  else if (kind === "map") (value as Map<unknown, unknown>).forEach((held, key) => items.push(key, held));
  else if (kind === "array" || kind === "set") return [...(value as Iterable<unknown>)];
  else for (const key of Object.keys(value)) items.push(key, (value as Record<string, unknown>)[key]);
  return items;
}

export type ContainerKind = Exclude<Kind, "date" | "bytes">;

export function newContainer(kind: ContainerKind): object {
  if (kind === "object") return {};
  if (kind === "array") return [];
  if (kind === "bare") return Object.create(null);
  return kind === "map" ? new Map() : new Set();
}

/** Adds `count` items, in the order of `itemsOf`, to a new container. */
export function fill(container: object, count: number, next: () => unknown): void {
  if (Array.isArray(container)) for (let left = count; left > 0; left--) append(container, next());
  else if (container instanceof Set) for (let left = count; left > 0; left--) container.add(next());
  else if (container instanceof Map) for (let left = count; left > 0; left -= 2) container.set(next(), next());
  else for (let left = count; left > 0; left -= 2) setProperty(container, String(next()), next());
}

function append(array: unknown[], item: unknown): void {
  if (item === hole) array.length += 1;
  else array.push(item);
}

export function setProperty(object: object, key: string, value: unknown): void {
  // An assignment to `__proto__` would change the prototype instead of adding a key.
  if (key !== "__proto__") (object as Record<string, unknown>)[key] = value;
  else Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true });
}
