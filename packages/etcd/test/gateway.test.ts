/** Odd input of the JSON gateway. The expected answers are those of etcd 3.7. */
import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { base64, post } from "./json-calls.ts";
import { RawClient } from "./raw-client.ts";
import { startSynod } from "./synod-server.ts";

const server = await startSynod();
afterAll(() => server[Symbol.asyncDispose]());

const send = (route: string, body: string, signal?: AbortSignal) =>
  fetch(`http://${server.endpoint}/v3/${route}`, { method: "POST", body, ...(signal && { signal }) });

test("an id of 64 bits without quotes keeps all its digits", async () => {
  const answer = await send("lease/grant", '{"TTL":60,"ID":7587869753155676423}');
  expect(await answer.json()).toMatchObject({ ID: "7587869753155676423" });
});

test.for(['{"key":7587869753155676423}', `${"[".repeat(50_000)}7587869753155676423${"]".repeat(50_000)}`])(
  "such a number in a wrong place is refused (%#)",
  async (body) => expect((await send("kv/put", body)).status).toBe(400),
);

test("base64 may have line breaks, but no digit that would be dropped", async () => {
  const key = base64("encoded");
  await post(server, "kv/put", { key, value: "YWJj\nYWJj\n" });
  expect(await post(server, "kv/put", { key, value: "hello" })).toMatchObject({ code: 3 });
  expect(await server.store.get("encoded")).toBe("abcabc");
});

test("an operation with two requests is refused", async () => {
  const key = base64("twice");
  const success = [{ request_range: { key }, request_put: { key } }];
  expect(await post(server, "kv/txn", { success })).toMatchObject({ code: 3 });
});

test("a method is called only by POST", async () => {
  const body = JSON.stringify({ key: base64("by put"), value: base64("1") });
  const { status } = await fetch(`http://${server.endpoint}/v3/kv/put`, { method: "PUT", body });
  expect([status, await server.store.get("by put")]).toEqual([501, undefined]);
});

test("a connection serves the next request after one that was too large", async () => {
  const socket = connect(server.port, "127.0.0.1");
  await once(socket, "connect");
  const head = "POST /v3/kv/range HTTP/1.1\r\nhost: a\r\n";
  socket.write(`${head}content-length: 5000000\r\n\r\n${" ".repeat(5_000_000)}`);
  socket.write(`${head}connection: close\r\ncontent-length: 14\r\n\r\n{"key":"YQ=="}`);
  expect((await text(socket)).match(/HTTP\/1.1 \d+/g)).toEqual(["HTTP/1.1 429", "HTTP/1.1 200"]);
});

test("watches with very long keys get their events, and do not stop the others", async () => {
  const over = new AbortController();
  onTestFinished(() => over.abort());
  // With this read, the server learns that its store accepts long keys.
  await post(server, "kv/range", { key: base64("k".repeat(2000)) });
  const keys = ["a".repeat(1_000_000), "b", "c".repeat(1_600_000)];
  const texts = keys.map(() => "");
  for (const [index, key] of keys.entries()) {
    const { body } = await send("watch", JSON.stringify({ create_request: { key: base64(key) } }), over.signal);
    const write = (chunk: Uint8Array): void => void (texts[index] += Buffer.from(chunk).toString());
    void Promise.allSettled([body?.pipeTo(new WritableStream({ write }))]);
  }
  for (const key of keys.slice(0, 2)) await server.store.put(key, "changed");
  const changed = () => texts.map((each) => each.includes(base64("changed")));
  await expect.poll(changed, { timeout: 10_000 }).toEqual([true, true, false]);
});

test("a page whose code fails is answered with the reason", async () => {
  await using failing = await startSynod({ metrics: () => Promise.reject(new Error("no metrics today")) });
  const answer = await fetch(`http://${failing.endpoint}/metrics`);
  expect([answer.status, await answer.text()]).toEqual([500, "Error: no metrics today\n"]);
});

test("a request may have a header of 20 KB", async () => {
  const answer = await fetch(`http://${server.endpoint}/version`, { headers: { cookie: "c".repeat(20_000) } });
  expect(answer.status).toBe(200);
});

test("an id with an exponent is refused rather than rounded, although etcd reads it", async () => {
  expect((await send("lease/grant", '{"TTL":60,"ID":1.234567890123456789e18}')).status).toBe(400);
});

test("a request may name its target by a whole URL (RFC 9112, section 3.2.2)", async () => {
  const socket = connect(server.port, "127.0.0.1");
  socket.write("GET http://a:2379/version?a=/b HTTP/1.1\r\nhost: a:2379\r\nconnection: close\r\n\r\n");
  expect(await text(socket)).toContain("etcdserver");
});

test("an update of a member with an invalid URL gets an error that says that nothing has changed", async () => {
  const [member] = (await post(server, "cluster/member/list"))["members"] as { readonly ID: string }[];
  const answer = await post(server, "cluster/member/update", { ID: member?.ID, peerURLs: ["10.0.0.4:2380"] });
  expect(answer).toMatchObject({ code: 3, error: "etcdserver: given member URLs are invalid" });
});

test("requests for metrics that arrive together share the work", async () => {
  const metrics = vi.fn(async () => "a 1\n");
  await using measured = await startSynod({ metrics });
  const client = new RawClient(measured.port);
  onTestFinished(() => client.close());
  const pages = Array.from({ length: 100 }, () => text(client.session.request({ ":path": "/metrics" })));
  expect(new Set(await Promise.all(pages))).toEqual(new Set(["a 1\n"]));
  expect(metrics.mock.calls.length).toBeLessThan(50);
});
