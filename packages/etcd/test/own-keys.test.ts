/** Hashes, snapshots and lists come from the node's own replica. */
import { ByteReader } from "@synod/wire";
import { crc32 } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { noAccounts } from "../src/auth/accounts.ts";
import { HashKVRequest, HashKVResponse, Nothing, SnapshotResponse } from "../src/messages/cluster.ts";
import { RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { encodedPagesOf } from "../src/snapshot/encoded-keys.ts";
import { readLeaseEntries } from "../src/snapshot/lease-entries.ts";
import { takeSnapshot } from "../src/snapshot/take-snapshot.ts";
import { startBesideReplica } from "./beside-replica.ts";
import { messagesOf, type RawClient } from "./raw-client.ts";

async function hashOf(client: RawClient, revision = 0) {
  const answer = await client.call("/etcdserverpb.Maintenance/HashKV", [HashKVRequest, HashKVResponse], { revision });
  return [Object(answer).hash, Object(answer).hash_revision];
}

/** The `KeyValue` of a key with one letter that was written once. */
const message = (key: string, revision: number, value = key) =>
  `\x0a\x01${key}\x10${String.fromCharCode(revision, 0x18, revision)}\x20\x01\x2a\x01${value}`;

/** Several pages of keys. */
async function startFilled() {
  const node = await startBesideReplica();
  for (const key of "dbacfe") await node.put([key, `${key}2`], 400_000);
  await node.put(Array.from({ length: 3000 }, (_, index) => `g${index}`));
  return node;
}

test("a hash is the CRC-32 of all keys at a revision", async () => {
  const { client, put } = await startBesideReplica();
  expect(await hashOf(client)).toEqual([0, 1]);
  await put(["b"]);
  await put(["a"]);
  expect(await hashOf(client)).toEqual([crc32(message("a", 3) + message("b", 2)), 3]);
  expect(await hashOf(client, 2)).toEqual([crc32(message("b", 2)), 2]);
});

test("a hash shows that the node has other data than the leader", async () => {
  const { client, put, own } = await startBesideReplica();
  const apply = own.machine.apply.bind(own.machine);
  vi.spyOn(own.machine, "apply").mockImplementationOnce((command, ...rest) => {
    const damaged = Buffer.from(command.source);
    damaged.write("x", damaged.lastIndexOf("a"));
    apply(new ByteReader(damaged), ...rest);
  });
  await put(["a"]);
  expect(await hashOf(client)).toEqual([crc32(message("a", 2, "x")), 2]);
});

test("a node that is behind hashes its keys when it has caught up", async () => {
  const { client, put, state } = await startBesideReplica();
  state.isBehind = true;
  await put(["a"]);
  expect(await hashOf(client)).toEqual([crc32(message("a", 2)), 2]);
});

test("a node sends the same snapshot that a client takes", async () => {
  const { client, store } = await startFilled();
  const { id } = await store.grantLease({ id: 2n ** 40n, ttlSeconds: 1000 });
  await store.transact({ success: [{ kind: "put", key: "z", value: "", lease: id }] });
  await store.transact({ success: [{ kind: "delete", key: "a" }] });
  const expected = await takeSnapshot(store, noAccounts);
  const stream = client.open("/etcdserverpb.Maintenance/Snapshot");
  stream.end(encodeFrame(Nothing, {}));
  const blobs: Uint8Array[] = [];
  let left = expected.sizeBytes;
  for await (const { blob, remaining_bytes } of messagesOf(stream, SnapshotResponse)) {
    blobs.push(blob);
    expect(Number(remaining_bytes)).toBe((left -= blob.length));
  }
  expect(Buffer.concat(blobs).equals(Buffer.concat([...expected.parts]))).toBe(true);
});

test("reading stops after the page during which its caller has gone", async () => {
  const { ownStore } = await startFilled();
  const leaving = new AbortController();
  const pages = encodedPagesOf(ownStore, { signal: leaving.signal });
  await pages.next();
  leaving.abort();
  await expect(pages.next()).rejects.toThrow("cancelled");
});

test("the memory of a long list is freed after it was sent", async () => {
  const { client } = await startFilled();
  const freed = vi.spyOn(ArrayBuffer.prototype, "transfer");
  onTestFinished(() => freed.mockRestore());
  const range = { key: Buffer.from("a"), range_end: Buffer.from("b") };
  expect(await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], range)).toMatchObject({ count: 2 });
  await expect.poll(() => freed.mock.calls.length).toBeGreaterThan(0);
});

test("a snapshot also has the leases without keys, and etcd's negative ids come last", async () => {
  const { store, ownStore } = await startBesideReplica();
  const negative = BigInt.asUintN(64, -1n);
  for (const id of [negative, 10n, 9n]) await store.grantLease({ id, ttlSeconds: 100 });
  const entries = await readLeaseEntries(ownStore, new Set([negative, 10n]));
  const stored = Array.from({ length: entries.count }, (_, index) => {
    const bytes = Buffer.alloc(entries.keyBytes(index) + entries.valueBytes(index));
    entries.write(index, bytes, 0);
    return bytes.readBigInt64BE();
  });
  expect(stored).toEqual([9n, 10n, -1n]);
});
