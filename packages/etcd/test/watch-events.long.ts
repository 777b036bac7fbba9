/** The events that watches get from the node's own replica, compared with a model of the store. */
import { createHash } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encode, encodeFrame } from "../src/protobuf/encode.ts";
import { startBesideReplica } from "./beside-replica.ts";
import { messagesOf, type RawClient } from "./raw-client.ts";

const mebibyte = 1024 * 1024;
const key = Buffer.from("a");
const range_end = Buffer.from("x");
const lease = 2n ** 62n + 2n ** 31n + 5n;

/** Writes revisions from 2 on, and returns their events. Each key has the size of its value, or null for a deletion. */
async function startWith(revisions: readonly Record<string, number | null>[], starting = startBesideReplica()) {
  const node = await starting;
  await node.store.grantLease({ id: lease, ttlSeconds: 1000 });
  const absent = { value: Buffer.alloc(0), create_revision: 0, version: 0, lease: 0n };
  const records = new Map<string, typeof absent & { key: Buffer; mod_revision: number }>();
  const events = [];
  for (const [index, sizes] of revisions.entries()) {
    const mod_revision = index + 2;
    const success = [];
    for (const [name, sizeBytes] of Object.entries(sizes)) {
      const prev_kv = records.get(name);
      const kv = { ...absent, key: Buffer.from(name), mod_revision };
      if (sizeBytes === null) {
        records.delete(name);
        success.push({ kind: "delete", key: name } as const);
      } else {
        kv.value = Buffer.alloc(sizeBytes, `${name}${index}`);
        kv.create_revision = prev_kv?.create_revision ?? mod_revision;
        kv.version = (prev_kv?.version ?? 0) + 1;
        kv.lease = index % 2 === 0 ? lease : 0n;
        records.set(name, kv);
        success.push({ kind: "put", key: name, value: kv.value, lease: kv.lease } as const);
      }
      if (name < "x") events.push({ type: sizeBytes === null ? "DELETE" : "PUT", kv, prev_kv });
    }
    await node.store.transact({ success });
  }
  return { ...node, events };
}

/** The messages with the first `count` events. */
async function watch(client: RawClient, count: number, request: object) {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  stream.write(encodeFrame(WatchRequest, { create_request: { key, range_end, start_revision: 2, ...request } }));
  const messages = [];
  for await (const message of messagesOf(stream, WatchResponse)) {
    if (!message.created) messages.push(message);
    if ((count -= message.events.length) <= 0) break;
  }
  return messages;
}

/** Comparing long values byte by byte is slow. */
function textOf({ type, kv, prev_kv }: { type: string; kv?: unknown; prev_kv?: unknown }): string {
  const records = [kv, prev_kv].map((record) => {
    const { key, value = "", create_revision, mod_revision, version, lease } = Object(record);
    return [key, createHash("sha1").update(value).digest("hex"), create_revision, mod_revision, version, lease];
  });
  return [type, ...records].join(" ");
}

const mixed = [
  ...Array.from({ length: 300 }, (_, index) => ({ b: index, c: index % 3 === 2 ? null : 16_300 + index, z: 1 })),
  { d: 400_000 },
  { b: 1, e: 900_000 },
  { e: 1_500_000 },
  { e: null },
  { d: null, b: 0 },
];

test.for([
  { prev_kv: false, filters: [] },
  { prev_kv: true, filters: [] },
  { prev_kv: true, filters: ["NOPUT"] },
  { prev_kv: true, filters: ["NODELETE"] },
])("a watch with %j gets the events of the model, with whole revisions in each message", async (request) => {
  const { client, events } = await startWith(mixed);
  const expected = events
    .filter(({ type }) => request.filters[0] !== `NO${type}`)
    .map((event) => textOf(request.prev_kv ? event : { ...event, prev_kv: undefined }));
  const messages = await watch(client, expected.length, { ...request, watch_id: 7 });
  expect(messages.flatMap((message) => message.events.map(textOf))).toEqual(expected);
  const revisions = messages.map((message) => new Set(message.events.map(({ kv }) => kv?.mod_revision)));
  const all = revisions.flatMap((each) => [...each]);
  expect(all).toEqual([...new Set(all)]);
  for (const [index, message] of messages.entries()) {
    expect([message.watch_id, message.fragment]).toEqual([7, false]);
    // The header covers the events of this message, and none of the next.
    const next = messages[index + 1]?.events[0]?.kv?.mod_revision;
    expect(message.header?.revision).toBeGreaterThanOrEqual(message.events.at(-1)?.kv?.mod_revision ?? Infinity);
    if (next === undefined) expect(message.header?.revision).toBe(mixed.length + 1);
    else expect(message.header?.revision).toBeLessThan(next);
    if (revisions[index]?.size !== 1) expect(encode(WatchResponse, message).length).toBeLessThan(mebibyte);
  }
});

test("watches with different filters and ranges get their own events of the same new changes", async () => {
  const starting = startBesideReplica();
  const stream = (await starting).client.open("/etcdserverpb.Watch/Watch");
  const requests = ["c", "d", "x"].flatMap((end) =>
    ([[], ["NOPUT"], ["NODELETE"]] as const).flatMap((filters) =>
      [false, true].map((prev_kv) => ({ key, range_end: Buffer.from(end), filters, prev_kv, fragment: prev_kv })),
    ),
  );
  const messages = messagesOf(stream, WatchResponse);
  for (const create_request of requests) {
    stream.write(encodeFrame(WatchRequest, { create_request }));
    await messages.next();
  }
  const { events } = await startWith([...mixed.slice(0, 9), ...mixed.slice(-5)], starting);
  const expected = requests.map((request) =>
    events
      .filter(({ type, kv }) => request.filters[0] !== `NO${type}` && kv.key.compare(request.range_end) < 0)
      .map((event) => textOf(request.prev_kv ? event : { ...event, prev_kv: undefined })),
  );
  const got = requests.map((): string[] => []);
  for await (const { watch_id, header, events } of messages) {
    expect(header?.revision).toBe(events.at(-1)?.kv?.mod_revision);
    got[Number(watch_id)]?.push(...events.map(textOf));
    if (got.flat().length >= expected.flat().length) break;
  }
  expect(got).toEqual(expected);
});

test("a large revision at the end of a page gets a message of its own", async () => {
  const { client } = await startWith([{ a: 400_000 }, { b: 1, c: 900_000 }]);
  expect((await watch(client, 3, {})).map(({ events }) => events.length)).toEqual([1, 2]);
});

test("a watch that filters out both kinds gets no event", async () => {
  const { client } = await startWith([{ a: 1 }, { a: null }]);
  const stream = client.open("/etcdserverpb.Watch/Watch");
  for (const filters of [["NOPUT", "NODELETE"], []] as const)
    stream.write(encodeFrame(WatchRequest, { create_request: { key, start_revision: 2, filters } }));
  const answers = messagesOf(stream, WatchResponse);
  let answer = await answers.next();
  while (answer.value?.created === true) answer = await answers.next();
  expect(answer.value?.watch_id).toBe(1);
});

test("the compacted revision has no previous values, as in etcd", async () => {
  const { client, store } = await startWith([{ a: 1 }, { a: 2 }, { a: 3 }]);
  await store.compact(3);
  const [message] = await watch(client, 2, { start_revision: 3, prev_kv: true });
  expect(message?.events.map(({ prev_kv }) => prev_kv?.mod_revision)).toEqual([undefined, 3]);
});

test.for([
  [true, ["2 true", "1 false"]],
  [false, ["3 false"]],
] as const)("with fragment: %s, a revision of 2.7 MB comes as %j", async ([fragment, expected]) => {
  const { client } = await startWith([{ a: 900_000 }, { b: 900_000 }, { c: 900_000 }, { a: 1, b: 1, c: 1 }]);
  const messages = await watch(client, 3, { start_revision: 5, prev_kv: true, fragment });
  expect(messages.map((message) => `${message.events.length} ${message.fragment}`)).toEqual(expected);
});

test("the memory of each long message is freed after it was sent", async () => {
  const { client, events } = await startWith([{ a: 600_000 }, { b: 600_000 }, { c: 600_000 }]);
  const freed = vi.spyOn(ArrayBuffer.prototype, "transfer");
  onTestFinished(() => freed.mockRestore());
  for (const messages of await Promise.all(Array.from({ length: 10 }, () => watch(client, 3, {}))))
    expect(messages.flatMap((message) => message.events.map(textOf))).toEqual(events.map(textOf));
  await expect.poll(() => freed.mock.calls.length).toBe(30);
});
