import { WriterHandle } from "@synod/actors/internal";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { blocksOf, CheckedImport, MemoryRows, noRows, RowsDamaged, type RowStore } from "../src/internal.ts";
import { SqliteRows } from "../src/sqlite/internal.ts";
import { commit, Model, numbered, rowsIn, rowsOf, sync } from "./model.ts";

/** Each call of the result opens the same rows again, as after a crash. */
function inFolder(open: (folder: string) => RowStore): () => RowStore {
  const folder = mkdtempSync(join(tmpdir(), "rows-"));
  let store: RowStore | undefined;
  onTestFinished(() => {
    store?.close();
    rmSync(folder, { recursive: true });
  });
  return () => {
    store?.close();
    return (store = open(folder));
  };
}

const kinds = {
  memory() {
    const store = new MemoryRows("rows");
    return () => (store.crash(), store);
  },
  SQLite: () => inFolder((folder) => new SqliteRows(folder)),
  "SQLite with a thread": () =>
    inFolder((folder) => new SqliteRows(folder, new WriterHandle("rows", () => () => undefined))),
};

function copyInto(store: RowStore, model: Model): CheckedImport {
  const source = new MemoryRows();
  source.commit([new Model().block(model.rows)]);
  const copy = new CheckedImport(store, model.position);
  for (const block of blocksOf(source.view(), [], model.position)) if (block.length > 0) copy.add(block);
  return copy;
}

describe.each(Object.entries(kinds))("rows in %s", (_, prepare) => {
  test("random writes, reads and ranges give what a plain map gives, also after restarts and imports", async () => {
    let seed = 117;
    const below = (end: number) => Math.floor(((seed = (seed * 48_271) % 0x7fff_ffff) / 0x7fff_ffff) * end);
    const text = (length: number) => Array.from({ length }, () => "\0a\x80\xfe"[below(4)]).join("");
    const anyKey = () => text(below(5));
    const anyValue = () =>
      [undefined, "", text(8), `\xff${text(3)}`, text(4).repeat(230 + below(20)), text(9).repeat(999)][below(6)];
    const open = prepare();
    const model = new Model();
    let store = open();
    expect([store.position, rowsOf(store)]).toEqual([noRows, []]);
    for (let round = 1; round <= 60; round++) {
      const newBlock = () => model.block(Array.from({ length: below(20) }, () => [anyKey(), anyValue()] as const));
      await commit(store, ...Array.from({ length: 1 + below(3) }, newBlock));
      if (round % 25 === 0) store = (await sync(store), open());
      if (round % 20 === 0) copyInto(store, model).complete();
      const view = store.view();
      const { sorted } = model;
      expect([store.position, view.position]).toEqual([model.position, model.position]);
      for (let read = 0; read < 10; read++) {
        const from = anyKey();
        const to = anyKey();
        const limit = below(30);
        const isReverse = below(2) === 0;
        const within = sorted.filter(([key]) => key >= from && key < to);
        expect(view.get(from)?.value).toBe(model.rows.get(from));
        expect(view.range(from, to, limit, isReverse).map(({ key, value }) => [key, value])).toEqual(
          (isReverse ? within.reverse() : within).slice(0, limit),
        );
      }
      view.close();
    }
    expect(rowsOf(store)).toEqual(model.sorted);
  });

  test("a view keeps its rows through commits and an import, and finish waits for a commit", async () => {
    const store = prepare()();
    const model = new Model();
    await commit(store, model.block([["a", "1"]]));
    const view = store.view();
    const outcomes: unknown[] = [];
    store.commit([model.block([["a", "2"]])], (failure) => outcomes.push(failure));
    store.finish();
    expect([outcomes, rowsOf(store)]).toEqual([[undefined], [["a", "2"]]]);
    model.block([["b", "3"]]);
    copyInto(store, model).complete();
    expect([view.position.number, rowsIn(view)]).toEqual([1, [["a", "1"]]]);
    view.close();
    view.close();
  });

  test("only a complete import replaces the rows, durably; a discarded store is empty", async () => {
    const open = prepare();
    const own = new Model();
    const other = new Model();
    let store = open();
    await commit(store, own.block([["own", "row"]]));
    await sync(store);
    other.block(numbered(300, (index) => String(index).repeat(2000)));
    copyInto(store, other).abandon();
    const short = new CheckedImport(store, other.position);
    short.add(new Model().block(numbered(1)));
    expect(() => short.complete()).toThrow(RowsDamaged);
    short.abandon();
    copyInto(store, other);
    store = open();
    expect(rowsOf(store)).toEqual([["own", "row"]]);

    store.commit([own.block([["late", "row"]])], () => expect(store.position).toEqual(own.position));
    copyInto(store, other).complete();
    store = open();
    expect([store.position, rowsOf(store)]).toEqual([other.position, other.sorted]);

    store.discard();
    store = open();
    expect([store.position, rowsOf(store)]).toEqual([noRows, []]);
    await commit(store, new Model().block([["new", "row"]]));
    expect(rowsOf(store)).toEqual([["new", "row"]]);
  });
});
