/** Large answers are encoded in parts, whose memory is freed when they are sent. */
import { expect, test, vi } from "vitest";
import { RangeRequest, RangeResponse, RangeStreamResponse, TxnRequest, TxnResponse } from "../src/messages/kv.ts";
import { AnswerParts, free } from "../src/protobuf/answer-parts.ts";
import { decode } from "../src/protobuf/decode.ts";
import { encode, encodeFrame, encodeFrameIfShort } from "../src/protobuf/encode.ts";
import { jsonPieces, toJson } from "../src/protobuf/json.ts";
import { split } from "../src/protobuf/split.ts";
import { Gateway } from "../src/server/gateway.ts";
import { unary, type StreamMethod, type UnaryMethod } from "../src/server/method.ts";
import { kvMethods } from "../src/services/kv.ts";
import { RawClient } from "./raw-client.ts";
import { slowSteps } from "./slow-steps.ts";
import { startSynod } from "./synod-server.ts";
import { scheduler } from "../src/scheduler.ts";
import type { Context } from "../src/services/context.ts";
import { callWith, newContext } from "./beside-replica.ts";
import { StoreError } from "@synod/client";

const kvs = (count: number, sizeBytes: number) =>
  Array.from({ length: count }, (_, index) => ({
    key: Buffer.from(`${index}`),
    value: Buffer.alloc(sizeBytes, index),
  }));

test("an answer in parts has the same bytes, and other work runs in between", async () => {
  slowSteps();
  const ranges = [kvs(2, 0), kvs(3000, 3000), kvs(7, 1_500_000)].map((list) => ({ kvs: list, more: true, count: 9 }));
  const responses = ranges.map((range) => ({ response_range: range }));
  const answer = { header: { revision: 5 }, succeeded: true, responses: [{ response_txn: { responses } }, {}] };
  expect(encodeFrameIfShort(TxnResponse, answer)).toBeUndefined();
  let turns = 0;
  let isDone = false;
  const count = (): void => void (isDone || (turns++, setImmediate(count)));
  count();
  const parts = [await new AnswerParts(TxnResponse).end(answer)].flat();
  isDone = true;
  expect(turns).toBeGreaterThan(10);
  expect(Buffer.concat(parts).equals(encodeFrame(TxnResponse, answer))).toBe(true);
});

test("lists of any size that are sent at the same time each have their own records", async () => {
  await using server = await startSynod();
  const counts = [1, 2, 4, 8, 11, 100];
  for (const [list, count] of counts.entries()) {
    for (let index = 0; index < count; index++) await server.store.put(`${list}/${index}`, Buffer.alloc(100_000, list));
  }
  const clients = [new RawClient(server.port), new RawClient(server.port)];
  const read = async (client: RawClient, list: number): Promise<void> => {
    const key = Buffer.from(`${list}/`);
    const end = Buffer.from(`${list}0`);
    const answer = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { key, range_end: end });
    const expected = Buffer.alloc(100_000, list);
    expect(answer.kvs.map(({ value }) => expected.equals(value))).toEqual(Array(counts[list]).fill(true));
  };
  const lists = [5, 0, 1, 2, 3, 4, 3, 4, 2, 3, 4];
  for (let round = 0; round < 3; round++) {
    await Promise.all(clients.flatMap((client) => lists.map((list) => read(client, list))));
  }
  for (const client of clients) client.close();
});

test("an answer is encoded at once only if it has at most one short part", () => {
  const hexOf = (...elements: readonly Buffer[]) => {
    const parts = new AnswerParts(RangeResponse);
    for (const each of elements) parts.add("kvs", each);
    return parts.endIfShort({ count: 1 })?.toString("hex");
  };
  const record = Buffer.from("12030a016b", "hex");
  expect([hexOf(), hexOf(record)]).toEqual(["00000000022001", "000000000712030a016b2001"]);
  expect([hexOf(record, record), hexOf(Buffer.alloc(100_000, record))]).toEqual([undefined, undefined]);
});

test("a sent part is freed, unless it is short or shares its memory", () => {
  const parts = [Buffer.alloc(100_000), Buffer.alloc(200_000).subarray(100_000), Buffer.alloc(10)];
  free(parts);
  expect(parts.map(({ length }) => length)).toEqual([0, 100_000, 10]);
});

test("a list whose call was cancelled reads no further page", async () => {
  const { context, put, state } = newContext();
  for (const key of ["a", "b", "c"]) await put([key], 600_000);
  const [range] = kvMethods(context) as [UnaryMethod];
  const request = encode(RangeRequest, { key: Buffer.from("a"), range_end: Buffer.from("z") });
  const list = (signal: AbortSignal) =>
    new Promise((answered, failed) => range.callBinary(request, callWith(signal), { answered, failed }));
  await expect(list(AbortSignal.abort())).rejects.toMatchObject({ code: 1 });
  const asJson = range.callJson({ key: btoa("a"), range_end: btoa("z") }, callWith(AbortSignal.abort()));
  await expect(asJson).rejects.toMatchObject({ code: 1 });
  const later = new AbortController();
  state.onOwnRead = () => void (state.lastOwnBytes > 600_000 && later.abort());
  await expect(list(later.signal)).rejects.toMatchObject({ code: 1 });
});

test("many short records are encoded in parts, and are the same in JSON", async () => {
  const list = kvs(20_000, 3);
  const answer = { responses: [{ response_range: { kvs: list } }, { response_put: { header: {} } }, {}] };
  expect(encodeFrameIfShort(TxnResponse, answer)).toBeUndefined();
  const parts = [await new AnswerParts(TxnResponse).end(answer)].flat();
  expect(parts.length).toBeGreaterThan(4);
  expect(Buffer.concat(parts).equals(encodeFrame(TxnResponse, answer))).toBe(true);
  const pieces = [...jsonPieces(TxnResponse, answer)];
  expect(pieces.filter(({ length }) => length > 100)).toEqual([]);
  expect(pieces.join("")).toBe(JSON.stringify(toJson(TxnResponse, answer)));
});

test("other work runs while a long answer is written as JSON", async () => {
  const list = unary("/list", ["/v3/list"], RangeRequest, RangeResponse, async () => ({ kvs: kvs(20_000, 3) }));
  let turns = 0;
  let isDone = false;
  const count = (): void => void (isDone || (turns++, setImmediate(count)));
  count();
  const writtenIn = new Set<number>();
  const call = { header: () => undefined, signal: new AbortController().signal };
  await new Gateway([list], new Map()).serve({ method: "POST", path: "/v3/list", body: [], call } as never, {
    begin: () => undefined,
    write: () => void writtenIn.add(turns),
    end: () => (isDone = true),
  });
  expect(writtenIn.size).toBeGreaterThan(3);
});

test("a list of more keys than one step takes arrives whole, over gRPC and as JSON", async () => {
  await using server = await startSynod();
  const keys = Array.from({ length: 6000 }, (_, index) => `k${10_000 + index}`);
  await Promise.all(keys.map((key) => server.store.put(key, "v")));
  const range = { key: Buffer.from("k"), range_end: Buffer.from("l") };
  const client = new RawClient(server.port);
  const { kvs: binary } = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], range);
  client.close();
  expect(binary.map(({ key }) => String(key))).toEqual(keys);
  const body = JSON.stringify(toJson(RangeRequest, range));
  const { kvs: json } = (await (
    await fetch(`http://127.0.0.1:${server.port}/v3/kv/range`, { method: "POST", body })
  ).json()) as { kvs: { key: string }[] };
  expect(json.map(({ key }) => atob(key))).toEqual(keys);
});

test("a short request with very many values is refused before they are all read", async () => {
  await using server = await startSynod();
  const compare = Array(100_001).fill({});
  const client = new RawClient(server.port);
  const { text } = await client.send(
    "/etcdserverpb.KV/Txn",
    encodeFrame(TxnRequest, { compare, success: [], failure: [] }),
  );
  client.close();
  expect(text).toBe("etcdserver: request is too large");
  const answer = await fetch(`http://127.0.0.1:${server.port}/v3/kv/txn`, {
    method: "POST",
    body: JSON.stringify({ compare }),
  });
  expect(await answer.json()).toMatchObject({ code: 3, message: text });
});

test("encoded records are split between records, and only a single one exceeds the limit", () => {
  const sizes = (valueBytes: readonly number[], maxBytes: number) => {
    const records = encode(RangeResponse, { kvs: valueBytes.map((length) => ({ value: Buffer.alloc(length) })) });
    return [...split(records, maxBytes)].map((part) => decode(RangeResponse, part).kvs.map((kv) => kv.value.length));
  };
  expect(sizes([], 20)).toEqual([]);
  // Each of these short records has four more bytes than its value.
  expect(sizes([6, 6, 6, 7, 1, 1], 20)).toEqual([[6, 6], [6], [7, 1], [1]]);
  expect(sizes([20_000, 1, 200, 200], 20)).toEqual([[20_000], [1], [200], [200]]);
});

/** Calls `RangeStream` for all keys from "a" to "z", and returns the keys of each message, and whether it has at most 1 MiB. */
async function streamed(context: Context, room?: () => Promise<void>) {
  const [, rangeStream] = kvMethods(context) as [UnaryMethod, StreamMethod];
  const request = encode(RangeRequest, { key: Buffer.from("a"), range_end: Buffer.from("z") });
  const messages: Buffer[] = [];
  await rangeStream.callBinary(
    async (take) => take(request),
    (frame) => (messages.push((frame as Buffer).subarray(5)), room?.()),
    callWith(),
  );
  return messages.map((message) => ({
    isWithinLimit: message.length <= 1024 * 1024,
    keys: decode(RangeStreamResponse, message).range_response?.kvs.map(({ key }) => String(key)),
  }));
}

test("the messages of RangeStream keep their limit", async () => {
  const { context, put } = newContext();
  const sizes = { a: 500_000, b: 500_000, c: 500_000, d: 1_400_000, e: 1 };
  for (const [key, sizeBytes] of Object.entries(sizes)) await put([key], sizeBytes);
  expect(await streamed(context)).toEqual([
    { isWithinLimit: true, keys: ["a", "b"] },
    { isWithinLimit: true, keys: ["c"] },
    { isWithinLimit: false, keys: ["d"] },
    { isWithinLimit: true, keys: ["e"] },
  ]);
});

test("RangeStream sends no message while the one before waits for a slow client", async () => {
  const { context, put } = newContext();
  for (const key of ["a", "b", "c"]) await put([key], 1_100_000);
  const events: string[] = [];
  await streamed(context, async () => {
    events.push("sent");
    // These turns take longer than the read of the next page.
    for (let count = 0; count < 5; count++) await new Promise((resolve) => setImmediate(resolve));
    events.push("room");
  });
  expect(events).toEqual(["sent", "room", "sent", "room", "sent", "room"]);
});

test("RangeStream fails if its revision is lost after records were sent", async () => {
  const { context, put, replicated } = newContext();
  for (const key of ["a", "b"]) await put([key], 1_100_000);
  const lose = async () => void vi.spyOn(replicated, "read").mockRejectedValueOnce(new StoreError("compacted", 9));
  await expect(streamed(context, lose)).rejects.toThrow("required revision has been compacted");
});

test("a list in JSON has the same text as the answer of a transaction's range, and an empty one has no kvs", async () => {
  await using server = await startSynod();
  const { id: lease } = await server.store.grantLease({ id: 2n ** 63n + 5n, ttlSeconds: 60 });
  for (const [index, { value }] of [...kvs(30, 500), ...kvs(3, 700_000), ...kvs(1, 0)].entries()) {
    await server.store.put(`k${index}`, value, index % 2 === 0 ? { lease } : {});
  }
  const post = async (path: string, body: object) =>
    (
      await fetch(`http://127.0.0.1:${server.port}/v3/kv/${path}`, { method: "POST", body: JSON.stringify(body) })
    ).text();
  const range = { key: btoa("k"), range_end: btoa("l") };
  const afterHeader = (text: string) =>
    /"kvs":.*"count":"34"/.exec(text)?.[0] ?? expect.unreachable(text.slice(0, 200));
  const expected = afterHeader(await post("txn", { success: [{ request_range: range }] }));
  expect(afterHeader(await post("range", range)) === expected).toBe(true);
  expect(Object.keys(JSON.parse(await post("range", { ...range, key: btoa("kz") })) as object)).toEqual(["header"]);
});

test("a serializable list that is cancelled while it waits for its turn is not run", async () => {
  const { context, state } = newContext();
  await context.access.known();
  const ending = new AbortController();
  using _admits = vi.spyOn(scheduler, "admits").mockReturnValue(false);
  using _wait = vi.spyOn(scheduler, "wait").mockImplementation(async () => ending.abort());
  state.onOwnRead = () => expect.unreachable();
  const range = kvMethods(context)[0] as UnaryMethod;
  const answer = range.callJson({ key: btoa("a"), range_end: btoa("b"), serializable: true }, callWith(ending.signal));
  await expect(answer).rejects.toMatchObject({ code: 1 });
});
