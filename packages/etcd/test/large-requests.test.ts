/** Large requests wait at their clients: 16 MiB of a connection and 32 MiB of all connections are under way at a time. */
import { EventEmitter, once } from "node:events";
import { request } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import timers from "node:timers";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { scheduler } from "../src/scheduler.ts";
import { flags, frameTypes, numbers, settings, settingsOf } from "../src/http2/frames.ts";
import type { Http2Stream } from "../src/http2/stream.ts";
import { Gateway } from "../src/server/gateway.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import { serveHttp1, serveHttp2 } from "../src/server/http.ts";
import { Listener } from "../src/server/listener.ts";
import type { Method, Outcome } from "../src/server/method.ts";
import { Received } from "../src/server/received.ts";
import { requiringLeader, type Leader } from "../src/services/leader.ts";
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

const leaderThat = (isPresent: () => boolean) => ({ isPresent: () => isPresent() || Promise.resolve(false) }) as Leader;

/** A client that has sent the first 32 KiB of some requests of 1 MiB. */
function clientWith(count: number, headers = post("/put"), leader = leaderThat(() => true)) {
  const calls: Outcome[] = [];
  const streams: Http2Stream[] = [];
  const methods = new Map([
    [
      "/put",
      requiringLeader(leader, {
        kind: "unary",
        routes: ["/v3/put"] as readonly string[],
        callBinary: (_request, _call, outcome) => void calls.push(outcome),
      } as Method),
    ],
  ]);
  const { feed, frames, socket } = fedConnection((stream) => {
    streams.push(stream);
    if (stream.header(":path") === "/put") serveGrpc(methods, stream);
    if (stream.header(":path") === "/v3/put") serveHttp2(new Gateway([...methods.values()], new Map()), stream);
  });
  const close = async () => void (socket.destroyed || (await once(socket.destroy(), "close")));
  onTestFinished(close);
  feed(preface, settingsFrame([]));
  const ids = Array.from({ length: count }, (_, index) => 2 * index + 1);
  const part = (id: number, flag = 0) => frame(frameTypes.data, flag, id, firstPart);
  const head = (id: number) => frame(frameTypes.headers, flags.endHeaders, id, headers);
  const open = (id: number) => feed(head(id));
  const begin = (id: number) => feed(head(id), part(id), part(id));
  ids.forEach(begin);
  const complete = (id: number) => feed(...Array.from({ length: 61 }, () => part(id)), part(id, flags.endStream));
  const cancel = (id: number) => feed(frame(frameTypes.reset, 0, id, numbers(8)));
  const admitted = async () =>
    (await frames()).filter(({ type, stream }) => type === frameTypes.window && stream > 0).map(({ stream }) => stream);
  const answered = async () =>
    (await frames()).filter(({ type }) => type === frameTypes.headers).map(({ stream }) => stream);
  /** Lets time pass, in which the client answers each ping. */
  const answerPings = async (timeMs: number, meanwhile = (): void => undefined) => {
    for (let passedMs = 0; passedMs < timeMs; passedMs += 500) {
      vi.advanceTimersByTime(500);
      const ping = (await frames()).findLast(({ type }) => type === frameTypes.ping);
      if (ping !== undefined) feed(frame(frameTypes.ping, flags.acknowledged, 0, ping.content));
      meanwhile();
    }
  };
  const proceed = (id: number) => feed(part(id));
  return {
    ids,
    answerPings,
    open,
    begin,
    proceed,
    answered,
    calls,
    streams,
    frames,
    complete,
    cancel,
    admitted,
    close,
  };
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

test("without a leader, incomplete requests fail after 7 seconds, but not a call that has begun, and may take effect", async () => {
  const client = clientWith(
    20,
    post("/put"),
    leaderThat(() => false),
  );
  vi.advanceTimersByTime(6999);
  expect(await client.answered()).toEqual([]);
  vi.advanceTimersByTime(1);
  client.complete(1);
  expect(await client.answered()).toEqual(client.ids.slice(1));
  // Only the turn of the first call is left.
  expect(vi.getTimerCount()).toBe(1);
});

test("waiting calls that require a leader fail within a second of its loss, and new ones at once", async () => {
  let isPresent = true;
  const headers = post("/put", "hasleader true");
  const leader = leaderThat(() => isPresent);
  const client = clientWith(20, headers, leader);
  vi.advanceTimersByTime(2000);
  expect(await client.answered()).toEqual([]);
  isPresent = false;
  expect(await clientWith(1, headers, leader).answered()).toEqual([1]);
  vi.advanceTimersByTime(1000);
  expect(await client.answered()).toEqual(client.ids);
});

test("refused JSON requests get their window at once and only once, and their answer when they are complete", async () => {
  const client = clientWith(
    20,
    post("/v3/put", "hasleader true", `content-length ${mebibyte}`),
    leaderThat(() => false),
  );
  expect([await client.admitted(), await client.answered()]).toEqual([client.ids, []]);
  client.complete(39);
  await expect.poll(client.answered).toEqual([39]);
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
  using _ = vi.spyOn(scheduler, "admits").mockReturnValue(true);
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

/** Serves HTTP/1.1 while other clients have all turns. `calls` lists the routes that have run. */
async function busyGateway(leader = leaderThat(() => true)) {
  const [first] = [clientWith(16), clientWith(16)];
  const calls: string[] = [];
  const methods = ["/large", "/small"].map((path) =>
    requiringLeader(leader, {
      kind: "unary",
      path,
      routes: [path],
      callBinary: () => undefined,
      callJson: () => Promise.resolve([String(calls.push(path))]),
    }),
  );
  const gateway = new Gateway(methods, new Map());
  const arrivals = new EventEmitter();
  const listener = await Listener.open({
    host: "127.0.0.1",
    port: 0,
    onStream: () => undefined,
    onRequest(arrived, response) {
      serveHttp1(gateway, arrived, response);
      arrivals.emit(arrived.url ?? "", response);
    },
  });
  onTestFinished(() => listener.close());
  const send = async (path: string, sizeBytes: number) => {
    const sent = request(`http://127.0.0.1:${listener.port}${path}`, { method: "POST" }).end(" ".repeat(sizeBytes));
    const [[answer]] = await Promise.all([once(sent, "response"), once(sent, "finish")]);
    return (await answer.toArray()).join("");
  };
  return { port: listener.port, calls, arrivals, send, makeRoom: first.close };
}

const largePost = (header = "") =>
  `POST /large HTTP/1.1\r\nhost: a\r\n${header}content-length: 40000\r\n\r\n${" ".repeat(40_000)}`;
const lastPost = "POST /small HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";

test("large requests of HTTP/1.1 wait for the same limit, and small and oversized ones pass them", async () => {
  const { calls, arrivals, send, makeRoom } = await busyGateway();
  const large = send("/large", 32 * 1024 + 1);
  await once(arrivals, "/large");
  await send("/small", 32 * 1024);
  expect(await send("/large", 4 * mebibyte + 1)).toContain("the request is larger than 4194304 bytes");
  await makeRoom();
  await large;
  expect(calls).toEqual(["/small", "/large"]);
  // The time stands still, so only their answers can make room for these.
  for (let count = 0; count < 20; count++) await send("/large", mebibyte);
});

test("a small request does not pass a large one of the same HTTP/1.1 connection", async () => {
  const { port, calls, arrivals, makeRoom } = await busyGateway();
  const socket = connect(port, "127.0.0.1");
  socket.write(largePost() + lastPost);
  await once(arrivals, "/small");
  await makeRoom();
  expect((await socket.toArray()).join("").match(/HTTP.1.1 200/g)).toHaveLength(2);
  expect(calls).toEqual(["/large", "/small"]);
});

test("a waiting JSON request that lacks its leader never runs, and its connection serves the next one", async () => {
  const { port, calls } = await busyGateway(leaderThat(() => false));
  const timersBefore = vi.getTimerCount();
  const socket = connect(port, "127.0.0.1");
  socket.write(largePost("grpc-metadata-hasleader: true\r\n") + lastPost);
  expect((await socket.toArray()).join("")).toMatch(/HTTP.1.1 503.*etcdserver: no leader.*HTTP.1.1 200/s);
  expect([calls, vi.getTimerCount()]).toEqual([["/small"], timersBefore]);
});

test("a waiting JSON request ends with its connection", async () => {
  const { port, calls, arrivals, send } = await busyGateway();
  const timersBefore = vi.getTimerCount();
  const socket = connect(port, "127.0.0.1");
  socket.write(largePost());
  const [response] = await once(arrivals, "/large");
  socket.destroy();
  await once(response, "close");
  await send("/small", 1);
  expect([calls, vi.getTimerCount()]).toEqual([["/small"], timersBefore]);
});

test("a refused JSON request is not stored, and does not run if the leader returns before its end", async () => {
  using store = vi.spyOn(Received.prototype, "add");
  const { port, calls } = await busyGateway(leaderThat(vi.fn(() => true).mockReturnValueOnce(false)));
  const socket = connect(port, "127.0.0.1");
  socket.write(largePost("grpc-metadata-hasleader: true\r\nconnection: close\r\n"));
  expect((await socket.toArray()).join("")).toContain("etcdserver: no leader");
  expect([calls, store.mock.calls.length]).toEqual([[], 0]);
});

test("a waiting body is not passed on after its answer has ended", async () => {
  using serve = vi.spyOn(Gateway.prototype, "serve");
  const { send } = await busyGateway();
  expect(await send("/unknown", 40_000)).toBe("Not Found\n");
  await expect(serve.mock.lastCall?.[0].body[Symbol.asyncIterator]().next()).rejects.toThrow("the call has ended");
});

test.each([
  ["/unknown", 404],
  ["/large", 429],
])("a client that sends `Connection: close` to %s can finish its body, and then reads %i", async (path, status) => {
  const { port } = await busyGateway();
  const body = Buffer.alloc(32 * mebibyte);
  const socket = connect(port, "127.0.0.1");
  socket.write(`POST ${path} HTTP/1.1\r\nhost: a\r\nconnection: close\r\ncontent-length: ${body.length}\r\n\r\n`);
  const sent = new Promise((resolve) => socket.write(body, resolve));
  // Some clients stop sending when an error begins, and would wait for its end forever.
  await once(socket, "readable");
  expect(socket.writableLength).toBe(0);
  expect(await sent).toBeFalsy();
  expect((await socket.toArray()).join("")).toContain(`HTTP/1.1 ${status}`);
});

test("if admitted requests do not arrive although the client answers pings, as behind a proxy, none waits for a minute", async () => {
  const client = clientWith(20);
  await client.answerPings(1500);
  expect(await client.admitted()).toHaveLength(16);
  await client.answerPings(500);
  client.begin(41);
  expect(await client.admitted()).toEqual([...client.ids, 41]);
  await client.answerPings(60_000);
  client.begin(43);
  expect(await client.admitted()).toHaveLength(21);
});

test("the requests of a frozen client, and of one that sends slowly, keep waiting", async () => {
  const frozen = clientWith(20);
  const slow = clientWith(20);
  await slow.answerPings(10_000, () => slow.proceed(1));
  expect([(await frozen.admitted()).length, (await slow.admitted()).length]).toEqual([16, 16]);
});

test("new requests of a proxy's other clients do not hide that the admitted ones are stuck", async () => {
  const client = clientWith(20);
  let id = 39;
  await client.answerPings(2500, () => client.begin((id += 2)));
  expect(await client.admitted()).toEqual(expect.arrayContaining(client.ids));
});

test("requests keep waiting while a slow client sends the first parts of requests that it had begun before", async () => {
  const client = clientWith(20);
  const begun = Array.from({ length: 20 }, (_, index) => 41 + 2 * index);
  for (const id of begun) client.open(id);
  await client.answerPings(10_000, () => client.proceed(begun.pop() ?? 0));
  expect(await client.admitted()).toHaveLength(16);
});

test("the turn of a complete HTTP/1.1 request ends when its answer begins", async () => {
  using serve = vi.spyOn(Gateway.prototype, "serve").mockImplementation(async ({ body }, answer) => {
    await buffer(body);
    answer.begin(200, "text/plain");
    void answer.write("the first part");
  });
  const { port, makeRoom } = await busyGateway();
  await makeRoom();
  const timersBefore = vi.getTimerCount();
  const socket = connect(port, "127.0.0.1");
  socket.write(largePost());
  await once(socket, "data");
  expect([serve.mock.calls.length, vi.getTimerCount()]).toEqual([1, timersBefore]);
  socket.destroy();
});
