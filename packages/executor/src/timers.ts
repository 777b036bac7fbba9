/**
 * The timers of a machine, as rows. They have an id in the catalog, as a table has, so they are dropped in the same way.
 *
 *     head    timers space | machine                       that id | the highest id of a timer | their number, in decimal digits
 *     timer   table space | id | "t" | timer's id          its time in decimal digits | ":" | value of [command, input]
 *     piece   the key of its timer | number                more of a timer, if the row before it is full
 *     due     table space | id | "d" | time | timer's id   its time in decimal digits
 */
import { noLimit, textOfValue, valueOfText } from "@synod/values/internal";
import { keySpace } from "./key-spaces.ts";
import type { Rows } from "./rows.ts";
import type { Catalog } from "./tables/catalog.ts";
import { afterAll, bytesOfValue } from "./tables/keys.ts";
import { bytesOfId } from "./tables/ordering.ts";
import { maxRowBytes } from "./tables/row-bytes.ts";

export interface Timer {
  /** In milliseconds since 1970. */
  readonly at: number;
  readonly command: string;
  readonly input: unknown;
}

interface Head {
  readonly catalogId: number;
  /** Timers with the same time run in the order of their ids. */
  readonly last: number;
  readonly count: number;
}

const idDigits = 11;
const noHead: Head = { catalogId: 0, last: 0, count: 0 };

export class Timers {
  /** Whether their number may differ from that in the machine's summary. */
  hasChanged = false;
  readonly #rows: Rows;
  readonly #headKey: string;
  /** No timer is earlier. It rises only between commands, so an undo cannot make it wrong. */
  #notBeforeMs = -Infinity;
  #start: string | undefined;

  constructor(rows: Rows, machine: string) {
    this.#rows = rows;
    this.#headKey = keySpace.timers + machine;
  }

  get count(): number {
    return this.#head.count;
  }

  /** The highest id so far. */
  get last(): number {
    return this.#head.last;
  }

  /** Gives a machine its head, unless it has one. */
  create(catalog: Catalog, last = 0, count = 0): void {
    if (!this.exists) this.#save({ catalogId: catalog.newId(), last, count });
  }

  /** The rows are deleted later. */
  drop(catalog: Catalog): void {
    if (this.exists) catalog.drop(this.#head.catalogId);
    this.#rows.set(this.#headKey, undefined);
  }

  /** Returns its id. */
  add(timer: Timer): number {
    const { catalogId, last, count } = this.#head;
    this.#rows.atomically(() => {
      this.#save({ catalogId, last: last + 1, count: count + 1 });
      this.write(last + 1, timer);
    });
    return last + 1;
  }

  /** Does nothing if there is no such timer. */
  delete(id: number): void {
    if (!Number.isSafeInteger(id)) return;
    this.#rows.atomically(() => {
      if (!this.#erase(id)) return;
      const { catalogId, last, count } = this.#head;
      this.#save({ catalogId, last, count: count - 1 });
    });
  }

  /** A new copy. @throws RangeError if there is no such timer */
  get(id: number): Timer {
    const key = this.#keyOf(id);
    const first = this.#rows.get(key);
    if (first === undefined) throw new RangeError(`there is no timer ${id}`);
    return this.#decode(key, first);
  }

  *all(): Generator<readonly [id: number, timer: Timer], undefined> {
    const { length } = this.#keyOf(0);
    for (const { key, value } of this.#rows.scan(`${this.#prefix}t`, `${this.#prefix}u`))
      if (key.length === length) yield [idIn(key), this.#decode(key, value)];
    return undefined;
  }

  /** The time of the earliest timer if that is due, and otherwise a later time that no timer precedes. Not within a command. */
  nextMs(nowMs: number): number {
    if (this.hasChanged && this.count === 0) this.#notBeforeMs = Infinity;
    if (this.#notBeforeMs > nowMs) return this.#notBeforeMs;
    const [first] = this.#rows.scan(`${this.#prefix}d`, `${this.#prefix}e`);
    return (this.#notBeforeMs = first === undefined ? Infinity : Number(first.value));
  }

  /** The ids of the timers up to this time, in their order. */
  *due(nowMs: number): Generator<number, undefined> {
    const start = `${this.#prefix}d`;
    for (const { key } of this.#rows.scan(start, start + bytesOfTime(nowMs) + afterAll)) yield idIn(key);
    return undefined;
  }

  get exists(): boolean {
    return this.#head !== noHead;
  }

  /** Leaves the head as it is. */
  write(id: number, { at, command, input }: Timer): void {
    const key = this.#keyOf(id);
    const text = `${at}:${textOfValue([command, input], noLimit)}`;
    for (let piece = 0; piece * maxRowBytes <= text.length; piece++)
      this.#rows.add(keyOfPiece(key, piece), text.slice(piece * maxRowBytes, (piece + 1) * maxRowBytes));
    this.#rows.add(this.#dueKeyOf(id, at), String(at));
    this.#notBeforeMs = Math.min(this.#notBeforeMs, at);
  }

  /** Leaves the head as it is. Returns whether there was such a timer. */
  #erase(id: number): boolean {
    const key = this.#keyOf(id);
    const first = this.#rows.get(key);
    if (first === undefined) return false;
    this.#pieces(key, first).forEach((_, piece) => this.#rows.set(keyOfPiece(key, piece), undefined));
    this.#rows.set(this.#dueKeyOf(id, Number.parseFloat(first)), undefined);
    return true;
  }

  /** All its keys begin with this, except that of the head. */
  get #prefix(): string {
    return (this.#start ??= keySpace.table + bytesOfId(this.#head.catalogId));
  }

  get #head(): Head {
    const cell = this.#rows.cellOf(this.#headKey);
    if (cell.value === undefined) return noHead;
    if (cell.decoded !== undefined) return cell.decoded as Head;
    const [catalogId = 0, last = 0, count = 0] = cell.value.split(" ").map(Number);
    return (cell.decoded = { catalogId, last, count });
  }

  #save(head: Head): void {
    this.#rows.set(this.#headKey, `${head.catalogId} ${head.last} ${head.count}`, head);
    this.hasChanged = true;
  }

  #pieces(key: string, first: string): readonly string[] {
    const pieces = [first];
    while (pieces.at(-1)?.length === maxRowBytes) pieces.push(this.#rows.get(keyOfPiece(key, pieces.length)) ?? "");
    return pieces;
  }

  #decode(key: string, first: string): Timer {
    const text = this.#pieces(key, first).join("");
    // Only `write` writes these rows.
    const [command, input] = valueOfText(text.slice(text.indexOf(":") + 1)) as [string, unknown];
    return { at: Number.parseFloat(first), command, input };
  }

  #keyOf(id: number): string {
    return `${this.#prefix}t${digitsOf(id)}`;
  }

  #dueKeyOf(id: number, at: number): string {
    return `${this.#prefix}d${bytesOfTime(at)}${digitsOf(id)}`;
  }
}

function digitsOf(id: number): string {
  return id.toString(36).padStart(idDigits, "0");
}

function idIn(key: string): number {
  return Number.parseInt(key.slice(-idDigits), 36);
}

/** Only NaN has no bytes, and no time is that. */
function bytesOfTime(timeMs: number): string {
  return bytesOfValue(timeMs) ?? "";
}

function keyOfPiece(key: string, piece: number): string {
  return piece === 0 ? key : key + digitsOf(piece);
}
