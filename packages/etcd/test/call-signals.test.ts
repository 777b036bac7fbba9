/** The signal of a call ends its work. */
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { abortSignalOf, CloseSignal, whenAborted } from "../src/close-signal.ts";
import { TxnRequest } from "../src/messages/kv.ts";
import { encodeFrame } from "../src/protobuf/encode.ts";
import { fromJson } from "../src/protobuf/json.ts";
import type { Gateway, HttpRequest } from "../src/server/gateway.ts";
import { serveHttp1 } from "../src/server/http.ts";
import { readList } from "../src/services/lists.ts";
import { RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";
import { Store, storeOf } from "../src/store.ts";
import { callWith, newContext } from "./beside-replica.ts";

const key = Buffer.from("a");
const end = Buffer.from("z");

test("a cancelled list does not read even its first page", async () => {
  const { context } = newContext();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const list = readList(context, { key, end }, callWith(AbortSignal.abort()), {}, receiver);
  await expect(list).rejects.toMatchObject({ code: 1 });
  expect(receiver.take).not.toHaveBeenCalled();
});

test("of a thousand lists that wait for the store, only the cancelled ones end without a page", async () => {
  const { context } = newContext();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const signals = Array.from({ length: 1000 }, () => new CloseSignal());
  const lists = signals.map((signal) => readList(context, { key, end }, callWith(signal as never), {}, receiver));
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
  const { context } = newContext();
  const signal = new CloseSignal();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const list = readList(context, { key }, callWith(signal as never), {}, receiver);
  signal.abort();
  await expect(list).rejects.toMatchObject({ code: 1 });
});

test("a cancelled transaction stops reading its list", async () => {
  await using server = await startSynod();
  const value = Buffer.alloc(1_000_000);
  for (const name of "bcdefghijk")
    await server.store.transact({ success: [{ kind: "put", key: Buffer.from(name), value }] });
  const client = new RawClient(server.port);
  const transact = Store.prototype.transact.bind(storeOf(server.store));
  onTestFinished(() => void vi.restoreAllMocks());
  const reading = new Promise((resolve) => {
    vi.spyOn(Store.prototype, "transact").mockImplementationOnce((...given) => {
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
  const own = new CloseSignal();
  const controller = new AbortController();
  const calls = [own, controller.signal].map((signal) => {
    const called: string[] = [];
    const listenerOf = (name: string) => () => void called.push(`${name} ${signal.aborted}`);
    const twice = listenerOf("twice");
    const removed = listenerOf("removed");
    const removedLate = listenerOf("removed late");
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
