/** Long answers of the JSON gateway. As in etcd 3.7, each answer of a stream is one chunk, and a server that closes ends only endless ones. */
import { once } from "node:events";
import { request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { json, text as textOf } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { WatchRequest, WatchResponse } from "../src/messages/watch.ts";
import { encode } from "../src/protobuf/encode.ts";
import { streamJson } from "../src/protobuf/stream-json.ts";
import { Gateway } from "../src/server/gateway.ts";
import { serveHttp1 } from "../src/server/http.ts";
import { answerInOrder } from "../src/server/in-order.ts";
import { Listener } from "../src/server/listener.ts";
import { stream } from "../src/server/method.ts";
import { scheduler } from "../src/scheduler.ts";
import { base64 } from "./json-calls.ts";
import { slowSteps } from "./slow-steps.ts";
import { startSynod } from "./synod-server.ts";

const keys = Array.from({ length: 5000 }, (_, at) => `key number ${at}`);
const events = encode(WatchResponse, { events: keys.map((key) => ({ kv: { key: Buffer.from(key) } })) });
const range = { key: base64("a"), range_end: base64("b") };

/** The documents that the gateway writes for a stream with this handler. */
async function serve(handle: Parameters<typeof stream>[4], body = ""): Promise<readonly unknown[]> {
  const method = stream("/watch", ["/v3/watch"], WatchRequest, WatchResponse, handle);
  const call = { header: () => undefined, signal: new AbortController().signal };
  const given = { method: "POST", path: "/v3/watch", body: [Buffer.from(body)], call };
  const documents: unknown[] = [];
  await new Gateway([method], new Map()).serve(given as never, {
    begin: () => undefined,
    write: (text) => void documents.push(JSON.parse([text].flat().join(""))),
    end: () => undefined,
  });
  return documents;
}

function postRaw(port: number, route: string, body: string) {
  const socket = connect(port, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  socket.write(`POST /v3/${route} HTTP/1.1\r\nhost: a\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  return socket;
}

test("watches share the text of their events", () => {
  const [one = [], other = []] = [1, 2].map((id) => [
    ...streamJson(WatchResponse, { watch_id: id }, events.subarray()),
  ]);
  expect(one.filter((piece) => !other.includes(piece)).map(String)).toEqual(['{"watch_id":"1","events":[']);
});

test("a long answer lets other work run, and later answers and errors wait for it", async () => {
  const busy = vi.spyOn(scheduler, "wait").mockImplementation(() => new Promise((resume) => void setImmediate(resume)));
  onTestFinished(() => busy.mockRestore());
  let hasTurned = false;
  setImmediate(() => (hasTurned = true));
  const documents = await serve(async (_, send) => {
    const first = send({}, events);
    void send({ watch_id: 1 }, events);
    await first;
    void send({ watch_id: 2 });
    throw new Error("it has failed");
  });
  const expected = keys.map((key) => ({ kv: { key: base64(key) } }));
  expect(hasTurned).toBe(true);
  expect(documents).toEqual([
    { result: { events: expected } },
    { result: { watch_id: "1", events: expected } },
    { result: { watch_id: "2" } },
    { error: expect.objectContaining({ message: expect.stringContaining("it has failed") }) },
  ]);
});

test("other work runs between the many requests of one body", async () => {
  slowSteps();
  let taken = 0;
  let takenAtTurn = Infinity;
  setImmediate(() => (takenAtTurn = taken));
  await serve((requests) => requests(() => void taken++), "{}".repeat(5000));
  expect([takenAtTurn < taken, taken]).toEqual([true, 5000]);
});

test.for([
  ["with a quote and braces in a text", String.raw`{"a":"\"}}"} {"b":"\\"}`, 2, undefined],
  ["that ends within a request", '{}{"a":', 1, 3],
  ["above 4 MiB", `{"a":"${"a".repeat(4 * 2 ** 20)}"}`, 0, 8],
] as const)("a body %s gives its whole requests, and an error for the rest", async ([, body, count, code]) => {
  const documents = await serve((requests, send) => requests(() => send({})), body);
  const errors = code === undefined ? [] : [{ error: { code } }];
  expect(documents).toMatchObject([...Array.from({ length: count }, () => ({ result: {} })), ...errors]);
});

test("each answer of a watch is one chunk, whatever its size", async () => {
  await using server = await startSynod();
  let received = "";
  const socket = postRaw(server.port, "watch", JSON.stringify({ create_request: range }));
  socket.on("data", (part) => (received += part));
  await once(socket, "data");
  const sizes = [1_500_000, 3, 70_000];
  await Promise.all(sizes.map((size) => server.store.put("a", "v".repeat(size))));
  const valueSizes = () =>
    Array.from(received.matchAll(/^[\da-f]+\r\n([^\r]*)\r$/gm), ([, chunk = ""]) => JSON.parse(chunk))
      .flatMap(({ result }) => result.events ?? [])
      .map(({ kv }) => atob(kv.value).length);
  await expect.poll(valueSizes, { timeout: 20_000 }).toEqual(sizes);
});

test("the server notices that an observer has left, also if it has sent more than its request", async () => {
  await using server = await startSynod();
  const socket = postRaw(server.port, "election/observe", `{"name":"YQ=="}${" ".repeat(300_000)}`);
  expect(await once(socket.end().resume(), "close")).toEqual([false]);
});

test.for(["1.1", "2"])("a server that closes completes a list that has begun over HTTP/%s", async (version) => {
  const server = await startSynod();
  for (const key of ["a1", "a2", "a3"]) await server.store.put(key, "v".repeat(800_000));
  const origin = `http://${server.endpoint}`;
  const path = "/v3/kv/range";
  const asked =
    version === "2"
      ? connectHttp2(origin).request({ ":method": "POST", ":path": path })
      : request(origin + path, { method: "POST" });
  const [response] = await once(asked.end(JSON.stringify(range)), "response");
  const [list] = await Promise.all([json(version === "2" ? asked : response), server[Symbol.asyncDispose]()]);
  expect(list).toHaveProperty("kvs.length", 3);
});

test.for([
  ["has too many unanswered requests", "{}{}{}"],
  ["waits for a request", "{}"],
] as const)("a connection serves the next request after a stream that fails while it %s", async ([, first]) => {
  const fail = () => nextTurn().then(() => Promise.reject(new Error("no majority")));
  const method = stream("/watch", ["/v3/watch"], WatchRequest, WatchResponse, (requests, send) =>
    answerInOrder(requests, fail, send, 2),
  );
  const gateway = new Gateway([method], new Map());
  const listener = await Listener.open({
    ...{ host: "127.0.0.1", port: 0, onStream: () => undefined },
    onRequest: (...exchange) => serveHttp1(gateway, ...exchange),
  });
  onTestFinished(() => listener.close());
  const socket = connect(listener.port, "127.0.0.1");
  const rest = "{}".repeat(250_000);
  socket.write(`POST /v3/watch HTTP/1.1\r\nhost: a\r\ncontent-length: ${first.length + rest.length}\r\n\r\n${first}`);
  await once(socket, "readable");
  socket.write(`${rest}GET / HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n`);
  expect((await textOf(socket)).match(/HTTP\/1.1 \d+/g)).toEqual(["HTTP/1.1 500", "HTTP/1.1 404"]);
});
