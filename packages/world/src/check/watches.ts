/**
 * Checks the promises of a watch. Each change contains the value that the key had at that time, never an earlier one
 * again. Changes arrive in the order of the last writes. When a client learns of a revision, it has already learned of
 * all earlier writes.
 */
import type { Report } from "../base/violation.ts";
import type { WrittenKey, WrittenKeys } from "./written-keys.ts";

/** A change that a client has received. Key and value are byte strings. */
export interface ToldChange {
  readonly key: string;
  readonly value: string | undefined;
  readonly revision: number;
}

/** A client may receive a write twice: when it reads all keys again, and when it continues with changes. */
const mostTold = 2;

/** Records what one client knows about the keys with a prefix. */
export class WatchChecker {
  readonly #store: WrittenKeys;
  readonly #report: Report;
  readonly #who: string;
  readonly #prefix: string;
  /** For each key, the position of the known value among all values that it has had. */
  #known = new Map<string, number>();
  /** The number of writes that the client certainly knows. */
  #checked = 0;
  #revision = 0;
  /** How often a key was reported with the last revision. */
  #told = new Map<string, number>();

  constructor(store: WrittenKeys, report: Report, who: string, prefix: string) {
    this.#store = store;
    this.#report = report;
    this.#who = who;
    this.#prefix = prefix;
  }

  /** A watch begins, either with the present values or after an earlier watch. */
  begins(from: number | undefined): void {
    this.#told.clear();
    this.#revision = from ?? 0;
    if (from !== undefined) return this.#store.hasRevisions ? this.#returnTo(from) : undefined;
    this.#known = new Map();
    this.#checked = 0;
  }

  hears({ key, value, revision }: ToldChange): void {
    if (revision < this.#revision) {
      return this.#wrong(`gets revision ${revision} after ${this.#revision}`);
    }
    if (revision > this.#revision) this.#told.clear();
    this.#revision = revision;
    const times = (this.#told.get(key) ?? 0) + 1;
    this.#told.set(key, times);
    if (times > mostTold) return this.#wrong(`learns ${times} times that ${show(key)} was written at ${revision}`);
    const written = this.#store.keys.get(key);
    const place = written && this.#placeOf(written, value, revision);
    if (place === undefined) {
      const what = value === undefined ? "nothing" : show(value);
      return this.#wrong(`learns at revision ${revision} that ${show(key)} has the value ${what}, which is wrong`);
    }
    this.#known.set(key, place);
    this.#checkBefore(revision);
  }

  /** A key whose present value the client does not know; undefined when there is none. */
  get unknown(): string | undefined {
    for (const [name, key] of this.#store.keys) if (name.startsWith(this.#prefix) && !this.#isKnown(key)) return name;
    return undefined;
  }

  /** A watch reports the writes from `from` on with the values of that time, even if the client has seen later ones. */
  #returnTo(from: number): void {
    for (const [name, place] of this.#known) {
      const before = this.#store.keys.get(name)?.contents.findLastIndex(({ slot }) => slot < from) ?? -1;
      if (before < 0) this.#known.delete(name);
      else this.#known.set(name, Math.min(place, before));
    }
  }

  /**
   * The position of this value among the key's values, at the given revision or later, and not before the known one.
   */
  #placeOf({ name, contents }: WrittenKey, value: string | undefined, revision: number): number | undefined {
    for (let place = this.#known.get(name) ?? 0; place < contents.length; place++) {
      const next = contents[place + 1]?.slot ?? Infinity;
      // When all keys are read, their values arrive with the revision after the slot of the read.
      if (contents[place]?.value === value && next > revision - 1) return place;
    }
    return undefined;
  }

  /**
   * Checks that the client knows all writes before a revision. A key may also have been written again since; then the
   * later write is reported.
   */
  #checkBefore(revision: number): void {
    const { writes } = this.#store;
    for (
      let write = writes[this.#checked];
      write !== undefined && write.slot < revision;
      write = writes[this.#checked]
    ) {
      this.#checked += 1;
      const { name, lastSlot } = write.key;
      if (!name.startsWith(this.#prefix) || lastSlot >= revision || this.#isKnown(write.key)) continue;
      this.#wrong(`gets revision ${revision}, but never learned that ${show(name)} was written at ${lastSlot}`);
    }
  }

  /**
   * Whether the client knows the present value of a key. A key that was deleted twice looks the same as after the first
   * time.
   */
  #isKnown({ name, contents }: WrittenKey): boolean {
    const known = this.#known.get(name);
    return (known === undefined ? undefined : contents[known]?.value) === contents.at(-1)?.value;
  }

  #wrong(what: string): void {
    this.#report("watches", `${this.#who}, who watches ${show(this.#prefix)}, ${what}`);
  }
}

function show(text: string): string {
  return JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);
}
