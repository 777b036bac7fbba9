import {
  BlockWriter,
  checksumOfRow,
  endOfKeys,
  RowSum,
  sizeOfRow,
  type RowStore,
  type RowView,
} from "../src/internal.ts";

const bytesOf = (text: string) => Buffer.from(text, "latin1");

/** Plain rows, and the blocks that lead to them. */
export class Model {
  readonly rows = new Map<string, string>();
  readonly #sum = new RowSum();
  #number = 0;

  get position() {
    return this.#sum.at(this.#number);
  }

  get sorted() {
    return [...this.rows].sort(([one], [other]) => (one < other ? -1 : 1));
  }

  block(writes: Iterable<readonly [string, string | undefined]>): Uint8Array {
    const writer = new BlockWriter();
    for (const [key, value] of new Map(writes)) {
      const old = this.rows.get(key);
      if (old !== undefined)
        this.#sum.add(checksumOfRow(bytesOf(key), bytesOf(old)), sizeOfRow(key.length, old.length), -1);
      if (value === undefined) {
        writer.delete(key);
        this.rows.delete(key);
      } else {
        this.#sum.add(writer.set(key, value), sizeOfRow(key.length, value.length));
        this.rows.set(key, value);
      }
    }
    this.#number += 1;
    return writer.take(this.position);
  }
}

export function rowsIn(view: RowView): [string, string][] {
  const all: [string, string][] = [];
  for (let from = ""; ; from = `${all.at(-1)?.[0]}\0`) {
    const rows = view.range(from, endOfKeys, 100, false);
    if (rows.length === 0) return all;
    for (const { key, value } of rows) all.push([key, value]);
  }
}

export function rowsOf(store: Pick<RowStore, "view">): [string, string][] {
  const view = store.view();
  try {
    return rowsIn(view);
  } finally {
    view.close();
  }
}

export function commit(store: RowStore, ...blocks: Uint8Array[]): Promise<void> {
  return new Promise((resolve, reject) => store.commit(blocks, (failure) => (failure ? reject(failure) : resolve())));
}

export function sync(store: RowStore): Promise<void> {
  return new Promise((resolve, reject) => store.sync((failure) => (failure ? reject(failure) : resolve())));
}

export const numbered = (count: number, valueOf = (index: number) => `value ${index}`) =>
  Array.from({ length: count }, (_, index) => [`key ${String(index).padStart(6, "0")}`, valueOf(index)] as const);
