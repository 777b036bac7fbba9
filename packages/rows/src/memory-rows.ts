/** Rows in memory: for the simulator, the browser, tests, and clusters without a folder. */
import { positionOf, readWrites } from "./block.ts";
import { noRows, type Position, type Row, type RowImport, type RowStore, type RowView } from "./row-store.ts";
import { newSortedMap, type SortedMap } from "./sorted-map.ts";

interface Contents {
  readonly rows: SortedMap<Row>;
  position: Position;
}

export class MemoryRows implements RowStore {
  readonly place: string | undefined;
  #contents = empty();
  #synced: Contents | undefined;

  /** @param place names rows that outlive their replica, as those of the simulator do */
  constructor(place?: string) {
    this.place = place;
  }

  get position(): Position {
    return this.#contents.position;
  }

  view(): RowView {
    const { rows, position } = copyOf(this.#contents);
    return {
      position,
      get: (key) => rows.get(key),
      range(from, to, limit, isReverse) {
        const found: Row[] = [];
        for (const [key, row] of isReverse ? rows.entriesReversed(to, undefined, true) : rows.entries(from)) {
          if (key < from || key >= to || found.length >= limit) break;
          found.push(row);
        }
        return found;
      },
      close: () => undefined,
    };
  }

  commit(blocks: readonly Uint8Array[], done?: (failure?: Error) => void): void {
    for (const block of blocks) write(this.#contents, block);
    done?.();
  }

  sync(done: (failure?: Error) => void): void {
    // The copy keeps old rows alive, and only a crash needs it.
    if (this.place !== undefined) this.#synced = copyOf(this.#contents);
    done();
  }

  /** Loses the commits since the last sync. */
  crash(): void {
    this.#contents = copyOf(this.#synced ?? empty());
  }

  finish(): void {}

  beginImport(): RowImport {
    const next = empty();
    return {
      add: (block) => write(next, block),
      complete: (position) => {
        this.#contents = { rows: next.rows, position };
        this.sync(() => undefined);
      },
      abandon: () => undefined,
    };
  }

  discard(): void {
    this.#contents = empty();
    this.#synced = undefined;
  }

  close(): void {}
}

function empty(): Contents {
  return { rows: newSortedMap(), position: noRows };
}

function copyOf({ rows, position }: Contents): Contents {
  return { rows: rows.clone(), position };
}

function write(contents: Contents, block: Uint8Array): void {
  const { rows } = contents;
  readWrites(block, (key, row) => void (row === undefined ? rows.delete(key) : rows.set(key, row)));
  contents.position = positionOf(block);
}
