/** Imports of snapshots whose histories are written by hand, in the format of etcd. */
import { internalsOf } from "@synod/client/internal";
import { Cluster } from "@synod/cluster";
import { freePorts } from "@synod/transports/network";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { EtcdConnection, EtcdUnreachable, importFromEtcd, NoBoltFile, type EtcdStore } from "../src/internal.ts";
import { Access } from "../src/auth/access.ts";
import { addUser } from "../src/auth/accounts.ts";
import { importSnapshot } from "../src/copy/import-from-etcd.ts";
import { Importer } from "../src/copy/importer.ts";
import { KeyValue } from "../src/messages/kv.ts";
import { encode } from "../src/protobuf/encode.ts";
import { boltFile, entriesOf } from "../src/snapshot/bolt-writer.ts";
import { withChecksum } from "../src/snapshot/checksum.ts";
import { numberBytes, StoredLease, writeRevision } from "../src/snapshot/schema.ts";
import { storeOf } from "../src/store.ts";

let folder = "";
beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), "synod-import-test-"))));
afterAll(() => rmSync(folder, { recursive: true }));

/** A put, or without a value a deletion. */
type Change = readonly [revision: number, key: string, value?: string, lease?: bigint];

let files = 0;
function fileOf(bytes: Uint8Array): string {
  const path = join(folder, `${files++}.db`);
  writeFileSync(path, bytes);
  return path;
}

function revisionKey(revision: number, change = 0): Buffer<ArrayBuffer> {
  const key = Buffer.alloc(17);
  writeRevision(key, 0, revision, change);
  return key;
}

/** The snapshot of an etcd with this history. Its leases last a minute. */
async function snapshotOf(
  history: readonly Change[],
  { compacted = 0, leases = [] as readonly bigint[], bumped = 0 } = {},
): Promise<string> {
  const existing = new Map<string, { create_revision: number; version: number }>();
  const lastCompacted = new Map(history.filter(([at]) => at <= compacted).map(([at, key]) => [key, at]));
  const entries = history.flatMap(([revision, key, value, lease = 0n], index) => {
    const { create_revision, version } = existing.get(key) ?? { create_revision: revision, version: 0 };
    if (value === undefined) existing.delete(key);
    else existing.set(key, { create_revision, version: version + 1 });
    if (revision <= compacted && (value === undefined || lastCompacted.get(key) !== revision)) return [];
    const put = value !== undefined && {
      ...existing.get(key),
      mod_revision: revision,
      value: Buffer.from(value),
      lease,
    };
    const place = Buffer.concat([revisionKey(revision, index), Buffer.from(put ? "" : "t")]);
    return [[place, encode(KeyValue, { key: Buffer.from(key), ...put })] as const];
  });
  if (bumped > 0) entries.push([revisionKey(bumped), Buffer.alloc(0)]);
  const buckets = new Map([
    ["key", entriesOf(entries)],
    ["lease", entriesOf(leases.map((ID) => [numberBytes(ID), encode(StoredLease, { ID, TTL: 60 })]))],
    ["meta", entriesOf(compacted === 0 ? [] : [[Buffer.from("scheduledCompactRev"), revisionKey(compacted)]])],
  ]);
  return fileOf(Buffer.concat([...withChecksum(await boltFile(buckets)).parts]));
}

async function newStore(quota: { readonly quotaBytes?: number } = {}): Promise<EtcdStore> {
  const cluster = await Cluster.start({ nodes: 1, placement: "cluster", onNotice: () => undefined, ...quota });
  const client = cluster.client();
  onTestFinished(() => {
    client.close();
    return cluster.close();
  });
  return client;
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** The revision of the store, and each key as "KEY=VALUE CREATED MODIFIED VERSION". */
async function stateOf(store: EtcdStore, at?: number): Promise<readonly (number | string)[]> {
  const state: (number | string)[] = [];
  for await (const { revision, records } of internalsOf(store).pages({
    key: Uint8Array.of(0),
    end: Uint8Array.of(0),
    revision: at,
  })) {
    if (state.length === 0) state.push(at ?? revision);
    for (const { key, value, createRevision, modRevision, version } of records) {
      state.push(`${text(key)}=${text(value.subarray(0, 10))} ${createRevision} ${modRevision} ${version}`);
    }
  }
  return state;
}

function put(store: EtcdStore, key: string, value: string, lease = 0n) {
  const operation = { kind: "put", key: Buffer.from(key), value: Buffer.from(value), lease } as const;
  return store.transact({ compare: [], success: [operation], failure: [] });
}

/** Imports a snapshot, and resolves with the notices. */
async function imported(store: EtcdStore, path: string): Promise<string> {
  const notices: string[] = [];
  await importFromEtcd(path, store, undefined, { onNotice: (notice) => notices.push(notice) });
  return notices.join("\n");
}

/** Imports only the first batch of a snapshot. */
async function interrupt(store: EtcdStore, path: string): Promise<void> {
  const stop = new AbortController();
  await expect(importFromEtcd(path, store, () => stop.abort(), { signal: stop.signal })).rejects.toThrow("cancelled");
}

const history: readonly Change[] = [
  [2, "b", "1"],
  [3, "a", "1"],
  [4, "b", "2"],
  [5, "c", "1"],
  [6, "c"],
];

test("an import does not continue behind changes that the store has lost", async () => {
  const store = await newStore();
  const internals = internalsOf(store);
  if (internals === undefined) throw new Error("expected the client of a cluster");
  using importer = new Importer(store);
  const path = await snapshotOf(history);
  await importer.copySnapshot(
    () => open(path),
    () => undefined,
  );
  const earlier = await internals.status();
  await importer.write([], 7);
  vi.spyOn(internals, "status").mockResolvedValueOnce(earlier);
  await expect(importer.write([], 8)).rejects.toThrow("has lost copied changes");
  expect((await internals.status()).imported?.through).toBe(7);
});

describe("a new store", () => {
  test("gets the revisions, versions and history of etcd, and a newer snapshot continues", async () => {
    const store = await newStore();
    const path = await snapshotOf(history, { compacted: 3 });
    expect(await importFromEtcd(path, store)).toEqual({ keys: 2, leases: 0, users: 0, revision: 6 });
    expect(await stateOf(store)).toEqual([6, "a=1 3 3 1", "b=2 2 4 2"]);
    expect(await stateOf(store, 3)).toEqual([3, "a=1 3 3 1", "b=1 2 2 1"]);
    await expect(stateOf(store, 2)).rejects.toMatchObject({ reason: "compacted" });

    expect(await imported(store, path)).toBe("");
    expect(await imported(store, await snapshotOf([...history, [7, "a"], [8, "d", "1"]], { compacted: 3 }))).toBe("");
    expect(await stateOf(store)).toEqual([8, "b=2 2 4 2", "d=1 8 8 1"]);
  });

  test("loses the keys whose deletion a newer snapshot has compacted", async () => {
    const store = await newStore();
    await imported(store, await snapshotOf(history));
    const newer = await snapshotOf([...history, [7, "a"], [8, "d", "1"]], { compacted: 2 ** 33 });
    expect(await imported(store, newer)).toContain('deleting 1 keys that it no longer has: "a"');
    expect(await stateOf(store)).toEqual([2 ** 33, "b=2 2 4 2", "d=1 8 8 1"]);
  });

  test("keeps a key that etcd has changed in the revision that it has compacted to", async () => {
    const store = await newStore();
    await imported(store, await snapshotOf(history));
    expect(await imported(store, await snapshotOf([...history, [7, "d", "1"], [8, "a", "2"]], { compacted: 8 }))).toBe(
      "",
    );
    expect(await stateOf(store)).toEqual([8, "a=2 3 8 2", "b=2 2 4 2", "d=1 7 7 1"]);
  });

  test("is not changed by an import during which another one advances", async () => {
    const store = await newStore();
    const path = await snapshotOf(history);
    await imported(store, path);
    const download = async () => {
      await imported(store, await snapshotOf([...history, [7, "a"]]));
      return open(path);
    };
    await expect(importSnapshot(download, store, () => undefined)).rejects.toThrow("another import runs");
    expect(await stateOf(store)).toEqual([7, "b=2 2 4 2"]);
  });

  test("reports other writes that a gap in the history hides, and later names the delayed keys that etcd has deleted", async () => {
    const store = await newStore();
    const first: readonly Change[] = [[2, "b", "1"]];
    await imported(store, await snapshotOf(first));
    for (const value of ["1", "2"]) await put(store, "b2", value);
    await store.transact({ compare: [], success: [{ kind: "delete", key: Buffer.from("b2") }], failure: [] });
    const second: readonly Change[] = [...first, [3, "a", "1"], [9, "c", "1"]];
    expect(await imported(store, await snapshotOf(second, { compacted: 9 }))).toContain("other writes");

    for (const value of ["2", "3"]) await put(store, "b2", value);
    await store.transact({ compare: [], success: [{ kind: "delete", key: Buffer.from("b2") }], failure: [] });
    const third: readonly Change[] = [...second, [10, "ghost", "1"]];
    await imported(store, await snapshotOf(third, { compacted: 9 }));
    const notices = await imported(store, await snapshotOf([...third, [11, "ghost"]], { compacted: 12 }));
    expect(notices).toContain('may have written them: "ghost"');
    expect(await stateOf(store)).toContain("ghost=1 10 13 1");
  });

  test("gets leases with negative ids, and a short one for a key whose lease has ended", async () => {
    const store = await newStore();
    const changes: readonly Change[] = [
      [2, "negative", "1", -5n],
      [3, "orphan", "1", 8n],
      [4, "gone", "1", 9n],
      [5, "gone"],
    ];
    await imported(store, await snapshotOf(changes, { leases: [-5n] }));
    const leases = await Promise.all([2n ** 64n - 5n, 8n].map((id) => store.lease(id, { keys: true })));
    expect(leases.map(({ ttlSeconds, keys }) => [ttlSeconds, ...keys.map(text)])).toEqual([
      [60, "negative"],
      [5, "orphan"],
    ]);
    expect(await store.leases()).toHaveLength(2);
  });

  test("gets each change once, however often the import is interrupted within a large revision", async () => {
    const store = await newStore();
    const large = ["a", "b", "c", "d"].map((key): Change => [3, key, "x".repeat(700_000)]);
    const path = await snapshotOf([[2, "first", "1"], ...large, [4, "last", "1"]]);
    for (let attempts = 0; attempts < 3; attempts++) await interrupt(store, path);
    expect(await imported(store, path)).toBe("");
    const copies = large.map(([, key]) => `${key}=xxxxxxxxxx 3 3 1`);
    expect(await stateOf(store)).toEqual([4, ...copies, "first=1 2 2 1", "last=1 4 4 1"]);
    const seen: string[] = [];
    for await (const { revision, changes } of store.changes({ key: Buffer.of(0), end: Buffer.of(0), from: 3 })) {
      seen.push(...changes.map(({ record }) => text(record.key)));
      if (revision === 4) break;
    }
    expect(seen).toEqual(["a", "b", "c", "d", "last"]);
  });
});

describe("a store with data", () => {
  test("goes above both revisions, keeps its own keys and the order of creation, and says so", async () => {
    const store = await newStore();
    await put(store, "c", "own");
    await put(store, "a", "own");
    expect(await imported(store, await snapshotOf(history))).toContain("each revision is 3 higher than in etcd");
    expect(await stateOf(store)).toEqual([9, "a=1 6 6 1", "b=2 5 7 2", "c=own 2 2 1"]);

    const newer = await snapshotOf([...history, [7, "a"]], { compacted: 7 });
    expect(await imported(store, newer)).toContain(
      'remain in the cluster, because other clients may have written them: "a"',
    );
    expect(await stateOf(store)).toEqual([10, "a=1 6 6 1", "b=2 5 7 2", "c=own 2 2 1"]);
  });

  test("does not take another etcd for the one of the last import", async () => {
    const store = await newStore();
    await imported(store, await snapshotOf([[2, "a", "first"]]));
    await imported(store, await snapshotOf([[2, "b", "second"]]));
    const notices = await imported(store, await snapshotOf([[50, "c", "third"]], { compacted: 50 }));
    expect(notices).toContain(
      '1 keys of the last import remain in the cluster, although this etcd does not have them: "b"',
    );
    expect(await stateOf(store)).toEqual([54, "a=first 2 2 1", "b=second 4 4 1", "c=third 54 54 1"]);
  });

  test("gets the values of another etcd that has the same keys and revisions", async () => {
    const store = await newStore();
    for (const value of ["first", "second"]) await imported(store, await snapshotOf([[2, "a", value]]));
    expect(await stateOf(store)).toEqual([4, "a=second 4 4 1"]);
  });

  test("keeps its own history, although etcd is compacted", async () => {
    const store = await newStore();
    for (const value of ["1", "2"]) await put(store, "own", value);
    await imported(store, await snapshotOf(history, { compacted: 6 }));
    expect(await stateOf(store, 2)).toEqual([2, "own=1 2 2 1"]);
  });

  test("keeps its users and roles, and names those that differ from etcd's", async () => {
    const store = await newStore();
    const access = new Access(storeOf(store));
    onTestFinished(() => access.close());
    await access.change((accounts) => addUser(accounts, "bob", undefined));
    expect(await imported(store, await snapshotOf(history))).toMatch(
      /keeps its own version of 1 accounts.*: user "bob"/,
    );
  });

  test("gets everything again if an imported key has changed", async () => {
    const store = await newStore();
    const path = await snapshotOf(history);
    await imported(store, path);
    await put(store, "a", "changed");
    expect(await imported(store, path)).toContain("everything is copied again");
    expect(await stateOf(store)).toEqual([13, "a=1 10 10 1", "b=2 9 11 2"]);
  });

  test("refuses a different lease with the id of one of its own, and accepts the same lease", async () => {
    const store = await newStore();
    await store.grantLease({ id: 255n, ttlSeconds: 60 });
    await put(store, "own", "1", 255n);
    const other = await snapshotOf([[2, "other", "1", 255n]], { leases: [255n] });
    await expect(imported(store, other)).rejects.toThrow("different leases with the id ff");
    expect(await stateOf(store)).toEqual([2, "own=1 2 2 1"]);
    await store.grantLease({ id: 254n, ttlSeconds: 600 });
    const shorter = await snapshotOf([], { leases: [254n] });
    await expect(imported(store, shorter)).rejects.toThrow("different leases with the id fe");
    await imported(store, await snapshotOf([[2, "own", "2", 255n]], { leases: [255n] }));
    expect((await store.lease(255n, { keys: true })).keys.map(text)).toEqual(["own"]);
  });
});

describe("a repeated import", () => {
  test("revokes the lease of a copied key if it has ended in etcd, and no other lease", async () => {
    const store = await newStore();
    const puts = [7n, 8n].map((lease): Change => [2, `${lease}`, "1", lease]);
    await imported(store, await snapshotOf(puts, { leases: [7n, 8n] }));
    await store.grantLease({ id: 9n, ttlSeconds: 60 });
    await imported(store, await snapshotOf([...puts, [3, "7"], [3, "8"]], { leases: [8n] }));
    expect(new Set(await store.leases())).toEqual(new Set([8n, 9n]));
    expect(await stateOf(store)).toEqual([3]);
  });

  test("keeps a lease that has ended in etcd while a client of the store has a key on it", async () => {
    const store = await newStore();
    const leased: Change = [2, "leased", "1", 7n];
    await imported(store, await snapshotOf([leased], { leases: [7n] }));
    await put(store, "own", "1", 7n);
    await imported(store, await snapshotOf([leased, [3, "leased"]]));
    expect((await stateOf(store)).slice(1)).toEqual(["own=1 3 3 1"]);
  });

  test("says that an older snapshot is copied again, even if its keys have not changed", async () => {
    const store = await newStore();
    await imported(store, await snapshotOf([...history, [7, "d", "1"]]));
    expect(await imported(store, await snapshotOf(history))).toContain("everything is copied again");
  });

  test("names no key of the store if all that etcd has compacted was copied", async () => {
    const store = await newStore();
    const path = await snapshotOf(history, { compacted: 6 });
    await imported(store, path);
    await put(store, "own", "1");
    expect(await imported(store, path)).toBe("");
  });

  test("ends if another import has begun between two of its batches", async () => {
    const store = await newStore();
    const internals = internalsOf(store) ?? expect.unreachable();
    const write = internals.importChanges.bind(internals);
    vi.spyOn(internals, "importChanges").mockImplementation(async (batch, options) => {
      if (batch.through === 3) await write({ source: "another", changes: [], through: 0 });
      return write(batch, options);
    });
    const path = await snapshotOf([
      [2, "a", "x".repeat(300_000)],
      [3, "b", "1"],
    ]);
    await expect(imported(store, path)).rejects.toThrow("another import runs");
  });

  test("copies a key again whose lease ends after the keys were compared", async () => {
    const store = await newStore();
    const path = await snapshotOf([[2, "leased", "1", 7n]], { leases: [7n] });
    await imported(store, path);
    const grant = store.grantLease.bind(store);
    vi.spyOn(store, "grantLease").mockImplementationOnce(async (...request) => {
      await store.revokeLease(7n);
      return grant(...request);
    });
    const notices = await imported(store, path);
    expect(await stateOf(store)).toEqual([5, "leased=1 5 5 1"]);
    expect(notices).toContain("everything is copied again");
  });

  const large = ["a", "b"].map((key): Change => [2, key, "x".repeat(700_000)]);

  test("deletes a key of a first revision that was copied in part", async () => {
    const store = await newStore();
    await interrupt(store, await snapshotOf(large));
    expect(await imported(store, await snapshotOf([...large, [3, "a"]]))).toBe("");
    expect(await stateOf(store)).toEqual([3, "b=xxxxxxxxxx 2 2 1"]);
  });

  test("names a key of a revision that was copied in part, if etcd has compacted its deletion", async () => {
    const store = await newStore();
    await interrupt(store, await snapshotOf(large));
    const newer = await snapshotOf([...large, [3, "a"]], { compacted: 3 });
    expect(await imported(store, newer)).toContain('may have written them: "a"');
  });

  test.each([0, 5])(
    "names a deleted key that only an earlier import has copied, compacted to %i",
    async (compacted) => {
      const store = await newStore();
      const first: readonly Change[] = [
        [2, "a", "x".repeat(300_000)],
        [3, "b", "1"],
        [4, "c", "1"],
      ];
      const path = await snapshotOf(first);
      await imported(store, path);
      await put(store, "b", "changed");
      await interrupt(store, path);
      const newer = await snapshotOf([...first, [5, "c"]], { compacted });
      expect(await imported(store, newer)).toContain('may have written them: "c"');
    },
  );
});

test("a damaged file changes nothing, and neither does a database without etcd's log", async () => {
  const store = await newStore();
  const bytes = readFileSync(await snapshotOf([[2, "balance", "amount=1000"]]));
  const database = bytes.subarray(0, -32);
  const changed = (from: Buffer, at: number, byte: number): Uint8Array => Uint8Array.from(from).fill(byte, at, at + 1);
  const damages = [
    [changed(bytes, bytes.indexOf("1000"), 0x39), "its SHA-256 does not match"],
    [bytes.subarray(0, -1), "damaged or cut short"],
    [database.subarray(0, -4096), "damaged or cut short"],
    // The length of the key.
    [changed(database, database.indexOf("balance") - 1, 0x7f), "damaged or cut short"],
    [Buffer.from("no snapshot"), "does not begin like an etcd database"],
  ] as const;
  for (const [damaged, reason] of damages) {
    const importing = imported(store, fileOf(damaged));
    await expect(importing).rejects.toThrow(NoBoltFile);
    await expect(importing).rejects.toThrow(reason);
  }
  await expect(imported(store, folder)).rejects.toThrow("name its file member/snap/db");
  await expect(imported(store, fileOf(database))).rejects.toThrow("etcd's log is not in");
  expect(await stateOf(store)).toEqual([1]);
});

test("an etcd that was restored with --bump-revision is imported with its raised revision", async () => {
  const store = await newStore();
  const restored = { compacted: 1006, bumped: 1006 };
  await expect(imported(store, await snapshotOf(history, { bumped: 1006 }))).rejects.toThrow("damaged");
  await imported(store, await snapshotOf(history, restored));
  expect(await stateOf(store)).toEqual([1006, "a=1 3 3 1", "b=2 2 4 2"]);
  await imported(store, await snapshotOf([...history, [1007, "a", "2"]], restored));
  expect(await stateOf(store)).toEqual([1007, "a=2 3 1007 2", "b=2 2 4 2"]);
});

test("data above the quota is refused, and the import continues when there is room", async () => {
  const store = await newStore({ quotaBytes: 4 * 1024 ** 2 });
  await expect.poll(async () => internalsOf(store)?.status()).toMatchObject({ quotaBytes: 4 * 1024 ** 2 });
  const large = "x".repeat(1_000_000);
  const keys = (count: number) => Array.from({ length: count }, (_, index): Change => [2 + index, `k${index}`, large]);
  await expect(imported(store, await snapshotOf(keys(5)))).rejects.toThrow("the quota of the cluster is 4194304");
  expect(await stateOf(store)).toEqual([1]);

  for (const key of ["own1", "own2"]) await put(store, key, large);
  const path = await snapshotOf(keys(3));
  await expect(imported(store, path)).rejects.toThrow("the cluster has reached its quota");
  await store.transact({ compare: [], success: [{ kind: "delete", key: Buffer.from("own1") }], failure: [] });
  expect(await imported(store, path)).toContain("other writes during the import");
  expect((await stateOf(store)).slice(1).map((line) => String(line).split("=")[0])).toEqual(["k0", "k1", "k2", "own2"]);
});

test("a key above the limit of the store is named", async () => {
  const path = await snapshotOf([[2, "large", "x".repeat(8_000_000)]]);
  await expect(imported(await newStore(), path)).rejects.toThrow('the key "large" is too large');
});

test("the error for an etcd that does not answer contains the reason", async () => {
  const endpoint = `127.0.0.1:${(await freePorts(1))[0]}`;
  const open = EtcdConnection.open({ endpoints: [endpoint] });
  await expect(open).rejects.toThrow(EtcdUnreachable);
  await expect(open).rejects.toThrow(`connect ECONNREFUSED ${endpoint}`);
});
