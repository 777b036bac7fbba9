/**
 * An ordered map of bytes, which is all that a replica knows about machines. Keys and values are byte strings, with one character
 * for each byte, so that `<` compares keys as the bytes do.
 */

export interface Row {
  readonly key: string;
  readonly value: string;
  /** See `checksumOfRow`. */
  readonly checksum: number;
}

/** Names the rows after a block. The sums tell equal rows from others without reading them. */
export interface Position {
  /** The number of blocks so far. */
  readonly number: number;
  /** The sum of the checksums of all rows, modulo 2^32. */
  readonly checksum: number;
  /** The sum of `sizeOfRow`. */
  readonly sizeBytes: number;
}

export const noRows: Position = { number: 0, checksum: 0, sizeBytes: 0 };

export function isSamePosition(one: Position, other: Position): boolean {
  return one.number === other.number && one.checksum === other.checksum && one.sizeBytes === other.sizeBytes;
}

/** The stored rows are not those that were committed. The other nodes have the right ones. */
export class RowsDamaged extends Error {
  override readonly name = "RowsDamaged";
}

/** The rows of one commit. Later commits do not change them, so close it soon. Its reads throw RowsDamaged, or a StorageError. */
export interface RowView {
  readonly position: Position;
  get(key: string): Row | undefined;
  /** The first rows from `from` on and before `to`; or the last ones, beginning with the last. Large rows may end the list earlier. */
  range(from: string, to: string, limit: number, isReverse: boolean): readonly Row[];
  /** May be called again. */
  close(): void;
}

export interface RowSource {
  view(): RowView;
}

/** Rows that will replace all present ones. Until then, a crash leaves the present ones. */
export interface RowImport {
  /** Adds the rows of a block, whose keys are all new. @throws StorageError */
  add(block: Uint8Array): void;
  /** Replaces the rows, durably. A commit or sync that is under way never calls back. @throws StorageError */
  complete(position: Position): void;
  abandon(): void;
}

export interface RowStore extends RowSource {
  /** Where an executor finds the rows; undefined if they are only in this thread's memory, and end with it. */
  readonly place: string | undefined;
  /** That of the last commit that has called back. A view may be newer. */
  readonly position: Position;
  /** Gets damage that the store has found by itself, between calls. */
  onDamage?: ((damage: RowsDamaged) => void) | undefined;
  /**
   * Stores the writes of the next blocks together with the position of the last one, all or nothing. Until a sync, a crash may lose the
   * last commits. At most one commit or sync is under way.
   *
   * @param done may be called at once; gets RowsDamaged or a StorageError, after which the store can only be discarded or closed
   */
  commit(blocks: readonly Uint8Array[], done: (failure?: Error) => void): void;
  /** Makes all commits durable. */
  sync(done: (failure?: Error) => void): void;
  /** Blocks the thread until the commit or sync under way has called back, if it can. */
  finish(): void;
  beginImport(): RowImport;
  /** Closes it, and sets its rows aside, so that it is empty when it is opened again. */
  discard(): void;
  close(): void;
}
