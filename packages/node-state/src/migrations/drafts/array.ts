/** The draft of an array. It has no holes: missing elements are `undefined`. */
import { plainProperty, sharedTraps, type Draft, type Drafts } from "./draft.ts";
import { newTarget } from "./shown.ts";

/** One assignment must not fill the memory of all replicas, for example with an index that a client has chosen. */
const maxSkippedElements = 2 ** 20;
/** The target of all proxies. It makes them arrays, and the traps give the rest. */
const sharedTarget = newTarget<unknown[]>([]);

export function arrayDraft(original: unknown[], drafts: Drafts): Draft {
  const elements = new Elements(original, drafts);
  return { view: new Proxy(sharedTarget, elements), prepare: (own) => elements.prepare(own) };
}

class Elements implements ProxyHandler<unknown[]> {
  readonly #original: unknown[];
  readonly #drafts: Drafts;
  /** The places in these fields count from the beginning of the original. `shift` has removed those before `#start`. */
  readonly #written = new Map<number, unknown>();
  #start = 0;
  #end: number;
  /** The elements of the original from this place on were removed. */
  #kept: number;

  constructor(original: unknown[], drafts: Drafts) {
    this.#original = original;
    this.#drafts = drafts;
    this.#end = this.#kept = original.length;
  }

  static {
    Object.assign(this.prototype, sharedTraps);
  }

  get(_target: unknown[], key: string | symbol): unknown {
    if (key === "length") return this.#length;
    // The built-in method would move every element, and so make a draft of each.
    if (key === "shift") return () => this.#shift();
    const index = indexOf(key);
    if (index === undefined) return key === "__proto__" ? undefined : Reflect.get(Array.prototype, key);
    const at = this.#start + index;
    if (this.#written.has(at)) return this.#written.get(at);
    return at < this.#kept ? this.#drafts.view(this.#original[at]) : undefined;
  }

  has(_target: unknown[], key: string | symbol): boolean {
    const index = indexOf(key);
    return index === undefined ? key in Array.prototype : index < this.#length;
  }

  set(_target: unknown[], key: string | symbol, value: unknown): boolean {
    const index = indexOf(key === "length" ? String(value) : key);
    if (index === undefined) return false;
    if (index > this.#length + maxSkippedElements) {
      throw new RangeError(`an array of ${this.#length} elements cannot grow to ${index} at once; use a Map`);
    }
    if (key === "length") this.#resize(this.#start + index);
    else {
      this.#written.set(this.#start + index, value);
      this.#end = Math.max(this.#end, this.#start + index + 1);
    }
    return true;
  }

  defineProperty(target: unknown[], key: string | symbol, property: PropertyDescriptor): boolean {
    return "value" in property && this.set(target, key, property.value);
  }

  deleteProperty(target: unknown[], key: string | symbol): boolean {
    return (indexOf(key) ?? Infinity) >= this.#length || this.set(target, key, undefined);
  }

  ownKeys(): string[] {
    return [...Array.from({ length: this.#length }, (_, index) => String(index)), "length"];
  }

  getOwnPropertyDescriptor(target: unknown[], key: string | symbol): PropertyDescriptor | undefined {
    if (key === "length") return { value: this.#length, writable: true };
    return (indexOf(key) ?? Infinity) < this.#length ? plainProperty(this.get(target, key)) : undefined;
  }

  prepare(own: (value: unknown) => unknown): (() => void) | undefined {
    const original = this.#original;
    const isWhole = this.#start === 0 && this.#end === original.length && this.#kept === original.length;
    if (isWhole && this.#written.size === 0) return undefined;
    const written = Array.from(this.#written, ([index, value]) => [index, own(value)] as const);
    return () => {
      original.length = this.#kept;
      while (original.length < this.#end) original.push(undefined);
      for (const [index, value] of written) original[index] = value;
      if (this.#start > 0) original.splice(0, this.#start);
    };
  }

  get #length(): number {
    return this.#end - this.#start;
  }

  #shift(): unknown {
    if (this.#length === 0) return undefined;
    const first = this.get(sharedTarget, "0");
    this.#written.delete(this.#start++);
    return first;
  }

  #resize(end: number): void {
    const written = this.#written;
    if (this.#end - end < written.size) for (let at = end; at < this.#end; at++) written.delete(at);
    else for (const at of written.keys()) if (at >= end) written.delete(at);
    this.#end = end;
    this.#kept = Math.min(this.#kept, end);
  }
}

function indexOf(key: string | symbol): number | undefined {
  if (typeof key === "symbol") return undefined;
  const index = Number(key) >>> 0;
  return String(index) === key ? index : undefined;
}
