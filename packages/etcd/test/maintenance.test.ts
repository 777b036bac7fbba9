import { expect, onTestFinished, test, vi } from "vitest";
import { CloseSignal } from "../src/close-signal.ts";
import { Access } from "../src/auth/access.ts";
import type { Call } from "../src/server/method.ts";
import { Backing } from "../src/services/backing.ts";
import { maintenanceMethods } from "../src/services/maintenance.ts";
import type { EtcdStore } from "../src/store.ts";

const store = {
  range: async () => ({ revision: 7, records: [], more: false, count: 0 }),
  async *changes() {},
  leases: async () => [],
} as unknown as EtcdStore;
const view = async () => ({ leader: 1n, term: 1, index: 1, appliedIndex: 1, storedBytes: 0 });
const backing = new Backing(store, { clusterId: 7n, memberId: 1n, view }, new Access(store));
const call: Call = {
  header: () => undefined,
  timeoutMs: undefined,
  signal: new AbortController().signal,
  peer: { certificate: undefined, commonName: undefined },
};

async function ask(name: string, request: object, asking = call): Promise<unknown> {
  const method = maintenanceMethods(backing).find(({ path }) => path === `/etcdserverpb.Maintenance/${name}`);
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
  const reads = vi.spyOn(store, "range");
  onTestFinished(() => reads.mockRestore());
  const signal = new CloseSignal();
  await ask("Hash", {}, { ...call, signal });
  const snapshot = maintenanceMethods(backing).find(({ path }) => path.endsWith("/Snapshot"));
  if (snapshot?.kind !== "stream") throw new Error("there is no method Snapshot");
  const readsOfKeys = () => reads.mock.calls.filter(([{ limit }]) => limit !== undefined);
  await snapshot.callBinary(
    async () => undefined,
    () => undefined,
    { ...call, signal },
  );
  const areAborted = () => readsOfKeys().map(([, options]) => options?.signal?.aborted);
  expect(areAborted()).toEqual([false, false]);
  signal.abort();
  expect(areAborted()).toEqual([true, true]);
});

test("a list of alarms has only those of the requested type, or all if it names none", async () => {
  const alarms = [
    { memberId: 1n, alarm: "NOSPACE" },
    { memberId: 2n, alarm: "CORRUPT" },
  ] as const;
  const views = vi.spyOn(backing.cluster, "view").mockResolvedValue({ ...(await view()), alarms });
  onTestFinished(() => views.mockRestore());
  expect(await ask("Alarm", { alarm: "CORRUPT" })).toMatchObject({ alarms: [{ memberID: "2" }] });
  expect(await ask("Alarm", {})).toMatchObject({ alarms: [{ memberID: "1" }, { memberID: "2" }] });
});
