import { context, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { testCluster } from "@synod/client/testing";
import { expect, onTestFinished, test } from "vitest";

test("tags find runs and their children in each state, page by page", async () => {
  await using cluster = testCluster();
  const page = cluster.workflow("page", () => undefined);
  const upload = cluster.workflow("upload", async (run, isDone: boolean) => {
    if (!isDone) await run.waitFor("approved");
    else if (run.id === "0") await run.start(page);
  });
  const all = Array.from({ length: 600 }, (_, at) => ({ id: String(at), isDone: at % 2 === 0, tenant: `t${at % 3}` }));
  await Promise.all(all.map(({ id, isDone, tenant }) => upload.start(isDone, { id, tags: { region: "eu", tenant } })));
  await upload.start(true);
  await cluster.advance(0);
  const ids = (options: Parameters<typeof upload.list>[0]) => Array.fromAsync(upload.list(options), ({ id }) => id);
  const wanted = (holds: (run: (typeof all)[0]) => boolean) => all.filter(holds).map(({ id }) => id);
  expect(await ids({ tags: { region: "eu" }, isNewestFirst: true })).toEqual(wanted(() => true).toReversed());
  expect(await ids({ tags: { region: "eu", tenant: "t1" }, state: "waiting" })).toEqual(
    wanted(({ isDone, tenant }) => !isDone && tenant === "t1"),
  );
  expect(await ids({ tags: { region: "us", tenant: "t1" } })).toEqual([]);
  expect(await Array.fromAsync(page.list({ tags: { tenant: "t0" } }))).toMatchObject([{ tags: { region: "eu" } }]);
  await expect(upload.start(true, { tags: { tenant: 7 as never } })).rejects.toThrow("tags.tenant: expected a string");
});

test("get gives results, the values of signals, and the family", async () => {
  await using cluster = testCluster();
  const page = cluster.workflow("page", (run, isQuick: boolean) => (isQuick ? "text" : run.waitFor("never")));
  const upload = cluster.workflow("upload", async (run) => {
    await run.step("store", () => ({ pages: 2 }));
    await (await run.start(page, true, { id: "quick" })).result();
    await run.start(page, false, { id: "slow" });
    await run.waitFor(["approved", "rejected"]);
  });
  const { result } = await upload.start(undefined, { id: "ada" });
  for (const name of ["note", "approved", "alarm"]) await upload.signal("ada", name, `${name} by Bob`);
  await result();
  const run = await upload.get("ada");
  expect(run?.steps).toMatchObject([
    { kind: "step", result: { pages: 2 } },
    { kind: "child", child: "quick", result: "text" },
    { kind: "signal", signal: "approved", result: "approved by Bob" },
  ]);
  expect(run?.inbox).toEqual(["note", "alarm"].map((name) => ({ name, value: `${name} by Bob` })));
  expect(run?.children).toEqual(["quick", "slow"].map((id) => ({ workflow: "page", id })));
  expect((await page.get("slow"))?.parent).toEqual({ workflow: "upload", id: "ada" });
});

test("each attempt has a span in the trace of the starter, also days later on another instance", async () => {
  const exporter = new InMemorySpanExporter();
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  onTestFinished(() => void [trace.disable(), context.disable()]);
  await using cluster = testCluster();
  const mails = cluster.queue("mails");
  const child = cluster.workflow("child", (run) => run.step("mail", () => mails.add("data").then(() => undefined)));
  const define = () =>
    cluster.workflow("orders", async (run) => {
      await run.sleep(3 * 86_400_000);
      await run.step("charge", ({ attempt }) => (attempt === 1 ? Promise.reject(new Error("declined")) : undefined));
      await run.start(child);
    });
  const first = define();
  await trace.getTracer("shop").startActiveSpan("request", (span) => first.start().finally(() => span.end()));
  await cluster.advance(0);
  await first.close();
  define();
  mails.work(() => undefined);
  await cluster.advance(4 * 86_400_000);

  const spans = exporter.getFinishedSpans();
  const nameOf = (id?: string) => spans.find((span) => span.spanContext().spanId === id)?.name;
  expect(new Set(spans.map((span) => span.spanContext().traceId)).size).toBe(1);
  expect(spans.map(({ name, parentSpanContext }) => `${nameOf(parentSpanContext?.spanId)} > ${name}`).sort()).toEqual([
    "add mails > job mails",
    "request > start orders",
    "start orders > step charge",
    "start orders > step charge",
    "start orders > step mail",
    "step mail > add mails",
    "undefined > request",
  ]);
  expect(spans.filter(({ status }) => status.code === SpanStatusCode.ERROR)).toMatchObject([
    { attributes: { "synod.attempt": 1 } },
  ]);
});
