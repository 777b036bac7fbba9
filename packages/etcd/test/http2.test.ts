/**
 * The HTTP/2 of the server, with Node's client, and with frames that no client should send.
 */
import { request, type IncomingMessage, type ServerResponse } from "node:http";
import { connect as connectHttp2, constants, type ClientHttp2Session } from "node:http2";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { once } from "node:events";
import { Duplex, PassThrough } from "node:stream";
import { afterAll, beforeAll, expect, test } from "vitest";
import { RequestBody } from "../src/http2/body.ts";
import { Http2Connection } from "../src/http2/connection.ts";
import { errorCodes } from "../src/http2/errors.ts";
import { flags, frameTypes, numbers } from "../src/http2/frames.ts";
import { frame, settingsFrame } from "./frames.ts";
import type { Http2Stream } from "../src/http2/stream.ts";
import { Listener, sniff } from "../src/server/listener.ts";
import { fedConnection, preface } from "./fed-connection.ts";

const ok = [{ name: ":status", value: "200" }];
let server: Server;
let session: ClientHttp2Session;
let port = 0;

/** Sends a request back, with its header `x-echo`. */
async function echo(stream: Http2Stream): Promise<void> {
  stream.begin([...ok, { name: "x-echo", value: stream.header("x-echo") ?? "" }]);
  for await (const part of new RequestBody(stream)) if (!stream.write(part)) await stream.room();
  stream.end([{ name: "x-end", value: "yes" }]);
}

beforeAll(async () => {
  server = createServer((socket) => {
    socket.on("error", () => undefined);
    new Http2Connection(socket, (stream) => void echo(stream));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  ({ port } = server.address() as AddressInfo);
  session = connectHttp2(`http://127.0.0.1:${port}`);
});
afterAll(async () => {
  session.destroy();
  server.close();
  await once(server, "close");
});

async function ask(body: Buffer, header = "", client = session) {
  const stream = client.request({ ":method": "POST", ":path": "/", "x-echo": header });
  let told = "";
  let end: unknown;
  stream.on("response", (headers) => (told = String(headers["x-echo"])));
  stream.on("trailers", (headers) => (end = headers["x-end"]));
  const chunks: Buffer[] = [];
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  stream.end(body);
  await once(stream, "close");
  return { told, end, body: Buffer.concat(chunks) };
}

test("headers with every character arrive, also when they are repeated and when others have replaced them", async () => {
  const printable = Array.from({ length: 94 }, (_, index) => String.fromCharCode(33 + index));
  const others = Array.from({ length: 128 }, (_, index) => String.fromCharCode(128 + index));
  const texts = [...printable, ...others].map((character) => `a${character}${character}z`);
  const all = [...texts, texts.join(""), ...texts.slice(0, 5), "x".repeat(5000), "short"];
  const answers = await Promise.all(all.map((text) => ask(Buffer.alloc(0), text)));
  expect(answers.map(({ told }) => told)).toEqual(all);
});

test("a large body is received and sent, also by a client with a small window", async () => {
  const body = Buffer.alloc(5_000_000, "0123456789");
  const answer = await ask(body);
  expect(answer.end).toBe("yes");
  expect(answer.body.equals(body)).toBe(true);
  const narrow = connectHttp2(`http://127.0.0.1:${port}`, { settings: { initialWindowSize: 100, headerTableSize: 0 } });
  expect((await ask(body.subarray(0, 20_000), "a", narrow)).body).toHaveLength(20_000);
  expect((await ask(body.subarray(0, 20_000), "a", narrow)).told).toBe("a");
  narrow.destroy();
});

test("cancelled streams end, and others continue", async () => {
  const cancelled = session.request({ ":method": "POST", ":path": "/" });
  await once(cancelled, "response");
  cancelled.close(constants.NGHTTP2_CANCEL);
  await once(cancelled, "close");
  expect((await ask(Buffer.from("on"))).body.toString()).toBe("on");
});

const settings = settingsFrame([]);

/** Sends bytes behind the preface. Resolves with the code with which the server ends the connection, and why. */
async function goAway(...bytes: readonly Buffer[]): Promise<{ code: number | undefined; why: string }> {
  const socket: Socket = connect(port, "127.0.0.1");
  socket.on("error", () => undefined);
  const chunks: Buffer[] = [];
  socket.on("data", (chunk: Buffer) => chunks.push(chunk));
  socket.write(Buffer.concat([preface, settings, ...bytes]));
  await once(socket, "close");
  const all = Buffer.concat(chunks);
  for (let at = 0; at < all.length; at += 9 + all.readUIntBE(at, 3)) {
    if (all[at + 3] !== frameTypes.goAway) continue;
    return { code: all.readUInt32BE(at + 13), why: all.toString("utf8", at + 17, at + 9 + all.readUIntBE(at, 3)) };
  }
  return { code: undefined, why: "" };
}

const get = Buffer.from([0x82, 0x84, 0x86]);
const { endHeaders, padded } = flags;

test.each([
  ["data without headers", [frame(frameTypes.data, 0, 1, get)], errorCodes.protocol],
  ["a stream with an even number", [frame(frameTypes.headers, endHeaders, 2, get)], errorCodes.protocol],
  ["padding without end", [frame(frameTypes.headers, endHeaders | padded, 1, get)], errorCodes.protocol],
  [
    "a header without a number",
    [frame(frameTypes.headers, endHeaders, 1, Buffer.from([0xff, 0]))],
    errorCodes.compression,
  ],
  [
    "a header that is cut off",
    [frame(frameTypes.headers, endHeaders, 1, Buffer.from([0, 9, 1]))],
    errorCodes.compression,
  ],
  ["half a ping", [frame(frameTypes.ping, 0, 0, get)], errorCodes.frameSize],
  ["headers that are not continued", [frame(frameTypes.headers, 0, 1, get), settings], errorCodes.protocol],
  ["too much room", [frame(frameTypes.window, 0, 0, numbers(2 ** 31 - 1))], errorCodes.flowControl],
  ["a frame that is too large", [Buffer.from([255, 255, 255, 0, 0, 0, 0, 0, 1])], errorCodes.frameSize],
  [
    "headers without end",
    [
      frame(frameTypes.headers, 0, 1, get),
      ...Array.from({ length: 8000 }, () => frame(frameTypes.continuation, 0, 1, Buffer.alloc(0))),
    ],
    errorCodes.enhanceYourCalm,
  ],
])("%s end the connection with a reason", async (_, frames, code) => {
  const ended = await goAway(...frames);
  expect(ended.code).toBe(code);
  expect(ended.why).not.toBe("");
});

test("a request may arrive in any pieces, with padding, priority and continued headers", async () => {
  const socket: Socket = connect(port, "127.0.0.1");
  const block = Buffer.concat([Buffer.from([2, 0, 0, 0, 0, 9]), get, Buffer.alloc(2)]);
  const all = Buffer.concat([
    preface,
    settings,
    frame(frameTypes.headers, padded | flags.priority, 1, block),
    frame(
      frameTypes.continuation,
      endHeaders,
      1,
      Buffer.from([0x00, 6, ...Buffer.from("x-echo"), 2, ...Buffer.from("hi")]),
    ),
    frame(frameTypes.data, padded | flags.endStream, 1, Buffer.from([1, ...Buffer.from("body"), 0])),
  ]);
  let said = "";
  socket.on("data", (chunk: Buffer) => (said += chunk.toString("latin1")));
  for (const byte of all) socket.write(Buffer.of(byte));
  await expect.poll(() => said).toContain("x-end");
  expect(said).toContain("x-echo\u0002hi");
  expect(said).toContain("body");
  socket.destroy();
});

test("a client that sends requests without reading is disconnected", async () => {
  const socket = new Duplex({ read: () => undefined, write: () => undefined, highWaterMark: 1000 });
  new Http2Connection(socket as Socket, () => undefined);
  const pings = Buffer.concat(Array.from({ length: 100 }, () => frame(frameTypes.ping, 0, 0, Buffer.alloc(8))));
  socket.emit("data", Buffer.concat([preface, settings]));
  for (let index = 0; index < 100 && !socket.destroyed; index++) {
    socket.emit("data", pings);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(socket.destroyed).toBe(true);
});

/** A connection whose frames come from the test, and the streams that it opens. */
function newConnection() {
  const opened: Http2Stream[] = [];
  const client = fedConnection((stream) => void opened.push(stream));
  client.feed(preface, settings);
  return { ...client, opened };
}

test("streams that take too much memory are refused, and earlier ones continue", async () => {
  const { socket, connection, opened, frames } = newConnection();
  const block = Buffer.concat([get, Buffer.from([0, 1, 120, 127, 0xc1, 0x3d]), Buffer.alloc(8000, "x")]);
  for (let id = 1; id < 6000; id += 2) socket.emit("data", frame(frameTypes.headers, endHeaders, id, block));
  expect(opened.length).toBeGreaterThan(1000);
  expect(opened.length).toBeLessThan(3000);
  // With this code, clients know that they may repeat the call.
  expect(await frames()).toContainEqual({
    type: frameTypes.reset,
    flag: 0,
    stream: 5999,
    content: numbers(errorCodes.refusedStream),
  });
  for (const stream of opened) stream.end(ok);
  expect(connection.heldBytes).toBe(0);
});

test.each([
  ["large", 16_000, 100],
  // A request in tiny parts takes more memory for objects than for bytes.
  ["tiny", 1, 1_000_000],
])("streams that were opened before are reset when their %s parts take too much memory", (_, sizeBytes, parts) => {
  const { socket, connection, opened } = newConnection();
  const streams = Array.from({ length: 100 }, (_, index) => 2 * index + 1);
  for (const id of streams) socket.emit("data", frame(frameTypes.headers, endHeaders, id, get));
  const part = Buffer.alloc(sizeBytes, "x");
  for (const id of streams) {
    const data = frame(frameTypes.data, 0, id, part);
    const many = Buffer.concat(Array.from({ length: 100 }, () => data));
    for (let sent = 0; sent < parts && connection.heldBytes < 128 * 2 ** 20; sent += 100) socket.emit("data", many);
    if (opened.some(({ isClosed }) => isClosed)) break;
  }
  expect(opened.some(({ isClosed }) => isClosed)).toBe(true);
  expect(opened.some(({ isClosed }) => !isClosed)).toBe(true);
  expect(connection.heldBytes).toBeLessThan(130 * 2 ** 20);
});

test("many large requests at once wait for each other, and all are answered", async () => {
  let largest = 0;
  const onStream = (stream: Http2Stream): void => {
    const data = (): void => void (largest = Math.max(largest, stream.connection.heldBytes));
    const end = (): void => void stream.answerAtOnce(ok, Buffer.alloc(0), [{ name: "x-end", value: "yes" }]);
    if (stream.header("x-echo") === "yes") void echo(stream);
    else stream.reader = { data, end, closed: () => undefined };
  };
  const listener = await Listener.open({ host: "127.0.0.1", port: 0, onStream, onRequest: () => undefined });
  const client = connectHttp2(`http://127.0.0.1:${listener.port}`, { maxSessionMemory: 1000 });
  const request = Buffer.alloc(2 ** 20);
  const answers = await Promise.all(Array.from({ length: 200 }, () => ask(request, "", client)));
  expect(answers.filter(({ end }) => end === "yes")).toHaveLength(200);
  expect(largest).toBeLessThan(100 * 2 ** 20);
  expect((await ask(request, "yes", client)).body).toHaveLength(request.length);
  client.destroy();
  await listener.close();
});

test("a large answer neither delays small ones nor refuses or resets other streams", async () => {
  const { socket, connection, opened } = newConnection();
  const room = (bytes: number): unknown => socket.emit("data", frame(frameTypes.window, 0, 0, numbers(bytes)));
  socket.emit("data", settingsFrame([[4, 2 ** 31 - 1]]));
  for (const id of [1, 3]) socket.emit("data", frame(frameTypes.headers, endHeaders, id, get));
  const [large, small] = opened;
  large?.write(Buffer.alloc(130 * 2 ** 20));
  small?.write(Buffer.from("small"));
  socket.emit("data", frame(frameTypes.data, 0, 3, get));
  expect(small?.isClosed).toBe(false);
  socket.emit("data", frame(frameTypes.headers, endHeaders, 5, get));
  expect(opened).toHaveLength(3);
  opened[2]?.close();
  small?.end();
  for (let turn = 0; turn < 3; turn++) {
    room(65_535);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(small?.isClosed).toBe(true);
  large?.close();
  expect([connection.heldBytes, connection.unsentBytes]).toEqual([0, 0]);
});

test("a large answer does not delay a small one if the client enlarges the windows of its stream and connection together", () => {
  const { feed, opened } = newConnection();
  for (const id of [1, 3]) feed(frame(frameTypes.headers, endHeaders | flags.endStream, id, get));
  const [large, small] = opened;
  large?.write(Buffer.alloc(2 ** 20));
  small?.write(Buffer.from("small"));
  small?.end();
  for (let turn = 0; turn < 2; turn++) feed(...[0, 1].map((id) => frame(frameTypes.window, 0, id, numbers(1000))));
  expect([large?.isClosed, small?.isClosed]).toEqual([false, true]);
});

test("a client that leaves many large answers unread gets no new streams until it reads", () => {
  const { socket, opened } = newConnection();
  const answer = Buffer.alloc(200 * 2 ** 20);
  for (let id = 1; id < 20; id += 2) {
    socket.emit("data", frame(frameTypes.headers, endHeaders, id, get));
    opened[(id - 1) / 2]?.write(answer);
  }
  expect(opened).toHaveLength(4);
  opened[0]?.close();
  socket.emit("data", frame(frameTypes.headers, endHeaders, 21, get));
  expect(opened).toHaveLength(5);
});

test("an answer is completed even if the client has made its window smaller than the bytes already sent", () => {
  const { socket, connection, opened } = newConnection();
  socket.emit("data", frame(frameTypes.headers, endHeaders | flags.endStream, 1, get));
  opened[0]?.write(Buffer.alloc(1000));
  const { sendWindow } = connection;
  socket.emit("data", settingsFrame([[4, 0]]));
  opened[0]?.end();
  expect(opened[0]?.isClosed).toBe(true);
  expect(connection.sendWindow).toBe(sendWindow);
});

test("the server waits for more when the first byte of a connection does not show its protocol", async () => {
  const socket = new PassThrough();
  const read = socket.read.bind(socket);
  let reads = 0;
  // Without this limit, a server that reads again and again would never let the test end.
  socket.read = (size?: number): unknown => (++reads > 100 ? null : read(size));
  const decided = new Promise((resolve) => sniff(socket, resolve));
  socket.write("P");
  await new Promise((resolve) => setImmediate(resolve));
  expect(reads).toBeLessThan(10);
  socket.write("OST / HTTP/1.1");
  expect(await decided).toBe(false);
  expect(String(read())).toBe("POST / HTTP/1.1");
});

test("a server that closes answers the calls that have arrived, and ends streams without an end", async () => {
  const opened: Http2Stream[] = [];
  const options = { host: "127.0.0.1", port: 0, onRequest: () => undefined };
  const listener = await Listener.open({ ...options, onStream: (stream) => void opened.push(stream) });
  const client = connectHttp2(`http://127.0.0.1:${listener.port}`);
  client.on("error", () => undefined);
  const endless = client.request({ ":method": "POST", ":path": "/" });
  endless.on("error", () => undefined);
  const answer = ask(Buffer.alloc(0), "", client);
  await expect.poll(() => opened[1]?.isAwaited).toBe(true);
  const closed = listener.close();
  expect((await once(client, "goaway"))[1]).toBe(2 ** 31 - 1);
  opened[1]?.answerAtOnce(ok, Buffer.from("late"), [{ name: "x-end", value: "yes" }]);
  expect(await answer).toMatchObject({ end: "yes", body: Buffer.from("late") });
  await closed;
});

test("a server that closes finishes the HTTP/1.1 requests that have begun", async () => {
  const arrived = Promise.withResolvers<void>();
  const onRequest = (incoming: IncomingMessage, response: ServerResponse): void => {
    arrived.resolve();
    void incoming.toArray().then((parts) => response.end(Buffer.concat(parts)));
  };
  const listener = await Listener.open({ host: "127.0.0.1", port: 0, onRequest, onStream: () => undefined });
  const asking = request({ host: "127.0.0.1", port: listener.port, method: "POST" });
  asking.write("before, ");
  await arrived.promise;
  const closed = listener.close();
  asking.end("after");
  const [answer] = (await once(asking, "response")) as [IncomingMessage];
  expect([answer.headers.connection, String(Buffer.concat(await answer.toArray()))]).toEqual([
    "close",
    "before, after",
  ]);
  await closed;
});
