/** Whatever the code of a machine does, only its own call is affected. */
import { CallAborted } from "@synod/machines";
import { describe, expect, test } from "vitest";
import { Cluster, type ClusterOptions } from "../src/index.ts";
import { careless, editedShop, shop, stock } from "./careless.ts";
import { crashed, newFolder } from "./folders.ts";
import { patient } from "./load.ts";

const start = (options: ClusterOptions = {}) =>
  Cluster.start({ placement: "cluster", machines: [careless, stock], onNotice: () => undefined, ...options });

async function failLeader(cluster: Cluster): Promise<void> {
  const { leader } = await cluster.status();
  await cluster.kill(leader);
}

test("the clock and random ids are the same after a failover and a crash", async () => {
  const data = newFolder();
  const first = await start({ data });
  const orders = new Map(await Promise.all(Array.from({ length: 1000 }, () => first.clientOf(careless).order())));
  await failLeader(first);
  expect([...(await first.clientOf(careless).orders(undefined, patient))]).toEqual([...orders]);
  await using second = await start({ data: await crashed(first, data) });
  expect([...(await second.clientOf(careless).orders())]).toEqual([...orders]);
});

test("an edited command leaves the past as it was, and needs no new version", async () => {
  const data = newFolder();
  const first = await start({ data, machines: [shop] });
  await first.clientOf(shop).buy();
  await using second = await start({ data: await crashed(first, data), machines: [editedShop] });
  await second.clientOf(editedShop).buy();
  expect(await second.clientOf(editedShop).paid()).toEqual([5000, 5150]);
});

describe("a call that does not end", () => {
  test.each([
    ["loop", "time", /at (spin|loop) \(.*careless\.ts/],
    ["endless", "time", /at (spin|endless) \(.*careless\.ts/],
    ["recurse", "stack", /at descend \(.*careless\.ts/],
    ["exit", "exit", /ended its thread with the code 3/],
  ] as const)("%s fails alone", async (call, reason, stack) => {
    await using cluster = await start({ callLimitMs: 1500 });
    const client = cluster.clientOf(careless);
    const store = cluster.client();
    const lock = await store.lock("held");
    const { leader } = await cluster.status();
    const before = client.order(undefined, patient);
    const failing = client[call](undefined, patient);
    const after = client.order(undefined, patient);
    const failure = await failing.catch((thrown: unknown) => thrown);
    expect(failure).toBeInstanceOf(CallAborted);
    expect(failure).toMatchObject({ machine: "careless", call, reason, stack: expect.stringMatching(stack) });
    expect([...(await client.orders(undefined, patient))]).toEqual([await before, await after]);
    expect([lock.isHeld, (await cluster.status()).leader]).toEqual([true, leader]);
  });

  test("work that it has left behind stops no later call", async () => {
    await using cluster = await start({ callLimitMs: 1500 });
    const client = cluster.clientOf(careless);
    await client.poll(undefined, patient);
    const order = await client.order(undefined, patient);
    expect([...(await client.orders(undefined, patient))]).toEqual([order]);
  });

  test("a thousand of them, which their callers give up, stop the other calls only briefly", async () => {
    await using cluster = await start({ callLimitMs: 1000 });
    const client = cluster.clientOf(careless);
    for (let request = 0; request < 20; request++) {
      await Promise.allSettled(Array.from({ length: 50 }, () => client.loop(undefined, { deadlineMs: 30 })));
    }
    await client.order(undefined, { deadlineMs: 20_000 });
    expect((await client.orders()).size).toBe(1);
  });

  test("the store answers meanwhile", async () => {
    await using cluster = await start({ callLimitMs: 600_000 });
    const failing = cluster.clientOf(careless).loop(undefined, { deadlineMs: 500 });
    await expect(failing).rejects.toMatchObject({ _tag: "Timeout" });
    await cluster.client().put("key", "value", patient);
    expect(await cluster.client().get("key", patient)).toBe("value");
  });
});

test("a slow query runs once, although its client repeats it", async () => {
  await using cluster = await start();
  const client = cluster.clientOf(careless);
  expect([await client.slow("first", patient), await client.slow("second", patient)]).toEqual([1, 2]);
});

test("writes larger than a request are atomic, and survive a failover while a new base is written", async () => {
  await using cluster = await start();
  const client = cluster.clientOf(careless);
  const filled = client.fill({ count: 100_000, note: "a note of some length" }, patient);
  await Promise.race([filled, client.sum(undefined, patient)]);
  await failLeader(cluster);
  await filled;
  expect(await client.sum(undefined, patient)).toBe((100_000 * 99_999) / 2);
});

test("a machine is refused at the quota, and can be emptied", async () => {
  await using cluster = await start({ quotaBytes: 2 ** 20 });
  const client = cluster.clientOf(careless);
  const fill = () => client.fill({ count: 1, note: "x".repeat(300_000) }, patient);
  for (let times = 0; times < 3; times++) await fill();
  await expect(fill()).rejects.toMatchObject({ name: "QuotaExceeded" });
  await client.empty();
  await fill();
});

test("maps are compared rightly and never cloned wrongly, and any name is a key", async () => {
  await using cluster = await start();
  const client = cluster.clientOf(careless);
  const orders = new Map([await client.order()]);
  expect(await client.equals(orders)).toEqual([true, true]);
  expect(await client.equals(new Map([["other", 1]]))).toEqual([false, false]);
  await expect(client.clone()).rejects.toMatchObject({ name: "DataCloneError" });
  const words = ["constructor", "__proto__", "toString"];
  for (const word of [...words, ...words]) await client.count(word);
  await failLeader(cluster);
  expect(await client.words(undefined, patient)).toEqual(words.map((word) => [word, { count: 2 }]));
});

test("an order, its job and the change of another machine are one step", async () => {
  const data = newFolder();
  const first = await start({ data });
  const outcomes = await Promise.allSettled(["a", "b", "c"].map((id) => first.clientOf(careless).orderAndMail(id)));
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected"]);
  await using second = await start({ data: await crashed(first, data) });
  expect([...(await second.clientOf(careless).orders()).keys()]).toEqual(["a", "b"]);
  expect(await second.queue("mails").counts()).toMatchObject({ waiting: 2 });
  expect(await second.clientOf(stock).left()).toBe(0);
});

test("without a majority, a query with staleMs sees what was chosen, and not what ran ahead", async () => {
  await using cluster = await start();
  const client = cluster.clientOf(stock);
  await client.take();
  const { leader } = await cluster.status();
  for (const node of [1, 2, 3]) if (node !== leader) await cluster.kill(node);
  await expect(client.take(undefined, { deadlineMs: 500 })).rejects.toThrow();
  expect(await client.left(undefined, { ...patient, staleMs: Infinity })).toBe(1);
});

test("a cluster starts without the code of a machine, keeps its state, and can remove it", async () => {
  const data = newFolder();
  const first = await start({ data });
  await first.clientOf(stock).take();
  await expect(first.removeMachine("stock")).rejects.toThrow("take it out of their option machines first");
  await first.close();
  const second = await start({ data, machines: [] });
  await expect(second.clientOf(stock).left()).rejects.toThrow("no running node has its code");
  expect([await second.removeMachine("careless"), await second.removeMachine("careless")]).toEqual([true, false]);
  await second.close();
  await using third = await start({ data });
  expect(await third.clientOf(stock).left()).toBe(1);
});
