/** Messages of a stream that are sent in parts, because other streams send the same bytes. */
import { expect, test } from "vitest";
import type { Http2Stream } from "../src/http2/stream.ts";
import { WatchRequest } from "../src/messages/watch.ts";
import { encode } from "../src/protobuf/encode.ts";
import { CallCounts } from "../src/server/call-counts.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import type { Frame, StreamMethod } from "../src/server/method.ts";
import { watchMethods } from "../src/services/watch.ts";
import { callWith, newContext } from "./beside-replica.ts";

test("a message in parts is counted whole, and its sender must wait if its last part does not fit", () => {
  const room = new Promise<void>(() => undefined);
  const results: unknown[] = [];
  const method: StreamMethod = {
    ...{ kind: "stream", path: "/Service/Method", routes: [], callJson: async () => undefined },
    callBinary(_, send) {
      for (let left = 2; left > 0; left--) results.push(send([Buffer.alloc(5), Buffer.alloc(100)]));
      return room;
    },
  };
  let windowBytes = 150;
  const stream = {
    header: (name: string) => (name === ":path" ? method.path : undefined),
    beginCall: () => undefined,
    begin: () => undefined,
    write: ({ length }: Uint8Array) => (windowBytes -= length) >= 0,
    room: () => room,
  };
  const calls = new CallCounts();
  serveGrpc(new Map([[method.path, calls.counting(method)]]), stream as unknown as Http2Stream);
  expect(results.map((result) => result === room)).toEqual([false, true]);
  expect(calls.sentBytes).toBe(210);
});

test.each([false, true])("watches send one copy of a long event; with fragments: %s", async (fragment) => {
  const closing = new AbortController();
  const created = Promise.withResolvers<void>();
  const { signal } = closing;
  const record = {
    key: Buffer.from("a"),
    value: Buffer.alloc(5000),
  };
  const { context, store } = newContext();
  void created.promise.then(() => store.transact({ success: [{ kind: "put", ...record }] }));
  const [method] = watchMethods(context) as [StreamMethod];
  const request = encode(WatchRequest, { create_request: { key: record.key, fragment } });
  const frames: Frame[] = [];
  const freed: Buffer[] = [];
  const serving = method.callBinary(
    async (take) => void (await Promise.all([request, request].map(async (each) => take(each)))),
    (frame, owned) => {
      if (owned !== undefined) freed.push(owned);
      return void (frames.push(frame) === 2 && created.resolve());
    },
    callWith(signal),
  );
  await expect.poll(() => frames).toHaveLength(4);
  const [one, other] = frames.slice(2).map((frame) => frame[1]);
  expect(one).toBeInstanceOf(Uint8Array);
  expect(one).toBe(other);
  expect(freed).toHaveLength(0);
  closing.abort();
  await serving;
});
