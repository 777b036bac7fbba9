/**
 * The keys of a table, or the entries of an index, with their numbers.
 *
 *     row       table space | id | values of the key                         the row (see `row-bytes.ts`)
 *     entry     table space | id | indexed values | values of the key        the length of the latter
 *     counter   count space | id | the first values                          how many keys begin with them
 *
 * The empty prefix always has a counter, unless it has no keys. A longer one gets a counter when it has many keys, and the prefix
 * before it has one. The others are counted by reading them.
 */
import { keySpace } from "../key-spaces.ts";
import type { Rows } from "../rows.ts";
import { afterAll, bytesOfValue, maxKeyBytes, showValues } from "./keys.ts";
import type { ReadSet } from "./read-set.ts";

export type Fields = Readonly<Record<string, unknown>>;

/** One of this many new keys counts its prefix, which gets a counter if it has at least as many. */
const manyKeys = 64;
/** In place of a prefix, it names the counter of the duplicates in a unique index. */
export const duplicates = "\0";

export function bytesOfId(id: number): string {
  return id < 0xff ? String.fromCharCode(id) : `\xff${id.toString(36).padStart(7, "0")}`;
}

export class Ordering {
  /** Such as `orders` or `orders.byCustomer`. */
  readonly name: string;
  readonly fields: readonly string[];
  readonly isIndex: boolean;
  /** All its keys begin with this. */
  readonly start: string;
  readonly #counters: string;
  readonly #countsPrefixes: boolean;
  readonly #rows: Rows;
  /** An update usually follows a read of its row. */
  #lastKey: unknown;
  #lastBytes = "";

  constructor(
    rows: Rows,
    id: number,
    name: string,
    fields: readonly string[],
    isIndex: boolean,
    countsPrefixes: boolean,
  ) {
    this.#rows = rows;
    this.name = name;
    this.fields = fields;
    this.isIndex = isIndex;
    this.#countsPrefixes = countsPrefixes;
    this.start = keySpace.table + bytesOfId(id);
    this.#counters = keySpace.count + bytesOfId(id);
  }

  valuesOf(row: Fields): unknown[] {
    return this.fields.map((field) => (Object.hasOwn(row, field) ? row[field] : undefined));
  }

  /** @param first the position of the first value's field @throws TypeError, RangeError */
  bytesOf(values: readonly unknown[], first = 0): string {
    if (first + values.length > this.fields.length) throw this.#wrongNumber(first + values.length);
    let bytes = "";
    for (let at = 0; at < values.length; at++) bytes += this.#bytesAt(first + at, values[at]);
    return this.#limited(bytes);
  }

  /** @param key a value for each field, or the only one @throws TypeError, RangeError */
  bytesOfWhole(key: unknown): string {
    const count = Array.isArray(key) ? key.length : 1;
    if (count !== this.fields.length) throw this.#wrongNumber(count);
    if (Array.isArray(key)) return this.bytesOf(key);
    if (key === this.#lastKey && key !== undefined) return this.#lastBytes;
    this.#lastBytes = this.#limited(this.#bytesAt(0, key));
    // A date may change.
    this.#lastKey = typeof key === "object" ? undefined : key;
    return this.#lastBytes;
  }

  count(prefix: string, reads?: ReadSet): number {
    const counted = this.counter(prefix);
    if (counted === 0 && prefix !== "") return this.countBetween(prefix, prefix + afterAll, reads);
    reads?.addKey(this.#counters + prefix);
    return counted;
  }

  countBetween(from: string, to: string, reads?: ReadSet): number {
    reads?.addRange(this.start + from, this.start + to);
    const keys = this.#rows.scan(this.start + from, this.start + to);
    let count = 0;
    while (keys.next().done !== true) count++;
    return count;
  }

  /** 0 if there is none. */
  counter(prefix: string): number {
    return Number(this.#rows.get(this.#counters + prefix) ?? 0);
  }

  setCounter(prefix: string, count: number): void {
    this.#rows.set(this.#counters + prefix, count === 0 ? undefined : String(count));
  }

  /** Called after a key with these values was added or deleted. */
  recount(values: readonly unknown[], change: 1 | -1): void {
    this.setCounter("", this.counter("") + change);
    if (!this.#countsPrefixes) return;
    let prefix = "";
    // A whole key of a table has at most one row.
    for (let at = 0; at < values.length - Number(!this.isIndex); at++) {
      prefix += this.#bytesAt(at, values[at]);
      const counted = this.counter(prefix);
      const count =
        counted > 0 ? counted + change : change > 0 && isDrawn(this.#rows.writeCount) ? this.count(prefix) : 0;
      if (counted === 0 && count < manyKeys) return;
      this.setCounter(prefix, count);
    }
  }

  #bytesAt(at: number, value: unknown): string {
    const bytes = this.isIndex || (value !== undefined && value !== null) ? bytesOfValue(value) : undefined;
    if (bytes !== undefined) return bytes;
    const expected = "expected a string, number, bigint, boolean or date";
    throw new TypeError(`${this.name}: the field ${this.fields[at]}: ${expected}, got ${showValues([value])}`);
  }

  #limited(bytes: string): string {
    if (bytes.length <= maxKeyBytes) return bytes;
    const what = `${this.name}: the values of ${this.fields.join(", ")}`;
    throw new RangeError(`${what} take more than ${maxKeyBytes} bytes; use shorter ones, such as a hash`);
  }

  #wrongNumber(count: number): TypeError {
    return new TypeError(
      `${this.name} is sorted by [${this.fields.join(", ")}], but got ${count} ${count === 1 ? "value" : "values"}`,
    );
  }
}

/** Every 64th key could miss a prefix that comes in turns with others. So a hash decides. */
function isDrawn(writeCount: number): boolean {
  const mixed = Math.imul(writeCount, 0x9e37_79b1);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2_ae35) >>> 0 < 2 ** 32 / manyKeys;
}
