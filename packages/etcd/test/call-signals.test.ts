/** The signal of a call ends its work. */
import { once } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { abortSignalOf, CloseSignal, whenAborted } from "../src/close-signal.ts";
import { EtcdServer, type EtcdStore } from "../src/index.ts";
import { RangeRequest, TxnRequest } from "../src/messages/kv.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { fromJson } from "../src/protobuf/json.ts";
import type { Gateway, HttpRequest } from "../src/server/gateway.ts";
import { serveHttp1 } from "../src/server/http.ts";
import type { Call } from "../src/server/method.ts";
import { readList } from "../src/services/lists.ts";
import { RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";

const [key, end] = [Buffer.from("a"), Buffer.from("z")];

test("a cancelled list does not read even its first page", async () => {
  await using server = await startSynod();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const list = readList(server.store, { key, end }, { signal: AbortSignal.abort() } as unknown as Call, receiver);
  await expect(list).rejects.toMatchObject({ code: 1 });
  expect(receiver.take).not.toHaveBeenCalled();
});

test("of a thousand lists that wait for the store, only the cancelled ones end without a page", async () => {
  await using server = await startSynod();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const signals = Array.from({ length: 1000 }, () => new CloseSignal());
  const lists = signals.map((signal) => readList(server.store, { key, end }, { signal } as unknown as Call, receiver));
  for (const signal of signals.slice(10)) signal.abort();
  const outcomes = await Promise.all(
    lists.map((list) =>
      list.then(
        () => "answered",
        ({ code }) => code,
      ),
    ),
  );
  expect(outcomes).toEqual(signals.map((_, index) => (index < 10 ? "answered" : 1)));
  expect(receiver.take).toHaveBeenCalledTimes(10);
});

test("a cancelled list of a single key does not wait for the store", async () => {
  await using server = await startSynod();
  const signal = new CloseSignal();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const list = readList(server.store, { key }, { signal } as unknown as Call, receiver);
  signal.abort();
  await expect(list).rejects.toMatchObject({ code: 1 });
});

test("a store that only has the methods of a client gets an AbortSignal with a list", async () => {
  const signal = new CloseSignal();
  const range = (_: unknown, options: { signal: AbortSignal }) => once(options.signal, "abort").then(() => "aborted");
  const list = readList({ range } as never, { key, end }, { signal } as unknown as Call, {} as never, false);
  signal.abort();
  expect(await list).toBe("aborted");
});

test.for(["Range", "RangeStream"])("a cancelled %s ends its read in a store that is not a client", async (method) => {
  const listing = Promise.withResolvers<AbortSignal>();
  const store = {
    async range(range: { end?: Uint8Array }, options: { signal: AbortSignal }) {
      if (range.end !== undefined) {
        listing.resolve(options.signal);
        await once(options.signal, "abort");
      }
      return { revision: 1, records: [], more: false, count: 0 };
    },
    async *changes() {},
  } as unknown as EtcdStore;
  const view = async () => ({ leader: 1n, term: 1, index: 0, appliedIndex: 0, storedBytes: 0 });
  const cluster = { clusterId: 1n, memberId: 1n, view };
  const server = await EtcdServer.start({ store, cluster, host: "127.0.0.1", port: 0 });
  const client = new RawClient(server.port);
  onTestFinished(() => (client.close(), server.close()));
  client.open(`/etcdserverpb.KV/${method}`).end(encodeFrame(RangeRequest, { key, range_end: end }));
  const signal = await listing.promise;
  expect(signal).toBeInstanceOf(AbortSignal);
  client.close();
  await once(signal, "abort");
});

test("a cancelled transaction stops reading its list", async () => {
  await using server = await startSynod();
  const value = Buffer.alloc(1_000_000);
  for (const name of "bcdefghijk")
    await server.store.transact({ success: [{ kind: "put", key: Buffer.from(name), value }] });
  const client = new RawClient(server.port);
  const transact = server.store.transact.bind(server.store);
  const reading = new Promise((resolve) => {
    vi.spyOn(server.store, "transact").mockImplementation((...given) => {
      const reply = transact(...given);
      client.close();
      resolve(reply.then(() => "complete"));
      return reply;
    });
  });
  const request = fromJson(TxnRequest, {
    failure: [{ request_txn: { success: [{ request_range: { key: "YQ==", range_end: "eg==" } }] } }],
    compare: [{ key: "YQ==", target: "VERSION", version: 1 }],
  });
  client.open("/etcdserverpb.KV/Txn").end(encodeFrame(TxnRequest, request));
  await expect(reading).rejects.toMatchObject({ _tag: "Cancelled" });
});

test("a signal calls the same listeners as an AbortSignal", () => {
  const [own, controller] = [new CloseSignal(), new AbortController()];
  const calls = [own, controller.signal].map((signal) => {
    const called: string[] = [];
    const listenerOf = (name: string) => () => void called.push(`${name} ${signal.aborted}`);
    const [twice, removed, removedLate] = [listenerOf("twice"), listenerOf("removed"), listenerOf("removed late")];
    const remove = () => signal.removeEventListener("abort", removedLate);
    for (const listener of [twice, removed, remove, removedLate, twice]) signal.addEventListener("abort", listener);
    signal.removeEventListener("abort", removed);
    return called;
  });
  own.abort();
  controller.abort();
  expect(calls).toEqual([["twice true"], ["twice true"]]);
});

test("a call that has ended gives an AbortSignal that is aborted", async () => {
  const signal = new CloseSignal();
  signal.abort();
  await whenAborted(signal);
  expect(abortSignalOf(signal).reason).toMatchObject({ name: "AbortError" });
});

test.for(["before", "after"])("over HTTP/1.1, a signal that is first used %s the end is aborted", async (when) => {
  const request = new IncomingMessage(new Socket());
  const response = new ServerResponse(request);
  response.assignSocket(request.socket);
  const { call } = await new Promise<HttpRequest>((serve) =>
    serveHttp1({ serve } as unknown as Gateway, request, response),
  );
  const aborted = when === "before" ? whenAborted(call.signal) : undefined;
  response.emit("close");
  await aborted;
  expect(call.signal.aborted).toBe(true);
});
