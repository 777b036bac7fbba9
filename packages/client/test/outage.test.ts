import { expect, test } from "vitest";
import { KeyValueClient, LockLost } from "../src/index.ts";
import { answerTo, heldTime, pass } from "./client-time.ts";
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
