/** Large requests wait at their clients: 16 MiB of a connection and 32 MiB of all connections are under way at a time. */
import { once } from "node:events";
import { request } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import { connect } from "node:net";
import timers from "node:timers";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { etcdError } from "../src/errors.ts";
import { flags, frameTypes, numbers, settings, settingsOf } from "../src/http2/frames.ts";
import type { Http2Stream } from "../src/http2/stream.ts";
import { Gateway } from "../src/server/gateway.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import { serveHttp1 } from "../src/server/http.ts";
import { Listener } from "../src/server/listener.ts";
import type { Method, Outcome, UnaryMethod } from "../src/server/method.ts";
import { fedConnection, post, preface } from "./fed-connection.ts";
import { frame, settingsFrame } from "./frames.ts";

const mebibyte = 1024 * 1024;
const frameBytes = 16 * 1024;
const firstPart = Buffer.concat([Buffer.of(0), numbers(mebibyte - 5)], frameBytes);

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  vi.spyOn(timers, "setInterval").mockImplementation(setInterval);
  vi.spyOn(timers, "clearInterval").mockImplementation(clearInterval);
  syncBuiltinESMExports();
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  syncBuiltinESMExports();
});

/** A client that has sent the first 32 KiB of some requests of 1 MiB. */
function clientWith(
  count: number,
  headers = post("/put"),
  precondition: UnaryMethod["precondition"] = () => undefined,
) {
  const calls: Outcome[] = [];
  const streams: Http2Stream[] = [];
  const methods = new Map([
    [
      "/put",
      { kind: "unary", precondition, callBinary: (_request, _call, outcome) => void calls.push(outcome) } as Method,
    ],
  ]);
  const { feed, frames, socket } = fedConnection((stream) => {
    streams.push(stream);
    if (stream.header(":path") === "/put") serveGrpc(methods, stream);
  });
  const close = async () => void (socket.destroyed || (await once(socket.destroy(), "close")));
  onTestFinished(close);
  feed(preface, settingsFrame([]));
  const ids = Array.from({ length: count }, (_, index) => 2 * index + 1);
  const part = (id: number, flag = 0) => frame(frameTypes.data, flag, id, firstPart);
  for (const id of ids) feed(frame(frameTypes.headers, flags.endHeaders, id, headers), part(id), part(id));
  const complete = (id: number) => feed(...Array.from({ length: 61 }, () => part(id)), part(id, flags.endStream));
  const cancel = (id: number) => feed(frame(frameTypes.reset, 0, id, numbers(8)));
  const admitted = async () =>
    (await frames()).filter(({ type, stream }) => type === frameTypes.window && stream > 0).map(({ stream }) => stream);
  return { ids, calls, streams, frames, complete, cancel, admitted, close };
}

test("streams begin with a window of 32 KiB", async () => {
  const [first] = await clientWith(0).frames();
  expect(first?.content.includes(settingsOf([[settings.windowBytes, 32 * 1024]]))).toBe(true);
});

test("the next request of a connection is admitted when one is answered or cancelled", async () => {
  const client = clientWith(20);
  client.complete(1);
  client.cancel(33);
  expect(await client.admitted()).toEqual(client.ids.slice(0, 16));
  client.calls[0]?.answered(Buffer.alloc(5));
  client.cancel(3);
  expect((await client.admitted()).slice(16)).toEqual([35, 37]);
});

test("an answer that waits for its client ends the turn of a complete request, but not of an incomplete one", async () => {
  const client = clientWith(20, post("/json", `content-length ${mebibyte}`));
  client.streams[16]?.write(Buffer.alloc(mebibyte));
  client.complete(1);
  client.streams[0]?.write(Buffer.alloc(mebibyte));
  expect((await client.admitted()).slice(16)).toEqual([33]);
  await client.close();
  expect(vi.getTimerCount()).toBe(0);
});

test("a precondition that fails late does not refuse a call that has begun, and may take effect", async () => {
  const client = clientWith(2, post("/put"), () => Promise.reject(etcdError("noLeader")));
  client.complete(1);
  const answers = (await client.frames()).filter(({ type }) => type === frameTypes.headers);
  expect(answers.map(({ stream }) => stream)).toEqual([3]);
});

test("a third connection waits until another closes, but a request without a length does not", async () => {
  const [first] = [clientWith(100), clientWith(100)];
  const third = clientWith(20, post("/json", `content-length ${mebibyte}`));
  expect(await third.admitted()).toEqual([]);
  expect(await clientWith(1, post("/renewals")).admitted()).toEqual([1]);
  await first.close();
  expect(await third.admitted()).toHaveLength(16);
});

test.each([
  ["frozen clients", false, 1000],
  ["calls without an answer", true, 11_000],
])("%s delay other clients for a limited time", async (_name, areComplete, waitMs) => {
  const earlier = [clientWith(16), clientWith(16)];
  if (areComplete) for (const { ids, complete } of earlier) ids.forEach(complete);
  const later = [clientWith(16), clientWith(16), clientWith(16)];
  const counts = () => Promise.all(later.map(async ({ admitted }) => (await admitted()).length));
  vi.advanceTimersByTime(waitMs - 1);
  expect(await counts()).toEqual([0, 0, 0]);
  vi.advanceTimersByTime(1);
  expect(await counts()).toEqual([16, 16, 0]);
  // They no longer count, so their end makes no room.
  for (const { close } of earlier) await close();
  expect(await counts()).toEqual([16, 16, 0]);
});

test("calls without an answer stop counting for their connection, but incomplete requests do not", async () => {
  const client = clientWith(20);
  vi.advanceTimersByTime(60_000);
  client.complete(1);
  expect(await client.admitted()).toHaveLength(16);
  vi.advanceTimersByTime(11_000);
  expect(await client.admitted()).toHaveLength(17);
});

test("large requests of HTTP/1.1 wait for the same limit, and small ones pass them", async () => {
  const [first] = [clientWith(16), clientWith(16)];
  const gateway = new Gateway([], new Map());
  const serve = vi.spyOn(gateway, "serve");
  const arrived = Promise.withResolvers<void>();
  const listener = await Listener.open({
    host: "127.0.0.1",
    port: 0,
    onStream: () => undefined,
    onRequest: (...both) => arrived.resolve(serveHttp1(gateway, ...both)),
  });
  onTestFinished(() => listener.close());
  const send = async (path: string, sizeBytes: number) => {
    const sent = request(`http://127.0.0.1:${listener.port}${path}`, { method: "POST" }).end(Buffer.alloc(sizeBytes));
    await once((await once(sent, "response"))[0].resume(), "end");
  };
  const large = send("/large", 32 * 1024 + 1);
  await arrived.promise;
  await send("/small", 32 * 1024);
  await first.close();
  await large;
  expect(serve.mock.calls.map(([{ path }]) => path)).toEqual(["/small", "/large"]);
  // The time stands still, so only their answers can make room for these.
  for (let count = 0; count < 20; count++) await send("/large", mebibyte);
});

test("a small request does not pass a large one of the same HTTP/1.1 connection", async () => {
  const [first] = [clientWith(16), clientWith(16)];
  const gateway = new Gateway([], new Map());
  const serve = vi.spyOn(gateway, "serve");
  const listener = await Listener.open({
    host: "127.0.0.1",
    port: 0,
    onStream: () => undefined,
    onRequest(request, response) {
      serveHttp1(gateway, request, response);
      if (request.url === "/small") void first.close();
    },
  });
  onTestFinished(() => listener.close());
  const socket = connect(listener.port, "127.0.0.1");
  socket.write(`POST /large HTTP/1.1\r\nhost: a\r\ncontent-length: 40000\r\n\r\n${" ".repeat(40_000)}`);
  socket.write("POST /small HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n");
  expect((await socket.toArray()).join("").match(/HTTP.1.1 404/g)).toHaveLength(2);
  expect(serve.mock.calls.map(([{ path }]) => path)).toEqual(["/large", "/small"]);
});
