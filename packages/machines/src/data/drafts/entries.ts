/** The entries of an object, map or set, with the changes of one call on top of them, in the order of a `Map`. */
import { primitiveBytes } from "../memory.ts";
import { isObject } from "../plain-data.ts";
import { edit } from "../writes.ts";
import { asMember, Draft, type Edits } from "./draft.ts";

/** The keys of the original that the call has removed. If they are set again, they are added at the end. */
interface Removed {
  readonly keys: Set<unknown>;
  /** The keys of the original that were read so far, and the later ones. */
  readonly read: unknown[];
  later: Iterator<unknown> | undefined;
  /** Runs of removed keys in `read`: the place of the first, and that after the last. */
  skips: Map<number, number> | undefined;
}

/** Stands for an object that cannot be a key of the original. */
const noKey = Symbol("no key");
/** Clearing counts the memory of at most so many entries. */
const maxDroppedEntries = 256;

/** Keys and values are as the call sees them, except where the name says "original". */
export abstract class EntriesDraft<Original extends object> extends Draft<Original> {
  #replaced: Map<unknown, unknown> | undefined;
  #added: Map<unknown, unknown> | undefined;
  #removed: Removed | undefined;
  #isCleared = false;

  protected abstract originalHas(key: unknown): boolean;
  protected abstract originalValue(key: unknown): unknown;
  protected abstract originalKeys(): IterableIterator<unknown>;
  protected abstract get entryBytes(): number;

  size(originalSize: number): number {
    return (this.#isCleared ? 0 : originalSize - (this.#removed?.keys.size ?? 0)) + (this.#added?.size ?? 0);
  }

  contains(key: unknown): boolean {
    return this.#added?.has(key) === true || this.#isKept(key);
  }

  read(key: unknown): unknown {
    if (this.#replaced?.has(key) === true) return this.#replaced.get(key);
    if (this.#added?.has(key) === true) return this.#added.get(key);
    if (this.#isRemoved(key)) return undefined;
    return this.drafts.view(this.originalValue(this.#originalKey(key)), this, key);
  }

  put(key: unknown, value: unknown): void {
    (this.#isKept(key) ? (this.#replaced ??= new Map()) : (this.#added ??= new Map())).set(key, value);
  }

  remove(key: unknown): boolean {
    if (!this.#isKept(key)) return this.#added?.delete(key) ?? false;
    this.#replaced?.delete(key);
    (this.#removed ??= { keys: new Set(), read: [], later: undefined, skips: undefined }).keys.add(key);
    return true;
  }

  clear(): void {
    this.#isCleared = true;
    this.#replaced = this.#removed = undefined;
    // A running iterator must see what is added from now on.
    this.#added?.clear();
  }

  *keys(): Generator<unknown, undefined> {
    for (const original of this.#removed === undefined ? this.originalKeys() : this.#kept(this.#removed)) {
      if (this.#isCleared) break;
      const key = this.drafts.view(original, this, asMember);
      if (!this.#isRemoved(key)) yield key;
    }
    return yield* this.#added?.keys() ?? [];
  }

  write(edits: Edits): void {
    if (this.#isCleared) this.#writeClear(edits);
    if (this.#removed !== undefined) {
      for (const key of this.#removed.keys) {
        edits.edit(edit.delete, this, key);
        this.#drop(edits, this.#originalKey(key));
      }
    }
    this.#replaced?.forEach((value, key) => {
      this.writeEntry(edits, key, value);
      edits.drop(this.originalValue(this.#originalKey(key)));
    });
    this.#added?.forEach((value, key) => {
      this.writeEntry(edits, key, value);
      edits.grow(this.entryBytes + primitiveBytes(key));
    });
  }

  protected writeEntry(edits: Edits, key: unknown, value: unknown): void {
    edits.edit(edit.set, this, key);
    edits.operand(value);
    edits.grow(primitiveBytes(value));
  }

  #writeClear(edits: Edits): void {
    let count = 0;
    for (const key of this.originalKeys()) {
      this.#drop(edits, key);
      if (++count === maxDroppedEntries) break;
    }
    if (count > 0) edits.edit(edit.truncate, this, 0);
  }

  #drop(edits: Edits, originalKey: unknown): void {
    edits.grow(-this.entryBytes);
    edits.drop(originalKey);
    edits.drop(this.originalValue(originalKey));
  }

  /** A command may evict a key in each of many loops, and must not pass all removed ones each time. */
  *#kept(removed: Removed): Generator<unknown, undefined> {
    const { keys, read } = removed;
    const [later, skips] = [(removed.later ??= this.originalKeys()), (removed.skips ??= new Map())];
    for (let from = 0, at = 0; ;) {
      if (at === read.length) {
        const next = later.next();
        if (next.done === true) return undefined;
        read.push(next.value);
      }
      if (keys.has(this.drafts.view(read[at], this, asMember))) skips.set(from, (at = skips.get(at) ?? at + 1));
      else {
        yield read[at];
        from = at += 1;
      }
    }
  }

  #isKept(key: unknown): boolean {
    return !this.#isRemoved(key) && this.originalHas(this.#originalKey(key));
  }

  #isRemoved(key: unknown): boolean {
    return this.#isCleared || this.#removed?.keys.has(key) === true;
  }

  #originalKey(key: unknown): unknown {
    return isObject(key) ? (this.drafts.draftOf(key)?.original ?? noKey) : key;
  }
}
