import { Cancelled, LockLost } from "@synod/calls/internal";
import * as Effect from "effect/Effect";
import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { KeyValue, KeyValueClient, type Held } from "../src/index.ts";
import { after, answerTo, failureOf, heldTime } from "./client-time.ts";
import { connectToOneNode, sizeOf } from "./one-node.ts";

const ttlMs = 1000;
const newStore = (): KeyValueClient => new KeyValueClient(connectToOneNode(heldTime).connection);

test("a semaphore has as many holders as its size, and admits the others in the order of their calls", async () => {
  const { connection, machine } = connectToOneNode(heldTime);
  using store = new KeyValueClient(connection);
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
  expect(sizeOf(machine)).toBe(0);
});

test("a client learns that it has lost its place, and the store refuses its writes", async () => {
  using store = newStore();
  const place = await answerTo(store.semaphore("uploads", { size: 1, ttlMs }));
  await answerTo(store.put("a", "1", { lock: place }));
  await answerTo(store.breakLock(place.key));
  const failure = await failureOf(store.put("a", "2", { lock: place }));
  expect(String(failure)).toContain("the lock semaphore/uploads is lost");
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
  expect([held[1], held[0].isHeld, await answerTo(store.breakLock(held[0].key))]).toEqual([true, false, false]);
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
