import { LockLost } from "@synod/calls/internal";
import { newStore } from "@synod/store";
import * as Effect from "effect/Effect";
import { expect, test, vi } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { after, answerTo, heldTime, pass } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const ttlMs = 2000;

test.each([
  ["lock", (store: KeyValueClient) => store.lock("jobs", { ttlMs })],
  ["place of a semaphore", (store: KeyValueClient) => store.semaphore("jobs", { size: 1, ttlMs })],
])("a %s that was lost in an outage and released is free when the cluster is back", async (_, take) => {
  using store = new KeyValueClient(connectToOneNode(heldTime).connection);
  const lost = await answerTo(take(store));
  pass(2 * ttlMs);
  expect(lost.signal.reason).toBeInstanceOf(LockLost);
  await lost.release();
  const since = heldTime.now();
  const next = await answerTo(take(store));
  expect(heldTime.now() - since).toBeLessThan(ttlMs / 2);
  // Releasing it again takes nothing from the next holder.
  await lost.release();
  await answerTo(store.put("done", "1", { lock: next }));
  expect(next.token).toBeGreaterThan(lost.token);
});

test.each([
  ["lock", (store: KeyValueClient) => store.lock("jobs", { ttlMs: 60_000 })],
  ["place of a semaphore", (store: KeyValueClient) => store.semaphore("jobs", { size: 1, ttlMs: 60_000 })],
])("a %s whose release has failed in an outage is free when the cluster is back", async (_, take) => {
  const { connection, setDown } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  const held = await answerTo(take(store));
  setDown(true);
  await fillRequests(store);
  await expect(answerTo(held.release())).rejects.toThrow("timeout");
  setDown(false);
  const since = heldTime.now();
  await answerTo(take(store));
  expect(heldTime.now() - since).toBeLessThan(10_000);
});

test("writes that have failed before they were sent do not leave with one that has outlasted the outage", async () => {
  const { connection, setDown } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  await answerTo(store.put("before", "1"));
  setDown(true);
  await fillRequests(store);
  const givingUp = new AbortController();
  const first = store.append("log", "a", { deadlineMs: Infinity });
  const failed = [store.append("log", "-", { signal: givingUp.signal }), store.append("log", "-", { deadlineMs: 100 })];
  const last = store.append("log", "b", { deadlineMs: Infinity });
  givingUp.abort();
  await answerTo(Promise.allSettled(failed));
  setDown(false);
  expect(await answerTo(Promise.all([first, last]))).toEqual([1, 2]);
  expect(await answerTo(store.get("log"))).toBe("ab");
});

/** Later commands wait in the client, because as many requests as possible are under way. */
async function fillRequests(store: KeyValueClient): Promise<void> {
  for (let count = 0; count < 8; count++) {
    store.put("filler", "", { deadlineMs: Infinity }).catch(() => undefined);
    await after(20);
  }
}

test("a release that is called again after an outage resolves only when the lock is free", async () => {
  const machine = newStore();
  const { connection, setDown } = connectToOneNode(heldTime, machine);
  using store = new KeyValueClient(connection);
  const lock = await answerTo(store.lock("jobs", { ttlMs: 60_000 }));
  // The next confirmation takes effect, but gets no answer.
  const apply = machine.apply.bind(machine);
  const confirmed = Promise.withResolvers<void>();
  vi.spyOn(machine, "apply").mockImplementationOnce((...call) => (apply(...call), setDown(true), confirmed.resolve()));
  await answerTo(confirmed.promise);
  await expect(answerTo(lock.release())).rejects.toThrow("timeout");
  const again = lock.release().then(() => store.breakLock("jobs"));
  setDown(false);
  expect(await answerTo(again)).toBe(false);
});

test("a lease whose scope has closed in an outage ends when the cluster is back", async () => {
  const { connection, setDown } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
  const program = Effect.gen(function* () {
    const { id: lease } = yield* KeyValue.over(store).lease({ ttlSeconds: 600 });
    yield* Effect.promise(async () => {
      await store.put("leased", "1", { lease });
      setDown(true);
      await fillRequests(store);
    });
  });
  await answerTo(Effect.runPromise(Effect.scoped(program)));
  setDown(false);
  await answerTo(store.put("after", "1"));
  expect(await answerTo(store.get("leased"))).toBeUndefined();
});
