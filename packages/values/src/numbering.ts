/**
 * Numbers objects in the order in which they are added. A `Map` could do that, but its hashes are random, so with many
 * objects each access misses the processor's cache: it took most of the time of a large query. Here the hash of an
 * object counts up, so objects that are visited in the same order again are also neighbours in the table.
 */

/** Up to so many objects, a search is faster than a table. */
const maxSearched = 16;

export class Numbering {
  /** By their numbers. */
  readonly objects: object[] = [];
  #table: Table | undefined;

  /** Returns -1 for an object that was not added. */
  find(object: object): number {
    const { objects } = this;
    const table = this.#table;
    if (table === undefined) return objects.indexOf(object);
    let number = table.first(object);
    while (number >= 0 && objects[number] !== object) number = table.next(number);
    return number;
  }

  /** Adds an object that `find` does not know. */
  add(object: object): void {
    const { objects } = this;
    const number = objects.length;
    if (number === (this.#table?.capacity ?? maxSearched)) this.#table = new Table(Math.max(256, 4 * number), objects);
    this.#table?.add(number, object);
    objects[number] = object;
  }
}

/** A hash table of numbers, with a chain for each bucket. */
class Table {
  readonly capacity: number;
  /** The first number of each bucket, and then the next number after each number. */
  readonly #links: Int32Array;

  /** @param capacity a power of 2 */
  constructor(capacity: number, objects: readonly object[]) {
    this.capacity = capacity;
    this.#links = new Int32Array(2 * capacity).fill(-1);
    objects.forEach((object, number) => this.add(number, object));
  }

  first(object: object): number {
    return this.#links[this.#bucketOf(object)] ?? -1;
  }

  next(number: number): number {
    return this.#links[this.capacity + number] ?? -1;
  }

  add(number: number, object: object): void {
    const bucket = this.#bucketOf(object);
    this.#links[this.capacity + number] = this.#links[bucket] ?? -1;
    this.#links[bucket] = number;
  }

  /** The high bits count too, or every 1024th row would be in the same bucket. */
  #bucketOf(object: object): number {
    const hash = Hashed.hashOf(object);
    return (hash + (hash >>> 8) + (hash >>> 16)) & (this.capacity - 1);
  }
}

/** Its subclass adds its private fields to the given object. No other code can see them. */
const Given = function (object: object): object {
  return object;
} as unknown as new (object: object) => object;

class Hashed extends Given {
  static #last = 0;
  /** A frozen object need not accept a private field. */
  static readonly #ofFrozen = new WeakMap<object, Hashed>();
  readonly #hash = (Hashed.#last = (Hashed.#last + 1) & 0x3fff_ffff);

  static hashOf(object: object): number {
    if (#hash in object) return object.#hash;
    if (Object.isExtensible(object)) return new Hashed(object).#hash;
    const substitute = Hashed.#ofFrozen.get(object) ?? new Hashed({});
    Hashed.#ofFrozen.set(object, substitute);
    return substitute.#hash;
  }
}
