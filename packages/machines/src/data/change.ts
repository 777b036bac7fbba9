/**
 * The changes of one call. It gets views instead of the objects of the state. A view looks like its object, but its
 * draft keeps all writes to itself. So a command that throws has changed nothing, a query cannot change anything, a
 * view that outlives its call is harmless, and a call takes time only for what it touches.
 */
import type { ByteWriter } from "@synod/wire";
import { ArrayDraft } from "./drafts/array.ts";
import { MapDraft, SetDraft } from "./drafts/collections.ts";
import type { Draft, Drafts } from "./drafts/draft.ts";
import { ObjectDraft } from "./drafts/object.ts";
import { BytesDraft, DateDraft } from "./drafts/whole-values.ts";
import { isObject, kindOf, type Kind } from "./plain-data.ts";
import { RecordWriter } from "./record-writer.ts";

export class Change implements Drafts {
  readonly #roots: readonly object[];
  /** The draft of each object of the state that the call has seen. */
  readonly #drafts = new Map<object, Draft>();
  /** The same by their views. Most calls never ask, so it is filled on demand. */
  #byView: { readonly read: Map<object, Draft>; readonly later: Iterator<Draft, undefined> } | undefined;

  /** @param roots plain data, or the views of another change */
  constructor(roots: readonly object[], _isQuery = false) {
    this.#roots = roots;
  }

  /** The view of a root. */
  root(index: number): object {
    const view = this.view(this.#roots[index], undefined, index);
    if (!isObject(view)) throw new RangeError(`there is no root ${index}`);
    return view;
  }

  /**
   * Appends one record with all writes, or nothing if there are none. It changes no original: `applyWrites` does.
   * Returns the estimated growth of memory in bytes, which is negative if the writes free some.
   *
   * @throws TypeError if a new value is not plain data; nothing is appended then
   */
  write(writer: ByteWriter): number {
    const start = writer.length;
    const record = new RecordWriter(writer, this);
    for (const draft of this.#drafts.values()) draft.number = -1;
    try {
      for (const draft of this.#drafts.values()) draft.write(record);
      return record.end();
    } catch (failure) {
      writer.truncate(start);
      throw failure;
    }
  }

  view(value: unknown, parent: Draft | undefined, key: unknown): unknown {
    if (!isObject(value)) return value;
    let draft = this.#drafts.get(value);
    if (draft === undefined)
      this.#drafts.set(value, (draft = new draftClasses[kindOf(value)](value as never, this, parent, key)));
    return draft.view;
  }

  draftOf(view: object): Draft | undefined {
    const { read, later } = (this.#byView ??= { read: new Map<object, Draft>(), later: this.#drafts.values() });
    while (read.size < this.#drafts.size) {
      const { value: draft } = later.next();
      if (draft !== undefined) read.set(draft.view, draft);
    }
    return read.get(view);
  }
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
