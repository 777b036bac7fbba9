/** The parts of an answer are freed however its call ends, but never while a socket may still write them. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { codes, GrpcError } from "../src/errors.ts";
import { flags, frameTypes, numbers } from "../src/http2/frames.ts";
import { RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import { encode } from "../src/protobuf/encode.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import { stream, unary, type Call, type Method } from "../src/server/method.ts";
import { fedConnection, post, preface } from "./fed-connection.ts";
import { frame, settingsFrame } from "./frames.ts";

/** Three pages, each larger than the first window of a client. */
const newPages = () =>
  [1, 2, 3].map((byte) => Buffer.from(encode(RangeResponse, { kvs: [{ value: Buffer.alloc(100_000, byte) }] })));
const areFreed = (pages: readonly Buffer[]) => pages.map(({ length }) => length === 0);

/** A method that adds the pages to its answer, and then waits for `end`. */
function listOf(pages: readonly Buffer[], end = async (): Promise<void> => undefined) {
  return unary("/", [], RangeRequest, RangeResponse, async (_request, _call, parts) => {
    for (const page of pages) parts.add("kvs", page);
    await end();
    return {};
  });
}

/** Calls a method for a client that never increases its window. */
async function begin(method: Method) {
  const { feed, frames, socket } = fedConnection((each) => serveGrpc(new Map([["/", method]]), each));
  onTestFinished(() => void socket.destroy());
  const head = frame(frameTypes.headers, flags.endHeaders, 1, post("/"));
  feed(preface, settingsFrame([]), head, frame(frameTypes.data, flags.endStream, 1, Buffer.alloc(5)));
  await frames();
  return {
    frames,
    cancel: async () => feed(frame(frameTypes.reset, 0, 1, numbers(8))),
    disconnect: async () => void (await once(socket.destroy(), "close")),
  };
}

test.for(["cancel", "disconnect"] as const)(
  "a blocked list frees the pages that it has not begun at a %s",
  async (end) => {
    const pages = newPages();
    const client = await begin(listOf(pages));
    await expect.poll(async () => (await client.frames()).some(({ type }) => type === frameTypes.data)).toBe(true);
    expect(areFreed(pages)).toEqual([false, false, false]);
    await client[end]();
    expect(areFreed(pages)).toEqual([false, true, true]);
  },
);

test("a list that is cancelled after its last page frees all of them", async () => {
  const pages = newPages();
  const last = Promise.withResolvers<void>();
  await (await begin(listOf(pages, () => last.promise))).cancel();
  last.resolve();
  await expect.poll(() => areFreed(pages)).toEqual([true, true, true]);
});

test("a list that fails between its pages frees them, over gRPC and as JSON", async () => {
  const binary = newPages();
  const json = newPages();
  const fail = () => Promise.reject(new GrpcError(codes.cancelled, "cancelled"));
  await begin(listOf(binary, fail));
  await expect(listOf(json, fail).callJson({}, {} as Call)).rejects.toThrow("cancelled");
  expect(areFreed([...binary, ...json])).not.toContain(false);
});

test("a list in JSON frees each page after its text, and the others when its reader stops", async () => {
  const pages = newPages();
  const values: string[] = [];
  for (const piece of await listOf(pages).callJson({}, {} as Call)) {
    if (!piece.includes("value") || values.push(piece) < 2) continue;
    expect(areFreed(pages)).toEqual([true, false, false]);
    break;
  }
  expect([values.length, areFreed(pages)]).toEqual([2, [true, true, true]]);
});

test.for([
  ["frees its own messages", false, [false, true, true]],
  ["frees no message that it shares", true, [false, false, false]],
] as const)("a cancelled stream %s", async ([_name, isShared, freed]) => {
  const pages = newPages();
  const method = stream("/", [], RangeRequest, RangeResponse, async (_requests, send) => {
    for (const page of pages) void send({}, page, isShared);
  });
  await (await begin(method)).cancel();
  expect(areFreed(pages)).toEqual(freed);
});
