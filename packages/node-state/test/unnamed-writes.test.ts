import { unnamedWritesOf } from "@synod/replica/internal";
import { encodeTransaction, newStore, type Operation } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { StoreWithMachines } from "../src/store-with-machines.ts";

test("the state machine of a cluster names the keys of a deleted range, so that other long polls keep waiting", () => {
  const machine = new StoreWithMachines(newStore());
  const puts = ["a", "b", "c"].map((key): Operation => ({
    kind: "put",
    key: Buffer.from(key),
    value: Buffer.alloc(0),
  }));
  const deletion: Operation = { kind: "delete", key: Buffer.from("b"), end: Buffer.from("z") };
  for (const [index, success] of [puts, [deletion]].entries()) {
    const command = new ByteWriter();
    encodeTransaction(command, { compare: [], success, failure: [] });
    machine.apply(new ByteReader(command.view()), new ByteWriter(), index + 1);
  }
  expect([...(unnamedWritesOf(machine, 2) ?? [])]).toEqual(["b", "c"]);
});
