/** The entries of an object, map or set, with the changes of one command on top of them, in the order of a `Map`. */
import type { Drafts } from "./draft.ts";

export interface Original {
  has(key: unknown): boolean;
  get(key: unknown): unknown;
  keys(): Iterable<unknown>;
  set(key: unknown, value: unknown): void;
  delete(key: unknown): void;
  clear?(): void;
}

/** Keys and values are as the command sees them. */
class Edits {
  isCleared = false;
  /** Keys of the original. If they are set again, they are added at the end. */
  readonly removed = new Set<unknown>();
  readonly replaced = new Map<unknown, unknown>();
  readonly added = new Map<unknown, unknown>();
  cursor: Cursor | undefined;
}

interface Cursor {
  /** The keys of the original that were read so far, and the later ones. */
  readonly read: unknown[];
  readonly later: Iterator<unknown>;
  /** Runs of removed keys in `read`: the place of the first, and that after the last. */
  readonly skips: Map<number, number>;
}

export class Entries {
  readonly #original: Original;
  readonly #drafts: Drafts;
  #edits: Edits | undefined;

  constructor(original: Original, drafts: Drafts) {
    this.#original = original;
    this.#drafts = drafts;
  }

  size(originalSize: number): number {
    const edits = this.#edits;
    if (edits === undefined) return originalSize;
    return (edits.isCleared ? 0 : originalSize - edits.removed.size) + edits.added.size;
  }

  has(key: unknown): boolean {
    return this.#edits?.added.has(key) === true || this.#isKept(key);
  }

  get(key: unknown): unknown {
    const edits = this.#edits;
    if (edits !== undefined) {
      if (edits.replaced.has(key)) return edits.replaced.get(key);
      if (!this.#isKept(key)) return edits.added.get(key);
    }
    return this.#drafts.view(this.#original.get(this.#drafts.original(key)));
  }

  set(key: unknown, value: unknown): void {
    const { replaced, added } = (this.#edits ??= new Edits());
    (this.#isKept(key) ? replaced : added).set(key, value);
  }

  delete(key: unknown): boolean {
    if (!this.#isKept(key)) return this.#edits?.added.delete(key) ?? false;
    const { replaced, removed } = (this.#edits ??= new Edits());
    replaced.delete(key);
    removed.add(key);
    return true;
  }

  clear(): void {
    const edits = (this.#edits ??= new Edits());
    edits.isCleared = true;
    for (const each of [edits.removed, edits.replaced, edits.added]) each.clear();
  }

  *keys(): Generator<unknown, undefined> {
    for (const original of this.#edits?.removed.size ? this.#kept(this.#edits) : this.#original.keys()) {
      if (this.#edits?.isCleared === true) break;
      const key = this.#drafts.view(original);
      if (this.#edits?.removed.has(key) !== true) yield key;
    }
    return yield* this.#edits?.added.keys() ?? [];
  }

  prepare(own: (value: unknown) => unknown): (() => void) | undefined {
    if (this.#edits === undefined) return undefined;
    const { isCleared, removed, replaced, added } = this.#edits;
    const written = [...replaced, ...added].map(([key, value]) => [own(key), own(value)]);
    const original = this.#original;
    return () => {
      if (isCleared) original.clear?.();
      for (const key of removed) original.delete(this.#drafts.original(key));
      for (const [key, value] of written) original.set(key, value);
    };
  }

  /** A command may evict a key in each of many loops, and must not pass all removed ones each time. */
  *#kept(edits: Edits): Generator<unknown, undefined> {
    const { read, later, skips }: Cursor = (edits.cursor ??= {
      read: [],
      later: this.#original.keys()[Symbol.iterator](),
      skips: new Map(),
    });
    for (let from = 0, at = 0; ;) {
      if (at === read.length) {
        const next = later.next();
        if (next.done === true) return undefined;
        read.push(next.value);
      }
      if (edits.removed.has(this.#drafts.view(read[at]))) skips.set(from, (at = skips.get(at) ?? at + 1));
      else {
        yield read[at];
        from = at += 1;
      }
    }
  }

  /** Whether the key is in the original, and was not removed. */
  #isKept(key: unknown): boolean {
    const edits = this.#edits;
    if (edits !== undefined && (edits.isCleared || edits.removed.has(key))) return false;
    return this.#original.has(this.#drafts.original(key));
  }
}
