import { LockLost } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test("each write succeeds for the holder of a lock, and changes nothing once another client has the lock", async () => {
  using store = new KeyValueClient(connectToOneNode().connection);
  const lock = await store.lock("jobs");
  expect(await store.append("a", "1", { lock })).toBe(1);
  expect(await store.append("a", "2", { lock })).toBe(2);
  expect(await store.cas("a", "1", "3", { lock })).toBe(false);
  expect(await store.cas("a", "12", "3", { lock })).toBe(true);
  expect(await store.cas("a", undefined, "4", { lock })).toBe(false);
  await store.put("b", "1", { lock });
  expect(await store.delete("b", { lock })).toBe(true);
  expect(await store.delete("b", { lock })).toBe(false);
  expect(await store.deletePrefix("none/", { lock })).toBe(0);
  await store.put("c/d", "1", { lock });
  const { id } = await store.grantLease({ ttlSeconds: 100 }, { lock });
  await store.put("b", "1", { lock });

  await store.breakLock("jobs");
  const next = await store.lock("jobs");
  const put = { kind: "put", key: bytes("b"), value: bytes("2") } as const;
  for (const write of [
    () => store.put("b", "2", { lock }),
    () => store.append("a", "2", { lock }),
    () => store.delete("a", { lock }),
    () => store.deletePrefix("c/", { lock }),
    () => store.deletePrefix("none/", { lock }),
    () => store.cas("a", "3", "4", { lock }),
    () => store.transact({ compare: [], success: [put], failure: [] }, { lock }),
    () => store.atomically(async (attempt) => attempt.put("b", "2"), { lock }),
    () => store.grantLease({ id: id + 1n, ttlSeconds: 100 }, { lock }),
    () => store.renewLease(id, { lock }),
    () => store.revokeLease(id, { lock }),
    () => store.compact(2, { lock }),
  ]) {
    await expect(write()).rejects.toThrow(new LockLost({ key: "jobs" }));
  }
  expect(await store.leases()).toEqual([id]);
  await store.revokeLease(id, { lock: { key: "jobs", token: next.token } });
  await store.put("c/d", "2", { lock: { key: "jobs", token: next.token } });
  const transact = KeyValue.over(store).transact({ compare: [], success: [put], failure: [] }, { lock });
  expect(await Effect.runPromise(Effect.flip(transact))).toBeInstanceOf(LockLost);
  const values = { a: await store.get("a"), b: await store.get("b"), "c/d": await store.get("c/d") };
  expect(values).toEqual({ a: "3", b: "1", "c/d": "2" });
});

test("a write is refused after the release of the lock, and if the token is not a number", async () => {
  using store = new KeyValueClient(connectToOneNode().connection);
  const lock = await store.lock("jobs");
  await lock.release();
  await expect(store.put("a", "1", { lock })).rejects.toThrow(LockLost);
  await expect(store.put("a", "1", { lock: { key: "jobs", token: NaN } })).rejects.toThrow(
    "lock.token: expected an integer",
  );
  expect(await store.get("a")).toBeUndefined();
});

test("a transaction as a function stores values that need a store with revisions", async () => {
  using store = new KeyValueClient(connectToOneNode().connection);
  const value = "v".repeat(limits.storedBytes + 1);
  await store.atomically(async (attempt) => attempt.put("a", value));
  expect(await store.get("a")).toBe(value);
});

test("a call with several steps keeps its lock if the caller changes the options meanwhile", async () => {
  using store = new KeyValueClient(connectToOneNode().connection);
  const lock = await store.lock("jobs");
  await Promise.all([store.put("a", "1"), store.breakLock("jobs")]);
  const inherited: { lock?: typeof lock } = { lock };
  const options: typeof inherited = Object.create(inherited);
  const calls = [
    store.update("a", () => "2", options),
    store.atomically(async (attempt) => attempt.put("a", "3"), options),
    store.deletePrefix("a", options),
    store.put("a", "4", Object.create({ lock, ttlMs: 1000 })),
  ];
  delete inherited.lock;
  const lost = { status: "rejected", reason: expect.any(LockLost) };
  expect(await Promise.allSettled(calls)).toEqual([lost, lost, lost, lost]);
});

test("a write compares its lock with the newest state, even if its options allow older answers for reads", async () => {
  const { connection } = connectToOneNode();
  using store = new KeyValueClient(connection);
  const options = { lock: await store.lock("jobs"), staleMs: 60_000 };
  const queries = vi.spyOn(connection.session, "submitQuery");
  const { id } = await store.grantLease({ ttlSeconds: 100 }, options);
  await store.revokeLease(id, options);
  await store.deletePrefix("none/", options);
  await store.cas("a", "v".repeat(limits.storedBytes), "1", options);
  expect(queries.mock.calls.map((call) => call[4]?.staleMs ?? 0)).toEqual([0, 0, 0, 0]);
});
