/**
 * A write set: the writes of one command, as bytes. Applying one is the only way in which a state changes. Write sets
 * are stored for ever, so every number here keeps its meaning.
 *
 *     write set edit... | 0 | contents of the new containers         (see `items.ts`)
 *     edit      1 set       | target | key | value     a property, an element, or an entry of a map
 *               2 add       | target | value           to a set, or at the end of an array
 *               3 delete    | target | key             from an object, map or set; in an array it leaves a hole
 *               4 truncate  | target | length          an array; with 0 also a map or set
 *               5 shift     | target | count           removes the first elements of an array
 *               6 overwrite | target | offset | bytes  a part of a Uint8Array
 *               7 setTime   | target | milliseconds    a date
 *
 * Targets and operands are items. A write set has one more kind of item, for an object that the state had before:
 *
 *     old       segment... | 32 | number
 *     segment   33 | index of a root
 *               34 | number of a container | key item  the value under this key or index
 *               35 | number of a container | position  a member of a set, or a key of a map
 *
 * Each segment gives the object that it reaches the next number, from 0. Segments are followed in the state before the first
 * edit. Numbers, positions and the index of a root have 7 bits in each byte, the lowest first; the high bit says that
 * more follow.
 */
import type { ByteReader } from "@synod/wire";
import { invalid, ItemReader } from "./items.ts";
import { isObject, setProperty } from "./plain-data.ts";

export const edit = { end: 0, set: 1, add: 2, delete: 3, truncate: 4, shift: 5, overwrite: 6, setTime: 7 } as const;
export const oldTag = { number: 32, root: 33, key: 34, position: 35 } as const;

/**
 * Reads one write set, and makes its edits. The roots may be the views of a `Change`.
 *
 * @param willChange called before an object of the state changes
 * @param onShared called for each further place of a new object
 * @throws DecodeError if the write set is damaged, or belongs to another state
 */
export function applyWrites(
  roots: readonly object[],
  reader: ByteReader,
  willChange?: (object: object) => void,
  onShared?: (object: object) => void,
): void {
  const items = new WriteSetReader(reader, roots);
  items.onShared = onShared;
  const edits: unknown[] = [];
  for (let kind = reader.u8("edit"); kind !== edit.end; kind = reader.u8("edit")) {
    const hasTwoOperands = kind === edit.set || kind === edit.overwrite;
    edits.push(kind, items.item(), items.item(), hasTwoOperands ? items.item() : undefined);
  }
  items.fillContainers();
  for (let at = 0, last: unknown; at < edits.length; at += 4) {
    const target = edits[at + 1];
    if (!isObject(target)) invalid(reader, "an object to edit");
    if (target !== last) willChange?.(target);
    last = target;
    if (!applyEdit(edits[at], target, edits[at + 2], edits[at + 3])) invalid(reader, "an edit that fits its object");
  }
}

/** Returns whether there is such an edit for such a target. */
function applyEdit(kind: unknown, target: object, first: unknown, second: unknown): boolean {
  if (Array.isArray(target)) {
    if (kind === edit.add) target.push(first);
    else if (!isIndex(first, target.length)) return false;
    else if (kind === edit.set) target[first] = second;
    else if (kind === edit.truncate) target.length = first;
    else if (kind === edit.delete) Reflect.deleteProperty(target, first);
    else if (kind === edit.shift) target.splice(0, first);
    else return false;
  } else if (target instanceof Map || target instanceof Set) {
    if (kind === edit.set && target instanceof Map) target.set(first, second);
    else if (kind === edit.add && target instanceof Set) target.add(first);
    else if (kind === edit.delete) target.delete(first);
    else if (kind === edit.truncate) target.clear();
    else return false;
  } else if (kind === edit.set && typeof first === "string") setProperty(target, first, second);
  else if (kind === edit.delete && typeof first === "string") delete (target as Record<string, unknown>)[first];
  else if (kind === edit.setTime && target instanceof Date) target.setTime(Number(first));
  else if (kind === edit.overwrite && target instanceof Uint8Array && second instanceof Uint8Array) {
    if (!isIndex(first, target.length - second.length)) return false;
    target.set(second, first);
  } else return false;
  return true;
}

function isIndex(value: unknown, max: number): value is number {
  return typeof value === "number" && value >>> 0 === value && value <= max;
}

class WriteSetReader extends ItemReader {
  readonly #roots: readonly object[];
  readonly #old: object[] = [];
  /** The keys of sets and maps as far as they were read, so that many positions take one pass. */
  #keys: Map<object, { readonly read: unknown[]; readonly later: Iterator<unknown> }> | undefined;

  constructor(reader: ByteReader, roots: readonly object[]) {
    super(reader);
    this.#roots = roots;
  }

  override item(): unknown {
    let found = this.reader.u8("tag");
    for (; found > oldTag.number; found = this.reader.u8("tag")) {
      const reached = this.#segment(found);
      this.#old.push(isObject(reached) ? reached : invalid(this.reader, "a path to an object of the state"));
    }
    return this.itemWith(found);
  }

  protected override itemWith(found: number): unknown {
    return found === oldTag.number ? this.#numbered() : super.itemWith(found);
  }

  #segment(found: number): unknown {
    if (found === oldTag.root) return this.#roots[this.#number()];
    const container = this.#numbered();
    if (found === oldTag.position) return this.#keyAt(container, this.#number());
    if (found !== oldTag.key) return undefined;
    const key = this.itemWith(this.reader.u8("tag"));
    if (container instanceof Map) return container.get(key);
    if (typeof key !== "string" && typeof key !== "number") return undefined;
    return Object.hasOwn(container, key) ? (container as Record<string, unknown>)[key] : undefined;
  }

  #keyAt(container: object, position: number): unknown {
    if (!(container instanceof Map || container instanceof Set)) return undefined;
    let keys = (this.#keys ??= new Map()).get(container);
    if (keys === undefined) this.#keys.set(container, (keys = { read: [], later: container.keys() }));
    while (keys.read.length <= position && keys.read.length < container.size) keys.read.push(keys.later.next().value);
    return keys.read[position];
  }

  #numbered(): object {
    return this.#old[this.#number()] ?? invalid(this.reader, "the number of an object of the state");
  }

  #number(): number {
    for (let number = 0, shift = 0; shift < 32; shift += 7) {
      const byte = this.reader.u8("number");
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80) return number >>> 0;
    }
    return invalid(this.reader, "a number of at most 5 bytes");
  }
}
