import { encodeClaim, encodePart, readItems } from "@synod/executor/internal";
import { builtInQueues, queues } from "@synod/jobs/internal";
import { Replica } from "@synod/replica";
import { rowParts } from "@synod/rows/internal";
import { newStore, storeMachine } from "@synod/store/internal";
import { ByteReader } from "@synod/wire";
import { expect, test } from "vitest";
import { oneExecutor } from "../../executor/test/one-executor.ts";
import { withoutMachines } from "../src/backup.ts";
import type { Journals } from "../src/migrations/journals/journals.ts";
import { convertKind } from "../src/migrations/kinds.ts";
import { StoreWithMachines } from "../src/store-with-machines.ts";
import { activate, apply, call, job } from "./earlier-log.ts";

const strip =
  (machine: StoreWithMachines, rows: Iterable<Uint8Array> = []) =>
  () =>
    withoutMachines([...rows, ...new Replica({ machine, node: 1 }).snapshot()], storeMachine, [builtInQueues]);

test("a backup for another protocol may have an empty queue, but no job and no machine of the user", () => {
  const machine = new StoreWithMachines(newStore());
  apply(machine, (command) => command.u8(convertKind));
  const timers = { last: 3, byId: new Map() };
  (machine.machines as Journals).adopt(queues.name, 1, [{ byName: new Map(), jobs: 0, sizeBytes: 0 }, timers], 0);
  expect(strip(machine)).not.toThrow();
  (machine.machines as Journals).adopt("lots", 1, [{}, timers], 0);
  expect(strip(machine)).toThrow("the state of lots");

  const earlier = new StoreWithMachines(newStore());
  apply(earlier, activate(queues.name, 0, 1));
  expect(strip(earlier)).not.toThrow();
  apply(earlier, call(queues.name, "add", { ...job, queue: "mails", id: "1" }));
  expect(strip(earlier)).toThrow("the state of synod/queues");
});

test("a job in a table is not dropped either, but the options of an empty queue are", () => {
  const machine = new StoreWithMachines(newStore());
  const { turn, request } = oneExecutor(queues, [builtInQueues]);
  apply(machine, (command) => command.u8(convertKind));
  apply(machine, (command) => encodeClaim(command, 0, 1));
  const blocks: Uint8Array[] = [];
  const stripAfter = (name: string, input: object) => {
    const { batch: bytes } = turn([request(name, { queue: "mails", ...input })]);
    for (const { kind, body } of readItems(new ByteReader(bytes))) if (kind === "rows") blocks.push(body);
    apply(machine, (command) => encodePart(command, { epoch: 1, number: blocks.length, isLast: true, bytes }));
    return strip(machine, rowParts(machine.rows.position, blocks));
  };
  expect(stripAfter("configure", { attempts: 1 })).not.toThrow();
  expect(stripAfter("add", { id: "1", data: "x" })).toThrow("the state of synod/queues");
  expect(stripAfter("remove", { id: "1" })).not.toThrow();
});
