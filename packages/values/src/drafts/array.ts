/** The draft of an array. It is the handler of its view. */
import { maxHoles, viewMark } from "../exact-data.ts";
import { entryBytes, primitiveBytes, sampledEntries } from "../memory.ts";
import { hole } from "../plain-data.ts";
import { edit } from "../writes.ts";
import { Draft, neverClosed, plainProperty, sharedTraps, type Edits } from "./draft.ts";
import { newTarget } from "./shown.ts";

/** The target of all proxies. It makes them arrays, and the traps give the rest. */
const sharedTarget = newTarget<unknown[]>([]);

/** The view has the elements of the original from `#start` to `#end`, and then those of `#added`. New holes are `hole`. */
export class ArrayDraft extends Draft<readonly unknown[]> implements ProxyHandler<unknown[]> {
  readonly view: unknown[] = new Proxy(sharedTarget, this);
  #start = 0;
  #end = this.original.length;
  /** By their places in the original. */
  #replaced: Map<number, unknown> | undefined;
  #added: unknown[] | undefined;

  static {
    Object.assign(this.prototype, sharedTraps);
    neverClosed(this.prototype.values);
  }

  get(_target: unknown[], key: string | symbol): unknown {
    if (key === "length") return this.#length;
    const index = indexOf(key);
    if (index !== undefined) return this.#at(index);
    return this.#method(key) ?? (key === "__proto__" ? undefined : Reflect.get(Array.prototype, key));
  }

  has(_target: unknown[], key: string | symbol): boolean {
    const index = indexOf(key);
    return index === undefined ? key === viewMark || key in Array.prototype : this.#has(index);
  }

  set(_target: unknown[], key: string | symbol, value: unknown): boolean {
    this.drafts.requireOpen();
    const index = indexOf(key === "length" ? String(value) : key);
    if (index === undefined) return false;
    if (index > this.#length + maxHoles) {
      throw new RangeError(`an array of ${this.#length} elements cannot grow to ${index} at once; use a Map`);
    }
    const at = this.#start + index;
    if (at >= this.#end) {
      const added = (this.#added ??= []);
      while (added.length < at - this.#end) added.push(this.#missing);
      if (key === "length") added.length = at - this.#end;
      else added[at - this.#end] = value;
    } else if (key === "length") {
      this.#end = at;
      this.#added = undefined;
    } else (this.#replaced ??= new Map()).set(at, value);
    return true;
  }

  defineProperty(target: unknown[], key: string | symbol, property: PropertyDescriptor): boolean {
    return "value" in property && this.set(target, key, property.value);
  }

  deleteProperty(target: unknown[], key: string | symbol): boolean {
    return (indexOf(key) ?? Infinity) >= this.#length || this.set(target, key, this.#missing);
  }

  ownKeys(): string[] {
    const keys: string[] = [];
    for (let index = 0; index < this.#length; index++) if (this.#has(index)) keys.push(String(index));
    return [...keys, "length"];
  }

  getOwnPropertyDescriptor(target: unknown[], key: string | symbol): PropertyDescriptor | undefined {
    if (key === "length") return { value: this.#length, writable: true };
    return this.#has(indexOf(key) ?? Infinity) ? plainProperty(this.get(target, key)) : undefined;
  }

  write(edits: Edits): void {
    const { original } = this;
    this.#replaced?.forEach((value, at) => {
      if (at < this.#start || at >= this.#end) return;
      edits.edit(value === hole ? edit.delete : edit.set, this, at);
      if (value !== hole) edits.operand(value);
      edits.grow(primitiveBytes(value));
      edits.drop(original[at]);
    });
    if (this.#end < original.length) {
      edits.edit(edit.truncate, this, this.#end);
      this.#drop(edits, this.#end, original.length);
    }
    if (this.#start > 0) {
      edits.edit(edit.shift, this, this.#start);
      this.#drop(edits, 0, this.#start);
    }
    this.#added?.forEach((value, at) => {
      edits.edit(edit.add, this, value === hole ? undefined : value);
      if (value === hole) edits.edit(edit.delete, this, this.#end - this.#start + at);
      edits.grow(entryBytes.array + primitiveBytes(value));
    });
  }

  *values(): Generator<unknown, undefined> {
    for (let index = 0; index < this.#length; index++) yield this.#at(index);
    return undefined;
  }

  /**
   * The built-in methods work on a view too. But those that remove the first elements would make a draft of all others,
   * and a loop would take twice the time, because it converts each index to a text and back.
   */
  #method(key: string | symbol): unknown {
    switch (key) {
      case "shift":
        return () => this.#shift(1)[0];
      case "splice":
        return (...given: unknown[]) => this.#splice(given);
      case Symbol.iterator:
      case "values":
        return () => this.values();
      default:
        return undefined;
    }
  }

  get #length(): number {
    return this.#end - this.#start + (this.#added?.length ?? 0);
  }

  get #missing(): unknown {
    return this.drafts.isExact ? hole : undefined;
  }

  #has(index: number): boolean {
    if (index >= this.#length) return false;
    const at = this.#start + index;
    if (at >= this.#end) return this.#added?.[at - this.#end] !== hole;
    if (this.#replaced?.has(at) === true) return this.#replaced.get(at) !== hole;
    return at in this.original || !this.drafts.isExact;
  }

  #at(index: number): unknown {
    const item = this.#itemAt(index);
    return item === hole ? undefined : item;
  }

  #itemAt(index: number): unknown {
    const at = this.#start + index;
    if (at >= this.#end) return this.#added?.[at - this.#end];
    return this.#replaced?.has(at) === true ? this.#replaced.get(at) : this.drafts.view(this.original[at], this, at);
  }

  #shift(count: number): unknown[] {
    this.drafts.requireOpen();
    const removed: unknown[] = [];
    for (; removed.length < count && this.#start < this.#end; this.#start++)
      removed.push(this.#has(0) ? this.#at(0) : hole);
    const items =
      removed.length < count ? removed.concat(this.#added?.splice(0, count - removed.length) ?? []) : removed;
    items.forEach((item, at) => item === hole && Reflect.deleteProperty(items, at));
    return items;
  }

  #splice(given: readonly unknown[]): unknown {
    const [start, count] = given;
    const isShift = given.length === 2 && start === 0 && typeof count === "number" && Number.isInteger(count);
    return isShift ? this.#shift(count) : Reflect.apply(Array.prototype.splice, this.view, given);
  }

  #drop(edits: Edits, start: number, end: number): void {
    edits.grow((start - end) * entryBytes.array);
    const count = Math.min(end - start, sampledEntries);
    for (let at = start; at < start + count; at++) edits.drop(this.original[at], (end - start) / count);
  }
}

function indexOf(key: string | symbol): number | undefined {
  if (typeof key === "symbol") return undefined;
  const index = Number(key) >>> 0;
  return String(index) === key ? index : undefined;
}
