/** The order in which answers leave an HTTP/2 connection, and how it ends (RFC 9113, sections 6.8 and 6.9). */
import { beforeEach, expect, test, vi } from "vitest";
import { flags, frameTypes, numbers, settings } from "../src/http2/frames.ts";
import { Http2Stream } from "../src/http2/stream.ts";
import { PutRequest } from "../src/messages/kv.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import { finiteStream, stream, unary } from "../src/server/method.ts";
import { scheduler } from "../src/scheduler.ts";
import { fedConnection, post, preface } from "./fed-connection.ts";
import { frame, settingsFrame } from "./frames.ts";

const ok = [{ name: ":status", value: "200" }];
const window = (id: number, added: number): Buffer => frame(frameTypes.window, 0, id, numbers(added));
const request = (id: number): Buffer => frame(frameTypes.headers, flags.endHeaders, id, post("/"));

/** A connection whose first window is used up, with open streams from number 3 on. */
function withStreams(count: number, windowBytes = 2 ** 30) {
  const opened: Http2Stream[] = [];
  const client = fedConnection((each) => void opened.push(each));
  client.feed(preface, settingsFrame([]), request(1));
  opened.pop()?.write(Buffer.alloc(65_535));
  client.feed(settingsFrame([[settings.windowBytes, windowBytes]]));
  for (let index = 0; index < count; index++) client.feed(request(2 * index + 3));
  const sent = async (wanted: number) =>
    (await client.frames()).filter((each) => each.type === wanted && each.stream > 1).map((each) => each.stream);
  return { ...client, opened, sent };
}

// These tests count turns of the event loop, which must not depend on the machine's speed.
beforeEach(() => {
  const admits = vi.spyOn(scheduler, "admits").mockReturnValue(true);
  return () => admits.mockRestore();
});

test("streams that wait send one frame each in turn", async () => {
  const { opened, feed, sent } = withStreams(3);
  [40_000, 40_000, 10].forEach((bytes, index) => opened[index]?.write(Buffer.alloc(bytes)));
  feed(window(0, 2 ** 20));
  expect(await sent(frameTypes.data)).toEqual([3, 5, 7, 3, 5, 3, 5]);
});

test("each of many waiting streams is visited once, however small the steps of the window are", async () => {
  const { opened, feed, sent } = withStreams(500);
  for (const each of opened) each.write(Buffer.alloc(100));
  using proceed = vi.spyOn(Http2Stream.prototype, "proceed");
  for (const _ of opened) feed(window(0, 100));
  expect(await sent(frameTypes.data)).toHaveLength(500);
  expect(proceed).toHaveBeenCalledTimes(500);
});

test.each([
  ["WINDOW_UPDATE", window(3, 10)],
  ["SETTINGS", settingsFrame([[settings.windowBytes, 10]])],
])("a stream without a window of its own continues after %s", async (_, widening) => {
  const { opened, feed, sent } = withStreams(1, 0);
  opened[0]?.write(Buffer.alloc(10));
  feed(window(0, 100));
  expect(await sent(frameTypes.data)).toEqual([]);
  feed(widening);
  expect(await sent(frameTypes.data)).toEqual([3]);
});

test("a short answer stays within the window of its stream", () => {
  const { opened, feed } = withStreams(2, 10);
  feed(window(0, 100));
  expect(opened.map((each, index) => each.answerAtOnce(ok, Buffer.alloc(10 + index), []))).toEqual([true, false]);
});

test("a part does not overtake those of its stream that wait for their turn", async () => {
  const { opened, feed, frames } = withStreams(2);
  const [first, second] = opened;
  if (first !== undefined)
    first.reader = { data: () => void second?.write(Buffer.from("later")), end() {}, closed() {} };
  second?.write(Buffer.from("earlier"));
  // The streams that wait continue only after all frames that have arrived together.
  feed(window(0, 100), frame(frameTypes.data, 0, 3, Buffer.of(1)));
  const parts = (await frames()).filter((each) => each.type === frameTypes.data && each.stream === 5);
  expect(parts.map(({ content }) => String(content))).toEqual(["earlier", "later"]);
});

test("a sender that waits for room continues when its stream is cancelled", async () => {
  const { opened, feed } = withStreams(1);
  expect(opened[0]?.write(Buffer.alloc(10))).toBe(false);
  const room = opened[0]?.room();
  feed(frame(frameTypes.reset, 0, 3, numbers(8)));
  await expect(room).resolves.toBeUndefined();
});

test("an error that waited for the socket needs no window, and no headers follow it", async () => {
  const { opened, feed, sent, connection } = withStreams(2);
  await sent(frameTypes.data);
  feed(window(0, 256 * 1024));
  opened[0]?.write(Buffer.alloc(2 ** 20));
  expect([connection.isFull, connection.sendWindow]).toEqual([true, 0]);
  opened[1]?.end(ok);
  opened[1]?.begin(ok);
  expect(await sent(frameTypes.headers)).toEqual([5]);
});

test("an answer whose headers waited for the socket does not overtake those that waited longer", async () => {
  const { opened, feed, sent } = withStreams(2);
  await sent(frameTypes.data);
  feed(window(0, 2 ** 20));
  opened[0]?.write(Buffer.alloc(256 * 1024 + 1));
  opened[1]?.begin(ok);
  opened[1]?.write(Buffer.alloc(1));
  expect((await sent(frameTypes.data)).slice(-2)).toEqual([3, 5]);
});

test("a frame for each open stream does not close the connection of a slow client", async () => {
  const { opened, socket, connection, frames } = withStreams(1500);
  vi.spyOn(socket, "writableNeedDrain", "get").mockReturnValue(true);
  await frames();
  const widen = (): void => opened.forEach(({ id }) => connection.write(frameTypes.window, 0, id, numbers(1)));
  widen();
  expect(socket.destroyed).toBe(false);
  widen();
  expect(socket.destroyed).toBe(true);
});

test("any frame shows that a client still exists, because the ping may wait behind answers", () => {
  const { connection, feed } = withStreams(0);
  connection.ping();
  feed(window(0, 1));
  expect([connection.ping(), connection.ping()]).toEqual([true, false]);
});

test("a client that reads its answers still exists, although it sends nothing", () => {
  const { connection, socket } = fedConnection(() => undefined);
  connection.ping();
  socket.emit("drain");
  expect([connection.ping(), connection.ping()]).toEqual([true, false]);
});

test("a ping is answered at once, unless Go's client measures its window with it", async () => {
  const pongsFor = async (content: Buffer) => {
    const { feed, frames } = fedConnection(() => undefined);
    feed(preface, settingsFrame([]), frame(frameTypes.ping, 0, 0, content));
    return (await frames()).filter(({ type }) => type === frameTypes.ping).length;
  };
  expect([await pongsFor(Buffer.alloc(8, 9)), await pongsFor(Buffer.of(2, 4, 16, 16, 9, 14, 7, 7))]).toEqual([1, 0]);
});

test("a connection that announces its end takes calls until the client has answered a ping", async () => {
  const { connection, feed, frames, opened } = withStreams(0);
  const announced = vi.fn();
  void connection.announceEnd().then(announced);
  // Timers cannot run before this, however busy the machine is.
  await new Promise((resolve) => process.nextTick(resolve));
  expect(announced).not.toHaveBeenCalled();
  const [goAway, ping] = (await frames()).slice(-2);
  expect([goAway?.content, ping?.type]).toEqual([numbers(2 ** 31 - 1, 0), frameTypes.ping]);
  feed(request(3), frame(frameTypes.ping, flags.acknowledged, 0, Buffer.alloc(8)));
  await frames();
  expect([opened.length, announced.mock.calls.length]).toEqual([1, 1]);
});

test.each([
  ["a request that still arrives", true, unary],
  ["a stream with an end", true, finiteStream],
  ["a stream without an end", false, stream],
])("whether a connection that ends waits for %s: %s", async (_, waits, kind) => {
  const method = kind("/", [], PutRequest, PutRequest, () => new Promise<never>(() => undefined));
  const { connection, feed, frames, socket } = fedConnection((each) => serveGrpc(new Map([["/", method]]), each));
  feed(preface, settingsFrame([]), request(1));
  void connection.leave();
  await frames();
  expect(socket.writable).toBe(waits);
  feed(frame(frameTypes.reset, 0, 1, numbers(0)));
  await frames();
  // The client may still be reading.
  expect([socket.writable, socket.destroyed]).toEqual([false, false]);
});
