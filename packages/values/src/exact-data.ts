/** Decides whether a value of the user's code would come back as what it is. */
import { isBuffer } from "./buffers.ts";
import { hole, itemsOf, kindOf, type Kind } from "./plain-data.ts";

/** A key that the views of a `Change` seem to have. They refuse what cannot be stored, so they need no check. */
export const viewMark = Symbol("view");

/** One assignment must not fill the memory, for example with an index that a client has chosen. */
export const maxHoles = 2 ** 20;

export class NotPlain extends TypeError {
  readonly value: unknown;

  constructor(what: string, value: unknown) {
    super(what);
    this.value = value;
  }
}

const kindsByName: ReadonlyMap<unknown, Kind> = new Map([
  ["Object", "object"],
  ["Array", "array"],
  ["Map", "map"],
  ["Set", "set"],
  ["Date", "date"],
  ["Uint8Array", "bytes"],
]);

/** Undefined for an instance of another class. The built-in classes of other realms count, such as those under Jest. */
export function exactKindOf(value: object): Kind | undefined {
  const prototype: object | null = Object.getPrototypeOf(value);
  if (Array.isArray(value))
    return prototype === Array.prototype || builtInKindOf(prototype) === "array" ? "array" : undefined;
  if (prototype === Object.prototype) return "object";
  if (prototype === null) return "bare";
  if (viewMark in value) return kindOf(value);
  const kind = isBuffer(value) ? "bytes" : builtInKindOf(prototype);
  return kind === "array" ? undefined : kind;
}

const builtInKinds = new WeakMap<object, Kind>();

function builtInKindOf(prototype: object | null): Kind | undefined {
  if (prototype === null) return undefined;
  const known = builtInKinds.get(prototype);
  if (known !== undefined) return known;
  const { constructor } = prototype;
  if (typeof constructor !== "function" || constructor.prototype !== prototype) return undefined;
  // Fake timers replace `Date` with a function of their own.
  const isBuiltIn =
    constructor === Date || /\{\s*\[native code\]\s*\}$/.test(Function.prototype.toString.call(constructor));
  const kind = constructor === Date ? "date" : kindsByName.get(constructor.name);
  if (!isBuiltIn || kind === undefined) return undefined;
  builtInKinds.set(prototype, kind);
  return kind;
}

/** @throws NotPlain */
export function requireKind(value: object): Kind {
  const kind = exactKindOf(value);
  if (kind !== undefined) return kind;
  const what =
    "next" in value && Symbol.iterator in value ? "an iterator" : `an instance of ${value.constructor?.name}`;
  throw new NotPlain(value instanceof Promise ? "a promise" : what, value);
}

/** @throws NotPlain if it has an enumerable property that its kind does not store, or too many holes */
export function requireNothingLost(value: object, kind: Kind): void {
  if (viewMark in value) return;
  const key = extraNameOf(value, kind) ?? symbolOf(value);
  if (key !== undefined) throw new NotPlain(`the property ${String(key)} of ${nouns[kind]}`, value);
}

const nouns: Readonly<Record<Kind, string>> = {
  object: "an object",
  bare: "an object",
  array: "an array",
  map: "a Map",
  set: "a Set",
  date: "a Date",
  bytes: "bytes",
};

function symbolOf(value: object): symbol | undefined {
  for (const key of Object.getOwnPropertySymbols(value))
    if (Object.prototype.propertyIsEnumerable.call(value, key)) return key;
  return undefined;
}

/** Only Node can find the other properties of bytes without making a string of each index. */
const nodeUtil: { isDeepStrictEqual(one: unknown, other: unknown): boolean } | undefined =
  Object(globalThis).process?.getBuiltinModule?.("node:util");

function extraNameOf(value: object, kind: Kind): string | undefined {
  if (kind === "object" || kind === "bare") return undefined;
  if (Array.isArray(value)) return extraNameOfArray(value);
  if (kind !== "bytes") return Object.keys(value)[0];
  const bytes = value as Uint8Array;
  return nodeUtil?.isDeepStrictEqual(bytes, bytes.subarray()) === true ? undefined : Object.keys(bytes)[bytes.length];
}

function extraNameOfArray(array: readonly unknown[]): string | undefined {
  const holes = array.length - Object.values(array).length;
  if (holes > maxHoles) throw new NotPlain(`an array with ${holes} holes`, array);
  if (holes === 0 && !array.includes(undefined)) return undefined;
  return Object.keys(array).find((key) => String(Number(key) >>> 0) !== key);
}

/** Like `itemsOf`, but an array has `hole` for each missing element. */
export function exactItemsOf(value: object, kind: Kind): readonly unknown[] {
  const items = itemsOf(value, kind);
  if (kind !== "array" || !items.includes(undefined)) return items;
  return items.map((item, at) => (item === undefined && !(at in value) ? hole : item));
}
