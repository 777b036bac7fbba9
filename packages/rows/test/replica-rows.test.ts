import { expect, test } from "vitest";
import { MemoryRows, ReplicaRows } from "../src/internal.ts";
import { Model, rowsOf } from "./model.ts";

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
