import { newStore } from "@synod/machines";
import * as Effect from "effect/Effect";
import * as Fiber from "effect/Fiber";
import { expect, test } from "vitest";
import { Cancelled, KeyValue, KeyValueClient } from "../src/index.ts";
import { after, answerTo, heldTime } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

type Wait = (client: KeyValueClient, signal?: AbortSignal) => Promise<unknown>;

test.each<[string, Wait, boolean]>([
  ["lock", (client, signal) => client.lock("a", signal && { signal }), true],
  ["semaphore", (client, signal) => client.semaphore("a", { size: 1, ...(signal && { signal }) }), true],
  ["barrier", (client, signal) => client.barrier("a", { size: 2, ...(signal && { signal }) }), false],
])("a client that gives up at a %s and closes at once leaves no key", async (_, wait, isTaken) => {
  const store = newStore();
  const client = new KeyValueClient(connectToOneNode(heldTime, store).connection);
  if (isTaken) await answerTo(wait(client));
  const [keys, givingUp] = [store.size, new AbortController()];
  const waiting = wait(client, givingUp.signal).finally(() => client.close());
  await after(200);
  expect(store.size).toBe(keys + 1);
  givingUp.abort();
  await expect(waiting).rejects.toThrow(Cancelled);
  await after(200);
  expect(store.size).toBe(keys);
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
