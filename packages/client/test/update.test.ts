import { Cancelled, Closed, LockLost, Timeout } from "@synod/calls/internal";
import { expect, test, vi } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { connectToOneNode } from "./one-node.ts";

const newClient = (): KeyValueClient => new KeyValueClient(connectToOneNode().connection);
const increment = (count = "0"): string => String(Number(count) + 1);

test("a thousand updates of one key run once each, in the order of the calls", async () => {
  using client = newClient();
  let runs = 0;
  const counted = (count: string | undefined): string => (runs++, increment(count));
  const answers = await Promise.all(Array.from({ length: 1000 }, () => client.update("a", counted)));
  expect(answers).toEqual(Array.from({ length: 1000 }, (_, index) => `${index + 1}`));
  expect(runs).toBe(1000);
});

test("a thousand appends under a lock need one attempt each, keep their order, and make the key permanent", async () => {
  using client = newClient();
  const lock = await client.lock("lock");
  await client.put("a", "", { ttlMs: 60_000 });
  const read = vi.spyOn(client, "range");
  const lengths = await Promise.all(Array.from({ length: 1000 }, () => client.append("a", "x", { lock })));
  expect(lengths).toEqual(lengths.map((_, index) => index + 1));
  expect(read).toHaveBeenCalledTimes(1000);
  expect((await client.range({ key: "a" })).records).toMatchObject([{ lease: 0n }]);
});

test("calls of atomically that conflict pause, so that they need far fewer attempts than n²/2", async () => {
  using client = newClient();
  let runs = 0;
  const count = () =>
    client.atomically(async (attempt) => {
      runs += 1;
      attempt.put("a", Buffer.concat([(await attempt.get("a"))?.value ?? Buffer.of(), Buffer.of(1)]));
    });
  await Promise.all(Array.from({ length: 100 }, count));
  expect(await client.getBytes("a")).toHaveLength(100);
  expect(runs).toBeLessThan(4000);
});

test("an update runs again if the key was written meanwhile, and keeps the lease that the key has then", async () => {
  using client = newClient();
  const lease = await client.grantLease({ ttlSeconds: 60 });
  const seen: (string | undefined)[] = [];
  await client.update("a", async (value) => {
    if (seen.push(value) === 1) await client.put("a", "10", { lease });
    return increment(value);
  });
  expect(seen).toEqual([undefined, "10"]);
  expect((await client.range({ key: "a" })).records).toMatchObject([{ lease: lease.id, version: 2 }]);
});

test("an update does not bring back the value of a key that has expired meanwhile", async () => {
  using client = newClient();
  const lease = await client.grantLease({ ttlSeconds: 60 });
  await client.put("a", "10", { lease });
  const answer = await client.update("a", async (value) => {
    if (value !== undefined) await client.revokeLease(lease.id);
    return increment(value);
  });
  expect(answer).toBe("1");
});

test("an update that returns undefined, throws or has lost its lock changes nothing, and the next one runs", async () => {
  using client = newClient();
  await client.put("a", "1");
  const failure = new Error("no");
  const outcomes = await Promise.allSettled([
    client.update("a", () => undefined),
    client.update("a", () => Promise.reject(failure)),
    client.update("a", () => 7 as never),
    client.update("a", increment, { lock: { key: "lock", token: 1 } }),
    client.update("a", increment),
  ]);
  expect(outcomes).toMatchObject([
    { value: undefined },
    { reason: failure },
    { reason: expect.any(TypeError) },
    { reason: expect.any(LockLost) },
    { value: "2" },
  ]);
});

test("an update that waits for an earlier one ends with its signal, its deadline or its client", async () => {
  const client = newClient();
  const stuck = Promise.withResolvers<string>();
  const first = client.update("a", () => stuck.promise);
  const cancel = new AbortController();
  const cancelled = client.update("a", increment, { signal: cancel.signal });
  cancel.abort();
  await expect(cancelled).rejects.toThrow(Cancelled);
  await expect(client.update("a", increment, { deadlineMs: 1 })).rejects.toThrow(Timeout);
  expect(await client.get("a")).toBeUndefined();
  const last = client.update("a", increment, { deadlineMs: Infinity });
  client.close();
  await expect(last).rejects.toThrow(Closed);
  stuck.resolve("1");
  await expect(first).rejects.toThrow(Closed);
});
