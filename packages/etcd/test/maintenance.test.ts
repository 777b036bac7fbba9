import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import type { Context } from "../src/services/context.ts";
import { maintenanceMethods } from "../src/services/maintenance.ts";
import { callWith, newContext } from "./beside-replica.ts";

let context: Context;
beforeEach(() => void ({ context } = newContext()));
const call = callWith();

async function ask(name: string, request: object, asking = call): Promise<unknown> {
  const method = maintenanceMethods(context).find(({ path }) => path === `/etcdserverpb.Maintenance/${name}`);
  if (method?.kind !== "unary") throw new Error(`there is no method ${name}`);
  return JSON.parse([...(await method.callJson(request, asking))].join(""));
}

test("a store without data has a size, because etcdctl 3.6 divides by it", async () => {
  expect(await ask("Status", {})).toMatchObject({ dbSize: "1", dbSizeInUse: "1", storageVersion: "3.6.0" });
});

test.each([
  ["six", "etcdserver: wrong downgrade target version format"],
  ["3.4", "etcdserver: invalid downgrade target version"],
  ["3.50.0", "etcdserver: invalid downgrade target version"],
  ["3.5", "synod: a Synod cluster cannot be downgraded like an etcd cluster"],
  ["3.5.0", "synod: a Synod cluster cannot be downgraded like an etcd cluster"],
])("a downgrade to %s is refused", async (version, why) => {
  await expect(ask("Downgrade", { action: "VALIDATE", version })).rejects.toThrow(why);
  await expect(ask("Downgrade", { action: "ENABLE", version })).rejects.toThrow(why);
});

test("to cancel a downgrade succeeds as in etcd, although none is under way", async () => {
  expect(await ask("Downgrade", { action: "CANCEL" })).toMatchObject({ version: "3.6" });
});

test("a snapshot and a hash stop reading when their caller has gone", async () => {
  const gone = callWith(AbortSignal.abort());
  await expect(ask("Hash", {}, gone)).rejects.toThrow("timed out");
  const snapshot = maintenanceMethods(context).find(({ path }) => path.endsWith("/Snapshot"));
  if (snapshot?.kind !== "stream") throw new Error("there is no method Snapshot");
  await expect(
    snapshot.callBinary(
      async () => undefined,
      () => undefined,
      gone,
    ),
  ).rejects.toThrow("timed out");
});

test("a list of alarms has only those of the requested type, or all if it names none", async () => {
  const alarms = [
    { memberId: 1n, alarm: "NOSPACE" },
    { memberId: 2n, alarm: "CORRUPT" },
  ] as const;
  const views = vi.spyOn(context.cluster, "view").mockResolvedValue({ ...(await context.view()), alarms });
  onTestFinished(() => views.mockRestore());
  expect(await ask("Alarm", { alarm: "CORRUPT" })).toMatchObject({ alarms: [{ memberID: "2" }] });
  expect(await ask("Alarm", {})).toMatchObject({ alarms: [{ memberID: "1" }, { memberID: "2" }] });
});
