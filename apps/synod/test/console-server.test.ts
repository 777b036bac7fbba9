import { once } from "node:events";
import { request, type IncomingMessage, type OutgoingHttpHeaders } from "node:http";
import { text } from "node:stream/consumers";
import { NotPermitted } from "@synod/client";
import { afterAll, beforeEach, expect, test, vi } from "vitest";
import type { Asked } from "../src/console/request.ts";
import { serve } from "../src/console/server.ts";

const echo = vi.fn(async (asked: Asked) => ({ id: asked.text("id"), from: asked.whole("from") }));
const site = {
  files: new Map([["/", { type: "text/html", bytes: Buffer.from("the page") }]]),
  views: { look: echo, huge: async () => ({ text: "x".repeat(16 * 1024 ** 2) }) },
  actions: { change: echo, forbidden: () => Promise.reject(new NotPermitted({ may: "read" })) },
};
const served = await serve(site, 0);
const { hostname, port, origin, hash } = new URL(served.link);
const token = hash.replace("#token=", "");

afterAll(() => served.close());
beforeEach(() => void echo.mockClear());

async function send(line: string, more: OutgoingHttpHeaders = {}, body?: string) {
  const [method, path] = line.split(" ");
  const headers = { authorization: `Bearer ${token}`, ...more };
  const sent = request({ host: hostname, port, method, path, headers, agent: false }).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

test("listens on loopback, with another token after each start", async () => {
  const other = await serve(site, 0);
  other.close();
  expect(served.link).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/#token=[\w-]{32}$/);
  expect(other.link).not.toContain(token);
});

test("says what to do if its port is in use", async () => {
  await expect(serve(site, Number(port))).rejects.toThrow("name another port with --port");
});

test("answers its own page, also through a tunnel", async () => {
  expect(await send("GET /api/look?id=a%3Fb&from=2")).toMatchObject({ status: 200, body: '{"id":"a?b","from":2}' });
  expect(await send("POST /api/change", { origin }, '{"id":"a"}')).toMatchObject({ status: 200 });
  const tunnel = { host: "localhost:9000", origin: "http://localhost:9000" };
  expect(await send("POST /api/change", tunnel, '{"id":"a"}')).toMatchObject({ status: 200 });
});

test("takes a long key in an address", async () => {
  expect(await send(`GET /api/look?id=${"k".repeat(100_000)}`)).toMatchObject({ status: 200 });
});

test.each<[string, OutgoingHttpHeaders, number]>([
  ["no token", { authorization: "" }, 401],
  ["a part of the token", { authorization: `Bearer ${token.slice(0, -1)}` }, 401],
  ["another host name", { host: `shop.example:${port}` }, 403],
  ["a host name that begins like its own", { host: "127.0.0.1.shop.example" }, 403],
  ["another origin", { origin: "https://shop.example" }, 403],
  ["the origin of another port", { origin: "http://127.0.0.1:1" }, 403],
  ["a hidden origin", { origin: "null" }, 403],
])("refuses %s", async (_, headers, status) => {
  const answers = [await send("GET /api/look?id=a", headers), await send("POST /api/change", headers, '{"id":"a"}')];
  expect(answers).toMatchObject([{ status }, { status }]);
  expect(JSON.stringify(answers)).not.toContain(token.slice(0, -1));
  expect(echo).not.toHaveBeenCalled();
});

test.each<[string, OutgoingHttpHeaders, string | undefined, number]>([
  ["GET /api/change?id=a", {}, undefined, 404],
  ["PUT /api/change", {}, '{"id":"a"}', 404],
  ["GET /api/constructor", {}, undefined, 404],
  ["GET /../package.json", {}, undefined, 404],
  ["GET /api/look?id=a&from=-1", {}, undefined, 400],
  ["POST /api/change", {}, "{", 400],
  ["POST /api/change", {}, "null", 400],
  ["POST /api/change", {}, '{"id":1}', 400],
  ["POST /api/change", { "content-length": 1024 ** 2 + 1 }, undefined, 413],
  ["POST /api/change", { "transfer-encoding": "chunked" }, '{"id":"a"}', 413],
  ["GET /api/huge", {}, undefined, 422],
  ["POST /api/forbidden", {}, "{}", 403],
])("refuses %s with %j and %s", async (line, headers, body, status) => {
  const answer = await send(line, headers, body);
  expect([answer.status, JSON.parse(answer.body)]).toEqual([status, { error: expect.any(String) }]);
});

test("serves the page without a token, under a strict policy", async () => {
  const { body, headers } = await send("GET /", { authorization: "" });
  expect(body).toBe("the page");
  expect(headers).toMatchObject({ "referrer-policy": "no-referrer", "cache-control": "no-store" });
  expect(headers["content-security-policy"]).toMatch(/^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
});
