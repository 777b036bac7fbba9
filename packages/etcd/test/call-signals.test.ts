/** A call creates its signal only if it needs one. */
import { once } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { RangeRequest, RangeResponse } from "../src/messages/kv.ts";
import type { Gateway, HttpRequest } from "../src/server/gateway.ts";
import { StreamCall } from "../src/server/grpc.ts";
import { serveHttp1 } from "../src/server/http.ts";
import type { Call } from "../src/server/method.ts";
import { readList } from "../src/services/lists.ts";
import { startBesideReplica } from "./beside-replica.ts";
import { startSynod } from "./synod-server.ts";

const [key, end] = [Buffer.from("a"), Buffer.from("z")];

test("a short list needs none", async () => {
  const { client, put } = await startBesideReplica();
  await put(["a", "b"]);
  const signal = vi.spyOn(StreamCall.prototype, "signal", "get");
  onTestFinished(() => signal.mockRestore());
  const { kvs } = await client.call("/etcdserverpb.KV/Range", [RangeRequest, RangeResponse], { key, range_end: end });
  expect(kvs.map(({ value }) => String(value))).toEqual(["a", "b"]);
  expect(signal).not.toHaveBeenCalled();
});

test("a cancelled list that would examine its whole range is not read", async () => {
  await using server = await startSynod();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const list = readList(
    server.store,
    { key, end, minModRevision: 2 },
    { signal: AbortSignal.abort() } as Call,
    receiver,
  );
  await expect(list).rejects.toMatchObject({ code: 1 });
  expect(receiver.take).not.toHaveBeenCalled();
});

test.for(["before", "after"])("over HTTP/1.1, a signal that is first used %s the end is aborted", async (when) => {
  const request = new IncomingMessage(new Socket());
  const response = new ServerResponse(request);
  const { call } = await new Promise<HttpRequest>((serve) =>
    serveHttp1({ serve } as unknown as Gateway, request, response),
  );
  const aborted = when === "before" ? once(call.signal, "abort") : undefined;
  response.emit("close");
  await aborted;
  expect(call.signal.aborted).toBe(true);
});
