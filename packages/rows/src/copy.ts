/** Copies all rows from one store to another, block by block, and checks them at both ends. */
import { BlockWriter, readWrites, RowSum, sizeOfRow } from "./block.ts";
import { isSamePosition, RowsDamaged } from "./row-store.ts";
import type { Position, Row, RowImport, RowStore, RowView } from "./row-store.ts";

const blockBytes = 256 * 1024;
const rowsAtOnce = 500;
/** Above every key. */
export const endOfKeys = "\xff";

/**
 * The rows at a position, in blocks that each name it. Empty arrays come in between, so that other work gets a turn.
 *
 * @param later the blocks from about the view's position to that one; writing a block again changes nothing
 * @throws RowsDamaged, StorageError
 */
export function* blocksOf(
  view: RowView,
  later: readonly Uint8Array[],
  position: Position,
): Generator<Uint8Array, undefined> {
  const changed = new Map<string, Row | undefined>();
  for (const block of later) {
    readWrites(block, (key, row) => void changed.set(key, row));
    yield new Uint8Array(0);
  }
  const writer = new BlockWriter();
  const sum = new RowSum();
  for (const { key, value, checksum } of rowsOf(view, changed)) {
    writer.set(key, value, checksum);
    sum.add(checksum, sizeOfRow(key.length, value.length));
    if (writer.sizeBytes >= blockBytes) yield writer.take(position);
  }
  requireSum(sum, position);
  yield writer.take(position);
  return undefined;
}

function* rowsOf(view: RowView, changed: ReadonlyMap<string, Row | undefined>): Generator<Row, undefined> {
  for (let from: string | undefined = ""; from !== undefined;) {
    const rows = view.range(from, endOfKeys, rowsAtOnce, false);
    for (const row of rows) if (!changed.has(row.key)) yield row;
    const last: Row | undefined = rows.at(-1);
    from = last && `${last.key}\0`;
  }
  for (const row of changed.values()) if (row !== undefined) yield row;
  return undefined;
}

/** An import that lets only complete and undamaged rows replace those of a store. */
export class CheckedImport {
  readonly position: Position;
  readonly #target: RowImport;
  readonly #sum = new RowSum();

  constructor(store: RowStore, position: Position) {
    this.position = position;
    this.#target = store.beginImport();
  }

  /** @throws RowsDamaged, DecodeError, StorageError */
  add(block: Uint8Array): void {
    this.#sum.addBlock(block);
    this.#target.add(block);
  }

  /** @throws RowsDamaged unless it has all rows */
  requireAll(): void {
    requireSum(this.#sum, this.position);
  }

  /** @throws RowsDamaged, StorageError */
  complete(): void {
    this.requireAll();
    this.#target.complete(this.position);
  }

  abandon(): void {
    this.#target.abandon();
  }
}

function requireSum(sum: RowSum, position: Position): void {
  if (!isSamePosition(sum.at(position.number), position))
    throw new RowsDamaged(`the rows after block ${position.number} do not have their checksum`);
}
