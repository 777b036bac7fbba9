/** Moves from a real etcd to Synod. What etcd answers is what Synod must answer afterwards. */
import { internalsOf } from "@synod/client/internal";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { once } from "node:events";
import { createConnection, createServer, type AddressInfo, type Socket } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { downloadSnapshot, EtcdConnection, importFromEtcd, type EtcdAddress } from "../src/index.ts";
import { followEtcd } from "../src/internal.ts";
import { RealEtcd } from "./real-etcd.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { etcdctl } from "./transcript.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const all = { key: base64("\0"), range_end: base64("\0") };

interface Server {
  readonly endpoint: string;
}

/** Calls the JSON gateway. The header of the answer is reduced to the revision. */
async function post({ endpoint }: Server, path: string, request: object): Promise<Record<string, unknown>> {
  const answer = await fetch(`http://${endpoint}/v3/${path}`, { method: "POST", body: JSON.stringify(request) });
  const { header, ...rest } = (await answer.json()) as { header?: { revision?: string } };
  return { revision: header?.revision, ...rest };
}

const put = (server: Server, key: string, value: string, lease = "0") =>
  post(server, "kv/put", { key: base64(key), value: base64(value), lease });
const remove = (server: Server, key: string) => post(server, "kv/deleterange", { key: base64(key) });
const stateOf = (server: Server, revision = 0) => post(server, "kv/range", { ...all, revision });

async function start(): Promise<{ etcd: RealEtcd; synod: SynodServer }> {
  const synod = await startSynod();
  onTestFinished(async () => synod[Symbol.asyncDispose]());
  return { etcd: await RealEtcd.start(), synod };
}

let downloads = 0;
async function download(etcd: RealEtcd): Promise<string> {
  const path = join(etcd.folder, `${downloads++}.db`);
  using connection = await EtcdConnection.open({ endpoints: [etcd.endpoint] });
  await downloadSnapshot(connection, path);
  return path;
}

function follow(address: EtcdAddress, { store }: SynodServer) {
  const stopping = new AbortController();
  const seen = { notices: "", behind: undefined as number | undefined };
  const ended = followEtcd(address, store, {
    signal: stopping.signal,
    onNotice: (text) => (seen.notices += `${text}\n`),
    onProgress: (progress) => (seen.behind = progress.phase === "following" ? progress.behind : undefined),
  });
  const stop = () => (stopping.abort(), ended);
  return { seen, ended, stop };
}

test("revisions, history, leases and users are those of etcd, and a watch resumes", async () => {
  const { etcd, synod } = await start();
  await post(etcd, "lease/grant", { ID: "-7", TTL: 600 });
  for (let each = 0; each < 40; each++) {
    await put(etcd, `key${each % 7}`, `${each}`, each % 3 === 0 ? "-7" : "0");
    if (each % 5 === 4) await remove(etcd, `key${(each + 3) % 7}`);
  }
  await put(etcd, "k".repeat(5000), "long");
  await etcd.ctl("compact --physical 20");
  for (const words of ["role add r", "role grant-permission r read a z", "user add u:secret", "user grant-role u r"]) {
    await etcd.ctl(words);
  }
  await importFromEtcd(await download(etcd), synod.store);

  for (const revision of [0, 20, 33]) expect(await stateOf(synod, revision)).toEqual(await stateOf(etcd, revision));
  const commands = ["get key1 --rev 19", "lease list", "user get u --detail", "watch key --prefix --rev 19"];
  for (const words of commands) expect(await etcdctl(synod.endpoint, words)).toBe(await etcd.ctl(words));
  const watched = async ({ endpoint }: Server) =>
    (await etcdctl(endpoint, "watch key --prefix --rev 30 --prev-kv", [], 60)).split("\n").slice(0, 60);
  expect(await watched(synod)).toEqual(await watched(etcd));
  expect(await put(synod, "next", "1")).toEqual(await put(etcd, "next", "1"));
});

test("the folder of a killed etcd is refused until etcd has applied its log", async () => {
  const { etcd, synod } = await start();
  await put(etcd, "early", "1");
  await etcd.kill("SIGTERM");
  await etcd.run(etcd.endpoint, "--backend-batch-interval=1h");
  await put(etcd, "late", "1");
  const acknowledged = await stateOf(etcd);
  await etcd.kill();
  await expect(importFromEtcd(etcd.database, synod.store)).rejects.toThrow("has writes that the database lacks");
  expect(await stateOf(synod)).toEqual({ revision: "1" });

  await etcd.run();
  await etcd.kill("SIGTERM");
  await importFromEtcd(etcd.database, synod.store);
  expect(await stateOf(synod)).toEqual(acknowledged);

  const wal = join(etcd.database, "../../wal");
  const file = join(wal, readdirSync(wal).find((name) => name.endsWith(".wal")) ?? "");
  const bytes = readFileSync(file);
  bytes.write("lost", bytes.indexOf("late"));
  writeFileSync(file, bytes);
  await expect(importFromEtcd(etcd.database, synod.store)).rejects.toThrow("torn or damaged");
});

test("a folder is refused only if a request in its log would change its database", async () => {
  const { etcd, synod } = await start();
  const key = base64("key");
  const missing = base64("missing");
  const putIf = (compare: object) => post(etcd, "kv/txn", { compare: [compare], success: [{ request_put: { key } }] });
  await post(etcd, "lease/grant", { ID: "7", TTL: 600 });
  await put(etcd, "leased", "1", "7");
  await put(etcd, "key", "1");
  await etcd.ctl("role add early");
  await post(etcd, "lease/grant", { ID: "8", TTL: 600 });
  await post(etcd, "lease/grant", { ID: "9", TTL: 600 });
  await post(etcd, "lease/revoke", { ID: "9" });
  await put(etcd, "key", "of no lease", "5");
  await remove(etcd, "missing");
  await putIf({ key, target: "MOD", mod_revision: 2 });
  await putIf({ key: missing, target: "VALUE", result: "NOT_EQUAL", value: key });
  await etcd.ctl("role list");
  await etcd.kill("SIGTERM");
  expect(await importFromEtcd(etcd.database, synod.store)).toMatchObject({ keys: 2, leases: 2 });

  const data = join(etcd.folder, "data");
  const saved = join(etcd.folder, "saved");
  cpSync(data, saved, { recursive: true });
  for (const write of [
    () => putIf({ key, target: "MOD", mod_revision: 3 }),
    () => post(etcd, "kv/deleterange", all),
    () => post(etcd, "lease/grant", { ID: "10", TTL: 600 }),
    () => post(etcd, "lease/revoke", { ID: "7" }).then(() => post(etcd, "lease/grant", { ID: "7", TTL: 600 })),
    () => etcd.ctl("role add late"),
  ]) {
    cpSync(saved, data, { recursive: true });
    await etcd.run();
    await write();
    await etcd.kill();
    // The database as if etcd had not committed since its start.
    cpSync(join(saved, "member/snap/db"), etcd.database);
    await expect(importFromEtcd(etcd.database, synod.store), String(write)).rejects.toThrow("has writes that");
  }
});

test.each(["a new store", "a store with data"])(
  "in %s, the waiter of a lock gets it after the holder",
  async (kind) => {
    const { etcd, synod } = await start();
    if (kind === "a store with data") await put(synod, "own", "1");
    const lock = (server: Server, lease: string) => post(server, "lock/lock", { name: base64("lock"), lease });
    // The key of the holder comes after that of the waiter, so only the order of creation tells them apart.
    for (const ID of ["2", "1"]) await post(etcd, "lease/grant", { ID, TTL: 600 });
    const { key } = await lock(etcd, "2");
    await put(etcd, "lock/1", "", "1");
    await importFromEtcd(await download(etcd), synod.store);

    const waiting = lock(synod, "1");
    expect(await lock(synod, "2")).toMatchObject({ key });
    const { revision } = await post(synod, "lock/unlock", { key });
    expect(await waiting).toEqual({ revision, key: base64("lock/1") });
  },
);

test("an interrupted import continues with a newer snapshot", async () => {
  const { etcd, synod } = await start();
  for (let each = 0; each < 30; each++) await put(etcd, `key${each % 20}`, `${each}`.repeat(50_000));
  const stop = new AbortController();
  const first = importFromEtcd(await download(etcd), synod.store, () => stop.abort(), { signal: stop.signal });
  await expect(first).rejects.toThrow("cancelled");
  await remove(etcd, "key1");
  await importFromEtcd(await download(etcd), synod.store);
  expect(await stateOf(synod)).toEqual(await stateOf(etcd));
});

test("following copies changes, deletions and leases, also across a restart of etcd", async () => {
  const { etcd, synod } = await start();
  await put(etcd, "before", "1");
  const { seen, stop } = follow({ endpoints: [etcd.endpoint] }, synod);
  await expect.poll(() => seen.behind).toBe(0);

  for (const ID of ["1", "2", "3"]) await post(etcd, "lease/grant", { ID, TTL: 600 });
  for (const lease of ["1", "2"]) await put(etcd, `leased${lease}`, "1", lease);
  await remove(etcd, "before");
  await expect.poll(() => synod.store.leases()).toHaveLength(3);
  await post(etcd, "lease/revoke", { ID: "2" });
  await expect.poll(() => synod.store.leases()).toHaveLength(2);

  await etcd.kill();
  await expect.poll(() => seen.notices).toContain("lost etcd");
  await etcd.run();
  // The watch that catches up may get these in fragments.
  for (let each = 0; each < 3; each++) await put(etcd, `large${each}`, "x".repeat(1_000_000));
  await expect.poll(() => seen.notices).toContain("connected to etcd again");
  const { revision } = await put(etcd, "last", "1");
  expect(await stop()).toEqual({ revision: Number(revision), behind: 0 });
  expect(await stateOf(synod)).toEqual(await stateOf(etcd));
  expect(await stateOf(synod, 4)).toEqual(await stateOf(etcd, 4));
  expect((await synod.store.lease(1n, { keys: true })).keys).toHaveLength(1);
});

test("following gets the last write from another endpoint if its own goes silent at the switch-over", async () => {
  const { etcd, synod } = await start();
  const sockets: Socket[] = [];
  const relay = createServer((socket) => {
    const onward = createConnection(Number(etcd.endpoint.split(":").at(-1)), "127.0.0.1");
    sockets.push(socket, onward);
    for (const each of sockets) each.on("error", () => undefined);
    socket.pipe(onward).pipe(socket);
  }).listen(0, "127.0.0.1");
  onTestFinished(() => {
    relay.close();
    for (const each of sockets) each.destroy();
  });
  await once(relay, "listening");
  const endpoints = [`127.0.0.1:${(relay.address() as AddressInfo).port}`, etcd.endpoint];
  const { seen, stop } = follow({ endpoints }, synod);
  await expect.poll(() => seen.behind, { timeout: 30_000 }).toBe(0);
  for (const each of sockets) each.unpipe();
  await put(etcd, "last", "write");
  expect(await stop()).toEqual({ revision: 2, behind: 0 });
});

test("following copies the changes that arrive during a slow write together", async () => {
  const { etcd, synod } = await start();
  const { seen, stop } = follow({ endpoints: [etcd.endpoint] }, synod);
  await expect.poll(() => seen.behind).toBe(0);
  const internals = internalsOf(synod.store) ?? expect.unreachable();
  const importChanges = internals.importChanges.bind(internals);
  const writes = vi.spyOn(internals, "importChanges").mockImplementationOnce(async (...given) => {
    for (let each = 0; each < 100; each++) await put(etcd, `key${each}`, "1");
    return importChanges(...given);
  });
  await put(etcd, "first", "1");
  await expect.poll(() => stateOf(synod)).toMatchObject({ revision: "102" });
  await stop();
  expect(writes.mock.calls.length).toBeLessThan(10);
});

test("following keeps a lease alive for as long as etcd has it", async () => {
  const { etcd, synod } = await start();
  await post(etcd, "lease/grant", { ID: "1", TTL: 3 });
  await put(etcd, "leased", "1", "1");
  const { stop } = follow({ endpoints: [etcd.endpoint] }, synod);
  await expect.poll(() => synod.store.leases()).toContain(1n);
  // This lease measures the time.
  await synod.store.grantLease({ id: 9n, ttlSeconds: 5 });
  const renewed = async () => (await post(etcd, "lease/keepalive", { ID: "1" }), synod.store.leases());
  await expect.poll(renewed).toEqual([1n]);
  await expect.poll(() => synod.store.leases()).toEqual([]);
  await stop();
  expect(await stateOf(synod)).toEqual(await stateOf(etcd));
});

test("following takes a new snapshot if etcd has compacted changes that it has missed", async () => {
  const { etcd, synod } = await start();
  for (const key of ["a", "b"]) await put(etcd, key, "1");
  const { seen, stop } = follow({ endpoints: [etcd.endpoint] }, synod);
  await expect.poll(() => seen.behind).toBe(0);
  await etcd.unreachable(async (moved) => {
    await remove(moved, "a");
    await put(moved, "b", "2");
    await post(moved, "kv/compaction", { revision: 5, physical: true });
  });
  await expect.poll(() => seen.notices).toContain('deleting 1 keys that it no longer has: "a"');
  await put(etcd, "c", "1");
  expect(await stop()).toEqual({ revision: 6, behind: 0 });
  expect(await stateOf(synod)).toEqual(await stateOf(etcd));
});

test("following logs in again after a restart, and the copy needs a login", async () => {
  const { etcd, synod } = await start();
  for (const words of ["user add root:secret", "auth enable"]) await etcd.ctl(words);
  const { seen, stop } = follow({ endpoints: [etcd.endpoint], user: { name: "root", password: "secret" } }, synod);
  await expect.poll(() => seen.behind).toBe(0);
  await etcd.kill();
  await etcd.run();
  await etcd.ctl("--user root:secret put a 1");
  await expect.poll(() => etcdctl(synod.endpoint, "--user root:secret get a")).toBe("a\n1");
  await stop();
  expect(await etcdctl(synod.endpoint, "get a")).toContain("user name is empty");
});

test("following ends if etcd has lost changes that were copied", async () => {
  const { etcd, synod } = await start();
  await put(etcd, "a", "1");
  const { seen, ended } = follow({ endpoints: [etcd.endpoint] }, synod);
  await expect.poll(() => seen.behind).toBe(0);
  const refused = expect(ended).rejects.toThrow("was restored from a backup");
  await etcd.kill();
  rmSync(join(etcd.folder, "data"), { recursive: true });
  await etcd.run();
  await refused;
});

test("following ends if a restored etcd has reached the same revision with other changes", async () => {
  const { etcd, synod } = await start();
  await put(etcd, "a", "1");
  const { seen, ended } = follow({ endpoints: [etcd.endpoint] }, synod);
  await expect.poll(() => seen.behind).toBe(0);
  await put(etcd, "lost", "1");
  await expect.poll(() => stateOf(synod)).toMatchObject({ count: "2" });
  const refused = expect(ended).rejects.toThrow("its revision 3 is not the one that was copied");
  await etcd.kill();
  rmSync(join(etcd.folder, "data"), { recursive: true });
  await etcd.unreachable(async (moved) => {
    for (const key of ["a", "new", "newer"]) await put(moved, key, "1");
  });
  await refused;
});
