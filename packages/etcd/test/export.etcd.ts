/** A real etcd runs on what Synod has exported. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { downloadSnapshot, EtcdConnection, exportToEtcd } from "../src/index.ts";
import { RealEtcd } from "./real-etcd.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { etcdctl } from "./transcript.ts";
import { Store } from "../src/store.ts";

function put({ store }: SynodServer, key: string, value: string, lease = 0n) {
  const operation = { kind: "put", key: Buffer.from(key), value: Buffer.from(value), lease } as const;
  return store.transact({ compare: [], success: [operation], failure: [] });
}

test("etcd compacts a snapshot with one leaf more than a branch page holds, and changes roles with long names", async () => {
  await using synod = await startSynod();
  for (let each = 1; each <= 124; each++) await put(synod, `key${each}`, "x".repeat(3000));
  await put(synod, "small", "1");
  const roles = ["a", "b", "c"].map((letter) => letter.repeat(3000));
  for (const role of roles) await etcdctl(synod.endpoint, `role add ${role}`);
  const folder = mkdtempSync(join(tmpdir(), "synod-export-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  using connection = await EtcdConnection.open({ endpoints: [synod.endpoint] });
  await downloadSnapshot(connection, join(folder, "saved.db"));

  const etcd = await RealEtcd.start(join(folder, "saved.db"));
  const { header } = JSON.parse(await etcd.ctl("put key124 new -w json")) as { header: { revision: number } };
  expect(await etcd.ctl(`compact --physical ${header.revision}`)).toContain("compacted revision");
  expect(await etcd.ctl(`role delete ${roles[2]}`)).toContain("deleted");
  await etcd.kill();
  await etcd.run();
  expect(await etcd.ctl("get small")).toBe("small\n1");
  expect(await etcd.ctl("role list")).toBe(roles.slice(0, 2).join("\n"));
});

test("a running etcd gets keys, leases and users, and a second export changes nothing", async () => {
  await using synod = await startSynod();
  await synod.store.grantLease({ id: 77n, ttlSeconds: 3600 });
  await Promise.all(Array.from({ length: 300 }, (_, each) => put(synod, `${each}`, "v", each % 2 === 0 ? 77n : 0n)));
  await etcdctl(synod.endpoint, "user add u:secret");
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  const exported = await exportToEtcd(synod.store, connection);
  expect(exported).toEqual({ keys: 300, leases: 1, users: 1, withoutPassword: ["u"] });
  const before = await etcd.ctl('get "" --prefix -w json');
  expect(JSON.parse(before)).toMatchObject({ count: 300 });
  await exportToEtcd(synod.store, connection);
  expect(await etcd.ctl('get "" --prefix -w json')).toBe(before);
});

test("a second export writes a value that has become empty, and a key that has only got a lease", async () => {
  await using synod = await startSynod();
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await synod.store.grantLease({ id: 77n, ttlSeconds: 3600 });
  for (const key of ["emptied", "leased"]) await put(synod, key, "v");
  await exportToEtcd(synod.store, connection);
  await put(synod, "emptied", "");
  await put(synod, "leased", "v", 77n);
  await exportToEtcd(synod.store, connection);
  expect(await etcd.ctl("get emptied --print-value-only")).toBe("");
  expect(await etcd.ctl("lease timetolive 4d --keys")).toContain("attached keys([leased])");
});

test("a lease that is too long for etcd is exported with etcd's longest time", async () => {
  await using synod = await startSynod();
  await synod.store.grantLease({ id: 77n, ttlSeconds: 9e12 });
  await put(synod, "a", "v", 77n);
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await exportToEtcd(synod.store, connection);
  expect(await etcd.ctl("lease timetolive 4d")).toContain("granted with TTL(9000000000s)");
});

test("a value that etcd refuses ends the export, which names its key", async () => {
  await using synod = await startSynod();
  await put(synod, "a large one", "x".repeat(1536 * 1024));
  for (let each = 0; each < 30; each++) await put(synod, `b${each}`, "x".repeat(100_000));
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await expect(exportToEtcd(synod.store, connection)).rejects.toThrow('the value of "a large one" has 1572864 bytes');
});

test("the holder of a lock is its only holder in etcd, although its waiter has the lower key", async () => {
  await using synod = await startSynod();
  for (const id of [0x22n, 0x33n, 0x11n]) {
    await synod.store.grantLease({ id, ttlSeconds: 3600 });
    await put(synod, `lock/${id.toString(16)}`, "", id);
  }
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await exportToEtcd(synod.store, connection);
  const { kvs } = JSON.parse(await etcd.ctl("get lock/ --prefix -w json")) as { kvs: { create_revision: number }[] };
  expect(kvs.map(({ create_revision }) => create_revision)).toEqual([4, 2, 3]);
});

test("a lease that is shorter than the export keeps its keys", async () => {
  await using synod = await startSynod();
  await synod.store.grantLease({ id: 77n, ttlSeconds: 3600 });
  await put(synod, "a", "v", 77n);
  await etcdctl(synod.endpoint, "user add u:secret");
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  // The lease is short only for the export, so that it needs no renewals in Synod.
  const lease = await synod.store.lease(77n);
  using _ = vi.spyOn(Store.prototype, "lease").mockResolvedValue({ ...lease, ttlSeconds: 2 });
  const call = connection.call.bind(connection);
  vi.spyOn(connection, "call").mockImplementation(async (path, ...rest) => {
    if (path.endsWith("UserAdd")) {
      const [, later = ""] = (await etcd.ctl("lease grant 3")).split(" ");
      await expect.poll(() => etcd.ctl("lease list")).not.toContain(later);
    }
    return call(path, ...rest);
  });
  await exportToEtcd(synod.store, connection);
  expect(await etcd.ctl("get a")).toBe("a\nv");
});

test("a lock keeps its order when the holder's lease has ended in etcd between two exports", async () => {
  await using synod = await startSynod();
  for (const id of [3n, 1n, 2n]) {
    await synod.store.grantLease({ id, ttlSeconds: 3600 });
    await put(synod, `lock/${id}`, "", id);
  }
  await put(synod, "other/1", "", 1n);
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await exportToEtcd(synod.store, connection);
  await etcd.ctl("lease revoke 3");
  await exportToEtcd(synod.store, connection);
  const listed = await etcd.ctl("get a z --keys-only --sort-by CREATE");
  expect(listed.split(/\s+/)).toEqual(["other/1", "lock/3", "lock/1", "lock/2"]);

  const before = await etcd.ctl("get a z -w json");
  await exportToEtcd(synod.store, connection);
  expect(await etcd.ctl("get a z -w json")).toBe(before);
});

test("a role loses no permission, and another lease with the same id is refused", async () => {
  await using synod = await startSynod();
  const etcd = await RealEtcd.start();
  for (const [endpoint, x, y] of [
    [synod.endpoint, "read", "read"],
    [etcd.endpoint, "readwrite", "write"],
  ] as const) {
    await etcdctl(endpoint, "role add r");
    await etcdctl(endpoint, `role grant-permission r ${x} x`);
    await etcdctl(endpoint, `role grant-permission r ${y} y`);
  }
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await exportToEtcd(synod.store, connection);
  expect(await etcd.ctl("role get r")).toMatch(/Read:\s+x\s+y\s+KV Write:\s+x\s+y/);

  const [, id = ""] = (await etcd.ctl("lease grant 60")).split(" ");
  await synod.store.grantLease({ id: BigInt(`0x${id}`), ttlSeconds: 3600 });
  await expect(exportToEtcd(synod.store, connection)).rejects.toThrow("different leases with the id");
});

test("a key with a deadline gets a lease for its remaining time, also if it is exported again with less", async () => {
  await using synod = await startSynod();
  await synod.store.transact({ success: [{ kind: "put", key: "session", value: "1", ttlMs: 3_600_000 }] });
  const etcd = await RealEtcd.start();
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  expect(await exportToEtcd(synod.store, connection)).toMatchObject({ keys: 1 });
  const id = (await synod.store.range({ key: "session" })).records[0]?.lease ?? 0n;
  const { ttlSeconds } = await synod.store.lease(id);
  await vi.waitUntil(async () => (await synod.store.lease(id)).ttlSeconds < ttlSeconds, 10_000);
  expect(await exportToEtcd(synod.store, connection)).toMatchObject({ keys: 1 });
  expect(await etcd.ctl(`lease timetolive --keys ${id.toString(16)}`)).toMatch(/TTL\(3[56]\d\ds\).*\[session\]/);
});
