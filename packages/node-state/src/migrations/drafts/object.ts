/** The draft of a plain object. */
import { setProperty } from "@synod/values/internal";
import { plainProperty, sharedTraps, type Draft, type Drafts } from "./draft.ts";
import { Entries, type Original } from "./entries.ts";
import { newTarget } from "./shown.ts";

/** The targets of all proxies. They give the prototype, and the traps give the rest. */
const plainTarget = newTarget({});
const bareTarget = newTarget<object>(Object.create(null));

export function objectDraft(original: Record<string, unknown>, drafts: Drafts): Draft {
  const entries = new Entries(new Properties(original), drafts);
  const target = Object.getPrototypeOf(original) === null ? bareTarget : plainTarget;
  return { view: new Proxy(target, new Traps(entries)), prepare: (own) => entries.prepare(own) };
}

class Properties implements Original {
  readonly #object: Record<string, unknown>;

  constructor(object: Record<string, unknown>) {
    this.#object = object;
  }

  has(key: string): boolean {
    return Object.hasOwn(this.#object, key);
  }

  get(key: string): unknown {
    return this.#object[key];
  }

  keys(): Iterable<string> {
    return Object.keys(this.#object);
  }

  set(key: string, value: unknown): void {
    setProperty(this.#object, key, value);
  }

  delete(key: string): void {
    delete this.#object[key];
  }
}

class Traps implements ProxyHandler<object> {
  readonly #entries: Entries;

  constructor(entries: Entries) {
    this.#entries = entries;
  }

  static {
    Object.assign(this.prototype, sharedTraps);
  }

  get(target: object, key: string | symbol): unknown {
    if (this.#entries.has(key)) return this.#entries.get(key);
    // A client may choose the key, and must not reach `Object.prototype` itself.
    return key === "__proto__" ? undefined : Object.getPrototypeOf(target)?.[key];
  }

  has(target: object, key: string | symbol): boolean {
    return this.#entries.has(key) || (Object.getPrototypeOf(target) !== null && key in Object.prototype);
  }

  set(_target: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === "string") this.#entries.set(key, value);
    return typeof key === "string";
  }

  defineProperty(target: object, key: string | symbol, property: PropertyDescriptor): boolean {
    return "value" in property && this.set(target, key, property.value);
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    this.#entries.delete(key);
    return true;
  }

  ownKeys(): string[] {
    // An object lists its integer keys first.
    return Object.keys(Object.fromEntries(Array.from(this.#entries.keys(), (key) => [key, 0])));
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    return this.#entries.has(key) ? plainProperty(this.#entries.get(key)) : undefined;
  }
}
