/** Turns what a command, a query or a step of a workflow has thrown into plain data of a bounded size, and back. */
import { messageOf } from "@synod/replica/internal";
import { exactKindOf, isObject, setProperty, readValue, throughBytes, writeExact } from "@synod/values/internal";
import type { ErrorClasses } from "./definition.ts";
import { alwaysKnown, refusals } from "./errors.ts";
import { ifReadable, isError } from "./thrown.ts";

/** Descriptions refer to each other as their errors do, also in a circle. All parts after `frames` may be missing in stored ones. */
interface Description {
  type?: string | undefined;
  name: string;
  message: string;
  fields: Record<string, unknown>;
  frames?: string;
  /** Missing for an error. Of an `object`, the properties are kept; a `value` is kept whole. */
  form?: "object" | "value";
  value?: unknown;
  /** Properties that are not enumerable, and the values of getters. */
  hidden?: Record<string, unknown>;
  /** Properties that hold further errors. */
  links?: [key: string, isEnumerable: boolean, inner: Description | Description[]][];
}

/** Something that is kept if there is room for it. */
interface Part {
  readonly sizeBytes: number;
  readonly keep: () => void;
}

const maxErrors = 1000;
const maxFramesLength = 2000;
const maxNameLength = 200;
/** This much of a message is kept in any case. */
const shortMessageLength = 500;
/** More than the keys and counts around a description, part or link need. */
const overheadBytes = 100;

/**
 * What cannot be stored is left out, and so are the largest parts beyond `maxBytes`. An error of a class that `errors` does not list
 * keeps its name and its stack, because it may be a bug.
 */
export function describeError(thrown: unknown, errors: ErrorClasses, maxBytes: number): unknown {
  return new Describer(errors, maxBytes).describe(thrown);
}

class Describer {
  readonly #errors: ErrorClasses;
  readonly #maxBytes: number;
  readonly #found = new Map<unknown, Description>();
  readonly #parts: Part[] = [];
  #sizeBytes = 0;

  constructor(errors: ErrorClasses, maxBytes: number) {
    this.#errors = errors;
    this.#maxBytes = maxBytes;
  }

  describe(thrown: unknown): Description {
    const root = this.#begin(thrown);
    // The loop also reaches the errors that are found while it runs, the nearest first.
    for (const [each, description] of this.#found) ifReadable(() => this.#read(each, description));
    for (const { sizeBytes, keep } of this.#parts.toSorted((one, other) => one.sizeBytes - other.sizeBytes)) {
      this.#sizeBytes += sizeBytes;
      if (this.#sizeBytes <= this.#maxBytes) keep();
    }
    return root;
  }

  #begin(thrown: unknown): Description {
    const name = ifReadable(() => (isError(thrown) ? String(thrown.name) : undefined)) ?? "Error";
    const message = ifReadable(() => (isError(thrown) ? String(thrown.message) : undefined)) ?? messageOf(thrown);
    const description: Description = {
      type: ifReadable(() => typeOf(thrown, this.#errors)),
      name: name.slice(0, maxNameLength),
      message: message.slice(0, shortMessageLength),
      fields: {},
    };
    this.#sizeBytes += overheadBytes + (this.#copy(description)?.sizeBytes ?? 0);
    this.#found.set(thrown, description);
    if (message.length > shortMessageLength) this.#offer("", message, () => (description.message = message));
    return description;
  }

  #read(thrown: unknown, description: Description): void {
    if (!isObject(thrown) || isWhole(thrown)) {
      this.#offer("", thrown, (value) => Object.assign(description, { form: "value", value }));
      return;
    }
    const { type = "" } = description;
    const isListed = Object.hasOwn(this.#errors, type);
    if (!isError(thrown)) description.form = "object";
    else if (!isListed && !Object.hasOwn(refusals, type)) {
      const frames = ifReadable(() => /^ +at [^]*/m.exec(String(thrown.stack))?.[0].slice(0, maxFramesLength));
      if (frames !== undefined) this.#offer("", frames, () => (description.frames = frames));
    }
    for (const key of new Set([...Object.getOwnPropertyNames(thrown), ...(isListed ? gettersOf(thrown) : [])])) {
      ifReadable(() => this.#readProperty(thrown, key, description));
    }
  }

  #readProperty(thrown: object, key: string, description: Description): void {
    const isEnumerable = Object.prototype.propertyIsEnumerable.call(thrown, key);
    if (isError(thrown) && (key === "stack" || (!isEnumerable && (key === "name" || key === "message")))) return;
    const value: unknown = Reflect.get(thrown, key);
    const link = (inner: Description | Description[] | undefined): void => {
      if (inner === undefined || key.length > maxNameLength || !this.#hasRoomForLinks) return;
      this.#sizeBytes += overheadBytes + (this.#copy(key)?.sizeBytes ?? 0);
      (description.links ??= []).push([key, isEnumerable, inner]);
    };
    if (isError(value) || (key === "cause" && isObject(value))) return link(this.#inner(value));
    if (Array.isArray(value) && value.some(isError)) {
      return link(value.slice(0, maxErrors).flatMap((each) => this.#inner(each) ?? []));
    }
    this.#offer(key, value, (copy) =>
      setProperty(isEnumerable ? description.fields : (description.hidden ??= {}), key, copy),
    );
  }

  #inner(thrown: unknown): Description | undefined {
    // Half of the room is for parts, and a quarter for the links to the errors that were found.
    if (this.#sizeBytes > this.#maxBytes / 2) return undefined;
    this.#sizeBytes += 5;
    return this.#found.get(thrown) ?? (this.#found.size <= maxErrors ? this.#begin(thrown) : undefined);
  }

  get #hasRoomForLinks(): boolean {
    return this.#sizeBytes < 0.75 * this.#maxBytes;
  }

  #offer(key: string, value: unknown, keep: (copy: unknown) => void): void {
    const copy = this.#copy([key, value]);
    if (copy === undefined) return;
    this.#parts.push({ sizeBytes: overheadBytes + copy.sizeBytes, keep: () => keep(Object(copy.value)[1]) });
  }

  /** Undefined if it cannot be stored. It is a copy, because a getter may give something else the next time. */
  #copy(value: unknown): { readonly sizeBytes: number; readonly value: unknown } | undefined {
    const limit = { maxBytes: this.#maxBytes, refusal: () => new RangeError("a part of the error is too large") };
    return ifReadable(() =>
      throughBytes(
        (writer) => writeExact(writer, value, limit),
        (reader) => ({ sizeBytes: reader.remaining, value: readValue(reader) }),
      ),
    );
  }
}

/** Arrays, maps, sets, dates and bytes have their contents elsewhere than in properties. */
function isWhole(thrown: object): boolean {
  const kind = ifReadable(() => exactKindOf(thrown));
  return kind !== undefined && kind !== "object" && kind !== "bare";
}

function typeOf(thrown: unknown, errors: ErrorClasses): string | undefined {
  if (!isError(thrown)) return undefined;
  const classes = Object.entries({ ...alwaysKnown, ...errors });
  for (let each: unknown = thrown; each !== null; each = Object.getPrototypeOf(each)) {
    const found = classes.find(([, { prototype }]) => prototype === each);
    if (found !== undefined) return found[0];
  }
  // A command may throw this class itself, and its module may have another copy of it than the executor.
  return Object(thrown)._tag === "InvalidInput" && Array.isArray(Object(thrown).issues) ? "InvalidInput" : undefined;
}

/** They may read private fields, which the copy of an error does not have. */
function* gettersOf(error: object): Iterable<string> {
  for (let each = Object.getPrototypeOf(error); each instanceof Error; each = Object.getPrototypeOf(each)) {
    for (const [key, { get }] of Object.entries(Object.getOwnPropertyDescriptors(each))) if (get) yield key;
  }
}

/** A copy of what was thrown. The constructor of its class does not run, because its arguments are not known. */
export function errorFrom(described: unknown, errors: ErrorClasses): unknown {
  const classes = new Map(Object.entries({ ...alwaysKnown, ...errors }));
  const made = new Map<unknown, unknown>();
  const make = (each: unknown): unknown => {
    if (!made.has(each)) made.set(each, withoutLinks(Object(each), classes));
    return made.get(each);
  };
  const root = make(described);
  for (const [each, error] of made) {
    const { links = [] }: Description = Object(each);
    for (const [key, isEnumerable, inner] of links) {
      define(Object(error), key, Array.isArray(inner) ? inner.map(make) : make(inner), isEnumerable);
    }
  }
  return root;
}

function withoutLinks(description: Description, classes: ReadonlyMap<unknown, ErrorClasses[string]>): unknown {
  const { type, name, message, fields, frames, form, value, hidden } = description;
  if (form === "value") return value;
  const error: Partial<Error> =
    form === "object" ? {} : Reflect.construct(Error, [String(message)], classes.get(type) ?? Error);
  for (const [key, each] of Object.entries(Object(fields))) define(error, key, each, true);
  for (const [key, each] of Object.entries(Object(hidden))) define(error, key, each, false);
  if (form === "object") return error;
  if (ifReadable(() => error.name) !== name) define(error, "name", name, false);
  if (typeof frames === "string") error.stack = `${name}: ${message}\n${frames}`;
  return error;
}

/** An assignment would meet the getters and setters of the class. */
function define(error: object, key: string, value: unknown, enumerable: boolean): void {
  Object.defineProperty(error, key, { value, enumerable, writable: true, configurable: true });
}
