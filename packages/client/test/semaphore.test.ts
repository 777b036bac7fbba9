import * as Effect from "effect/Effect";
import { getEventListeners } from "node:events";
import { expect, test, vi } from "vitest";
import { Cancelled, KeyValue, KeyValueClient, LockLost, UnreadableReply, type Held } from "../src/index.ts";
import { after, answerTo, failureOf, heldTime, pass } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const ttlMs = 1000;
const newStore = (): KeyValueClient => new KeyValueClient(connectToOneNode(heldTime).connection);

test("a semaphore has as many holders as its size, and admits the others in the order of their calls", async () => {
  using store = newStore();
  const places: Held[] = [];
  const take = async (size = 2): Promise<Held> => {
    const place = await store.semaphore("uploads", { size, ttlMs });
    places.push(place);
    return place;
  };
  const [first] = [await answerTo(take()), await answerTo(take())];
  const giving = new AbortController();
  const given = store
    .semaphore("uploads", { size: 2, ttlMs, signal: giving.signal })
    .catch((reason: unknown) => reason);
  const waiting = [take(), take(), take()];
  await after(3 * ttlMs);
  expect(places.length).toBe(2);
  giving.abort();
  expect(await answerTo(given)).toBeInstanceOf(Cancelled);
  await answerTo(first?.release() ?? Promise.reject(new Error("no place")));
  await answerTo(waiting[0] ?? Promise.reject(new Error("no place")));
  expect(places.map(({ isHeld }) => isHeld)).toEqual([false, true, true]);
  // A client with another size waits like all others.
  const large = take(4);
  for (const place of places.slice(1)) await answerTo(place.release());
  await answerTo(Promise.all([...waiting, large]));
  const tokens = places.map(({ token }) => token);
  expect(tokens).toEqual(tokens.toSorted((one, other) => one - other));
  for (const place of places) await answerTo(place.release());
  expect(await answerTo(store.count("\0semaphore/"))).toBe(0);
  expect(await answerTo(store.leases())).toEqual([]);
});

test.each(["is deleted", "loses its lease"])("a client loses its place when the key of this place %s", async (how) => {
  using store = newStore();
  const place = await answerTo(store.semaphore("uploads", { size: 1, ttlMs }));
  await after(2 * ttlMs);
  expect(place.isHeld).toBe(true);
  await answerTo<unknown>(how === "is deleted" ? store.delete(place.key) : store.put(place.key, "other"));
  await after(ttlMs);
  expect([place.isHeld, place.signal.reason]).toEqual([false, new LockLost({ key: place.key })]);
});

test("a client loses its place if its key is created again, because it is then at the end of the queue", async () => {
  using store = newStore();
  const place = await answerTo(store.semaphore("uploads", { size: 1, ttlMs }));
  const [lease] = await answerTo(store.leases());
  await answerTo(Promise.all([store.delete(place.key), store.put(place.key, "other", { lease })]));
  await after(ttlMs);
  expect(place.signal.reason).toEqual(new LockLost({ key: place.key }));
});

test("a free place wakes the next client and the one behind it, however many clients wait", async () => {
  let readings = 0;
  class CountingClient extends KeyValueClient {
    override range(...call: Parameters<KeyValueClient["range"]>): ReturnType<KeyValueClient["range"]> {
      readings += 1;
      return super.range(...call);
    }
  }
  using store = new CountingClient(connectToOneNode(heldTime).connection);
  const take = (): Promise<Held> => store.semaphore("uploads", { size: 2, ttlMs: 60_000 });
  const [first] = [await answerTo(take()), await answerTo(take())];
  for (let client = 0; client < 50; client++) take().catch(() => undefined);
  await after(ttlMs);
  const before = readings;
  await answerTo(first.release());
  await after(ttlMs);
  expect(readings - before).toBe(2);
});

test("a client learns that it has lost its place, and the store refuses its writes", async () => {
  using store = newStore();
  const place = await answerTo(store.semaphore("uploads", { size: 1, ttlMs, holder: "one" }));
  expect(JSON.parse((await answerTo(store.get(place.key))) ?? "")).toMatchObject({ holder: "one" });
  expect(await failureOf(store.holder(place.key))).toBeInstanceOf(UnreadableReply);
  await answerTo(store.put("a", "1", { lock: place }));
  const waiting = store.semaphore("uploads", { size: 1, ttlMs });
  await after(ttlMs);
  // First that of the waiting client, which would otherwise have a place at once.
  const leases = (await answerTo(store.leases())).toReversed();
  for (const lease of leases) await answerTo(store.revokeLease(lease));
  const failure = await failureOf(store.put("a", "2", { lock: place }));
  expect(failure).toEqual(new LockLost({ key: place.key }));
  expect(String(failure)).toContain("the lock semaphore/uploads is lost");
  // The waiting client has lost its place in the queue, and takes a new one.
  expect((await answerTo(waiting)).isHeld).toBe(true);
  await after(ttlMs);
  expect([place.isHeld, place.signal.reason]).toEqual([false, new LockLost({ key: place.key })]);
});

test("semaphores and barriers need a size", async () => {
  using store = newStore();
  for (const options of [{ size: 0 }, { size: 1.5 }, undefined as never]) {
    await expect(store.semaphore("uploads", options)).rejects.toThrow("size: expected an integer from 1");
    await expect(store.barrier("start", options)).rejects.toThrow("size: expected an integer from 1");
  }
});

test("names are texts, and each has its own places, also with zero bytes", async () => {
  using store = newStore();
  for (const name of ["a\0 b", "a\0", "a"]) await answerTo(store.semaphore(name, { size: 1, ttlMs }));
  const missing = undefined as never;
  const refusal = new TypeError("name: expected a string, got undefined");
  await expect(store.semaphore(missing, { size: 1 })).rejects.toEqual(refusal);
  await expect(store.barrier(missing, { size: 1 })).rejects.toEqual(refusal);
  await expect(store.register(missing, "a:1")).rejects.toEqual(refusal);
});

test("Effect programs have a place until their scope closes", async () => {
  using store = newStore();
  const take = KeyValue.over(store).semaphore("uploads", { size: 1, ttlMs });
  const held = await answerTo(
    Effect.runPromise(Effect.scoped(Effect.map(take, (place) => [place, place.isHeld] as const))),
  );
  expect([held[1], held[0].isHeld, await answerTo(store.count("\0semaphore/"))]).toEqual([true, false, 0]);
});

test("a wait for a place and a renewal that has failed leave no listener on a signal that lives on", async () => {
  using store = newStore();
  const { signal } = new AbortController();
  const first = await answerTo(store.semaphore("uploads", { size: 1, ttlMs }));
  const waiting = store.semaphore("uploads", { size: 1, ttlMs, signal });
  await after(ttlMs);
  await answerTo(first.release());
  await answerTo((await answerTo(waiting)).release());
  expect(await failureOf(store.keepLease(12_345n, { signal }))).toMatchObject({ name: "StoreError" });
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("a place that expires before the call ends is taken again", async () => {
  using store = newStore();
  const transact = store.transact.bind(store);
  vi.spyOn(store, "transact")
    .mockImplementationOnce(transact)
    // The process is blocked before it gets the answer to the write that admits it.
    .mockImplementationOnce((...given) => transact(...given).finally(() => pass(2 * ttlMs)));
  expect((await answerTo(store.semaphore("uploads", { size: 1, ttlMs }))).isHeld).toBe(true);
});

test("the lease of a place lasts at least as long as its client relies on it", async () => {
  using store = newStore();
  const grants = vi.spyOn(store, "grantLease");
  await answerTo(store.semaphore("uploads", { size: 1, ttlMs: 1400 }));
  expect(grants.mock.calls[0]?.[0]).toMatchObject({ ttlSeconds: 2 });
});
