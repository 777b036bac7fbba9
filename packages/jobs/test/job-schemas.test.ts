import { expect, test, vi } from "vitest";
import { z } from "zod";
import { testCluster } from "@synod/client/testing";

const onError = () => undefined;

function numbering() {
  let last = 0;
  return z.object({ number: z.number().default(() => ++last) });
}

test.each([true, false])(
  "all attempts get one output, and lists the data (add has the schema: %s)",
  async (isTyped) => {
    await using cluster = testCluster();
    const queue = cluster.queue("orders", { schema: numbering() });
    const { id } = await (isTyped ? queue : cluster.queue("orders")).add({}, { attempts: 2 });
    const numbers: number[] = [];
    queue.work(({ data }) => Promise.reject(numbers.push(data.number++)), { onError });
    await cluster.advance(10_000);
    expect(await queue.job(id)).toMatchObject({ state: "dead" });
    expect(Object(await queue.job(id)).data).toEqual({});
    await cluster.restart();
    await queue.retry(id);
    await cluster.advance(0);
    expect(numbers).toEqual([1, 1, 1]);
  },
);

test("the output is stored before the handler begins", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("orders", { schema: numbering() });
  await cluster.queue("orders").add({});
  const numbers: number[] = [];
  const stuck = queue.work(({ data }) => new Promise(() => numbers.push(data.number)), { onError });
  await cluster.advance(0);
  await stuck.close({ deadlineMs: 0 });
  queue.work(({ data }) => numbers.push(data.number));
  await cluster.advance(0);
  expect(numbers).toEqual([1, 1]);
});

test("a delayed job runs although its schema would refuse it by then", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("reminders", { schema: z.number().refine((at) => at > cluster.now) });
  const at = cluster.now + 1000;
  await queue.add(at, { delayMs: 1000 });
  const handler = vi.fn<() => void>();
  queue.work(handler);
  await cluster.advance(1000);
  expect(handler).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ data: at }));
});

test("an output takes room only if it differs, and until its job is completed", async () => {
  await using cluster = testCluster();
  const data = "x".repeat(600);
  await cluster.queue("same", { schema: z.string(), maxBytes: 1000 }).add(data);
  const queue = cluster.queue("other", { schema: z.string().toUpperCase(), maxBytes: 1000 });
  await expect(queue.add(data)).rejects.toThrow("maxBytes");
  queue.work(() => undefined);
  for (const id of "abc") {
    await queue.add(data.slice(0, 400), { id });
    await cluster.advance(0);
  }
});

test("an output that is not plain data is refused", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("links", { schema: z.string().transform((text) => new URLSearchParams(text)) });
  await expect(queue.add("a=1")).rejects.toThrow("must give plain data");
  const { id } = await cluster.queue("links").add("a=1", { attempts: 1 });
  const handler = vi.fn<() => void>();
  queue.work(handler, { onError });
  await cluster.advance(0);
  expect(Object(await queue.job(id)).error).toMatch(/must give plain data.*an instance of URLSearchParams/);
  expect(handler).not.toHaveBeenCalled();
});
