import { Semaphore } from "async-mutex";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { decode } from "../src/protobuf/decode.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import type { StreamMethod } from "../src/server/method.ts";
import { requestsOf } from "../src/server/requests.ts";
import { watchMethods } from "../src/services/watch.ts";
import { Watcher } from "../src/services/watcher.ts";
import { parsing } from "./json-calls.ts";
import { callWith, newContext, newNode } from "./beside-replica.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";
import { Store } from "../src/store.ts";
import { readChanges } from "../src/watch/cursor.ts";

function watchesOn(client: RawClient, count: number) {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const create_request = { key: Buffer.from("key"), start_revision: 1 };
  for (let left = count; left > 0; left--) stream.write(encodeFrame(WatchRequest, { create_request }));
  return stream;
}

test("many watches that are behind read from the store 32 at a time, and all get their change", async () => {
  await using server = await startSynod();
  await server.store.put("key", "value");
  const { history } = Store.prototype;
  const opened = Promise.withResolvers<void>();
  using reads = vi.spyOn(Store.prototype, "history").mockImplementation(async function (this: Store, ...given) {
    await opened.promise;
    return history.apply(this, given);
  });
  const client = new RawClient(server.port);
  onTestFinished(() => client.close());
  let created = 0;
  const eventsOfStream = async (): Promise<number> => {
    let events = 0;
    for await (const answer of messagesOf(watchesOn(client, 100), WatchResponse)) {
      if (answer.created && ++created === 600) {
        expect(reads).toHaveBeenCalledTimes(32);
        opened.resolve();
      }
      if ((events += answer.events.length) === 100) break;
    }
    return events;
  };
  expect(await Promise.all(Array.from({ length: 6 }, eventsOfStream))).toEqual(new Array(6).fill(100));
  expect(created).toBe(600);
});

test("a stream stores the earlier changes of at most 8 watches for a client that does not read", async () => {
  const { context, put } = newContext();
  await put(["key"]);
  const closing = new AbortController();
  const room = Promise.withResolvers<void>();
  const [method] = watchMethods(context) as [StreamMethod];
  async function* requests() {
    for (let count = 0; count < 100; count++) yield { create_request: { key: btoa("key"), start_revision: 1 } };
  }
  let events = 0;
  const send = (answer: unknown) => ("events" in Object(answer) ? ((events += 1), room.promise) : undefined);
  const call = callWith(closing.signal);
  const serving = method.callJson(requestsOf(requests()), parsing(send), call);
  await expect.poll(() => events).toBeGreaterThan(0);
  for (let turn = 0; turn < 200; turn++) await setImmediate();
  expect(events).toBeLessThanOrEqual(8);
  room.resolve();
  await expect.poll(() => events).toBe(100);
  closing.abort();
  await serving;
});

test("a compaction between two pages does not end the earlier changes of a watch", async () => {
  const { store, ownStore, put } = newNode();
  for (const key of "abc") await put([key], 600_000);
  const range = { key: Buffer.from("a"), end: Buffer.from("z") };
  expect(await readChanges(ownStore, { ...range, from: 2 }, {})).toMatchObject({ through: 2 });
  await store.compact(4);
  expect(await readChanges(ownStore, { ...range, from: 3, isContinued: true }, {})).toMatchObject({ through: 3 });
});

test("a cursor with a long key reports it and no other", async () => {
  const { ownStore, put } = newNode();
  const long = "c".repeat(1025);
  for (const key of [long.slice(1), long + long, long]) await put([key]);
  const { revisions } = await readChanges(ownStore, { key: Buffer.from(long), from: 2 }, {});
  expect(revisions.map(({ revision }) => revision)).toEqual([4]);
});

test("a watch that has left the feed gets compacted changes that the store still holds", async () => {
  const { store, put, context } = newContext();
  // Like the feed, this reader holds the changes after its last answer.
  await put(["a"]);
  await readChanges(context.store, { key: Buffer.from("a"), from: 2 }, {});
  for (const key of "aa") await put([key]);
  await store.compact(4);
  await context.feed.reach(4);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), filters: [] };
  const sent = await new Promise<Buffer>((sendPast, failed) => {
    const ends = { sendPast, failed, room: async () => undefined, pastReads: new Semaphore(1) };
    new Watcher(1, request as never, 3, context, ends as never).missed(3);
  });
  expect(decode(WatchResponse, sent).events.map(({ kv }) => kv?.mod_revision)).toEqual([3, 4]);
});
