/**
 * The beginning of a snapshot whose state has rows. Usually it only says how far the node's own store must be. The rows themselves are
 * there if they are few, or if another node or a backup needs them.
 *
 *     0xfffffffc u32 | position | 0 u32 | the rest of the snapshot
 *     0xfffffffc u32 | position | 1 u32 | for each block: length u32 | block | 0 u32 | the rest of the snapshot
 */
import { ByteWriter, DecodeError } from "@synod/wire";
import { positionBytes, positionOf, writePosition } from "./block.ts";
import { noRows, type Position } from "./row-store.ts";

/** No other snapshot begins like this. */
const mark = 0xffff_fffc;
/** A block of a snapshot ends soon after 256 KiB, and the largest row has a few MiB. */
const maxBlockBytes = 16 * 1024 * 1024;

/** The bytes that give a `RowsStart`. */
export const rowsStartBytes = positionBytes + 8;

export interface RowsStart {
  readonly position: Position;
  /** Whether the snapshot has all rows. That is also true if there are none. */
  readonly hasRows: boolean;
}

/** The parts before the rest of the snapshot. An empty block gives an empty part, so that other work gets a turn. */
export function* rowParts(
  position: Position,
  blocks: Iterable<Uint8Array> | undefined,
): Generator<Uint8Array, undefined> {
  if (position.number === 0) return undefined;
  const writer = new ByteWriter(32);
  writer.u32(mark);
  writePosition(writer, position);
  writer.u32(Number(blocks !== undefined));
  yield writer.take();
  if (blocks === undefined) return undefined;
  for (const block of blocks) {
    if (block.length > 0) writer.bytes(block);
    yield writer.take();
  }
  writer.u32(0);
  yield writer.take();
  return undefined;
}

/** Takes a snapshot apart as its parts come, and holds at most one block. */
export class RowsReader {
  /** Undefined until enough parts have come. */
  start: RowsStart | undefined;
  /** Whether all blocks were read. */
  isDone = false;
  #held: Uint8Array = new Uint8Array(0);

  /** Returns the blocks that this part completes, and what it has of the rest of the snapshot. @throws DecodeError */
  take(part: Uint8Array): { readonly blocks: readonly Uint8Array[]; readonly rest: Uint8Array | undefined } {
    const blocks: Uint8Array[] = [];
    this.#held = joined(this.#held, part);
    if (this.start === undefined) this.#readStart();
    while (this.start !== undefined && !this.isDone && this.#held.length >= 4) {
      const length = this.#numberAt(0);
      if (length > maxBlockBytes) throw new DecodeError("block of rows", 0, `at most ${maxBlockBytes} bytes`);
      if (this.#held.length < 4 + length) break;
      const block = this.#cut(4 + length).subarray(4);
      if (length === 0) this.isDone = true;
      else blocks.push(block);
    }
    return { blocks, rest: this.isDone ? this.#cut(this.#held.length) : undefined };
  }

  #readStart(): void {
    if (this.#held.length < 4) return;
    if (this.#numberAt(0) !== mark) {
      this.start = { position: noRows, hasRows: true };
      this.isDone = true;
    } else if (this.#held.length >= rowsStartBytes) {
      const hasRows = this.#numberAt(positionBytes + 4) === 1;
      this.start = { position: positionOf(this.#cut(rowsStartBytes).subarray(4)), hasRows };
      this.isDone = !hasRows;
    }
  }

  #numberAt(offset: number): number {
    return new DataView(this.#held.buffer, this.#held.byteOffset).getUint32(offset, true);
  }

  #cut(count: number): Uint8Array {
    const first = this.#held.subarray(0, count);
    this.#held = this.#held.subarray(count);
    return first;
  }
}

export interface SplitRows extends RowsStart {
  /** Read these before `rest`, which skips those that are left. */
  readonly blocks: Iterable<Uint8Array>;
  readonly rest: Iterable<Uint8Array>;
}

/** Separates the rows of a snapshot from its rest. It and both lists throw DecodeError. */
export function splitRows(snapshot: Iterable<Uint8Array>): SplitRows {
  const parts = snapshot[Symbol.iterator]();
  const reader = new RowsReader();
  const waiting: Uint8Array[] = [];
  let firstOfRest: Uint8Array | undefined;
  const readPart = (): void => {
    const part = parts.next();
    if (part.done === true) throw new DecodeError("rows", 0, "a complete snapshot");
    const taken = reader.take(part.value);
    waiting.push(...taken.blocks);
    firstOfRest = taken.rest;
  };
  function* blocks(): Generator<Uint8Array, undefined> {
    for (yield* waiting.splice(0); !reader.isDone; yield* waiting.splice(0)) readPart();
    return undefined;
  }
  function* rest(): Generator<Uint8Array, undefined> {
    for (; !reader.isDone; waiting.length = 0) readPart();
    if (firstOfRest !== undefined && firstOfRest.length > 0) yield firstOfRest;
    yield* { [Symbol.iterator]: () => parts };
    return undefined;
  }
  while (reader.start === undefined) readPart();
  return { ...reader.start, blocks: blocks(), rest: rest() };
}

/** @throws DecodeError if the snapshot relies on the store of its node, so that it is no backup */
export function requireRows({ hasRows }: RowsStart): void {
  if (!hasRows) throw new DecodeError("rows", 0, "a snapshot with its rows");
}

/** Passes the rows of a snapshot on, block by block, and changes its rest. @throws DecodeError, also like `requireRows` */
export function* withChangedRest(
  snapshot: Iterable<Uint8Array>,
  change: (rest: Iterable<Uint8Array>) => Iterable<Uint8Array>,
): Generator<Uint8Array, undefined> {
  const split = splitRows(snapshot);
  requireRows(split);
  yield* rowParts(split.position, split.blocks);
  yield* change(split.rest);
  return undefined;
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
