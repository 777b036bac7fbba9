import { testCluster } from "@synod/client/testing";
import { FinalError } from "@synod/machines";
import { expect, test } from "vitest";
import { z } from "zod";

const quiet = { onError: (): void => undefined };
const hourMs = 3_600_000;
const idsOf = (items: AsyncIterable<{ id: string }>) => Array.fromAsync(items, ({ id }) => id);

test("runs in a backoff are counted and listed until they go on, fail or are cancelled", async () => {
  await using cluster = testCluster();
  let isDown = true;
  const charge = (id: string) => (isDown && id !== "healthy" ? Promise.reject(new Error("500")) : undefined);
  const orders = cluster.workflow(
    "orders",
    (run) =>
      Promise.all([
        run.step("charge", () => charge(run.id), { backoffMs: hourMs }),
        run.waitFor("fail").then(() => Promise.reject(new Error("no"))),
      ]),
    quiet,
  );
  for (const id of ["healthy", "retried", "failed", "cancelled"]) await orders.start(undefined, { id, tags: { id } });
  await cluster.advance(0);
  expect(await cluster.inspect().workflows()).toMatchObject([{ retrying: 3, unserved: 0 }]);
  const [run] = await Array.fromAsync(orders.list({ state: "retrying", tags: { id: "failed" } }));
  expect(run).toMatchObject({
    id: "failed",
    state: "waiting",
    backoff: { step: "charge", error: "Error: 500", attempts: 1 },
  });
  expect(run?.backoff?.nextAt).toBeGreaterThanOrEqual(cluster.now + hourMs);

  await orders.signal("failed", "fail");
  await orders.cancel("cancelled");
  await cluster.advance(0);
  expect(await idsOf(orders.list({ state: "retrying" }))).toEqual(["retried"]);
  isDown = false;
  await orders.retry("retried");
  await cluster.advance(0);
  expect(await idsOf(orders.list({ state: "retrying" }))).toEqual([]);
  expect(await cluster.inspect().workflows()).toMatchObject([{ retrying: 0 }]);
});

test("a job in a backoff is delayed and retrying, and retry tries it now", async () => {
  await using cluster = testCluster();
  const mails = cluster.queue("mails");
  mails.work(({ attempt }) => (attempt === 1 ? Promise.reject(new Error("500")) : undefined), quiet);
  await mails.add(1, { id: "failing", backoffMs: hourMs });
  await mails.add(2, { id: "later", delayMs: hourMs });
  await cluster.advance(0);
  expect(await cluster.inspect().queues()).toMatchObject([{ delayed: 2, retrying: 1 }]);
  expect(await idsOf(mails.list({ state: "delayed" }))).toEqual(["failing", "later"]);
  expect(await Array.fromAsync(mails.list({ state: "retrying" }))).toMatchObject([
    { state: "delayed", backoff: { error: "Error: 500" } },
  ]);
  expect([await mails.retry("later"), await mails.retry("failing")]).toEqual([false, true]);
  await cluster.advance(0);
  expect(await mails.job("failing")).toEqual({ id: "failing", state: "completed" });
});

test("what is ready for ten seconds is unserved, unless it waits for a busy instance", async () => {
  await using cluster = testCluster();
  const orders = cluster.workflow("orders");
  for (const id of "ab") await orders.start(undefined, { id });
  await cluster.queue("mails").add(1);
  await cluster.advance(9999);
  expect(await idsOf(orders.list({ state: "unserved" }))).toEqual([]);
  await cluster.advance(1);
  expect(await idsOf(orders.list({ state: "unserved" }))).toEqual(["a", "b"]);
  expect(await cluster.inspect().queues()).toMatchObject([{ unserved: 1 }]);
  cluster.workflow("orders", (run) => run.step("slow", () => new Promise(() => undefined)), { concurrency: 1 });
  await cluster.advance(60_000);
  expect(await cluster.inspect().workflows()).toMatchObject([{ ready: 1, unserved: 0 }]);
  expect(await orders.get("b")).toMatchObject({ isUnserved: false });
});

test("an operator's answer goes only to its wait, which goes on waiting if the schema refuses it", async () => {
  await using cluster = testCluster();
  const orders = cluster.workflow(
    "orders",
    async (run) => [await run.waitFor("amount", { timeoutMs: 1000 }), await run.waitFor(["amount", "refusal"])],
    { signals: { amount: z.number(), refusal: z.string() } },
  );
  const { id, result } = await orders.start();
  const wait = async () => (await cluster.advance(0), (await orders.get(id))?.waitsFor[0]);
  const answer = (since = 0, value: unknown) =>
    cluster.inspect().answer({ workflow: "orders", id, signal: "amount", since }, value);
  const first = await wait();
  await cluster.advance(1000);
  expect(await answer(first?.startedAt, 1)).toBe(false);
  const second = await wait();
  expect(await answer(second?.startedAt, "two")).toBe(true);
  expect(await wait()).toMatchObject({
    signals: ["amount", "refusal"],
    error: expect.stringContaining("expected number"),
  });
  expect(await orders.get(id)).toMatchObject({ state: "waiting", signals: [] });
  await answer(second?.startedAt, 3);
  expect(await result()).toEqual([undefined, { name: "amount", value: 3 }]);
});

test("an answer whose wait has just lost a race does not reach the next wait", async () => {
  await using cluster = testCluster();
  const define = () =>
    cluster.workflow("orders", async (run) => {
      await Promise.race([run.waitFor("approved"), run.sleep(1000)]);
      await run.waitFor("approved");
    });
  const before = define();
  const { id } = await before.start();
  const since = cluster.now;
  await cluster.advance(0);
  await before.close();
  await cluster.advance(2000);
  expect(await cluster.inspect().answer({ workflow: "orders", id, signal: "approved", since })).toBe(true);
  const orders = define();
  await cluster.advance(0);
  expect(await orders.get(id)).toMatchObject({ state: "waiting", signals: [] });
});

test("retryRefusal says what retry would say, also because of a child", async () => {
  await using cluster = testCluster();
  const decline = () => Promise.reject(new FinalError("declined"));
  const payments = cluster.workflow(
    "payments",
    (run, isUndone: boolean) =>
      run.step("charge", decline).finally(() => isUndone && run.step("undo", () => undefined)),
    quiet,
  );
  const orders = cluster.workflow(
    "orders",
    async (run, isUndone: boolean) => (await run.start(payments, isUndone)).result(),
    quiet,
  );
  await orders.start(true, { id: "undone" });
  await orders.start(false, { id: "plain" });
  await cluster.advance(0);
  const refusal = await cluster.inspect().retryRefusal({ workflow: "orders", id: "undone" });
  expect(refusal).toMatch(/because of the child .* further steps after charge failed/);
  await expect(orders.retry("undone")).rejects.toThrow(refusal);
  expect(await cluster.inspect().retryRefusal({ workflow: "orders", id: "plain" })).toBeUndefined();
});
