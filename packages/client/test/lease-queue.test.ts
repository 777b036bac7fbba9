import { expect, test } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { LeaseQueue } from "../src/internal.ts";
import { answerTo, heldTime } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const prefix = Buffer.from("jobs/");

async function join(store: KeyValueClient, queue: LeaseQueue, lease: bigint) {
  await answerTo(store.grantLease({ id: lease, ttlSeconds: 600 }));
  return answerTo(queue.join({ lease, id: lease.toString(16), value: new Uint8Array() }));
}

test("a client continues to wait if the history is compacted between its read and its watch", async () => {
  using store = new KeyValueClient(connectToOneNode(heldTime).connection);
  let reads = 0;
  const range: KeyValueClient["range"] = async (...call) => {
    const reply = await store.range(...call);
    reads += 1;
    if (reads === 3) await store.revokeLease(1n);
    for (const value of ["1", "2"]) await store.put("other", value);
    await store.compact((await store.range({ key: prefix })).revision);
    return reply;
  };
  const queue = new LeaseQueue(
    { range, transact: store.transact.bind(store), changes: store.changes.bind(store) },
    prefix,
  );
  const first = await join(store, queue, 1n);
  const second = await join(store, queue, 2n);
  await answerTo(queue.waitForTurn(second, {}));
  expect(reads).toBe(4);
  expect(await answerTo(queue.confirm(first))).toMatchObject({ exists: false });
  expect(await answerTo(queue.confirm(second))).toMatchObject({ exists: true });
});

test("an entry that has ended does not affect a later one with the same key", async () => {
  using store = new KeyValueClient(connectToOneNode(heldTime).connection);
  const queue = new LeaseQueue(store, prefix);
  const ended = await join(store, queue, 0x1an);
  await answerTo(store.revokeLease(0x1an));
  const later = await join(store, queue, 0x1an);
  expect(await answerTo(queue.write(ended, Buffer.from("late")))).toMatchObject({ exists: false });
  expect(await answerTo(queue.leave(ended))).toMatchObject({ exists: false });
  expect(await answerTo(store.get("jobs/1a"))).toBe("");
  const again = await answerTo(queue.join({ lease: 0x1an, id: "1a", value: new Uint8Array() }));
  expect(again.token).toBe(later.token);
});
