/**
 * The changes of one call. It gets views instead of the objects of the state. A view looks like its object, but its
 * draft keeps all writes to itself. So a command that throws has changed nothing, a query cannot change anything, a
 * view that outlives its call is harmless, and a call takes time only for what it touches.
 */
import type { ByteWriter } from "@synod/wire";
import { ArrayDraft } from "./drafts/array.ts";
import { MapDraft, SetDraft } from "./drafts/collections.ts";
import type { Draft, Drafts } from "./drafts/draft.ts";
import { EntriesDraft } from "./drafts/entries.ts";
import { ObjectDraft } from "./drafts/object.ts";
import { BytesDraft, DateDraft } from "./drafts/whole-values.ts";
import { NotPlain } from "./exact-data.ts";
import type { Holders } from "./holders.ts";
import { Numbering } from "./numbering.ts";
import type { Observations } from "./observations.ts";
import { isObject, kindOf, type Kind } from "./plain-data.ts";
import { pathOf, WriteSetWriter } from "./write-set-writer.ts";
import { refusalOf, type Place } from "./refusal.ts";

export class Change implements Drafts {
  readonly observations: Observations | undefined;
  readonly isExact: boolean = true;
  /** After `write`: the places that objects of the state gain or lose, unless they lose all. */
  placeChanges: ReadonlyMap<object, number> | undefined;
  readonly #roots: readonly object[];
  /** The objects of the state that the call has seen, and their drafts in the same order. */
  readonly #seen = new Numbering();
  readonly #drafts: Draft[] = [];
  /** Most calls never ask for the draft of a view, so this is filled on demand. */
  #byView: Map<object, Draft> | undefined;
  #isOpen = true;

  /** @param roots plain data, or the views of another change */
  constructor(roots: readonly object[], observations?: Observations) {
    this.#roots = roots;
    this.observations = observations;
  }

  /** The view of a root. */
  root(index: number): object {
    const view = this.view(this.#roots[index], undefined, index);
    if (!isObject(view)) throw new RangeError(`there is no root ${index}`);
    return view;
  }

  /**
   * Appends one write set with all writes, or nothing if there are none. It changes no original: `applyWrites` does.
   * Returns the estimated growth of memory in bytes, which is negative if the writes free some. From now on the views
   * refuse writes, and they are right only until the write set is applied.
   *
   * @throws TypeError if a new value is not plain data; nothing is appended then
   */
  write(writer: ByteWriter, holders?: Holders): number {
    this.requireOpen();
    this.close();
    const start = writer.length;
    const writeSet = new WriteSetWriter(writer, this);
    try {
      for (const draft of this.#drafts) draft.write(writeSet);
      const growthBytes = writeSet.end(holders);
      this.placeChanges = writeSet.placeChanges;
      return growthBytes;
    } catch (failure) {
      writer.truncate(start);
      if (!(failure instanceof NotPlain)) throw failure;
      const draft = isObject(failure.value) ? this.draftOf(failure.value) : undefined;
      const places: readonly Place[] = draft === undefined ? writeSet.places : [[pathOf(draft), draft.view]];
      throw refusalOf(failure, places, (object) => this.draftOf(object) === undefined);
    }
  }

  /** From now on the views refuse writes, which would be lost. */
  close(): void {
    this.#isOpen = false;
  }

  view(value: unknown, parent: Draft | undefined, key: unknown): unknown {
    if (!isObject(value)) return value;
    const number = this.#seen.find(value);
    if (number >= 0) return this.#drafts[number]?.view;
    const draft = new draftClasses[kindOf(value)](value as never, this, parent, key);
    this.#seen.add(value);
    if (this.observations !== undefined && !(draft instanceof EntriesDraft)) this.observations.contents(value);
    this.#drafts.push(draft);
    return draft.view;
  }

  requireOpen(): void {
    if (this.#isOpen) return;
    throw new TypeError("this part of the state belongs to a call that has ended; keep none in a variable outside it");
  }

  draftOf(view: object): Draft | undefined {
    const byView = (this.#byView ??= new Map());
    for (let draft = this.#drafts[byView.size]; draft !== undefined; draft = this.#drafts[byView.size])
      byView.set(draft.view, draft);
    return byView.get(view);
  }
}

/** For calls that every replica runs, and must run as earlier releases did. */
export class ReplayedChange extends Change {
  override readonly isExact: boolean = false;
}

/** Each class gets only objects of its kind. */
const draftClasses: Readonly<
  Record<Kind, new (original: never, drafts: Drafts, parent: Draft | undefined, key: unknown) => Draft>
> = {
  object: ObjectDraft,
  bare: ObjectDraft,
  array: ArrayDraft,
  map: MapDraft,
  set: SetDraft,
  date: DateDraft,
  bytes: BytesDraft,
};
