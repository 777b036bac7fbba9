/** The signal of a call ends its work. */
import { once } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, test, vi } from "vitest";
import type { Gateway, HttpRequest } from "../src/server/gateway.ts";
import { serveHttp1 } from "../src/server/http.ts";
import type { Call } from "../src/server/method.ts";
import { readList } from "../src/services/lists.ts";
import { startSynod } from "./synod-server.ts";

const [key, end] = [Buffer.from("a"), Buffer.from("z")];

test("a cancelled list does not read even its first page", async () => {
  await using server = await startSynod();
  const receiver = { begin: vi.fn<() => void>(), take: vi.fn<() => void>() };
  const list = readList(server.store, { key, end }, { signal: AbortSignal.abort() } as Call, receiver);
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
