import { Cancelled, Closed, SessionExpired } from "@synod/calls/internal";
import { newStore } from "@synod/store";
import * as Effect from "effect/Effect";
import * as Fiber from "effect/Fiber";
import { describe, expect, test, vi } from "vitest";
import { KeyValue, KeyValueClient } from "../src/index.ts";
import { after, answerTo, heldTime } from "./client-time.ts";
import { connectToOneNode, sizeOf } from "./one-node.ts";

type Wait = (client: KeyValueClient, signal?: AbortSignal) => Promise<unknown>;

const waits: [string, Wait, boolean][] = [
  ["lock", (client, signal) => client.lock("a", signal && { signal }), true],
  ["semaphore", (client, signal) => client.semaphore("a", { size: 1, ...(signal && { signal }) }), true],
  ["barrier", (client, signal) => client.barrier("a", { size: 2, ...(signal && { signal }) }), false],
];

describe.each([
  { when: "in the same turn", closesAtOnce: true, errors: [Cancelled, Closed] },
  { when: "when the call has failed", closesAtOnce: false, errors: [Cancelled] },
])("a client that closes $when", ({ closesAtOnce, errors }) => {
  test.each(waits)("leaves nothing at a %s where it has given up", async (_, wait, isTaken) => {
    const store = newStore();
    const client = new KeyValueClient(connectToOneNode(heldTime, store).connection);
    if (isTaken) await answerTo(wait(client));
    const sizeBytes = sizeOf(store);
    const givingUp = new AbortController();
    const waiting = wait(client, givingUp.signal).finally(() => client.close());
    await after(200);
    expect(sizeOf(store)).toBeGreaterThan(sizeBytes);
    givingUp.abort();
    if (closesAtOnce) client.close();
    await expect(waiting).rejects.toBeOneOf(errors.map((Kind) => expect.any(Kind)));
    await after(200);
    expect(sizeOf(store)).toBe(sizeBytes);
  });
});

test("a client that gives up and closes while its key is being made leaves none", async () => {
  const store = newStore();
  const client = new KeyValueClient(connectToOneNode(heldTime, store).connection);
  const givingUp = new AbortController();
  const stop = (): void => (givingUp.abort(), client.close());
  const apply = store.apply.bind(store);
  vi.spyOn(store, "apply").mockImplementation((...call) => {
    apply(...call);
    if (store.size === 1) stop();
  });
  await expect(answerTo(client.barrier("a", { size: 2, signal: givingUp.signal }))).rejects.toThrow(Cancelled);
  await after(200);
  expect([givingUp.signal.aborted, store.size]).toEqual([true, 0]);
});

test("the signal of a call does not release the place that the call has got", async () => {
  using client = new KeyValueClient(connectToOneNode(heldTime).connection);
  const givingUp = new AbortController();
  const place = await answerTo(client.semaphore("a", { size: 1, signal: givingUp.signal }));
  givingUp.abort();
  await answerTo(client.put("key", "value", { lock: place }));
  expect(place.isHeld).toBe(true);
});

test("an entry that is released in the turn in which its client closes leaves no key", async () => {
  const store = newStore();
  const client = new KeyValueClient(connectToOneNode(heldTime, store).connection);
  const entry = await answerTo(client.register("services", "address"));
  const releasing = Promise.allSettled([entry.release()]);
  client.close();
  await answerTo(releasing);
  await after(200);
  expect(store.size).toBe(0);
});

test("a waiter leaves the queue of a lock although its session has expired", async () => {
  const store = newStore();
  const { connection } = connectToOneNode(heldTime, store);
  using client = new KeyValueClient(connection);
  await answerTo(client.lock("a"));
  const sizeBytes = sizeOf(store);
  const givingUp = new AbortController();
  const waiting = client.lock("a", { signal: givingUp.signal });
  await after(200);
  expect(sizeOf(store)).toBeGreaterThan(sizeBytes);
  vi.spyOn(connection.session, "submitCommand").mockImplementationOnce((_encode, _decode, _resolve, reject) =>
    reject(new SessionExpired()),
  );
  givingUp.abort();
  await expect(waiting).rejects.toThrow(Cancelled);
  await after(200);
  expect(sizeOf(store)).toBe(sizeBytes);
});

test("an effect that is interrupted at a barrier leaves no key, although its client closes at once", async () => {
  const store = newStore();
  const client = new KeyValueClient(connectToOneNode(heldTime, store).connection);
  const close = Effect.sync(() => client.close());
  const fiber = Effect.runFork(Effect.ensuring(KeyValue.over(client).barrier("a", { size: 2 }), close));
  await after(200);
  expect(store.size).toBe(1);
  await Effect.runPromise(Fiber.interrupt(fiber));
  await after(200);
  expect(store.size).toBe(0);
});

test.each(waits)("a client that gives up at a %s during a long outage leaves nothing", async (_, wait, isTaken) => {
  const store = newStore();
  const { connection, setDown } = connectToOneNode(heldTime, store);
  using client = new KeyValueClient(connection);
  if (isTaken) await answerTo(wait(client));
  const sizeBytes = sizeOf(store);
  const givingUp = new AbortController();
  const waiting = wait(client, givingUp.signal);
  await after(200);
  expect(sizeOf(store)).toBeGreaterThan(sizeBytes);
  setDown(true);
  // The removal must wait behind other requests, or it would be sent again although it has failed.
  for (let count = 0; count < 8; count++) await answerTo(client.put("", "", { deadlineMs: 20 }).catch(() => undefined));
  givingUp.abort();
  await expect(answerTo(waiting)).rejects.toThrow(Cancelled);
  await after(6000);
  setDown(false);
  await answerTo(client.delete(""));
  await after(200);
  expect(sizeOf(store)).toBe(sizeBytes);
});

test("a lock that a cancelled call has taken is free after a long outage", async () => {
  const store = newStore();
  const { connection, setDown } = connectToOneNode(heldTime, store);
  using client = new KeyValueClient(connection);
  await answerTo((await answerTo(client.lock("a"))).release());
  const givingUp = new AbortController();
  const apply = store.apply.bind(store);
  vi.spyOn(store, "apply").mockImplementationOnce((...call) => {
    apply(...call);
    setDown(true);
    givingUp.abort();
  });
  await expect(answerTo(client.lock("a", { signal: givingUp.signal, holder: "gone" }))).rejects.toThrow(Cancelled);
  await after(6000);
  setDown(false);
  await answerTo(client.put("other", "1"));
  expect(await answerTo(client.breakLock("a"))).toBe(false);
});
