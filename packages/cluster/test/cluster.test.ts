import { Closed, KeyValue, NoQuorum } from "@synod/client";
import * as Effect from "effect/Effect";
import * as Layer from "effect/Layer";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { ActorError, UnknownActor } from "@synod/actors";
import { Cluster, ClusterService, ConfigurationError, keyValueLayer } from "../src/index.ts";
import { folderOfTests, newFolder } from "./folders.ts";
import { leaderOf, patient, soon } from "./load.ts";

/** Another one of three nodes. */
const after = (node: number): number => (node % 3) + 1;

/** Checks the basic functions of a cluster. */
async function serves(cluster: Cluster, nodes: number, threads: number): Promise<void> {
  const client = cluster.client();
  await client.put("a", "1", patient);
  expect(await client.append("a", "2", patient)).toBe(2);
  expect(await client.get("a", patient)).toBe("12");
  expect(await leaderOf(cluster)).toBeGreaterThan(0);
  const { roles } = await cluster.status();
  expect(roles).toHaveLength(3 * nodes);
  expect(roles.slice(0, 3).map(({ node, role }) => `${node} ${role}`)).toEqual([
    "1 proposer",
    "1 acceptor",
    "1 learner",
  ]);
  expect(roles.every(({ running, report }) => running && report !== undefined)).toBe(true);
  expect(new Set(roles.map(({ report }) => report?.thread)).size).toBe(threads);
}

test("one node in memory starts and serves, and ends a lease in time", async () => {
  await using cluster = await Cluster.start({ nodes: 1, placement: "role" });
  await serves(cluster, 1, 3);
  // No message wakes the learner when the lease ends.
  const client = cluster.client();
  await client.grantLease({ ttlSeconds: 1 }, patient);
  await vi.waitFor(async () => expect(await client.leases(patient)).toEqual([]), { ...soon, interval: 1000 });
});

test("five nodes on a disk start and serve", async () => {
  await using cluster = await Cluster.start({ nodes: 5, placement: "node", data: newFolder() });
  await serves(cluster, 5, 5);
});

/** Kills the leader's node. The next put succeeds, and the node returns. */
async function replacesLeader(cluster: Cluster): Promise<void> {
  const client = cluster.client();
  await client.put("a", "1", patient);
  const leader = await leaderOf(cluster);
  await cluster.kill(leader);
  expect((await cluster.status()).roles.filter(({ running }) => !running).map(({ node }) => node)).toEqual([
    leader,
    leader,
    leader,
  ]);
  await client.put("a", "2", patient);
  expect(await client.get("a", patient)).toBe("2");
  expect(await leaderOf(cluster)).not.toBe(leader);
  await cluster.restart(leader);
  expect((await cluster.status()).roles.every(({ running }) => running)).toBe(true);
}

// The tests of a block share a cluster, so each test must repair it.

describe("three nodes with a thread for each role", () => {
  const data = folderOfTests();
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await Cluster.start({ data });
  });
  afterAll(() => cluster.close());

  test("start and serve", () => serves(cluster, 3, 9));

  test("have another leader when the leader's node is killed", () => replacesLeader(cluster));

  test("continue when any single role of the leader's node is killed", async () => {
    const client = cluster.client();
    await client.put("a", "1", patient);
    for (const role of ["proposer", "acceptor", "learner"] as const) {
      const leader = await leaderOf(cluster);
      await cluster.kill(leader, role);
      const { roles } = await cluster.status();
      expect(roles.filter(({ running }) => !running)).toMatchObject([{ node: leader, role }]);
      await client.put("a", role, patient);
      expect(await client.get("a", patient)).toBe(role);
      await cluster.restart(leader, role);
    }
    expect((await cluster.status()).roles.every(({ running }) => running)).toBe(true);
  });
});

describe.each([
  { placement: "node", threads: 3 },
  { placement: "cluster", threads: 1 },
] as const)("three nodes with a thread for each $placement", ({ placement, threads }) => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await Cluster.start({ placement });
  });
  afterAll(() => cluster.close());

  test("start and serve", () => serves(cluster, 3, threads));

  test("have another leader when the leader's node is killed", () => replacesLeader(cluster));

  test("after two kills a put fails with NoQuorum, and a restart repairs that", async () => {
    const client = cluster.client();
    await client.put("a", "1", patient);
    const leader = await leaderOf(cluster);
    await cluster.kill(after(leader));
    await cluster.kill(leader);
    await vi.waitFor(async () => {
      const failure: unknown = await client.put("a", "2", { deadlineMs: 1500 }).catch((reason: unknown) => reason);
      expect(failure).toBeInstanceOf(NoQuorum);
      expect(failure).toMatchObject({ reachable: 1, needed: 2 });
    }, soon);
    await cluster.restart(leader);
    await client.put("a", "3", patient);
    expect(await client.get("a", patient)).toBe("3");
    await cluster.restart(after(leader));
  });

  test("long values in the memory of the process survive the end of all threads that refer to them", async () => {
    const client = cluster.client();
    const values = ["one ", "other "].map((text) => text.repeat(20_000));
    for (const [index, value] of values.entries()) await client.put(`long-${index}`, value, patient);
    await Promise.all([1, 2, 3].map((node) => cluster.kill(node)));
    await Promise.all([1, 2, 3].map((node) => cluster.restart(node)));
    for (const [index, value] of values.entries()) expect(await client.get(`long-${index}`, patient)).toBe(value);
  });

  test("count each message once", async () => {
    const client = cluster.client();
    await client.put("a", "0", patient);
    // A put takes 11 messages. On a busy machine, heartbeats and elections may add many more.
    await vi.waitFor(async () => {
      const before = (await cluster.status()).sentMessages;
      for (let put = 0; put < 100; put++) await client.put("a", "1", patient);
      expect(Math.round(((await cluster.status()).sentMessages - before) / 1000)).toBe(1);
    }, soon);
  });

  test("an unknown node or role is refused", async () => {
    await expect(cluster.kill(4)).rejects.toBeInstanceOf(UnknownActor);
    await expect(cluster.restart(0)).rejects.toBeInstanceOf(UnknownActor);
    await expect(cluster.kill(1, "acceptor")).rejects.toThrow("share a thread");
  });

  test("killing a stopped node and starting a running one has no effect", async () => {
    await cluster.kill(1);
    await cluster.kill(1);
    await cluster.restart(1);
    await cluster.restart(1);
    const { roles } = await cluster.status();
    expect(new Set(roles.map(({ report }) => report?.thread)).size).toBe(threads);
  });

  test("of simultaneous kills and restarts, the last one counts", async () => {
    await cluster.kill(1);
    // The thread is still starting, so the kill waits for it.
    await Promise.all([cluster.restart(1), cluster.kill(1)]);
    const { roles } = await cluster.status();
    expect(roles.filter(({ running }) => !running).map(({ node }) => node)).toEqual([1, 1, 1]);
    await Promise.all([cluster.restart(1), cluster.restart(1)]);
    const client = cluster.client();
    await client.put("a", "1", patient);
    expect((await cluster.status()).roles.every(({ running }) => running)).toBe(true);
  });
});

test("clusters with flexible quorums, or with votes for every learner, work as well", async () => {
  await using cluster = await Cluster.start({ nodes: 3, quorums: { phase1: 3, phase2: 1 }, learning: "every" });
  const client = cluster.client();
  await client.put("a", "1", patient);
  const leader = await leaderOf(cluster);
  // Phase 2 needs only one acceptor.
  await cluster.kill(after(leader), "acceptor");
  await cluster.kill(after(after(leader)), "acceptor");
  await client.put("a", "2", patient);
  expect(await client.get("a", patient)).toBe("2");
});

test("a learner that was down while the log was trimmed gets a snapshot from another one", async () => {
  await using cluster = await Cluster.start({
    nodes: 3,
    data: newFolder(),
    placement: "node",
    snapshotBytes: 20_000,
    segmentBytes: 10_000,
  });
  const client = cluster.client();
  await client.put("first", "1", patient);
  const behind = after(await leaderOf(cluster));
  await cluster.kill(behind);
  const value = "v".repeat(5000);
  await vi.waitFor(
    async () => {
      await Promise.all(Array.from({ length: 20 }, (_, index) => client.put(`k${index}`, value, patient)));
      for (const { node, role, report } of (await cluster.status()).roles) {
        if (node !== behind && role === "acceptor") expect(report?.status.trimmedThrough).toBeGreaterThan(2);
      }
    },
    { timeout: 60_000, interval: 0 },
  );
  await cluster.restart(behind);
  await client.put("last", "1", patient);
  await vi.waitFor(
    async () => {
      const { roles } = await cluster.status();
      const applied = roles.filter(({ role }) => role === "learner").map(({ report }) => report?.status["applied"]);
      expect(new Set(applied).size).toBe(1);
    },
    { timeout: 60_000, interval: 20 },
  );
});

test("closing a cluster fails waiting calls and later ones", async () => {
  const cluster = await Cluster.start({ nodes: 3, placement: "node" });
  const client = cluster.client();
  await client.put("a", "1", patient);
  await cluster.kill(1);
  await cluster.kill(2);
  const unanswered = client.put("a", "2", patient);
  await Promise.all([cluster.close(), expect(unanswered).rejects.toBeInstanceOf(Closed)]);
  await cluster.close();
  await expect(client.get("a")).rejects.toBeInstanceOf(Closed);
  await expect(cluster.client().get("a")).rejects.toBeInstanceOf(Closed);
  await expect(cluster.restart(1)).rejects.toBeInstanceOf(ActorError);
});

test("a cluster works as a layer for Effect programs", async () => {
  const program = Effect.gen(function* () {
    const store = yield* KeyValue;
    yield* store.put("a", "1");
    const cluster = yield* ClusterService;
    return { value: yield* store.get("a"), nodes: cluster.options.nodes };
  });
  const cluster = Cluster.layer({ nodes: 1 });
  const live = Layer.provideMerge(keyValueLayer, cluster);
  expect(await Effect.runPromise(program.pipe(Effect.provide(live)))).toEqual({ value: "1", nodes: 1 });
});

test("a scope that is interrupted stops its cluster in good order, so that the next version can start", async () => {
  const url = new URL("./machines.ts", import.meta.url).href;
  const options = { nodes: 1, placement: "cluster", data: newFolder() } as const;
  const first = Effect.gen(function* () {
    const cluster = yield* Cluster.scoped({ ...options, machine: { url, factory: "newCounter" } });
    yield* Effect.promise(() => leaderOf(cluster));
    return yield* Effect.interrupt;
  });
  expect(await Effect.runPromiseExit(Effect.scoped(first))).toMatchObject({ _tag: "Failure" });
  await using next = await Cluster.start({ ...options, machine: { url, factory: "newCounterAgain" } });
  expect(await leaderOf(next)).toBe(1);
});

test("a layer that cannot be created fails with its typed error", async () => {
  const failure = await Effect.runPromise(Effect.flip(Layer.build(Cluster.layer({ nodes: 0 })).pipe(Effect.scoped)));
  expect(failure).toBeInstanceOf(ConfigurationError);
});

test("named decisions are made once, survive the end of a node, and are found again in the folder", async () => {
  const data = newFolder();
  {
    await using cluster = await Cluster.start({ protocol: "basic", placement: "node", data });
    using client = cluster.decrees();
    expect(await client.propose("color", "red", patient)).toBe("red");
    await cluster.kill(1);
    expect(await client.propose("color", "blue", patient)).toBe("red");
    expect(await client.propose("shape", "round", patient)).toBe("round");
  }
  await using cluster = await Cluster.start({ protocol: "basic", placement: "node", data });
  using client = cluster.decrees();
  expect(
    await Promise.all([client.propose("color", "green", patient), client.propose("shape", "flat", patient)]),
  ).toEqual(["red", "round"]);
  await cluster.kill(2);
  await cluster.kill(3);
  await expect(client.propose("size", "large", { deadlineMs: 100 })).rejects.toMatchObject({ _tag: "Timeout" });
});

test("a cluster has no clients for services that its protocol lacks", async () => {
  await using cluster = await Cluster.start({ protocol: "basic", nodes: 1 });
  expect(() => cluster.client()).toThrow("the protocol basic keeps decrees, not a store");
  await expect(Cluster.start({ protocol: "raft" })).rejects.toMatchObject({
    _tag: "ConfigurationError",
    message: expect.stringContaining("protocol: expected one of basic, multi"),
  });
});
