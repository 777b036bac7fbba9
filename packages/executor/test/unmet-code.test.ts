import { expect, test } from "vitest";
import { Successors } from "../src/dispatcher/successors.ts";
import { ReplicaRows } from "@synod/rows/internal";
import { MachineData } from "../src/batches/machine-data.ts";

test("a request for many machines that no node has comes to an end, and they are sought again later", () => {
  let nowMs = 0;
  const successors = new Successors({ node: 1, members: () => [], nowMs: () => nowMs, random: () => 0 });
  for (let count = 1; count <= 100; count++, nowMs += 100) {
    successors.find({ machine: `tenant-${count}`, version: 1 }, [], new MachineData(new ReplicaRows()));
    expect(successors.unmet).toHaveLength(count);
  }
  nowMs += 1000;
  expect(successors.unmet).toEqual([]);
});
