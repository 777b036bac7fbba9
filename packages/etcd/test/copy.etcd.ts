/**
 * Copies between clusters and etcds. The cluster plays both parts here, as it speaks etcd's protocol itself.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { downloadSnapshot, EtcdConnection, EtcdUnreachable, exportToEtcd, importFromEtcd } from "../src/index.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { etcdctl } from "./transcript.ts";

let server: SynodServer;
let folder = "";
beforeAll(async () => {
  server = await startSynod();
  folder = mkdtempSync(join(tmpdir(), "synod-copy-"));
});
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await server[Symbol.asyncDispose]();
});

const all = { key: Uint8Array.of(0), end: Uint8Array.of(0) };

test("a store is restored from a snapshot with its leases and users, and copying it again changes nothing", async () => {
  const { store, endpoint } = server;
  const keys = Array.from({ length: 300 }, (_, index) => Buffer.from([255, index >> 8, index & 255]));
  await store.grantLease({ id: 77n, ttlSeconds: 3600 });
  await Promise.all(
    keys.map((key, index) => {
      const put = { kind: "put", key, value: Buffer.alloc(index, index), lease: index % 2 === 0 ? 77n : 0n } as const;
      return store.transact({ compare: [], success: [put], failure: [] });
    }),
  );
  for (const words of [
    "role add r",
    "role grant-permission r readwrite a z",
    "user add u:secret",
    "user grant-role u r",
  ]) {
    await etcdctl(endpoint, words);
  }
  const before = await store.range(all);

  const path = join(folder, "snapshot.db");
  using etcd = await EtcdConnection.open({ endpoints: ["127.0.0.1:1", endpoint] });
  await downloadSnapshot(etcd, path);
  expect(await etcdctl(endpoint, `snapshot status ${path} -w json`)).toContain(`"revision":${before.revision}`);
  await store.revokeLease(77n);
  for (const words of ["user delete u", "role delete r"]) await etcdctl(endpoint, words);
  expect((await store.range(all)).count).toBe(150);

  const options = { keys: 300, leases: 1, users: 1, revision: before.revision };
  expect(await importFromEtcd(path, store)).toEqual(options);
  const after = await store.range(all);
  const contentOf = ({ records }: typeof after) => records.map(({ key, value, lease }) => [key, value, lease]);
  expect(contentOf(after)).toEqual(contentOf(before));
  expect(await etcdctl(endpoint, "user get u --detail")).toContain("[a, z)");

  await importFromEtcd(path, store);
  expect(await exportToEtcd(store, etcd)).toMatchObject({ keys: 300, leases: 1, withoutPassword: [] });
  const { revision } = await store.range(all);
  expect(revision).toBe(after.revision);
});

test("the error for an etcd that does not answer contains the reason", async () => {
  const open = EtcdConnection.open({ endpoints: ["127.0.0.1:1"] });
  await expect(open).rejects.toThrow(EtcdUnreachable);
  await expect(open).rejects.toThrow("127.0.0.1:1: connect ECONNREFUSED");
});
