import * as Effect from "effect/Effect";
import { createServer, request } from "node:http";
import { connect } from "node:net";
import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ThreadReport } from "@synod/actors";
import { observe, waitingPages } from "../../src/observe/observe.ts";
import { Observer, type Observed } from "../../src/observe/observer.ts";
import { whyNotReady } from "../../src/observe/readiness.ts";
import { soon } from "../patience.ts";
import { about, plan, threadSaying } from "./observations.ts";

const anyPort = { host: "127.0.0.1", port: 0 };

interface Answer {
  readonly status: number | undefined;
  readonly text: string;
}

function ask(port: number, path: string, method = "GET"): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const asked = request({ host: "127.0.0.1", port, path, method, agent: false }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (part: string) => (text += part));
      response.on("end", () => resolve({ status: response.statusCode, text }));
    });
    asked.on("error", reject);
    asked.end();
  });
}

/** Runs a test against a node that says this of itself. */
function watching(
  threadReports: Observed["threadReports"] | undefined,
  run: (port: number, observer: Observer) => Promise<void>,
): Promise<void> {
  const program = Effect.gen(function* () {
    const observer = new Observer(about, 20);
    if (threadReports !== undefined) {
      observer.watch({ actors: [{ plan, running: true, failed: new Map() }], threadReports });
    }
    const place = yield* observe(observer, anyPort, undefined, (why) => expect.unreachable(why));
    const port = yield* Effect.promise(() => vi.waitUntil(() => place()?.port, soon));
    yield* Effect.promise(() => run(port, observer));
  });
  return Effect.runPromise(Effect.scoped(program));
}

const well = Effect.sync((): readonly ThreadReport[] => [threadSaying({})]);

test("a node reports its health, its readiness and its metrics", () =>
  watching(well, async (port) => {
    expect(await ask(port, "/healthz")).toEqual({ status: 200, text: "ok\n" });
    expect(await ask(port, "/readyz?verbose")).toEqual({ status: 200, text: "ready\n" });
    expect(await ask(port, "/readyz", "HEAD")).toEqual({ status: 200, text: "" });
    expect(await ask(port, `http://127.0.0.1:${port}/readyz?verbose`)).toEqual({ status: 200, text: "ready\n" });
    const { text } = await ask(port, "/metrics");
    expect(text).toContain("# TYPE synod_applied_slot gauge\nsynod_applied_slot 10\n");
  }));

test("a connection gets 16 pages, however many requests it sends at once", () =>
  watching(well, async (port, observer) => {
    const look = vi.spyOn(observer, "look");
    let received = "";
    const socket = connect(port, "127.0.0.1").on("data", (part) => (received += String(part)));
    onTestFinished(() => void socket.destroy());
    socket.write("GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n".repeat(100));
    await expect.poll(() => received).toContain("HTTP/1.1 503");
    expect(received.match(/HTTP\/1.1 200|Connection: close/g)?.indexOf("Connection: close")).toBe(16);
    expect(look).toHaveBeenCalledTimes(16);
  }));

test("a connection of HTTP/1.0 gets one page, however many requests it sends at once", () =>
  watching(well, async (port, observer) => {
    const look = vi.spyOn(observer, "look");
    let received = "";
    const socket = connect(port, "127.0.0.1").on("data", (part) => (received += String(part)));
    onTestFinished(() => void socket.destroy());
    socket.write("GET /metrics HTTP/1.0\r\nconnection: keep-alive\r\n\r\n".repeat(100));
    await expect.poll(() => received.match(/HTTP\/1.1 \d+/g)).toEqual(["HTTP/1.1 200", "HTTP/1.1 503"]);
    expect(look).toHaveBeenCalledTimes(1);
  }));

test("a node that reads its log is alive but not ready", () =>
  watching(undefined, async (port) => {
    expect((await ask(port, "/healthz")).status).toBe(200);
    expect(await ask(port, "/readyz")).toEqual({ status: 503, text: "not ready: it is starting, and reads its log\n" });
    const { text } = await ask(port, "/metrics");
    expect(text).toContain("synod_ready 0\n");
    expect(text).toContain("synod_report_age_seconds 0\n");
  }));

test("a blocked thread is asked only once, and its last report is returned with its age", async () => {
  let asked = 0;
  const once = Effect.suspend(() => (++asked === 1 ? well : Effect.never));
  await watching(once, async (port, observer) => {
    await observer.look();
    const answers = await Promise.all(["/metrics", "/metrics", "/readyz"].map((path) => ask(port, path)));
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 200]);
    expect(answers[0]?.text).toContain("synod_applied_slot 10\n");
    expect(Number(/^synod_report_age_seconds (.*)$/m.exec(answers[0]?.text ?? "")?.[1])).toBeGreaterThan(0);
    expect(asked).toBe(2);
  });
});

test("a blocked thread is not ready, however often it is asked", async () => {
  const answers = [[threadSaying({})], []];
  const observer = new Observer(about);
  observer.watch({
    actors: [{ plan, running: true, failed: new Map() }],
    threadReports: Effect.sync(() => answers.shift() ?? []),
  });
  const clock = vi.spyOn(performance, "now").mockReturnValue(1000);
  onTestFinished(() => clock.mockRestore());
  expect(whyNotReady(await observer.look())).toBeUndefined();
  // One late answer after a long time without questions is no reason for an alarm.
  clock.mockReturnValue(16_000);
  expect(await observer.look()).toMatchObject({ ageSeconds: 0 });
  clock.mockReturnValue(23_000);
  for (const _again of [1, 2]) {
    const seen = await observer.look();
    expect(whyNotReady(seen)).toContain("its roles have not reported for 7 seconds");
    expect(seen.threads).toHaveLength(1);
  }
});

test("a witness without a connection is not ready", async () => {
  const observer = new Observer(about);
  observer.witnesses = [Number(about.node)];
  observer.watch({
    actors: [{ plan, running: true, failed: new Map() }],
    threadReports: Effect.succeed([{ ...threadSaying({}), roles: [] }]),
  });
  expect(whyNotReady(await observer.look())).toContain("it is a witness, and reaches no main");
});

test("a replica that is behind is ready only while it applies slots", async () => {
  let learner = {};
  const observer = new Observer(about);
  observer.watch({
    actors: [{ plan, running: true, failed: new Map() }],
    threadReports: Effect.sync(() => [threadSaying({ learner })]),
  });
  const clock = vi.spyOn(performance, "now");
  onTestFinished(() => clock.mockRestore());
  const whyAt = async (seconds: number, delivered: number, known: number) => {
    clock.mockReturnValue(1000 * seconds);
    learner = { delivered, known };
    return whyNotReady(await observer.look());
  };
  // Neither the time in which nothing was chosen counts, nor that in which the replica moves on.
  expect(await whyAt(0, 10, 10)).toBeUndefined();
  expect(await whyAt(60, 10, 12)).toBeUndefined();
  expect(await whyAt(70, 20, 22)).toBeUndefined();
  expect(await whyAt(75, 20, 22)).toBeUndefined();
  expect(await whyAt(76, 20, 23)).toContain("it is 3 slots behind, and has applied none for 6 seconds");
  expect(await whyAt(77, 21, 23)).toBeUndefined();
});

test.each([
  ["POST", "/healthz", 405],
  ["DELETE", "/metrics", 405],
  ["GET", "/", 404],
  ["GET", "/__proto__", 404],
  ["GET", "/constructor", 404],
  ["GET", `/${"x".repeat(9000)}`, 431],
])("%s %s is refused", (method, path, status) =>
  watching(well, async (port) => {
    expect((await ask(port, path, method)).status).toBe(status);
    expect((await ask(port, "/healthz")).status).toBe(200);
  }),
);

test("a request that is not HTTP is answered and forgotten", () =>
  watching(well, async (port) => {
    const said = await new Promise<string>((resolve, reject) => {
      const socket = connect(port, "127.0.0.1", () => socket.write("\u0000\u0001 nonsense\r\n\r\n"));
      let text = "";
      socket.on("data", (part) => (text += part.toString()));
      socket.on("error", reject);
      socket.on("close", () => resolve(text));
    });
    expect(said).toContain("400 Bad Request");
    expect((await ask(port, "/healthz")).status).toBe(200);
  }));

test("a port in use is reported, and does not keep the node from running", async () => {
  const other = createServer();
  const port = await new Promise<number>((resolve) => {
    other.listen(0, "127.0.0.1", () => {
      const bound = other.address();
      resolve(typeof bound === "object" && bound !== null ? bound.port : 0);
    });
  });
  const said: string[] = [];
  const program = Effect.gen(function* () {
    const place = yield* observe(new Observer(about), { ...anyPort, port }, undefined, (why) => said.push(why));
    yield* Effect.promise(() => vi.waitUntil(() => said.length > 0, soon));
    expect(place()).toBeUndefined();
  });
  await Effect.runPromise(Effect.scoped(program));
  other.close();
  expect(said).toEqual([
    expect.stringMatching(`^health and metrics are not available at 127.0.0.1:${port}: .*EADDRINUSE`),
  ]);
});

test("a peer without a node has metrics, so that it counts as not ready, and not as down", async () => {
  const pages = waitingPages(() => "it waits for the others");
  expect(await pages["/readyz"]?.()).toEqual({ status: 503, text: "not ready: it waits for the others" });
  expect(await pages["/metrics"]?.()).toMatchObject({ status: 200, text: expect.stringContaining("synod_ready 0\n") });
});
