/** What all drafts have in common. See `Change`. */
import type { Observations } from "../observations.ts";

/** The key of a draft that was reached as a member of a set, or as a key of a map. */
export const asMember = Symbol("member");

export abstract class Draft<Original extends object = object> {
  readonly original: Original;
  protected readonly drafts: Drafts;
  /** Where the call first reached the original. A root has no parent, and its index as key. */
  readonly parent: Draft | undefined;
  readonly key: unknown;
  /** The number of the original in the write set; negative until the write set has the path to it. */
  number = -1;
  /** What the call gets in place of the original. */
  abstract readonly view: object;

  constructor(original: Original, drafts: Drafts, parent: Draft | undefined, key: unknown) {
    this.original = original;
    this.drafts = drafts;
    this.parent = parent;
    this.key = key;
  }

  /** Writes the edits that make the original equal to the view. */
  abstract write(edits: Edits): void;
}

export interface Drafts {
  /** False if every replica runs the call, also from earlier logs. Then holes become `undefined`, and further properties are dropped. */
  readonly isExact: boolean;
  /** Gets all that the call reads of the originals. */
  readonly observations: Observations | undefined;
  /** Returns a value of the state as the call must see it. An object always has the same view. */
  view(value: unknown, parent: Draft | undefined, key: unknown): unknown;
  /** Undefined for a new object, and for a view of another call. */
  draftOf(view: object): Draft | undefined;
  /** @throws TypeError if the write set is written, so that a write would be lost */
  requireOpen(): void;
}

/** Operands are as the call sees them. */
export interface Edits {
  edit(kind: number, target: Draft, operand: unknown): void;
  /** The second operand of the last edit. */
  operand(value: unknown): void;
  /** Counts memory besides that of new objects. */
  grow(sizeBytes: number): void;
  /** Counts a value of the state that loses its place. As a sample, it stands for `weight` values. */
  drop(original: unknown, weight?: number): void;
}

/** The traps that objects and arrays share. A write set could not express what they refuse. */
export const sharedTraps: ProxyHandler<object> = { setPrototypeOf: () => false, preventExtensions: () => false };

export function plainProperty(value: unknown): PropertyDescriptor {
  return { value, writable: true, enumerable: true, configurable: true };
}

/** Like the built-in iterators, those of this generator function go on after a loop has ended early. */
export function neverClosed(generator: { readonly prototype: object }): void {
  Object.defineProperty(generator.prototype, "return", { value: undefined });
}
