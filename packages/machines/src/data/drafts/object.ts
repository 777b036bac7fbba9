/** The draft of a plain object. It is the handler of its view. */
import { entryBytes } from "../memory.ts";
import { plainProperty, sharedTraps } from "./draft.ts";
import { EntriesDraft } from "./entries.ts";
import { newTarget } from "./shown.ts";

/** The targets of all proxies. They give the prototype, and the traps give the rest. */
const plainTarget = newTarget({});
const bareTarget = newTarget<object>(Object.create(null));

export class ObjectDraft extends EntriesDraft<Record<string, unknown>> implements ProxyHandler<object> {
  readonly view: object = new Proxy(Object.getPrototypeOf(this.original) === null ? bareTarget : plainTarget, this);

  static {
    Object.assign(this.prototype, sharedTraps);
  }

  /** A view inherits nothing, because a client may choose a key such as `constructor`. */
  get(_target: object, key: string | symbol): unknown {
    if (typeof key === "string") return this.read(key);
    return key === Symbol.toPrimitive ? asText : undefined;
  }

  has(_target: object, key: string | symbol): boolean {
    return this.contains(key);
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
    // An object lists its integer keys first.
    return Object.keys(Object.fromEntries(Array.from(this.keys(), (key) => [key, 0])));
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    return this.contains(key) ? plainProperty(this.read(key)) : undefined;
  }

  protected originalHas(key: string): boolean {
    return Object.hasOwn(this.original, key);
  }

  protected originalValue(key: string): unknown {
    return Object.hasOwn(this.original, key) ? this.original[key] : undefined;
  }

  protected originalKeys(): IterableIterator<string> {
    return Object.keys(this.original).values();
  }

  protected get entryBytes(): number {
    return entryBytes.object;
  }
}

const asText = (): string => "[object Object]";
