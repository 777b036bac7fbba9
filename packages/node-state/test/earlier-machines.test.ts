import { encodeSetQuota, newSecondStore, newStore } from "@synod/store/internal";
import { readValue } from "@synod/values/internal";
import { ByteReader, type ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { Journals } from "../src/migrations/journals/journals.ts";
import { convertKind } from "../src/migrations/kinds.ts";
import { encodeSectionCommand, encodeSectionQuery } from "../src/sections/calls.ts";
import { StoreWithMachines } from "../src/store-with-machines.ts";
import { activate, apply, call, checksumOfReplay, earlierLog, job, lots, time } from "./earlier-log.ts";

const withCode = { wallClock: () => 0, earlierCode: () => lots };
const convert = (command: ByteWriter): void => command.u8(convertKind);
const bytesOf = (machine: StoreWithMachines): Buffer => Buffer.concat([...machine.snapshot()]);

function replayed(log = earlierLog(true)): StoreWithMachines {
  const machine = new StoreWithMachines(newStore(), withCode);
  for (const write of log) apply(machine, write);
  return machine;
}

function restored(parts: Iterable<Uint8Array>): StoreWithMachines {
  const machine = new StoreWithMachines(newStore());
  machine.restore(parts);
  return machine;
}

// The code of these commits has computed the checksums.
test.for([
  { commit: "80e01a96", store: newSecondStore, hasBackup: false, checksum: 4181105660 },
  { commit: "bcf65937", store: newStore, hasBackup: true, checksum: 3435050268 },
])("a log of $commit gives the same replies and snapshots as it did", ({ store, hasBackup, checksum }) => {
  expect(checksumOfReplay(new StoreWithMachines(store(), withCode), hasBackup)).toBe(checksum);
});

test("the conversion needs no code, keeps the sections, and is the same after a restart", () => {
  const machine = replayed();
  const restarted = restored([...machine.snapshot()]);
  const recordsOf = ({ marks, revoked, backup, nowMs }: StoreWithMachines) => ({ marks, revoked, backup, nowMs });
  const before = structuredClone(recordsOf(machine));
  expect([before.marks.length, before.revoked.size, before.backup.epochs.length]).toEqual([22, 23, 7]);
  for (const each of [machine, restarted]) apply(each, convert);
  expect(bytesOf(restarted)).toEqual(bytesOf(machine));
  const again = restored([bytesOf(machine)]);
  expect(recordsOf(again)).toEqual(before);
  expect([...(again.machines?.names ?? [])]).toEqual(["synod/queues", "synod/schedules", "lots"]);
  expect(restarted.migrations).toBe(1);
});

test("a machine keeps its version, and the inputs of its timers become values", () => {
  const adopt = vi.spyOn(Journals.prototype, "adopt");
  const empty = ["synod/queues", "synod/schedules"].map((name) => activate(name, 0, 1));
  const machine = replayed([...empty, activate("lots", 0, 2), time(5000), call("lots", "open", 3)].values());
  apply(machine, convert);
  const timers = { last: 1, byId: new Map([[1, { at: expect.any(Number), command: "close", input: 3 }]]) };
  expect(adopt.mock.calls).toEqual([["lots", 2, [expect.objectContaining({ byId: expect.any(Map) }), timers], 5000]]);
  adopt.mockRestore();
});

test("converted machines count for the quota, and keep room to grow unless an operator has set it", () => {
  const large = { ...lots, version: 1, previous: undefined, initial: () => ["x".repeat(2 ** 21)] };
  const machine = new StoreWithMachines(newStore(), { ...withCode, earlierCode: () => large });
  const wish = (isSet: boolean) => (command: ByteWriter) => encodeSetQuota(command, 2 ** 20, isSet);
  for (const write of [wish(false), activate("lots", 0, 1), convert]) apply(machine, write);
  const sizeBytes = machine.machines?.sizeBytes ?? 0;
  expect(sizeBytes).toBeGreaterThan(2 ** 21);
  for (const each of [machine, restored([bytesOf(machine)])]) {
    expect(each.store.revisions?.quota).toMatchObject({ machineBytes: sizeBytes, sizeBytes: 2 * sizeBytes });
    apply(each, wish(true));
    expect(each.machineQuotaBytes).toBe(2 ** 20);
  }
});

test("a snapshot that began before the conversion has the earlier state", () => {
  const machine = replayed();
  const before = bytesOf(machine);
  const parts = machine.snapshot();
  const input = { revision: 999, atMs: 999, compacted: 999 };
  apply(machine, (command) => encodeSectionCommand(command, { section: "synod/revision-times", name: "mark", input }));
  expect(Buffer.concat([...parts])).toEqual(before);
});

test("only a command, timer or activation of a user's machine asks for its code", () => {
  const snapshot = [
    bytesOf(replayed([activate("synod/queues", 0, 1), activate("lots", 0, 1), call("lots", "open", 3)].values())),
  ];
  const without = restored(snapshot);
  apply(without, call("synod/queues", "add", { ...job, queue: "mails", id: "1" }));
  apply(without, time(0));
  for (const write of [call("lots", "open", 4), time(9000), activate("lots", 1, 2)])
    expect(() => apply(restored(snapshot), write)).toThrow(/lots cannot run: the log of an earlier release/);
});

test("after the conversion, the calls of an earlier client are refused", () => {
  const machine = replayed();
  apply(machine, convert);
  const before = bytesOf(machine);
  for (const write of [call("lots", "open", 4), activate("other", 0, 1)])
    expect(() => apply(machine, write)).toThrow("the client of an earlier release");
  expect(bytesOf(machine)).toEqual(before);
});

test("a section answers before and after the conversion, and refuses unknown names", () => {
  const machine = replayed();
  const ask = (name: string): unknown => {
    const reader = { apply: (query: ByteReader, reply: ByteWriter) => machine.query(query, reply), snapshot: () => [] };
    const write = (query: ByteWriter) => encodeSectionQuery(query, { section: "synod/peers", name, input: "one" });
    return readValue(new ByteReader(apply(reader, write)));
  };
  const names = ask("names");
  expect(names).toEqual(
    new Map([
      [200, "schedule 1"],
      [201, "schedule 2"],
    ]),
  );
  apply(machine, convert);
  expect(ask("names")).toEqual(names);
  expect(() => ask("constructor")).toThrow("constructor is not among the queries of the section synod/peers");
});
