import { expect, test, vi } from "vitest";
import { LeaseKeepAliveRequest } from "../src/messages/lease.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { requestsOf } from "../src/server/requests.ts";
import { watchMethods } from "../src/services/watch.ts";
import { parsing } from "./json-calls.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";
import { callWith, newContext } from "./beside-replica.ts";

const putOf = (key: string) => ({ kind: "put", key: Buffer.from(key), value: Buffer.from("v") }) as const;

test("a stream creates its watches together, and answers in the order of the requests", async () => {
  const closing = new AbortController();
  const { signal } = closing;
  const asked: (() => void)[] = [];
  const { context, ownStore } = newContext();
  const status = await ownStore.status();
  // The store answers the requests of all three watches at once, the last one first.
  vi.spyOn(ownStore, "status").mockImplementation(
    () =>
      new Promise((resolve) => {
        asked.push(() => resolve(status));
        if (asked.length === 3) for (const answer of asked.toReversed()) answer();
      }),
  );
  const [method] = watchMethods(context);
  if (method?.kind !== "stream") throw new Error("Watch is a stream");

  async function* requests() {
    for (const id of ["7", "3", "9"]) yield { create_request: { key: btoa("a"), watch_id: id } };
  }
  const answers: unknown[] = [];
  const hasAll = Promise.withResolvers<void>();
  const send = (answer: unknown): undefined => {
    if (answers.push(answer) === 3) hasAll.resolve();
  };
  const serving = method.callJson(requestsOf(requests()), parsing(send), callWith(signal));
  await hasAll.promise;
  expect(answers).toMatchObject([{ watch_id: "7" }, { watch_id: "3" }, { watch_id: "9" }]);
  closing.abort();
  await serving;
});

test("each watch gets its progress notification, also if the buffer is full after each", async () => {
  const closing = new AbortController();
  const { signal } = closing;
  const [method] = watchMethods(newContext().context, 1);
  if (method?.kind !== "stream") throw new Error("Watch is a stream");
  const ids = ["1", "2", "3"];
  async function* requests() {
    for (const id of ids) yield { create_request: { key: btoa("a"), watch_id: id, progress_notify: true } };
  }
  const notified = new Set<unknown>();
  const send = async (answer: unknown): Promise<void> => {
    if (Object(answer).created !== true) notified.add(Object(answer).watch_id);
  };
  const serving = method.callJson(requestsOf(requests()), parsing(send), callWith(signal));
  await expect.poll(() => notified).toEqual(new Set(ids));
  closing.abort();
  await serving;
});

test("a watch without a revision never needs earlier changes, which a compaction may have removed", async () => {
  const closing = new AbortController();
  const { signal } = closing;
  const { context, ownStore } = newContext();
  const reads = vi.spyOn(ownStore, "history");
  // The feed continues while the permission is checked.
  vi.spyOn(context.access, "of").mockImplementation(
    async () => (await context.feed.reach(9), { requireRead() {} }) as never,
  );
  const [method] = watchMethods(context);
  if (method?.kind !== "stream") throw new Error("Watch is a stream");

  async function* requests() {
    yield { create_request: { key: btoa("a") } };
  }
  const answers: unknown[] = [];
  const send = (answer: unknown): undefined => void answers.push(answer);
  const serving = method.callJson(requestsOf(requests()), parsing(send), callWith(signal));
  await expect.poll(() => reads.mock.calls[0]?.[0].from.slot).toBe(10);
  expect(answers).toMatchObject([{ created: true, header: { revision: "9" } }]);
  closing.abort();
  await serving;
});

test("events of the compacted revision have no previous values, as in etcd", async () => {
  await using server = await startSynod();
  const client = new RawClient(server.port);
  // The revisions 2, 3 and 4.
  for (const value of ["a", "b", "c"]) await server.store.put("k", value);
  const previousFrom = async (revision: number) => {
    const stream = client.open("/etcdserverpb.Watch/Watch");
    const request = { key: Buffer.from("k"), start_revision: revision, prev_kv: true };
    stream.write(encodeFrame(WatchRequest, { create_request: request }));
    const previous: (number | undefined)[] = [];
    for await (const { events } of messagesOf(stream, WatchResponse)) {
      previous.push(...events.map(({ prev_kv }) => prev_kv?.mod_revision));
      if (events.at(-1)?.kv?.mod_revision === 4) break;
    }
    return previous;
  };
  await server.store.compact(2);
  expect(await previousFrom(3)).toEqual([2, 3]);
  await server.store.compact(3);
  expect(await previousFrom(3)).toEqual([undefined, 3]);
  expect(await previousFrom(4)).toEqual([3]);
  client.close();
});

test("the watches of a connection take at most 128 MiB, on all its streams together", async () => {
  await using server = await startSynod();
  const client = new RawClient(server.port);
  const other = new RawClient(server.port);
  const request = encodeFrame(WatchRequest, { create_request: { key: Buffer.alloc(2 ** 20, "k") } });
  const create = async (by: RawClient) => {
    const stream = by.open("/etcdserverpb.Watch/Watch");
    stream.write(request);
    const { value } = await messagesOf(stream, WatchResponse).next();
    return { stream, refusal: value?.cancel_reason };
  };
  const first = await create(client);
  for (let count = 1; count < 128; count++) expect((await create(client)).refusal).toBe("");
  expect((await create(client)).refusal).toBe("synod: too many watches on this connection");
  expect((await create(other)).refusal).toBe("");
  first.stream.destroy();
  await expect.poll(async () => (await create(client)).refusal).toBe("");
  client.close();
  other.close();
});

test("a stream that ends within a message fails, as in etcd", async () => {
  await using server = await startSynod();
  const client = new RawClient(server.port);
  const half = encodeFrame(LeaseKeepAliveRequest, { ID: 7n }).subarray(0, 6);
  expect(await client.send("/etcdserverpb.Lease/LeaseKeepAlive", half)).toMatchObject({
    status: "13",
    text: "unexpected EOF",
  });
  client.close();
});

test("a watch gets only its own key of a transaction that writes several", async () => {
  await using server = await startSynod();
  const client = new RawClient(server.port);
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const answers = messagesOf(stream, WatchResponse);
  for (const key of ["a", "b"]) {
    stream.write(encodeFrame(WatchRequest, { create_request: { key: Buffer.from(key) } }));
    await answers.next();
  }
  await server.store.transact({ compare: [], success: ["a", "b"].map(putOf), failure: [] });
  for (const key of ["a", "b"]) {
    const { value } = await answers.next();
    expect(value?.events.map(({ kv }) => String(kv?.key))).toEqual([key]);
  }
  client.close();
});

test("watches whose events begin alike get each its own events, once, under its own id", async () => {
  await using server = await startSynod();
  const client = new RawClient(server.port);
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const answers = messagesOf(stream, WatchResponse);
  const ends = ["b", "c", "d", "b", "c"];
  for (const end of ends) {
    const create_request = { key: Buffer.from("a"), range_end: Buffer.from(end) };
    stream.write(encodeFrame(WatchRequest, { create_request }));
    await answers.next();
  }
  // Without the deletion, as many events as the watches up to `c` get.
  const filtered = { key: Buffer.from("a"), range_end: Buffer.from("d"), filters: ["NODELETE"] } as const;
  await server.store.transact({ compare: [], success: [putOf("b")], failure: [] });
  for (let left = 3; left > 0; left--) await answers.next();
  stream.write(encodeFrame(WatchRequest, { create_request: filtered }));
  await answers.next();
  const success = [putOf("a"), { kind: "delete", key: Buffer.from("b") } as const, putOf("c")];
  const { revision } = await server.store.transact({ compare: [], success, failure: [] });
  const keys: string[] = [];
  for (let left = 6; left > 0; left--) {
    const { value } = await answers.next();
    expect(value?.header?.revision).toBe(revision);
    keys[Number(value?.watch_id)] = value?.events.map(({ kv }) => String(kv?.key)).join("") ?? "";
  }
  expect(keys).toEqual(["a", "ab", "abc", "a", "ab", "ac"]);
  client.close();
});

test("watches with fragments get a revision above 2 MiB in parts, of which only the last is not marked", async () => {
  await using server = await startSynod();
  const client = new RawClient(server.port);
  for (const key of ["a", "b", "c"]) await server.store.put(key, Buffer.alloc(800_000));
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const answers = messagesOf(stream, WatchResponse);
  const range = { key: Buffer.from("a"), range_end: Buffer.from("d"), prev_kv: true };
  for (const fragment of [true, true, false]) {
    stream.write(encodeFrame(WatchRequest, { create_request: { ...range, fragment } }));
    await answers.next();
  }
  await server.store.transact({ compare: [], success: ["a", "b", "c"].map(putOf), failure: [] });
  const told: string[][] = [[], [], []];
  for (let left = 5; left > 0; left--) {
    const { value } = await answers.next();
    const keys = value?.events.map(({ prev_kv }) => String(prev_kv?.key)).join("");
    told[Number(value?.watch_id)]?.push(value?.fragment === true ? `${keys}...` : `${keys}`);
  }
  expect(told).toEqual([["ab...", "c"], ["ab...", "c"], ["abc"]]);
  client.close();
});

test("a request for progress is answered, not too low, if a watch overtakes the feed meanwhile", async () => {
  const closing = new AbortController();
  const sent = Promise.withResolvers<void>();
  const { signal } = closing;
  // The read for the request sees revision 5, and is answered after the watch has read up to 7.
  const reads = [5, sent.promise.then(() => 5), 7];
  const { context, ownStore, put } = newContext();
  for (const key of "zzazzz") await put([key]);
  const status = await ownStore.status();
  vi.spyOn(ownStore, "status").mockImplementation(async () => ({ ...status, revision: (await reads.shift()) ?? 7 }));
  const [method] = watchMethods(context);
  if (method?.kind !== "stream") throw new Error("Watch is a stream");
  async function* requests() {
    yield* [{ create_request: { key: btoa("a"), start_revision: 3 } }, { progress_request: {} }];
  }
  const answers: unknown[] = [];
  const send = (answer: unknown): undefined => void (answers.push(answer) === 2 && sent.resolve());
  const serving = method.callJson(requestsOf(requests()), parsing(send), callWith(signal));
  await expect.poll(() => answers[2]).toMatchObject({ watch_id: "-1", header: { revision: "7" } });
  closing.abort();
  await serving;
});
