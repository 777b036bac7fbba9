/** The draft of a plain object. It is the handler of its view. */
import { viewMark } from "../exact-data.ts";
import { entryBytes } from "../memory.ts";
import { isObject } from "../plain-data.ts";
import { plainProperty, sharedTraps } from "./draft.ts";
import { EntriesDraft, type Entry } from "./entries.ts";
import { inherited } from "./inherited.ts";
import { newTarget } from "./shown.ts";

/** The targets of all proxies. They give the prototype, and the traps give the rest. */
const plainTarget = newTarget({});
const bareTarget = newTarget<object>(Object.create(null));

export class ObjectDraft extends EntriesDraft<Record<string, unknown>> implements ProxyHandler<object> {
  readonly view: object = new Proxy(Object.getPrototypeOf(this.original) === null ? bareTarget : plainTarget, this);

  static {
    Object.assign(this.prototype, sharedTraps);
  }

  get(target: object, key: string | symbol): unknown {
    const value = typeof key === "string" ? this.read(key) : undefined;
    return value !== undefined || target === bareTarget || this.contains(key) ? value : inherited(key, this.get);
  }

  has(_target: object, key: string | symbol): boolean {
    return key === viewMark || this.contains(key);
  }

  set(_target: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === "string") this.put(key, value);
    return typeof key === "string";
  }

  defineProperty(target: object, key: string | symbol, property: PropertyDescriptor): boolean {
    return "value" in property && this.set(target, key, property.value);
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    this.remove(key);
    return true;
  }

  ownKeys(): string[] {
    this.drafts.observations?.contents(this.original);
    if (this.hasSameKeys) return Object.keys(this.original);
    // An object lists its integer keys first.
    return Object.keys(Object.fromEntries(Array.from(this.iterate("keys"), (key) => [key, 0])));
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    return this.contains(key) ? plainProperty(this.read(key)) : undefined;
  }

  protected originalHas(key: string): boolean {
    return Object.hasOwn(this.original, key);
  }

  protected originalValue(key: string): unknown {
    const value = this.original[key];
    const mayBeInherited = isObject(value) || typeof value === "function";
    return mayBeInherited && !Object.hasOwn(this.original, key) ? undefined : value;
  }

  protected originalEntries(): IterableIterator<Entry, undefined> {
    return Object.entries(this.original).values();
  }

  protected get originalSize(): number {
    return Object.keys(this.original).length;
  }

  protected get entryBytes(): number {
    return entryBytes.object;
  }
}
