import { Semaphore } from "async-mutex";
import { internalsOf } from "@synod/client/internal";
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { decode } from "../src/protobuf/decode.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import type { Call, StreamMethod } from "../src/server/method.ts";
import { requestsOf } from "../src/server/requests.ts";
import type { Backing } from "../src/services/backing.ts";
import { watchMethods } from "../src/services/watch.ts";
import { steps } from "../src/step-queue.ts";
import { Feed } from "../src/watch/feed.ts";
import { pastChanges } from "../src/watch/past.ts";
import { Watcher } from "../src/watch/watcher.ts";
import { parsing } from "./json-calls.ts";
import { startBesideReplica } from "./beside-replica.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";

function watchesOn(client: RawClient, count: number) {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const create_request = { key: Buffer.from("key"), start_revision: 1 };
  for (let left = count; left > 0; left--) stream.write(encodeFrame(WatchRequest, { create_request }));
  return stream;
}

test("many watches that are behind read from the store 32 at a time, and all get their change", async () => {
  await using server = await startSynod();
  await server.store.put("key", "value");
  const changes = server.store.changes.bind(server.store);
  const opened = Promise.withResolvers<void>();
  const reads = vi.spyOn(server.store, "changes").mockImplementation((options) => {
    const all = changes(options);
    const iterate = all[Symbol.asyncIterator].bind(all);
    return Object.assign(all, {
      async *[Symbol.asyncIterator]() {
        await opened.promise;
        yield* iterate();
      },
    });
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
  const backing = {
    revision: async () => 5,
    access: { of: async () => ({ requireRead: () => undefined }) },
    header: () => ({}),
    store: {
      changes: ({ from, signal }: { from: number; signal: AbortSignal }) => ({
        requestProgress: () => undefined,
        async *[Symbol.asyncIterator]() {
          const record = {
            key: Buffer.from("key"),
            value: Buffer.alloc(0),
            createRevision: 5,
            modRevision: 5,
            version: 1,
            lease: 0n,
          };
          if (from === 1) yield { revision: 5, changes: [{ kind: "put", record }] };
          await once(signal, "abort");
        },
      }),
    },
  } as unknown as Backing;
  const [feed, closing, room] = [new Feed(backing), new AbortController(), Promise.withResolvers<void>()];
  const [method] = watchMethods(backing, feed) as [StreamMethod];
  async function* requests() {
    for (let count = 0; count < 100; count++) yield { create_request: { key: btoa("key"), start_revision: 1 } };
  }
  let events = 0;
  const send = (answer: unknown) => ("events" in Object(answer) ? ((events += 1), room.promise) : undefined);
  const call = { signal: closing.signal, peer: {} } as unknown as Call;
  const serving = method.callJson(requestsOf(requests()), parsing(send), call);
  await expect.poll(() => events).toBeGreaterThanOrEqual(8);
  for (let turn = 0; turn < 200; turn++) await setImmediate();
  expect(events).toBe(8);
  room.resolve();
  await expect.poll(() => events).toBe(100);
  feed.close();
  closing.abort();
  await serving;
});

test.for([
  ["nothing is in the way", 1],
  ["its client is busy", 0],
  ["the turn has taken too long", 0],
  ["another watch catches up", 0],
  ["the changes fill two pages", 0],
] as const)("if %s, a watch that resumes sends %i messages at once, and one in all", async ([situation, count]) => {
  const { store, put } = await startBesideReplica();
  for (const key of "abc") await put([key], situation === "the changes fill two pages" ? 300_000 : 1);
  const backing = { store, internals: internalsOf(store) } as unknown as Backing;
  const feed = new Feed(backing);
  await feed.reach(4);
  if (situation === "another watch catches up") await feed.pastReads.acquire();
  const admits = vi.spyOn(steps, "admitsAtOnce").mockReturnValue(situation !== "the turn has taken too long");
  onTestFinished(() => (admits.mockRestore(), feed.close()));
  const ends = {
    sendPast: vi.fn<() => undefined>(),
    hasRoom: () => situation !== "its client is busy",
    room: async () => undefined,
    pastReads: new Semaphore(1),
  };
  const request = { key: Buffer.from("a"), range_end: Buffer.from("z"), start_revision: 2, filters: [] };
  const watcher = new Watcher(1, request as never, 2, { backing, feed }, ends as never);
  watcher.start();
  expect(ends.sendPast).toHaveBeenCalledTimes(count);
  await expect.poll(() => watcher.isCurrent).toBe(true);
  expect(ends.sendPast).toHaveBeenCalledTimes(1);
});

test("a watch that is closed while it sends its earlier changes does not join the feed", async () => {
  const { store, put } = await startBesideReplica();
  await put(["a"]);
  const feed = { position: 2, pastReads: new Semaphore(1), backlogs: new Set(), join: vi.fn<() => void>() };
  const admits = vi.spyOn(steps, "admitsAtOnce").mockReturnValue(true);
  onTestFinished(() => admits.mockRestore());
  const ends = { hasRoom: () => true, sendPast: vi.fn<() => void>(() => watcher.close()) };
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), filters: [] };
  const place = { backing: { internals: internalsOf(store) }, feed };
  const watcher: Watcher = new Watcher(1, request as never, 2, place as never, ends as never);
  watcher.start();
  expect(ends.sendPast).toHaveBeenCalledOnce();
  expect(feed.join).not.toHaveBeenCalled();
});

test("a compaction between two pages does not end the earlier changes of a watch", async () => {
  const { store, put } = await startBesideReplica();
  for (const key of "abc") await put([key], 600_000);
  const backing = { store, internals: internalsOf(store) } as unknown as Backing;
  const filter = { hasPuts: true, hasDeletes: true, previousFrom: Infinity };
  const request = { key: Buffer.from("a"), end: Buffer.from("z"), from: 2, filter, isContinued: false };
  const seen: unknown[] = [];
  for await (const { bytes, through } of pastChanges(backing, request, new AbortController())) {
    if (seen.length === 0) await store.compact(4);
    seen.push(...decode(WatchResponse, bytes).events.map(({ kv }) => kv?.mod_revision));
    if (through === 4) break;
  }
  expect(seen).toEqual([2, 3, 4]);
});

test("a watch that has left the feed gets compacted changes that the store still holds", async () => {
  const { store, put } = await startBesideReplica();
  const backing = { store } as unknown as Backing;
  // Like the feed, this reader holds the changes after its last answer.
  await put(["a"]);
  for await (const _ of store.changes({ key: "a", from: 2 })) break;
  for (const key of "aa") await put([key]);
  await store.compact(4);
  const feed = new Feed(backing);
  onTestFinished(() => feed.close());
  await feed.reach(4);
  const request = { key: Buffer.from("a"), range_end: Buffer.alloc(0), filters: [] };
  const sent = await new Promise<Buffer>((sendPast, failed) => {
    const ends = { sendPast, failed, room: async () => undefined, pastReads: new Semaphore(1) };
    new Watcher(1, request as never, 3, { backing, feed }, ends as never).missed(3);
  });
  expect(decode(WatchResponse, sent).events.map(({ kv }) => kv?.mod_revision)).toEqual([3, 4]);
});
