/** What RFC 9113 requires for wrong frames and malformed requests, and the limits for one client. */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { connect } from "node:net";
import { expect, test } from "vitest";
import { errorCodes } from "../src/http2/errors.ts";
import { flags, frameTypes, numbers } from "../src/http2/frames.ts";
import { frame, settingsFrame } from "./frames.ts";
import type { Http2Stream } from "../src/http2/stream.ts";
import { PutRequest } from "../src/messages/kv.ts";
import { Gateway } from "../src/server/gateway.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import { serveHttp2 } from "../src/server/http.ts";
import { Listener, type Verdict } from "../src/server/listener.ts";
import { stream, unary } from "../src/server/method.ts";
import { firstOf } from "../src/server/requests.ts";
import { block, fedConnection, post, preface } from "./fed-connection.ts";

const { protocol, frameSize, flowControl, streamClosed, compression, refusedStream } = errorCodes;
const zeros = (length: number): Buffer => Buffer.alloc(length);
const headers = (id: number, content: Buffer, flag = 0): Buffer =>
  frame(frameTypes.headers, flags.endHeaders | flag, id, content);
const data = (id: number, content: Buffer, flag = 0): Buffer => frame(frameTypes.data, flag, id, content);
const reset = (id: number): Buffer => frame(frameTypes.reset, 0, id, numbers(errorCodes.cancel));
const window = (id: number, added: number): Buffer => frame(frameTypes.window, 0, id, numbers(added));
const open = headers(1, post("/"));
const whole = headers(1, post("/"), flags.endStream);

function begun(onStream?: (stream: Http2Stream) => void) {
  const client = fedConnection(onStream);
  client.feed(preface, settingsFrame([]));
  /** The codes of the errors, after the number of their stream; 0 is the connection. */
  const errors = async (): Promise<number[][]> =>
    (await client.frames())
      .filter(({ type }) => type === frameTypes.reset || type === frameTypes.goAway)
      .map(({ stream: id, content }) => [id, content.readUInt32BE(id === 0 ? 4 : 0)]);
  return { ...client, errors };
}

test.each([
  ["PRIORITY without a stream", [frame(frameTypes.priority, 0, 0, zeros(5))], protocol],
  ["a short PRIORITY", [frame(frameTypes.priority, 0, 1, zeros(4))], frameSize],
  ["a stream that depends on itself", [headers(1, Buffer.of(0, 0, 0, 1, 0), flags.priority)], protocol],
  ["HEADERS without their priority", [headers(1, zeros(2), flags.priority)], frameSize],
  ["HEADERS without a stream", [headers(0, post("/"))], protocol],
  ["HEADERS for a skipped stream", [headers(3, post("/")), open], protocol],
  ["HEADERS for a closed stream", [open, reset(1), open], streamClosed],
  ["RST_STREAM without a stream", [reset(0)], protocol],
  ["RST_STREAM for an idle stream", [reset(1)], protocol],
  ["a short RST_STREAM", [open, frame(frameTypes.reset, 0, 1, zeros(3))], frameSize],
  ["SETTINGS for a stream", [frame(frameTypes.settings, 0, 1, zeros(0))], protocol],
  ["an acknowledgement with settings", [frame(frameTypes.settings, flags.acknowledged, 0, zeros(6))], frameSize],
  ["a wrong setting for pushes", [settingsFrame([[2, 2]])], protocol],
  ["a limit for frames that is too low", [settingsFrame([[5, 16_383]])], protocol],
  ["a limit for frames that is too high", [settingsFrame([[5, 2 ** 24]])], protocol],
  ["a setting that overflows a window", [open, window(1, 1), settingsFrame([[4, 2 ** 31 - 1]])], flowControl],
  ["PING for a stream", [frame(frameTypes.ping, 0, 1, zeros(8))], protocol],
  ["GOAWAY for a stream", [frame(frameTypes.goAway, 0, 1, zeros(8))], protocol],
  ["WINDOW_UPDATE by 0", [window(0, 0)], protocol],
  ["WINDOW_UPDATE for an idle stream", [window(1, 1)], protocol],
  ["a new size of the table after a header", [headers(1, Buffer.of(0x82, 32))], compression],
])("%s ends the connection", async (_, frames, code) => {
  const { feed, errors } = begun();
  feed(...frames);
  expect(await errors()).toEqual([[0, code]]);
});

test("a connection must begin with SETTINGS", () => {
  const { feed, socket } = fedConnection();
  feed(preface, open);
  expect(socket.writableEnded).toBe(true);
});

const withLength = headers(1, post("/", "content-length 2"));

test.each([
  ["DATA after the request", [whole, data(1, zeros(1))], streamClosed],
  ["HEADERS after the request", [whole, whole], streamClosed],
  ["DATA after a reset", [open, reset(1), data(1, zeros(1))], streamClosed],
  ["WINDOW_UPDATE by 0", [open, window(1, 0)], protocol],
  ["a window that overflows", [open, window(1, 2 ** 31 - 1)], flowControl],
  ["trailers that do not end the request", [open, headers(1, block("a b"))], protocol],
  ["a pseudo-header in trailers", [open, whole], protocol],
  ["a body that is longer than declared", [withLength, data(1, zeros(3))], protocol],
  ["a body that is shorter than declared", [withLength, data(1, zeros(1), flags.endStream)], protocol],
  ["a request without a path", [headers(1, block(":method GET", ":scheme http"))], protocol],
  ["an empty path", [headers(1, post(""))], protocol],
  ["a late pseudo-header", [headers(1, post("/", "a b", ":authority c"))], protocol],
  ...["Upper a", "a b\nc", ":status 200", ":path /", "connection close", "te gzip", "content-length x"].map(
    (header): [string, Buffer[], number] => [
      `the header ${JSON.stringify(header)}`,
      [headers(1, post("/", header))],
      protocol,
    ],
  ),
])("%s resets only its stream, whose further frames are ignored", async (_, frames, code) => {
  const { feed, errors } = begun();
  feed(...frames, data(1, zeros(1)), headers(1, block("a b"), flags.endStream), headers(3, post("/")));
  expect(await errors()).toEqual([[1, code]]);
});

/** A connection to methods that answer when the test says so. */
function withMethods() {
  const answer = Promise.withResolvers<object>();
  const calls: unknown[] = [];
  const handle = (request: unknown): Promise<object> => (calls.push(request), answer.promise);
  const methods = [
    unary("/unary", ["/v3/unary"], PutRequest, PutRequest, handle),
    stream("/stream", ["/v3/stream"], PutRequest, PutRequest, async (all) => void (await handle(await firstOf(all)))),
  ];
  const byPath = new Map(methods.map((each) => [each.path, each]));
  const gateway = new Gateway(methods, new Map());
  const client = begun((opened) =>
    opened.header(":path")?.startsWith("/v3/") === true ? serveHttp2(gateway, opened) : serveGrpc(byPath, opened),
  );
  return { ...client, calls, answer };
}

test("calls that a client has reset count for its limit of 32,768 streams until they end", async () => {
  const { feed, errors, calls, answer, connection } = withMethods();
  const request = post("/unary");
  for (let id = 1; id <= 65_537; id += 2) feed(headers(id, request), data(id, zeros(5), flags.endStream), reset(id));
  expect(await errors()).toEqual([[65_537, refusedStream]]);
  expect(calls).toHaveLength(32_768);
  answer.resolve({});
  await errors();
  expect([connection.cancelledCalls, connection.heldBytes]).toEqual([0, 0]);
});

test.each(["/stream", "/v3/stream", "/v3/unary"])("incomplete messages for %s count for the limit", async (path) => {
  const { feed, errors, connection } = withMethods();
  // Other streams leave room for 256 KiB.
  connection.heldBytes = 128 * 2 ** 20 - 2 ** 18;
  for (let id = 1; id < 40; id += 2) {
    feed(headers(id, post(path)), data(id, Buffer.of(0, 0, 32, 0, 0)), data(id, zeros(16_384)));
    await errors();
  }
  expect(await errors()).toContainEqual([39, refusedStream]);
});

test("a stream may send more than its window in all, and holds no memory for what was read", async () => {
  const { feed, errors, connection } = withMethods();
  feed(headers(1, post("/stream")));
  const { heldBytes } = connection;
  // A message with a value of 16,000 bytes, and the longest padding.
  const padded = Buffer.concat([Buffer.of(255, 0, 0, 0, 62, 131, 18, 128, 125), zeros(16_000 + 255)]);
  for (let count = 0; count < 300; count++) feed(data(1, padded, flags.padded));
  expect([await errors(), connection.heldBytes]).toEqual([[], heldBytes]);
});

test("a stream refuses a message that is too large before it has arrived", async () => {
  const { feed, frames } = withMethods();
  feed(headers(1, post("/stream")), data(1, Buffer.of(0, 0, 32, 0, 1)));
  const answer = (await frames()).find(({ type }) => type === frameTypes.headers);
  expect(String(answer?.content)).toContain("larger than max (2097153 vs. 2097152)");
});

test("a request that was refused for its size has no effect, even if its last part ends it", async () => {
  const { feed, frames, calls } = withMethods();
  // A value of 2 MiB, and its header.
  const first = data(1, Buffer.of(0, 0, 32, 0, 5, 18, 128, 128, 128, 1));
  const parts = Array.from({ length: 128 }, (_, index) => data(1, zeros(16_384), index === 127 ? flags.endStream : 0));
  feed(headers(1, post("/unary")), first, ...parts);
  await frames();
  expect(calls).toEqual([]);
});

test("a JSON request that is cancelled before its end has no effect", async () => {
  const { feed, frames, calls } = withMethods();
  feed(headers(1, post("/v3/unary")), reset(1));
  await frames();
  expect(calls).toEqual([]);
});

test("an error that quotes a long path fits into a frame", async () => {
  const { feed, frames } = withMethods();
  // A path of 12,927 bytes, each of which takes three in the error.
  const path = Buffer.concat([Buffer.of(4, 127, 128, 100), Buffer.from("/".padEnd(12_927, "%"))]);
  feed(headers(1, Buffer.concat([block(":method POST", ":scheme http"), path]), flags.endStream));
  const answer = (await frames()).find(({ type }) => type === frameTypes.headers);
  expect(answer?.content.length).toBeLessThanOrEqual(16_384);
  expect(String(answer?.content)).toContain("unknown service %25%25");
});

const listening = { host: "127.0.0.1", port: 0, onStream: () => undefined, onRequest: () => undefined };

test("an address has a limited number of connections", async () => {
  const listener = await Listener.open({ ...listening, maxConnections: 1 });
  const attempt = () => {
    const socket = connect(listener.port, "127.0.0.1");
    socket.write(preface);
    const isServed = new Promise((resolve) => socket.on("data", () => resolve(true)).on("close", () => resolve(false)));
    return { socket: socket.on("error", () => undefined), isServed };
  };
  const first = attempt();
  expect([await first.isServed, await attempt().isServed]).toEqual([true, false]);
  first.socket.destroy();
  await expect.poll(() => attempt().isServed).toBe(true);
  await listener.close();
});

test("more than 128 pipelined requests close the connection, and all their calls end", async () => {
  const closings: Promise<unknown>[] = [];
  const onRequest = (_: IncomingMessage, response: ServerResponse): void => void closings.push(once(response, "close"));
  const listener = await Listener.open({ ...listening, onRequest });
  const socket = connect(listener.port, "127.0.0.1").resume();
  socket.write("GET / HTTP/1.1\r\nhost: a\r\n\r\n".repeat(200));
  await once(socket, "close");
  expect(await Promise.all(closings)).toHaveLength(128);
  await listener.close();
});

test("a connection that drains still takes the calls that are on their way", async () => {
  let verdict: Verdict = "keep";
  const judge = { handshaking: () => undefined, verdictOn: () => verdict };
  const { promise: arrived, resolve: onStream } = Promise.withResolvers<Http2Stream>();
  const listener = await Listener.open({ ...listening, judge, onStream, onRequest: (_, response) => response.end() });
  const grpc = connect(listener.port, "127.0.0.1");
  const http = connect(listener.port, "127.0.0.1");
  const get = async (): Promise<string> => (
    http.write("GET / HTTP/1.1\r\nhost: a\r\n\r\n"),
    String(await once(http, "data"))
  );
  const goAway = frame(frameTypes.goAway, 0, 0, numbers(2 ** 31 - 1, errorCodes.none));
  const isTold = new Promise((resolve) => grpc.on("data", (bytes: Buffer) => bytes.includes(goAway) && resolve(true)));
  grpc.write(Buffer.concat([Buffer.from(preface), settingsFrame([])]));
  await Promise.all([once(grpc, "data"), get()]);

  verdict = "drain";
  listener.review();
  grpc.write(whole);
  expect(await get()).toMatch(/^HTTP\/1.1 200 [^]*connection: close/);
  expect((await arrived).header(":path")).toBe("/");
  expect(await isTold).toBe(true);
  grpc.destroy();
  await listener.close();
});
