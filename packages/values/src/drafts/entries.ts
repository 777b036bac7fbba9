/** The entries of an object, map or set, with the changes of one call on top of them, in the order of a `Map`. */
import { primitiveBytes, sampledEntries } from "../memory.ts";
import { isObject } from "../plain-data.ts";
import { edit } from "../writes.ts";
import { asMember, Draft, neverClosed, type Edits } from "./draft.ts";

export type Entry = readonly [key: unknown, value: unknown];

/** Each table is made when it is first needed. */
class Overlay {
  isCleared = false;
  /** Keys of the original. If they are set again, they are added at the end. */
  removed: Set<unknown> | undefined;
  replaced: Map<unknown, unknown> | undefined;
  added: Map<unknown, unknown> | undefined;
  cursor: Cursor | undefined;

  hides(key: unknown): boolean {
    return this.isCleared || this.removed?.has(key) === true;
  }
}

interface Cursor {
  /** The entries of the original that were read so far, and the later ones. */
  readonly read: Entry[];
  readonly later: Iterator<Entry, undefined>;
  /** Runs of removed entries in `read`: the place of the first, and that after the last. */
  readonly skips: Map<number, number>;
}

/** Stands for an object that cannot be a key of the original. */
const noKey = Symbol("no key");

/** Keys and values are as the call sees them, except where the name says "original". */
export abstract class EntriesDraft<Original extends object> extends Draft<Original> {
  #overlay: Overlay | undefined;

  static {
    neverClosed(this.prototype.iterate);
  }

  protected abstract originalHas(key: unknown): boolean;
  protected abstract originalValue(key: unknown): unknown;
  protected abstract originalEntries(): IterableIterator<Entry, undefined>;
  protected abstract get originalSize(): number;
  protected abstract get entryBytes(): number;

  protected get hasSameKeys(): boolean {
    const overlay = this.#overlay;
    return overlay === undefined || (!overlay.isCleared && (overlay.removed ?? overlay.added) === undefined);
  }

  get size(): number {
    this.drafts.observations?.contents(this.original);
    const overlay = this.#overlay;
    const originalSize = this.originalSize;
    if (overlay === undefined) return originalSize;
    return (overlay.isCleared ? 0 : originalSize - (overlay.removed?.size ?? 0)) + (overlay.added?.size ?? 0);
  }

  contains(key: unknown): boolean {
    return this.#overlay?.added?.has(key) === true || this.#isKept(key);
  }

  read(key: unknown): unknown {
    const overlay = this.#overlay;
    if (overlay !== undefined) {
      if (overlay.replaced?.has(key) === true) return overlay.replaced.get(key);
      if (overlay.added?.has(key) === true) return overlay.added.get(key);
      if (overlay.hides(key)) return undefined;
    }
    const value = this.originalValue(this.#observedKey(key));
    return isObject(value) ? this.drafts.view(value, this, key) : value;
  }

  put(key: unknown, value: unknown): void {
    const overlay = this.#edited();
    (this.#isKept(key) ? (overlay.replaced ??= new Map()) : (overlay.added ??= new Map())).set(key, value);
  }

  remove(key: unknown): boolean {
    const overlay = this.#edited();
    if (!this.#isKept(key)) return overlay.added?.delete(key) ?? false;
    overlay.replaced?.delete(key);
    (overlay.removed ??= new Set()).add(key);
    return true;
  }

  clear(): void {
    const overlay = this.#edited();
    overlay.isCleared = true;
    overlay.replaced = overlay.removed = undefined;
    // A running iterator must see what is added from now on.
    overlay.added?.clear();
  }

  *iterate(part: "keys" | "values" | "entries"): Generator<unknown, undefined> {
    this.drafts.observations?.contents(this.original);
    for (const entry of this.#overlay?.removed === undefined ? this.originalEntries() : this.#kept(this.#overlay)) {
      const overlay = this.#overlay;
      if (overlay?.isCleared === true) break;
      const key = this.drafts.view(entry[0], this, asMember);
      if (overlay?.hides(key) === true) continue;
      if (part === "keys") yield key;
      else {
        const value = overlay?.replaced?.has(key) ? overlay.replaced.get(key) : this.drafts.view(entry[1], this, key);
        yield part === "values" ? value : [key, value];
      }
    }
    return yield* this.#overlay?.added?.[part]() ?? [];
  }

  write(edits: Edits): void {
    if (this.#overlay === undefined) return;
    const { isCleared, removed, replaced, added } = this.#overlay;
    if (isCleared) this.#writeClear(edits);
    removed?.forEach((key) => {
      edits.edit(edit.delete, this, key);
      const originalKey = this.#originalKey(key);
      this.#drop(edits, [originalKey, this.originalValue(originalKey)], 1);
    });
    replaced?.forEach((value, key) => {
      this.writeEntry(edits, key, value);
      const originalKey = this.#originalKey(key);
      edits.drop(this.originalValue(originalKey));
      // The edit names the key, which gives it no further place.
      if (isObject(originalKey)) edits.drop(originalKey);
    });
    added?.forEach((value, key) => {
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
    let left = Math.min(this.originalSize, sampledEntries);
    if (left === 0) return;
    edits.edit(edit.truncate, this, 0);
    const weight = this.originalSize / left;
    for (const entry of this.originalEntries()) {
      this.#drop(edits, entry, weight);
      if (--left === 0) break;
    }
  }

  #drop(edits: Edits, [key, value]: Entry, weight: number): void {
    edits.grow(-weight * this.entryBytes);
    edits.drop(key, weight);
    // A set has each member as both.
    if (value !== key) edits.drop(value, weight);
  }

  #edited(): Overlay {
    this.drafts.requireOpen();
    return (this.#overlay ??= new Overlay());
  }

  /** A command may evict a key in each of many loops, and must not pass all removed ones each time. */
  *#kept(overlay: Overlay): Generator<Entry, undefined> {
    const { read, later, skips }: Cursor = (overlay.cursor ??= {
      read: [],
      later: this.originalEntries(),
      skips: new Map(),
    });
    for (let from = 0, at = 0; !overlay.isCleared;) {
      const entry = read[at] ?? later.next().value;
      if (entry === undefined) break;
      read[at] = entry;
      if (overlay.hides(this.drafts.view(entry[0], this, asMember))) skips.set(from, (at = skips.get(at) ?? at + 1));
      else {
        yield entry;
        from = at += 1;
      }
    }
    return undefined;
  }

  #isKept(key: unknown): boolean {
    return this.#overlay?.hides(key) !== true && this.originalHas(this.#observedKey(key));
  }

  #observedKey(key: unknown): unknown {
    const originalKey = this.#originalKey(key);
    this.drafts.observations?.entry(this.original, originalKey);
    return originalKey;
  }

  #originalKey(key: unknown): unknown {
    return isObject(key) ? (this.drafts.draftOf(key)?.original ?? noKey) : key;
  }
}
