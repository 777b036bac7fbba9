/** Large answers are encoded in parts, whose memory is freed when they are sent. */
import type { QueryOptions } from "@synod/client";
import { pageTakerOf } from "@synod/client/internal";
import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { RangeRequest, RangeResponse, RangeStreamResponse, TxnRequest, TxnResponse } from "../src/messages/kv.ts";
import { AnswerParts, free } from "../src/protobuf/answer-parts.ts";
import { decode } from "../src/protobuf/decode.ts";
import { encode, encodeFrame, encodeFrameIfShort } from "../src/protobuf/encode.ts";
import { jsonPieces, toJson } from "../src/protobuf/json.ts";
import { split } from "../src/protobuf/split.ts";
import { Gateway } from "../src/server/gateway.ts";
import { unary, type Call, type StreamMethod, type UnaryMethod } from "../src/server/method.ts";
import type { Backing } from "../src/services/backing.ts";
import { kvMethods } from "../src/services/kv.ts";
import { readList } from "../src/services/lists.ts";
import type { EtcdStore } from "../src/store.ts";
import { StepQueue } from "../src/step-queue.ts";
import { RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";

const kvs = (count: number, sizeBytes: number) =>
  Array.from({ length: count }, (_, index) => ({
    key: Buffer.from(`${index}`),
    value: Buffer.alloc(sizeBytes, index),
  }));

test("an answer in parts has the same bytes, and other work runs in between", async () => {
  const ranges = [kvs(2, 0), kvs(3000, 3000), kvs(7, 1_500_000)].map((list) => ({ kvs: list, more: true, count: 9 }));
  const responses = ranges.map((range) => ({ response_range: range }));
  const answer = { header: { revision: 5 }, succeeded: true, responses: [{ response_txn: { responses } }, {}] };
  expect(encodeFrameIfShort(TxnResponse, answer)).toBeUndefined();
  let [turns, isDone] = [0, false];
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
    const [key, end] = [Buffer.from(`${list}/`), Buffer.from(`${list}0`)];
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
  await using server = await startSynod();
  for (const key of ["a", "b", "c"]) await server.store.put(key, Buffer.alloc(600_000));
  const backing = { withStore: (_: Call, use: (store: unknown) => unknown) => use(server.store), header: () => ({}) };
  const [range] = kvMethods(backing as unknown as Backing) as [UnaryMethod];
  const request = encode(RangeRequest, { key: Buffer.from("a"), range_end: Buffer.from("z") });
  const list = (signal: AbortSignal) =>
    new Promise((answered, failed) => range.callBinary(request, { signal } as unknown as Call, { answered, failed }));
  await expect(list(AbortSignal.abort())).rejects.toMatchObject({ code: 1 });
  const asJson = range.callJson({ key: btoa("a"), range_end: btoa("z") }, {
    signal: AbortSignal.abort(),
  } as unknown as Call);
  await expect(asJson).rejects.toMatchObject({ code: 1 });
  const later = new AbortController();
  const wait = vi.spyOn(StepQueue.prototype, "wait").mockImplementation(async () => later.abort());
  onTestFinished(() => wait.mockRestore());
  await expect(list(later.signal)).rejects.toMatchObject({ code: 1 });
});

test("lists that wait for their next page continue in order, and other work gets a turn after a slow page", async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const pages = new StepQueue();
  let [turns, isDone] = [0, false];
  const count = (): void => void (isDone || (turns++, setImmediate(count)));
  count();
  const read = async (ms: number): Promise<number> => {
    await pages.wait();
    await Promise.resolve();
    nowMs += ms;
    return turns;
  };
  const waiting = [30, 1, 1, 30, 30].map(read);
  expect(pages.admitsAtOnce()).toBe(false);
  expect(await Promise.all(waiting)).toEqual([2, 3, 3, 3, 4]);
  isDone = true;
  expect(pages.admitsAtOnce()).toBe(false);
  await new Promise((resolve) => setImmediate(resolve));
  expect(pages.admitsAtOnce()).toBe(true);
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
  let [turns, isDone] = [0, false];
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
async function streamed(store: Pick<EtcdStore, "range">, room?: () => Promise<void>) {
  const backing = { storeFor: () => store, header: () => ({}) };
  const [, rangeStream] = kvMethods(backing as unknown as Backing) as [UnaryMethod, StreamMethod];
  const request = encode(RangeRequest, { key: Buffer.from("a"), range_end: Buffer.from("z") });
  const messages: Buffer[] = [];
  await rangeStream.callBinary(
    async (take) => take(request),
    (frame) => (messages.push((frame as Buffer).subarray(5)), room?.()),
    { signal: new AbortController().signal } as unknown as Call,
  );
  return messages.map((message) => ({
    isWithinLimit: message.length <= 1024 * 1024,
    keys: decode(RangeStreamResponse, message).range_response?.kvs.map(({ key }) => String(key)),
  }));
}

test("the messages of RangeStream keep their limit, also from a store that answers all at once", async () => {
  await using server = await startSynod();
  const sizes = { a: 500_000, b: 500_000, c: 500_000, d: 1_400_000, e: 1 };
  for (const [key, sizeBytes] of Object.entries(sizes)) await server.store.put(key, Buffer.alloc(sizeBytes));
  for (const store of [server.store, { range: (query) => server.store.range(query) } as Pick<EtcdStore, "range">]) {
    expect(await streamed(store)).toEqual([
      { isWithinLimit: true, keys: ["a", "b"] },
      { isWithinLimit: true, keys: ["c"] },
      { isWithinLimit: false, keys: ["d"] },
      { isWithinLimit: true, keys: ["e"] },
    ]);
  }
});

test("RangeStream sends no message while the one before waits for a slow client", async () => {
  await using server = await startSynod();
  for (const key of ["a", "b", "c"]) await server.store.put(key, Buffer.alloc(1_100_000));
  const events: string[] = [];
  await streamed(server.store, async () => {
    events.push("sent");
    // These reads take longer than the read of the next page.
    for (let count = 0; count < 5; count++) await server.store.get("missing");
    events.push("room");
  });
  expect(events).toEqual(["sent", "room", "sent", "room", "sent", "room"]);
});

test("RangeStream fails if the store starts the list again after records were sent", async () => {
  await using server = await startSynod();
  for (const key of ["a", "b"]) await server.store.put(key, Buffer.alloc(1_100_000));
  const twice: EtcdStore["range"] = (...given) => server.store.range(...given).then(() => server.store.range(...given));
  await expect(streamed({ range: twice })).rejects.toThrow("required revision has been compacted");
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

test("a list that has read a page is in the queue at once, so that lists which begin with it wait", async () => {
  const mustPause: unknown[] = [];
  const range = async (_: unknown, options: QueryOptions) => {
    const taker = pageTakerOf(options);
    mustPause.push(taker?.mustPause?.());
    await taker?.pause();
  };
  const receiver = { begin() {}, take() {}, flush: async () => undefined };
  const call = { signal: new AbortController().signal } as unknown as Call;
  await Promise.all([1, 2].map(() => readList({ range } as never, { key: Buffer.from("a") }, call, receiver)));
  expect(mustPause).toEqual([false, true]);
});

test("a serializable read that is cancelled while it waits for its turn is not run", async () => {
  const admits = vi.spyOn(StepQueue.prototype, "admitsAtOnce").mockReturnValue(false);
  onTestFinished(() => admits.mockRestore());
  const store = { range: vi.fn() };
  const backing = {
    serializableReads: { read: (_: Call, __: number, ask: (staleMs: number) => unknown) => ask(Infinity) },
    withStore: (_: Call, use: (store: object) => unknown) => use(store),
  };
  const range = kvMethods(backing as unknown as Backing)[0] as UnaryMethod;
  const ending = new AbortController();
  const answer = range.callJson({ key: btoa("a"), serializable: true }, { signal: ending.signal } as unknown as Call);
  ending.abort();
  await expect(answer).rejects.toMatchObject({ code: 1 });
  expect(store.range).not.toHaveBeenCalled();
});
