import { connect, Unreachable } from "@synod/client";
import { makeNodeFolder, type Node } from "@synod/node/internal";
import { limits } from "@synod/protocol";
import { NetworkTransport } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { existsSync } from "node:fs";
import { cp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { connect as dial } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { patient, soon } from "./patience.ts";
import { makeFolders, newThreeNodes, startAll, type ThreeNodes } from "./three-nodes.ts";

test("three nodes serve clients, continue without one, and bring it up to date when it returns", async () => {
  await using world = await newThreeNodes();
  const nodes = await startAll(world);
  await using cluster = await world.connect(world.endpoints.slice(1, 2));
  expect([...cluster.nodes.keys()].sort()).toEqual([1, 2, 3]);
  const client = cluster.client();
  await client.put("city", "Vienna", patient);
  const range = { key: Buffer.from("city") };
  expect(await client.range(range, patient)).toMatchObject({ count: 1, records: [{ version: 1 }] });
  await nodes[0]?.close();
  await client.append("city", "!", patient);
  expect(await client.get("city", patient)).toBe("Vienna!");
  await world.start(1);
  await nodes[1]?.close();
  await client.append("city", "!", patient);
  expect(await client.get("city", patient)).toBe("Vienna!!");
});

test("running and new clients rarely call the node that was removed, although it had the highest number", async () => {
  await using world = await newThreeNodes();
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  using dials = vi.spyOn(NetworkTransport.prototype, "dial");
  const pauseOfThird = () => dials.mock.calls.findLast(([{ port }]) => world.endpoints[2]?.endsWith(`:${port}`))?.[1];
  await cluster.remove(3, patient);
  await nodes[2]?.close();
  await vi.waitFor(() => expect(pauseOfThird()).toBe(60_000), soon);
  await cluster.close();
  await vi.waitFor(async () => {
    dials.mockClear();
    await using _later = await world.connect(world.endpoints.slice(0, 1));
    expect(pauseOfThird()).toBe(60_000);
  }, soon);
});

test.each(["multi", "fast", "derecho"])(
  "nodes of %s convert the store of an earlier release before they serve clients",
  async (protocol) => {
    // A name of version 4 says that the log begins with that store.
    await using world = await newThreeNodes({ cluster: "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b11", protocol });
    await startAll(world);
    await using cluster = await world.connect();
    expect(await cluster.client().range({ key: "city" }, patient)).toMatchObject({ count: 0 });
  },
);

test("a node without its folder does not start, because it has lost its promises", async () => {
  await using world = await newThreeNodes();
  await makeFolders(world);
  const [{ data = "" } = {}] = world.configs;
  await rm(data, { recursive: true });
  await expect(world.start(1)).rejects.toThrow("node 1 has lost its promises");
  expect(existsSync(data)).toBe(false);
});

test("a node whose acceptor has lost its promises starts without it, and says what to do", async () => {
  await using world = await newThreeNodes();
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const client = cluster.client();
  await vi.waitFor(async () => {
    for (const city of ["Vienna", "Graz", "Linz"]) await client.put("city", city, patient);
    const { roles } = await cluster.status();
    const status = roles.find(({ node, role }) => node === 2 && role === "acceptor")?.report?.status;
    // Were one record alone on its disk, the damage would pass for a torn tail.
    expect(status?.entries).toBeGreaterThan(1);
    expect(status?.waitingMessages).toBe(0);
  }, soon);
  await nodes[1]?.close();
  const log = join(world.configs[1]?.data ?? "", "node-2", "acceptor", "log", "0000000000000001.log");
  const bytes = await readFile(log);
  bytes[130] = (bytes[130] ?? 0) ^ 1;
  await writeFile(log, bytes);
  await world.start(2);
  const why = /^2: node 2 acceptor stopped: .*0001.log at byte 96: .*; replace it by a new node /;
  expect(world.notices).toContainEqual(expect.stringMatching(why));
  expect(await client.get("city", patient)).toBe("Linz");
});

test("a client that reaches no node gets the reason of each address", async () => {
  await using world = await newThreeNodes();
  const { endpoints } = world;
  await vi.waitFor(async () => {
    const failure = await connect({ endpoints, tls: "plain", deadlineMs: 200 }).catch((error) => error);
    expect(failure).toBeInstanceOf(Unreachable);
    for (const endpoint of endpoints) expect(failure.message).toContain(`${endpoint}: nothing listens there`);
  }, soon);
});

test("a node that returns with another disk is refused by all others", async () => {
  await using world = await newThreeNodes();
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const client = cluster.client();
  await client.put("city", "Vienna", patient);
  await nodes[2]?.close();
  const forgetful = world.configs[2];
  if (forgetful === undefined) throw new Error("there are three");
  await rm(forgetful.data, { recursive: true });
  await Effect.runPromise(makeNodeFolder(forgetful));
  await world.start(3);
  await expect
    .poll(() => world.notices.filter((notice) => notice.includes("had another disk before")).length)
    .toBeGreaterThan(1);
  expect(await client.get("city", patient)).toBe("Vienna");
});

test("a node whose data folder was restored from a copy does not take part, so that nothing acknowledged is lost", async () => {
  await using world = await newThreeNodes();
  const nodes = await startAll(world);
  await using cluster = await world.connect();
  const client = cluster.client();
  await client.put("city", "Vienna", patient);
  await nodes[1]?.close();
  const data = world.configs[1]?.data ?? "";
  await cp(data, `${data}-copy`, { recursive: true });
  const second = await world.start(2);
  await nodes[2]?.close();
  await client.put("city", "Graz", patient);
  const third = await world.start(3);
  await client.put("city", "Linz", patient);
  for (const node of [nodes[0], second]) await node?.close();
  await rm(data, { recursive: true });
  await rename(`${data}-copy`, data);
  await world.start(2);
  const why = /^2: node 2 acceptor stopped: .*node-2: this is an old copy .*; replace it by a new node /;
  await expect.poll(() => world.notices, soon).toContainEqual(expect.stringMatching(why));
  await world.start(1);
  expect(await client.get("city", patient)).toBe("Linz");
  expect((await third.status()).roles.every(({ running }) => running)).toBe(true);
});

test("a node that is reached under a second name is called only once", async () => {
  await using world = await newThreeNodes();
  await makeFolders(world);
  await world.start(1);
  const [{ listen } = { listen: undefined }] = world.configs;
  let calls = 0;
  const count = (message: unknown): unknown =>
    Object(message).socket.once("connect", () => (calls += Number(Object(message).socket.remotePort === listen?.port)));
  subscribe("net.client.socket", count);
  onTestFinished(() => void unsubscribe("net.client.socket", count));
  await using cluster = await world.connect([`localhost:${listen?.port}`]);
  // By then another call would have come, too.
  await expect.poll(async () => (await cluster.status()).roles.some(({ running }) => running)).toBe(true);
  expect(calls).toBe(1);
});

describe("while all nodes run", () => {
  let world: ThreeNodes;
  let node: Node | undefined;
  beforeAll(async () => {
    world = await newThreeNodes();
    [node] = await startAll(world);
  });
  afterAll(() => world[Symbol.asyncDispose]());

  test("the largest values are stored, even several of them in one turn", async () => {
    await using cluster = await world.connect();
    const client = cluster.client();
    const value = "x".repeat(limits.largeStoredBytes);
    const keys = Array.from({ length: 6 }, (_, index) => `key ${index}`);
    await Promise.all(keys.map((key) => client.put(key, value, patient)));
    expect(await client.count("key ", patient)).toBe(6);
  });

  test("any node that is recent enough answers a read that allows older data", async () => {
    await using cluster = await world.connect();
    const client = cluster.client();
    await client.put("city", "Vienna", patient);
    await expect
      .poll(async () => {
        expect(await client.get("city", { ...patient, staleMs: 60_000 })).toBe("Vienna");
        const { roles } = await cluster.status();
        return roles.reduce((sum, { report }) => sum + Number(report?.status.staleReads ?? 0), 0);
      })
      .toBeGreaterThan(0);
  });

  test("a client gets its answers however many others come and go", async () => {
    await using cluster = await world.connect();
    const client = cluster.client();
    await client.put("city", "Vienna", patient);
    for (let others = 0; others < 300; others++) {
      const other = cluster.client();
      expect(await other.get("city", patient)).toBe("Vienna");
      other.close();
    }
    expect(await client.get("city", patient)).toBe("Vienna");
  });

  test("leadership can be transferred to a given node", async () => {
    await using cluster = await world.connect();
    const client = cluster.client();
    await client.put("city", "Vienna", patient);
    const { leader } = await cluster.status();
    const next = (leader % 3) + 1;
    // A successor that is late is passed over, and a leader that is late replaced.
    await vi.waitFor(async () => {
      await cluster.transferLeadership(next, patient);
      expect((await cluster.status()).leader).toBe(next);
    }, soon);
    expect(await client.get("city", patient)).toBe("Vienna");
  });

  test.each(["cluster", "token", "nodes", "endpoint"])(
    "a node survives a greeting whose %s is not text",
    async (field) => {
      const [{ listen: place } = { listen: { host: "", port: 0 } }] = world.configs;
      const textless = { toString: 1, valueOf: 1 };
      for (const endpoint of [2 ** 20 * 8, 17]) {
        const hello = { synod: { oldest: 1, newest: 1 }, endpoint, instance: "x", about: { [field]: textless } };
        const text = Buffer.from(JSON.stringify(field === "endpoint" ? { ...hello, endpoint: textless } : hello));
        const length = Buffer.alloc(4);
        length.writeUInt32LE(text.length);
        await new Promise((closed) => {
          const socket = dial(place, () => socket.write(Buffer.concat([length, text])));
          socket
            .on("error", closed)
            .on("close", closed)
            .on("data", () => socket.destroy());
        });
      }
      await using cluster = await world.connect(world.endpoints.slice(0, 1));
      await expect.poll(() => cluster.ask(1, "status")).toMatchObject({ node: 1 });
      expect(world.notices.filter((notice) => notice.includes("ended"))).toEqual([]);
    },
  );

  test("a node answers a thousand questions at once, refuses a flood of them, and recovers", async () => {
    await using cluster = await world.connect(world.endpoints.slice(0, 1));
    await expect.poll(() => cluster.ask(1, "status")).toMatchObject({ node: 1 });
    const askMany = (length: number) => Array.from({ length }, () => cluster.ask(1, "status"));
    const status = node && vi.spyOn(node, "status");
    await Promise.all(askMany(1000));
    expect(status?.mock.calls.length).toBeLessThan(500);

    const slow = Promise.withResolvers<string | undefined>();
    const answer = node && vi.spyOn(node, "answer").mockReturnValue(slow.promise);
    void Promise.allSettled(askMany(4096));
    await expect(cluster.ask(1, "status")).rejects.toThrow("node 1 has too many questions waiting");
    answer?.mockRestore();
    slow.resolve(undefined);
    await expect.poll(() => cluster.ask(1, "status")).toMatchObject({ node: 1 });
    await expect(cluster.ask(1, "status", { long: "x".repeat(20_000) })).rejects.toThrow("at most 16384 characters");
  });
});
