/** Writes the edits of drafts as a write set (see `writes.ts`), and estimates by how much they grow the state. */
import type { ByteWriter } from "@synod/wire";
import { asMember, type Draft, type Drafts, type Edits } from "./drafts/draft.ts";
import type { Holders } from "./holders.ts";
import { ItemWriter } from "./items.ts";
import { freedBytes, primitiveBytes, type Loss } from "./memory.ts";
import { isObject } from "./plain-data.ts";
import { segmentOf, type Place } from "./refusal.ts";
import { edit, oldTag } from "./writes.ts";

export class WriteSetWriter extends ItemWriter implements Edits {
  readonly #writer: ByteWriter;
  readonly #drafts: Drafts;
  #numbered = 0;
  /** The objects of the state that the edits take out of a place, and those that they put into one. */
  #dropped: Map<object, Loss> | undefined;
  placeChanges: Map<object, number> | undefined;
  /** The last edit, and those with an operand that may be refused. */
  #target: Draft | undefined;
  #key: unknown;
  #suspects: { readonly target: Draft | undefined; readonly key: unknown; readonly value: unknown }[] | undefined;
  /** The keys of sets and maps as far as they were read, so that many positions take one pass. */
  #positions: Map<Draft, { readonly read: Map<unknown, number>; readonly later: Iterator<unknown> }> | undefined;

  constructor(writer: ByteWriter, drafts: Drafts) {
    super(drafts.isExact ? "checked" : "replayed");
    this.#writer = writer;
    this.#drafts = drafts;
  }

  edit(kind: number, target: Draft, operand: unknown): void {
    this.#writer.u8(kind);
    this.#old(target);
    this.#target = target;
    this.#key = undefined;
    // To name the key that is deleted does not store it.
    const named = kind === edit.delete && isObject(operand) ? this.#drafts.draftOf(operand) : undefined;
    if (named === undefined) this.operand(operand);
    else this.#old(named);
    this.#key = operand;
  }

  operand(value: unknown): void {
    if (isObject(value) || typeof value === "function" || typeof value === "symbol")
      (this.#suspects ??= []).push({ target: this.#target, key: this.#key, value });
    this.item(this.#writer, value);
  }

  /** The new values so far. */
  get places(): readonly Place[] {
    return (this.#suspects ?? []).map(({ target, key, value }) => [pathOf(target) + segmentOf(key), value]);
  }

  grow(sizeBytes: number): void {
    this.sizeBytes += sizeBytes;
  }

  drop(original: unknown, weight = 1): void {
    if (!isObject(original)) return void (this.sizeBytes -= weight * primitiveBytes(original));
    const dropped = (this.#dropped ??= new Map());
    dropped.set(original, { weight, places: (dropped.get(original)?.places ?? 0) + 1 });
  }

  /** Completes the write set, if it has an edit. Returns the growth in bytes. */
  end(holders: Holders | undefined): number {
    if (this.#numbered === 0) return 0;
    const writer = this.#writer;
    writer.u8(edit.end);
    for (let items = this.beginContainer(writer); items !== undefined; items = this.beginContainer(writer))
      for (const item of items) this.item(writer, item);
    if (this.#dropped !== undefined)
      this.sizeBytes -= freedBytes(this.#dropped, (this.placeChanges ??= new Map()), holders);
    return Math.round(this.sizeBytes);
  }

  protected override object(writer: ByteWriter, object: object): void {
    const draft = this.#drafts.draftOf(object);
    if (draft === undefined) return super.object(writer, object);
    const changes = (this.placeChanges ??= new Map());
    changes.set(draft.original, (changes.get(draft.original) ?? 0) + 1);
    this.#old(draft);
  }

  #old(draft: Draft): void {
    if (draft.number < 0) this.#reach(draft);
    this.#tagged(oldTag.number, draft.number);
  }

  /** Writes the segments to a draft that are still missing. A path can be longer than the stack is deep. */
  #reach(goal: Draft): void {
    const waiting = [goal];
    for (let draft = waiting.pop(); draft !== undefined; draft = waiting.pop()) {
      const { parent, key } = draft;
      const keyDraft = isObject(key) ? this.#drafts.draftOf(key) : undefined;
      if (parent !== undefined && parent.number < 0) waiting.push(draft, parent);
      else if (keyDraft !== undefined && keyDraft.number < 0) waiting.push(draft, keyDraft);
      else this.#segment(draft, keyDraft);
    }
  }

  #segment(draft: Draft, keyDraft: Draft | undefined): void {
    const { parent, key } = draft;
    if (parent === undefined) this.#tagged(oldTag.root, Number(key));
    else if (key === asMember) {
      this.#tagged(oldTag.position, parent.number);
      this.#number(this.#positionOf(draft.original, parent));
    } else {
      this.#tagged(oldTag.key, parent.number);
      if (keyDraft === undefined) this.operand(key);
      else this.#tagged(oldTag.number, keyDraft.number);
    }
    draft.number = this.#numbered++;
  }

  /** The command has iterated up to this member, so this takes no longer than it did. */
  #positionOf(member: object, parent: Draft): number {
    const collection = parent.original as ReadonlySet<unknown>;
    let keys = (this.#positions ??= new Map()).get(parent);
    if (keys === undefined) this.#positions.set(parent, (keys = { read: new Map(), later: collection.keys() }));
    while (!keys.read.has(member)) {
      const next = keys.later.next();
      if (next.done === true) throw new Error("the state has changed while a command ran on it");
      keys.read.set(next.value, keys.read.size);
    }
    return keys.read.get(member);
  }

  #tagged(tag: number, number: number): void {
    this.#writer.u8(tag);
    this.#number(number);
  }

  #number(number: number): void {
    let rest = number;
    for (; rest >= 0x80; rest >>>= 7) this.#writer.u8(0x80 | (rest & 0x7f));
    this.#writer.u8(rest);
  }
}

export function pathOf(draft: Draft | undefined): string {
  let path = "";
  for (let each = draft; each?.parent !== undefined; each = each.parent) path = segmentOf(each.key) + path;
  return `state${path}`;
}
