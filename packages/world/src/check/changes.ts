/**
 * Checks the promises of a complete watch: it reports every change of its range once and in order, whichever replica
 * answers. Changes of one revision come together.
 */
import type { KeyChange, KeyRange, RevisionChanges } from "@synod/store/internal";
import { byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";
import { contains } from "./model/store-model.ts";
import type { RecordedStore } from "./recorded-store.ts";
import { showRecord } from "./store-answers.ts";

export class ChangesChecker {
  readonly #store: RecordedStore;
  readonly #report: Report;
  readonly #who: string;
  readonly #isWatched: (key: string) => boolean;
  /** The first revision that the client does not know yet. */
  #next = 0;
  /** All recorded changes before this position are known. */
  #place = 0;

  constructor(store: RecordedStore, report: Report, who: string, { key, end }: KeyRange) {
    this.#store = store;
    this.#report = report;
    this.#who = who;
    const keys = { key: byteString(key), end: end && byteString(end) };
    this.#isWatched = (each) => contains(keys, each);
  }

  /** Where the next watch of this client must begin. */
  get next(): number {
    return this.#next;
  }

  begins(revision: number): void {
    this.#next = revision;
    this.#place = 0;
  }

  /** The store says that the next changes are compacted, and that it has those from this revision on. */
  skipsTo(revision: number): void {
    const { compacted } = this.#store;
    if (revision > this.#next && revision <= compacted + 1) return this.begins(revision);
    const told = `${this.#who} waits for revision ${this.#next}, and is told to continue at ${revision}`;
    this.#report("changes", `${told}, but the store is compacted at ${compacted}`);
  }

  hears({ revision, changes }: RevisionChanges): void {
    const expected = this.#take(revision);
    const wanted = expected.map(show);
    const told = changes.map((change) => show({ revision, ...change }));
    if (wanted.join() === told.join()) return;
    const what = told.length === 0 ? "nothing" : told.join(" and ");
    const must = wanted.length === 0 ? "nothing" : wanted.join(" and ");
    this.#report("changes", `${this.#who} gets ${what} up to revision ${revision}, but should get ${must}`);
  }

  /** Whether the client knows all changes. */
  get knowsAll(): boolean {
    return this.#store.revision > 0 && !this.#store.changes.some((change) => this.#isNew(change));
  }

  /** The unknown changes up to a revision. They are known from now on. */
  #take(through: number): RecordedStore["changes"] {
    const { changes } = this.#store;
    const taken: RecordedStore["changes"] = [];
    for (let change = changes[this.#place]; change !== undefined; change = changes[this.#place]) {
      if (change.revision > through) break;
      this.#place += 1;
      if (this.#isNew(change)) taken.push(change);
    }
    this.#next = Math.max(this.#next, through + 1);
    return taken;
  }

  #isNew({ revision, record }: RecordedStore["changes"][number]): boolean {
    return revision >= this.#next && this.#isWatched(byteString(record.key));
  }
}

function show({ revision, kind, record, previous }: KeyChange & { readonly revision: number }): string {
  const before = previous === undefined ? "" : ` after ${showRecord(previous)}`;
  return `${kind} ${showRecord(record)}${before} at ${revision}`;
}
