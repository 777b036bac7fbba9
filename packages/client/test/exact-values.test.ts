import { defineMachine } from "@synod/machines";
import { LimitError } from "@synod/replica";
import { inspect, isDeepStrictEqual } from "node:util";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { z } from "zod";
import { KeyValueClient } from "../src/index.ts";
import { testCluster } from "../src/testing/index.ts";
import { connectToOneNode } from "./one-node.ts";

const sparse = (length: number) => Object.assign([], { [length - 1]: "last" });
const made = {
  url: () => ({ links: [new URL("file:///")] }),
  sparse: () => sparse(2 ** 32 - 1),
};
const shelf = defineMachine(import.meta, {
  name: "shelf",
  version: 1,
  initial: () => ({ kept: undefined as unknown, file: Buffer.from("abc"), list: [1, 2, 3], at: new Date(0) }),
  commands: {
    keep: (state, value: unknown) => void (state.kept = value),
    make: (state, name: keyof typeof made) => void (state.kept = made[name]()),
    mark: (state) => void Object.assign(state.at, { zone: "UTC" }),
    edit(state) {
      state.file.write("x");
      Reflect.deleteProperty(state.list, 1);
      state.list[4] = 5;
      return [state.file.toString("hex"), Object.keys(state.list)];
    },
  },
  queries: { all: (state) => state, made: (_, name: keyof typeof made) => made[name]() },
});

type Cluster = ReturnType<typeof testCluster>;
const ways: Record<string, (cluster: Cluster, value: unknown) => Promise<unknown>> = {
  async job(cluster, value) {
    const queue = cluster.queue("values");
    await queue.add(value);
    return await new Promise((resolve) => queue.work(({ data }) => resolve(data)));
  },
  async run(cluster, value) {
    const workflow = cluster.workflow("echo", (run, input: unknown) => run.step("echo", () => input));
    return await (await workflow.start(value)).result();
  },
  async machine(cluster, value) {
    await cluster.clientOf(shelf).keep(value);
    return (await cluster.clientOf(shelf).all()).kept;
  },
};

test.for(Object.entries(ways))("a value comes back from a %s as what it was, or is refused", async ([, through]) => {
  await using cluster = testCluster({ machines: [shelf] });
  const source = "({ list: [new Map([[1, new Set([new Date(5)])]]), new Uint8Array([7])] })";
  const own = [Buffer.from("invoice"), new Uint8Array(2), sparse(3), [undefined], -0, "\ud800", Object.create(null)];
  const back = await through(cluster, [...own, runInNewContext(source)]);
  const expected = [...own, { list: [new Map([[1, new Set([new Date(5)])]]), new Uint8Array([7])] }];
  expect(isDeepStrictEqual(back, expected), inspect(back)).toBe(true);

  const withExtra = [[1], sparse(2), new Map(), new Set(), new Date(), Buffer.of(1)].map((each) =>
    Object.assign(each, { extra: 1 }),
  );
  const others = [new (class Hash extends Uint8Array {})(), new Float32Array(1), { [Symbol("key")]: 1 }, () => 1];
  for (const part of [...withExtra, ...others, runInNewContext("new (class Map {})()")])
    await expect(through(cluster, { parts: [0, part] })).rejects.toThrow(
      "cannot be stored or sent, at value.parts[1];",
    );
  await expect(through(cluster, { byUser: sparse(2 ** 32 - 1) })).rejects.toThrow(/may have \d+ bytes|over the limit/);
});

test("a command sees Buffers and holes, and cannot store what would be lost", async () => {
  await using cluster = testCluster({ machines: [shelf] });
  const client = cluster.clientOf(shelf);
  expect(await client.edit()).toEqual(["786263", ["0", "2", "4"]]);
  const { file, list } = await client.all();
  expect([file.toString(), Object.keys(list)]).toEqual(["xbc", ["0", "2", "4"]]);
  await expect(client.make("url")).rejects.toThrow("URL cannot be stored or sent, at state.kept.links[0];");
  await expect(client.mark()).rejects.toThrow("zone of a Date cannot be stored or sent, at state.at;");
  await expect(client.make("sparse")).rejects.toThrow("holes cannot be stored");
  await expect(client.made("sparse")).rejects.toThrow("its answer is too large");
});

test("a collection keeps -0, and refuses what it would not give back", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  const values = client.collection("values/", z.unknown());
  await values.put("zero", -0);
  expect(await values.get("zero")).toBe(-0);
  for (const value of [
    Buffer.of(1),
    new (class Money {
      cents = 1;
    })(),
    { [Symbol("key")]: 1 },
  ])
    await expect(values.put("other", value)).rejects.toThrow("JSON cannot keep");
  await expect(values.put("large", sparse(2 ** 28))).rejects.toThrow(LimitError);
});

test("an error prints with its message, and with the function that awaits its call", async () => {
  const client = new KeyValueClient(connectToOneNode().connection);
  async function placeOrder() {
    await client.put("order", "1");
  }
  async function payOrder() {
    await client.put("payment", "1");
  }
  const calls = [placeOrder(), payOrder()].map((call) => call.catch(inspect));
  client[Symbol.dispose]();
  const [placed, paid] = await Promise.all(calls);
  expect(placed).toMatch(/^Closed: the client is closed\n[^]*at (async )?placeOrder/);
  expect(paid).toMatch(/at (async )?payOrder/);
  expect(paid).not.toContain("placeOrder");
});
