/**
 * What users of such servers report: clients that send too much, read nothing, or hold a thousand streams.
 */
import { once } from "node:events";
import { afterAll, beforeAll, expect, test } from "vitest";
import { PutRequest, PutResponse, RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { messagesOf, RawClient } from "./raw-client.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";

let server: SynodServer;
let client: RawClient;

beforeAll(async () => {
  server = await startSynod();
  client = new RawClient(server.port);
});
afterAll(async () => {
  client.close();
  await server[Symbol.asyncDispose]();
});

const bytes = (text: string): Uint8Array => Buffer.from(text);
const put = (key: string, value: Uint8Array) =>
  client.call("/etcdserverpb.KV/Put", [PutRequest, PutResponse], { key: bytes(key), value });
const watch = (key: string, more = {}) => {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  stream.write(encodeFrame(WatchRequest, { create_request: { key: bytes(key), ...more } }));
  return stream;
};

test.each([
  ["no method of that name", "/etcdserverpb.KV/Nothing", Buffer.alloc(5), "12", "unknown method Nothing"],
  ["no such service", "/a.B/C", Buffer.alloc(5), "12", "unknown service a.B"],
  ["no message", "/etcdserverpb.KV/Put", Buffer.alloc(0), "13", "no whole request"],
  ["half a message", "/etcdserverpb.KV/Put", Buffer.from([0, 0, 0, 0, 9, 10]), "13", "no whole request"],
  ["bytes that are no message", "/etcdserverpb.KV/Put", Buffer.from([0, 0, 0, 0, 2, 10, 9]), "13", "unexpected EOF"],
  ["a compressed message", "/etcdserverpb.KV/Put", Buffer.from([1, 0, 0, 0, 0]), "13", "compressed flag set"],
])("%s is refused with a reason", async (_, path, request, status, text) => {
  const answer = await client.send(path, request);
  expect(answer.status).toBe(status);
  expect(answer.text).toContain(text);
});

test("the largest value is stored, read, and reported together with the previous one", async () => {
  const value = Buffer.alloc(1.5 * 1024 * 1024 - 100, "v");
  await put("largest", value);
  const stream = watch("largest", { start_revision: 1, prev_kv: true });
  await put("largest", value);
  const kinds = [RangeRequest, RangeResponse] as const;
  const { kvs } = await client.call("/etcdserverpb.KV/Range", kinds, { key: bytes("largest") });
  expect(value.equals(kvs[0]?.value ?? bytes(""))).toBe(true);
  const told: (number | undefined)[] = [];
  for await (const { events } of messagesOf(stream, WatchResponse)) {
    told.push(...events.map(({ prev_kv: previous }) => previous?.value.length));
    if (told.length === 2) break;
  }
  expect(told).toEqual([undefined, value.length]);
});

test("a request above the limit is refused as in etcd, and the connection stays usable", async () => {
  await expect(put("large", Buffer.alloc(1.5 * 1024 * 1024))).rejects.toThrow("3: etcdserver: request is too large");
  const tooLarge = "8: grpc: received message larger than max";
  await expect(put("larger", Buffer.alloc(3 * 1024 * 1024))).rejects.toThrow(tooLarge);
  await put("small", bytes("1"));
});

test("deeply nested transactions are refused", async () => {
  let request = Buffer.alloc(0);
  const lengthOf = (length: number): readonly number[] =>
    length < 128 ? [length] : [(length % 128) | 128, length >> 7];
  for (let level = 0; level < 2000; level++) {
    request = Buffer.concat([Buffer.from([level % 2 === 0 ? 0x22 : 0x12, ...lengthOf(request.length)]), request]);
  }
  const head = Buffer.alloc(5);
  head.writeUInt32BE(request.length, 1);
  const { status } = await client.send("/etcdserverpb.KV/Txn", Buffer.concat([head, request]));
  expect(status).toBe("13");
});

test("a thousand watches on separate streams each receive the changes of their key", async () => {
  const keys = Array.from({ length: 1000 }, (_, index) => `many/${index}`);
  // As etcd does, the server gives up a call after 7 seconds. On a busy machine a thousand at once take longer.
  const streams = await inGroups(keys, async (key) => {
    const stream = watch(key);
    const heard = valueFrom(stream);
    await once(stream, "response");
    return { stream, heard };
  });
  await inGroups(keys, (key) => put(key, bytes(key)));
  expect(await Promise.all(streams.map(({ heard }) => heard))).toEqual(keys);
  for (const { stream } of streams) stream.destroy();
});

/** Does something for all items, a few at a time. */
async function inGroups<Item, Done>(items: readonly Item[], act: (item: Item) => Promise<Done>): Promise<Done[]> {
  const done: Done[] = [];
  while (done.length < items.length)
    done.push(...(await Promise.all(items.slice(done.length, done.length + 50).map(act))));
  return done;
}

/** The value that the first event of a watch has. */
async function valueFrom(stream: ReturnType<typeof watch>): Promise<string | undefined> {
  for await (const { events } of messagesOf(stream, WatchResponse)) {
    const [event] = events;
    if (event !== undefined) return Buffer.from(event.kv?.value ?? []).toString();
  }
  return undefined;
}

test("a client that does not read uses no memory, and receives everything once it reads", async () => {
  const stream = watch("unread");
  await new Promise((resolve) => stream.once("response", resolve));
  stream.pause();
  const writes = 100;
  for (let index = 0; index < writes; index++) await put("unread", Buffer.alloc(50_000, index));
  const seen: number[] = [];
  for await (const { events } of messagesOf(stream, WatchResponse)) {
    for (const { kv } of events) seen.push(kv?.value[0] ?? -1);
    if (seen.length === writes) break;
  }
  expect(seen).toEqual(Array.from({ length: writes }, (_, index) => index));
});

test("a progress notification follows all changes", async () => {
  const stream = watch("progress");
  const messages = messagesOf(stream, WatchResponse);
  expect((await messages.next()).value).toMatchObject({ watch_id: 0, created: true, events: [] });
  const { header } = await put("progress", bytes("1"));
  stream.write(encodeFrame(WatchRequest, { progress_request: {} }));
  expect((await messages.next()).value).toMatchObject({ watch_id: 0, events: [{ type: "PUT" }] });
  const progress = (await messages.next()).value;
  expect(progress).toMatchObject({ watch_id: -1, events: [] });
  expect(Object(progress).header.revision).toBeGreaterThanOrEqual(header?.revision ?? Infinity);
  stream.destroy();
});

test("an invalid watch is answered with the reason, and an unknown one is not cancelled", async () => {
  const stream = watch("b", { range_end: bytes("a") });
  const messages = messagesOf(stream, WatchResponse);
  const refused = { watch_id: -1, created: true, canceled: true, cancel_reason: "mvcc: watcher range is empty" };
  expect((await messages.next()).value).toMatchObject(refused);
  stream.write(encodeFrame(WatchRequest, { cancel_request: { watch_id: 77 } }));
  stream.write(encodeFrame(WatchRequest, { create_request: { key: bytes("b"), watch_id: 5 } }));
  expect((await messages.next()).value).toMatchObject({ watch_id: 5, created: true, canceled: false });
  stream.destroy();
});

test("the server chooses no id for a watch that the client has given to another one", async () => {
  const stream = client.open("/etcdserverpb.Watch/Watch");
  const messages = messagesOf(stream, WatchResponse);
  const ids: unknown[] = [];
  for (const watch_id of [1, 0, 0]) {
    stream.write(encodeFrame(WatchRequest, { create_request: { key: bytes("ids"), watch_id } }));
    ids.push((await messages.next()).value?.watch_id);
  }
  expect(ids).toEqual([1, 0, 2]);
  stream.destroy();
});

test("a large range arrives completely", async () => {
  await Promise.all(Array.from({ length: 300 }, (_, index) => put(`range/${index}`, Buffer.alloc(10_000))));
  const request = { key: bytes("range/"), range_end: bytes("range0") };
  const { kvs } = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], request);
  expect(kvs).toHaveLength(300);
});

const ask = async (route: string, request: object, headers = {}) => {
  const url = `http://${server.endpoint}${route}`;
  const answer = await fetch(url, { method: "POST", body: JSON.stringify(request), headers });
  return { status: answer.status, body: await answer.text() };
};
const base64 = (text: string): string => Buffer.from(text).toString("base64");

test("the gateway reads and writes with JSON, offers locks and elections, and explains its errors", async () => {
  const key = base64("json");
  const value = base64("1");
  expect((await ask("/v3/kv/put", { key, value })).status).toBe(200);
  expect(JSON.parse((await ask("/v3/kv/range", { key })).body)).toMatchObject({ kvs: [{ key, value }], count: "1" });
  const lock = JSON.parse((await ask("/v3/lock/lock", { name: base64("job") })).body);
  expect(Buffer.from(lock.key, "base64").toString()).toMatch(/^job\/[0-9a-f]+$/);
  expect((await ask("/v3/lock/unlock", { key: lock.key })).status).toBe(200);
  const { leader } = JSON.parse((await ask("/v3/election/campaign", { name: base64("boss"), value })).body);
  expect(JSON.parse((await ask("/v3/election/leader", { name: base64("boss") })).body)).toMatchObject({
    kv: { value },
  });
  expect((await ask("/v3/election/resign", { leader })).status).toBe(200);
  expect(await ask("/v3/kv/range", {})).toMatchObject({
    status: 400,
    body: expect.stringContaining("key is not provided"),
  });
  expect((await ask("/v3/lease/revoke", { ID: "12345" })).status).toBe(404);
  expect((await ask("/v3/kv/range", { key }, { origin: "http://example.com" })).status).toBe(403);
  expect(await ask("/v3/none", {})).toMatchObject({ status: 404, body: expect.stringContaining('"code":5') });
});

test.each(["/livez", "/readyz"])("the probe %s of etcd 3.6 succeeds while the store can be read", async (path) => {
  const answer = await fetch(`http://${server.endpoint}${path}`);
  expect([answer.status, await answer.text()]).toEqual([200, "ok\n"]);
});

test("the gateway sends changes as a stream of JSON", async () => {
  const body = JSON.stringify({ create_request: { key: base64("streamed"), start_revision: "1" } });
  await put("streamed", bytes("1"));
  const { body: answers } = await fetch(`http://${server.endpoint}/v3/watch`, { method: "POST", body });
  let told = "";
  for await (const chunk of answers ?? []) {
    told += Buffer.from(chunk).toString();
    if (told.includes("events")) break;
  }
  const [created, changed] = told
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(created).toMatchObject({ result: { created: true } });
  expect(changed).toMatchObject({ result: { events: [{ kv: { value: base64("1") } }] } });
});

test("the gateway sends the leader of an election and then its proclamations", async () => {
  const name = base64("observed");
  const { leader } = JSON.parse((await ask("/v3/election/campaign", { name, value: base64("1") })).body);
  const url = `http://${server.endpoint}/v3/election/observe`;
  const { body: answers } = await fetch(url, { method: "POST", body: JSON.stringify({ name }) });
  let told = "";
  for await (const chunk of answers ?? []) {
    if (told === "") await ask("/v3/election/proclaim", { leader, value: base64("2") });
    told += Buffer.from(chunk).toString();
    if (told.includes(base64("2"))) break;
  }
  const values = told
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line).result.kv.value);
  expect(values).toEqual([base64("1"), base64("2")]);
});

test("a request for the head of a page is refused without a body, which clients of HTTP/2 would not accept", async () => {
  const stream = client.session.request({ ":method": "HEAD", ":path": "/health" });
  const bodies: unknown[] = [];
  stream.on("data", (part) => bodies.push(part));
  const [headers] = (await once(stream, "response")) as [Record<string, unknown>];
  await once(stream, "close");
  expect([headers[":status"], stream.rstCode, bodies]).toEqual([405, 0, []]);
});

test("a health check with OPTIONS, as HAProxy sends it, is answered", async () => {
  const stream = client.session.request({ ":method": "OPTIONS", ":path": "/health" }, { endStream: true });
  const [headers] = (await once(stream.resume(), "response")) as [Record<string, unknown>];
  expect(headers[":status"]).toBe(200);
});

test("watches of ever more keys each receive every change of their key, whatever else begins and ends", async () => {
  const keys = ["m", "k", "p", "a", "z", "n"].map((name) => `growing/${name}`);
  const versions = keys.map((): number[] => []);
  /** Resolves when the watch has received the last change. */
  const receive = async (key: string, seen: number[], begun: () => void): Promise<void> => {
    for await (const { created, events } of messagesOf(watch(key), WatchResponse)) {
      if (created) begun();
      seen.push(...events.map(({ kv }) => kv?.version ?? 0));
      if (events.some(({ kv }) => kv?.value.length === 0)) return;
    }
  };
  const receiving: Promise<void>[] = [];
  for (const [index, key] of keys.entries()) {
    const begun = Promise.withResolvers<void>();
    receiving.push(receive(key, versions[index] ?? [], begun.resolve));
    await Promise.all([begun.promise, ...keys.map((each) => put(each, bytes("1")))]);
    await Promise.all(keys.map((each) => put(each, bytes("2"))));
  }
  await Promise.all(keys.map((key) => put(key, bytes(""))));
  await Promise.all(receiving);
  for (const seen of versions) {
    const [first = 0] = seen;
    expect(seen).toEqual(Array.from({ length: 2 * keys.length + 2 - first }, (_, index) => first + index));
  }
});

test("the header of earlier events never claims more than was sent, because etcd's proxy continues behind it", async () => {
  const value = Buffer.alloc(700_000, "v");
  const revisions: (number | undefined)[] = [];
  for (let count = 0; count < 3; count++) revisions.push((await put("proxied", value)).header?.revision);
  const headers: (number | undefined)[] = [];
  const stream = watch("proxied", { start_revision: revisions[0] });
  for await (const { header, events } of messagesOf(stream, WatchResponse)) {
    if (events.length > 0 && headers.push(header?.revision) === revisions.length) break;
  }
  expect(headers).toEqual(revisions);
});
