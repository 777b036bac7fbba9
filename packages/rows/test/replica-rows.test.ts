import { DecodeError } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { MemoryRows, noRows, ReplicaRows, rowParts, RowsDamaged, splitRows } from "../src/internal.ts";
import { Model, numbered, rowsOf } from "./model.ts";

/** A store whose commits and syncs end only when the test says so. */
class SlowRows extends MemoryRows {
  readonly calls: (() => void)[] = [];

  override commit(blocks: readonly Uint8Array[], done?: (failure?: Error) => void) {
    this.calls.push(() => super.commit(blocks, done));
  }

  override sync(done: (failure?: Error) => void) {
    this.calls.push(() => super.sync(done));
  }

  override finish() {
    this.calls.shift()?.();
  }
}

test("blocks wait for one commit, and a snapshot waits until a crash would leave them", () => {
  const store = new SlowRows("disk");
  const rows = new ReplicaRows(store, { commitMs: 100 });
  const model = new Model();
  rows.add(model.block([["a", "1"]]));
  rows.commitIfDue(0);
  rows.commitIfDue(99);
  expect(store.calls).toHaveLength(0);
  rows.commitIfDue(100);
  rows.add(model.block([["b", "2"]]));
  const synced = vi.fn();
  rows.sync(synced);
  while (synced.mock.calls.length === 0 && store.calls.length === 1) store.finish();
  store.crash();
  expect(synced).toHaveBeenCalledOnce();
  expect(rowsOf(store)).toEqual(model.sorted);
});

test("a replica waits for a disk that does not keep up", () => {
  const store = new SlowRows("disk");
  const rows = new ReplicaRows(store, { commitBytes: 100 });
  const model = new Model();
  for (let block = 0; block < 100; block++) {
    rows.add(model.block([["a", "x".repeat(100)]]));
    rows.commitIfDue();
  }
  expect(rows.isBehind).toBe(true);
  expect(store.position.number).toBeGreaterThan(85);
});

test("after a restart, a replica skips the blocks that its store has, unless they are of another log", () => {
  const store = new MemoryRows("disk");
  const model = new Model();
  const blocks = [model.block([["a", "1"]]), model.block([["a", "2"]])];
  store.commit(blocks);
  const rows = new ReplicaRows(store, { commitMs: 0 });
  const ahead = blocks.map((block) => (rows.add(block), rows.commitIfDue(), rows.isAhead));
  expect(ahead).toEqual([true, false]);
  expect(rowsOf(store)).toEqual([["a", "2"]]);

  const other = new Model();
  const foreign = new ReplicaRows(store);
  foreign.add(other.block([["b", "1"]]));
  expect(() => foreign.add(other.block([["b", "2"]]))).toThrow(RowsDamaged);
  expect(store.position).toEqual(noRows);
});

test.each([1, 1000, 1e7])("a snapshot in parts of %i bytes gives the rows of its moment, and the rest", (size) => {
  const rows = new ReplicaRows(new MemoryRows("disk"), { commitMs: 0 });
  const model = new Model();
  rows.add(model.block(numbered(20, () => "x".repeat(size === 1 ? 1 : 30_000))));
  rows.commitIfDue();
  rows.add(model.block([...numbered(2), ["key 000007", undefined]]));
  const { position, sorted } = model;
  const copy = rows.copy();
  rows.add(model.block([["later", "row"]]));
  rows.commitIfDue();
  const whole = Buffer.concat([...rowParts(position, copy.blocks), Buffer.from("the rest")]);
  const parts = Array.from({ length: Math.ceil(whole.length / size) }, (_, at) =>
    whole.subarray(at * size, (at + 1) * size),
  );

  const split = splitRows(parts);
  const target = new ReplicaRows();
  const imported = target.beginImport(split.position);
  for (const block of split.blocks) imported.add(block);
  target.restored(imported);
  expect(target.position).toEqual(position);
  expect(rowsOf(target.store)).toEqual(sorted);
  expect(Buffer.concat([...split.rest]).toString()).toBe("the rest");
  expect(() => [...splitRows([whole.subarray(0, 100)]).blocks]).toThrow(DecodeError);
});

test("a snapshot may only name its rows, or have none", () => {
  const position = { number: 7, checksum: 8, sizeBytes: 9 };
  const rest = Buffer.from("the rest");
  expect(splitRows([...rowParts(position, undefined), rest])).toMatchObject({ position, hasRows: false });
  const plain = splitRows([...rowParts(noRows, []), rest]);
  expect(plain).toMatchObject({ position: noRows, hasRows: true });
  expect(Buffer.concat([...plain.rest])).toEqual(rest);
});

test("a copy has the blocks that come between a failed commit and the end of the replica", () => {
  const store = new MemoryRows("rows");
  store.commit = (_, done) => done?.(new Error("the disk is full"));
  const rows = new ReplicaRows(store, { commitMs: 0 });
  const failures: string[] = [];
  rows.onFailure = ({ message }) => failures.push(message);
  const model = new Model();
  for (const key of ["a", "b"]) {
    rows.add(model.block([[key, "1"]]));
    rows.commitIfDue();
  }
  const copy = new MemoryRows();
  copy.commit([...rows.copy().blocks].filter(({ length }) => length > 0));
  expect([failures, rowsOf(copy)]).toEqual([["the disk is full"], model.sorted]);
});
