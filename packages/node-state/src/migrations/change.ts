/**
 * The changes of one command. A command gets drafts instead of the objects of the state. A draft looks like its object,
 * but keeps all writes to itself until the command has returned. So a command that throws has changed nothing, and a command
 * takes time only for what it touches.
 */
import { fill, isObject, itemsOf, kindOf, newContainer, requirePlain, type Kind } from "@synod/values/internal";
import { arrayDraft } from "./drafts/array.ts";
import { mapDraft, setDraft } from "./drafts/collections.ts";
import type { Draft, Drafts } from "./drafts/draft.ts";
import { objectDraft } from "./drafts/object.ts";
import { bytesDraft, dateDraft } from "./drafts/whole-values.ts";

// Each function is called only with objects of its kind.
const newDraft: Readonly<Record<Kind, (original: never, drafts: Drafts) => Draft>> = {
  object: objectDraft,
  bare: objectDraft,
  array: arrayDraft,
  map: mapDraft,
  set: setDraft,
  date: dateDraft,
  bytes: bytesDraft,
};

export class Change implements Drafts {
  /** The draft of each object of the state that the command has seen. */
  readonly #drafts = new Map<object, Draft>();
  /** The object of the state for each view of a draft, and for each new object. */
  readonly #originals = new Map<object, object>();
  /** Copies of new objects that are still empty, with their items. */
  readonly #unfilled: (readonly [copy: object, items: readonly unknown[]])[] = [];

  view<Value>(value: Value): Value {
    if (!isObject(value)) return value;
    let draft = this.#drafts.get(value);
    if (draft === undefined) {
      draft = newDraft[kindOf(value)](value as never, this);
      this.#drafts.set(value, draft);
      this.#originals.set(draft.view, value);
    }
    // A view has the type of its original.
    return draft.view as Value;
  }

  original(value: unknown): unknown {
    return isObject(value) ? (this.#originals.get(value) ?? value) : value;
  }

  /**
   * Writes the changes to the state.
   *
   * @param changes called before an object of the state changes
   * @throws TypeError if a new value is not plain data; nothing has changed then
   */
  commit(changes: (object: object) => void): void {
    const writes: (readonly [object, () => void])[] = [];
    for (const [original, draft] of this.#drafts) {
      const write = draft.prepare(this.#own);
      if (write !== undefined) writes.push([original, write]);
    }
    this.#fillCopies();
    for (const [original, write] of writes) {
      changes(original);
      write();
    }
  }

  /** The value as a new state, once the change is committed. @throws TypeError if it is no object of plain data */
  asState(value: unknown): object {
    const state = this.#own(value);
    if (!isObject(state)) throw new TypeError(`the state must be an object, array, map or set, got ${String(value)}`);
    return state;
  }

  /** New objects are copied, because the user's code may still refer to them, for example as constants. */
  readonly #own = (value: unknown): unknown => {
    if (!isObject(value)) {
      requirePlain(value);
      return value;
    }
    const known = this.#originals.get(value);
    if (known !== undefined) return known;
    const kind = kindOf(value);
    const items = itemsOf(value, kind);
    let copy: object;
    if (kind === "date") copy = new Date(Number(items[0]));
    else if (kind === "bytes") copy = Object(items[0]);
    else this.#unfilled.push([(copy = newContainer(kind)), items]);
    this.#originals.set(value, copy);
    return copy;
  };

  #fillCopies(): void {
    // The loop also fills copies that are made while it runs.
    for (const [copy, items] of this.#unfilled) {
      let at = 0;
      fill(copy, items.length, () => this.#own(items[at++]));
    }
  }
}
