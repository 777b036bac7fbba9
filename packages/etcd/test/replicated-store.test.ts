/** One suite for both implementations of the interface through which the server uses the store. */
import type { KeyValueClient } from "@synod/client";
import { internalsOf, SessionStore, type ReplicatedStore } from "@synod/client/internal";
import { Cluster } from "@synod/cluster";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Store } from "../src/store.ts";
import { readChanges } from "../src/watch/cursor.ts";
import { newNode } from "./beside-replica.ts";

interface Subject {
  readonly replicated: ReplicatedStore;
  /** A client of another node. */
  readonly store: KeyValueClient;
}

let cluster: Cluster;
beforeAll(
  async () => void (cluster = await Cluster.start({ nodes: 3, placement: "cluster", onNotice: () => undefined })),
);
afterAll(() => cluster.close());

const subjects: Readonly<Record<string, () => Subject>> = {
  "a node's replica": newNode,
  "a client's session": () => ({
    replicated: new SessionStore(internalsOf(cluster.client()).connection),
    store: cluster.client(),
  }),
};

const putOf = (key: Uint8Array, value: Uint8Array = key, lease = 0n) =>
  ({ compare: [], success: [{ kind: "put", key, value, lease }], failure: [] }) as const;

describe.each(Object.entries(subjects))("on %s", (_, newSubject) => {
  function start(name: string) {
    const { replicated, store: other } = newSubject();
    return { store: new Store(replicated), other, key: Buffer.from(name), end: Buffer.from(`${name}~`) };
  }

  test("a serializable read sees its own commit, and a linearizable one that of others", async () => {
    const { store, other, key } = start("read");
    const { revision } = await store.transact(putOf(key));
    expect(await store.range({ key }, { consistency: "serializable" })).toMatchObject({ revision, count: 1 });
    await other.transact(putOf(key));
    expect(await store.range({ key })).toMatchObject({ records: [{ version: 2 }] });
    expect(await store.status({ consistency: "stale" })).toHaveProperty("revision");
  });

  test("a thousand callers each get their own answer", async () => {
    const { store } = start("many");
    const keys = Array.from({ length: 1000 }, (_, index) => Buffer.from(`many${index}`));
    await Promise.all(keys.map((key) => store.transact(putOf(key))));
    const replies = await Promise.all(keys.map((key) => store.range({ key })));
    expect(replies.map(({ records }) => String(Buffer.from(records[0]?.value ?? [])))).toEqual(keys.map(String));
  });

  test("a list of the largest values keeps its revision during writes and a compaction", async () => {
    const { store, other, key, end } = start("list");
    const keys = ["a", "b", "c"].map((name) => Buffer.from(`list${name}`));
    const guarded = store.ifAccounts((await store.accounts()).version);
    for (const each of keys) await guarded.transact(putOf(each, Buffer.alloc(1.5 * 2 ** 20)));
    const sizes: number[] = [];
    for await (const { records } of guarded.pages({ key, end }, ({ length }) => length)) {
      sizes.push(records);
      await other.compact(
        (
          await other.transact({
            success: [
              { kind: "delete", key, end },
              { kind: "put", key: "z", value: "" },
            ],
          })
        ).revision,
      );
    }
    expect(sizes).toEqual([1, 1, 1]);
  });

  test("refusals of the store and cancellations are errors", async () => {
    const { store, key } = start("refused");
    await expect(store.range({ key, revision: 2 ** 40 })).rejects.toMatchObject({ reason: "futureRevision" });
    await expect(store.ifAccounts(99).transact(putOf(key))).rejects.toMatchObject({ reason: "accountsChanged" });
    await expect(store.range({ key: Buffer.alloc(2 ** 21) })).rejects.toMatchObject({ name: "LimitError" });
    await expect(store.range({ key }, { signal: AbortSignal.abort() })).rejects.toMatchObject({ _tag: "Cancelled" });
  });

  test("a wait for changes ends with a change, or with its signal", async () => {
    const { store, other, key } = start("changes");
    const from = (await store.status()).revision + 1;
    const ending = new AbortController();
    const cancelled = readChanges(store, { key, from, mayWait: true }, { signal: ending.signal });
    ending.abort();
    await expect(cancelled).rejects.toMatchObject({ _tag: "Cancelled" });
    const next = async (): Promise<number> =>
      (await readChanges(store, { key, from, mayWait: true }, {})).revisions[0]?.revision ?? next();
    expect((await Promise.all([next(), other.transact(putOf(key))]))[0]).toBe(from);
  });

  test("a lease is granted, renewed and revoked with its keys", async () => {
    const { store, key } = start("lease");
    const { id } = await store.grantLease(0n, 60);
    await store.transact(putOf(key, key, id));
    expect(await store.renewLease(id)).toMatchObject({ ttlSeconds: 60 });
    expect((await store.lease(id, true)).keys).toHaveLength(1);
    await store.revokeLease(id);
    expect([await store.leases(), await store.range({ key })]).toMatchObject([[], { count: 0 }]);
  });
});
