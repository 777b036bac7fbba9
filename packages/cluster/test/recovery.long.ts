import type { RoleStatus } from "@synod/protocol";
import { StorageError } from "@synod/storage";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { Cluster, ConfigurationError, type ClusterOptions } from "../src/index.ts";
import { filesOf, newFolder } from "./folders.ts";
import { fromSources } from "./from-sources.ts";
import { acceptorsOf, leaderOf, patient, soon } from "./load.ts";

const counter = { url: new URL("./machines.ts", import.meta.url).href, factory: "newCounter" };
const base = { nodes: 3, placement: "node" } as const;

async function refusal(options: ClusterOptions): Promise<unknown> {
  return Cluster.start(options).then(
    async (cluster) => {
      await cluster.close();
      return "it started";
    },
    (reason: unknown) => reason,
  );
}

/** The status of the acceptors, once all have the same slots on disk. */
function settled(cluster: Cluster): Promise<readonly RoleStatus[]> {
  return vi.waitFor(async () => {
    const acceptors = await acceptorsOf(cluster);
    expect(new Set(acceptors.map(({ highestSlot }) => highestSlot)).size).toBe(1);
    for (const { waitingMessages } of acceptors) expect(waitingMessages).toBe(0);
    return acceptors;
  }, soon);
}

test("a cluster restarts from snapshots and the rest of the logs", async () => {
  const data = newFolder();
  const options = { ...base, data, snapshotBytes: 20_000, segmentBytes: 10_000 };
  const value = "v".repeat(2000);
  {
    await using cluster = await Cluster.start(options);
    const client = cluster.client();
    await vi.waitFor(
      async () => {
        await Promise.all(Array.from({ length: 20 }, (_, index) => client.put(`k${index}`, value, patient)));
        const { roles } = await cluster.status();
        const learners = roles.filter(({ role }) => role === "learner");
        for (const { report } of learners) expect(report?.status.snapshotsTaken).toBeGreaterThan(0);
      },
      { timeout: 60_000, interval: 0 },
    );
    await client.put("last", "1", patient);
  }
  await using cluster = await Cluster.start(options);
  const learners = cluster.recovered.filter(({ recovery }) => recovery.role === "learner");
  expect(learners).toHaveLength(3);
  for (const { recovery } of learners) expect(recovery.snapshotSlot).toBeGreaterThan(0);
  const client = cluster.client();
  expect(await client.get("last", patient)).toBe("1");
  for (let index = 0; index < 20; index++) expect(await client.get(`k${index}`, patient)).toBe(value);
});

test("a folder can be used only with the options of its cluster", async () => {
  const data = newFolder();
  await (await Cluster.start({ ...base, data })).close();
  const nodes = await refusal({ ...base, nodes: 5, data });
  expect(nodes).toBeInstanceOf(ConfigurationError);
  expect(nodes).toHaveProperty("message", expect.stringContaining("holds a cluster of 3 nodes, got nodes 5"));
  const machine = await refusal({ ...base, data, machine: counter });
  expect(machine).toBeInstanceOf(ConfigurationError);
  expect(machine).toHaveProperty("message", expect.stringContaining("state machine kv/1, got counter/1"));

  const ofPeer = newFolder();
  writeFileSync(join(ofPeer, "peer.json"), "{}");
  expect(await refusal({ ...base, data: ofPeer })).toHaveProperty("message", expect.stringContaining("data of a peer"));

  const marker = join(data, "cluster.json");
  const text = readFileSync(marker, "utf8");
  writeFileSync(marker, text.replace(/"format":\d/, '"format":9'));
  expect(await refusal({ ...base, data })).toMatchObject({ name: "StorageError", reason: "version", where: marker });
  writeFileSync(marker, "{");
  expect(await refusal({ ...base, data })).toMatchObject({ name: "StorageError", reason: "corrupt", where: marker });

  // A refused start leaves no lock and no thread.
  writeFileSync(marker, text);
  await using cluster = await Cluster.start({ ...base, data });
  await cluster.client().put("a", "1", patient);
});

test("a folder in use is refused, in the same process and in another one", async () => {
  const data = newFolder();
  const cluster = await Cluster.start({ ...base, nodes: 1, data });
  const failure = await refusal({ ...base, nodes: 1, data });
  expect(failure).toBeInstanceOf(StorageError);
  expect(failure).toMatchObject({ reason: "in-use", message: expect.stringContaining(`process ${process.pid}`) });
  await cluster.close();

  const script = join(import.meta.dirname, "holder.ts");
  const child = spawn(process.execPath, [...fromSources, script, data], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  try {
    await once(child.stdout, "data");
    expect(await refusal({ ...base, nodes: 1, data })).toMatchObject({
      reason: "in-use",
      message: expect.stringContaining(`process ${child.pid}`),
    });
  } finally {
    child.kill("SIGKILL");
    await once(child, "exit");
  }
  // The lock of a dead process does not count, and its acknowledged writes are there.
  await using after = await Cluster.start({ ...base, nodes: 1, data });
  expect(await after.client().get("held", patient)).toBe("yes");
});

test("a torn end of a log is removed and reported, and nothing acknowledged is lost", async () => {
  const data = newFolder();
  /** The end of the last record in each acceptor's log. The empty room after it is not a torn record. */
  let ends: readonly number[];
  {
    await using cluster = await Cluster.start({ ...base, data });
    const client = cluster.client();
    await client.put("a", "1", patient);
    await client.put("b", "2", patient);
    ends = (await settled(cluster)).map(({ logBytes }) => Number(logBytes));
    // Ended as by a crash, because a log that was closed in good order has no torn end.
    for (const node of [1, 2, 3]) await cluster.kill(node);
  }
  const [log = ""] = filesOf(data, 1, "acceptor").slice(-1);
  const [other = ""] = filesOf(data, 2, "acceptor").slice(-1);
  truncateSync(log, ends[0]);
  appendFileSync(log, new Uint8Array(50).fill(7));
  truncateSync(other, (ends[1] ?? 0) - 3);
  await using cluster = await Cluster.start({ ...base, data });
  const torn = cluster.recovered.filter(({ recovery }) => recovery.tornBytes > 0);
  expect(torn).toMatchObject([
    { node: 1, recovery: { role: "acceptor", tornBytes: 50 } },
    { node: 2, recovery: { role: "acceptor" } },
  ]);
  const client = cluster.client();
  expect(await client.get("a", patient)).toBe("1");
  expect(await client.get("b", patient)).toBe("2");
});

test.each(["multi", "derecho"])(
  "%s: a learner with a damaged snapshot gets the state from the others and reports it; if none has it, none starts",
  async (protocol) => {
    const data = newFolder();
    const options = { ...base, protocol, data, snapshotBytes: 1000, segmentBytes: 1000 };
    {
      await using cluster = await Cluster.start(options);
      const client = cluster.client();
      for (let index = 0; index < 20; index++) await client.put(`k${index}`, "v".repeat(200), patient);
      for (const node of [1, 2, 3]) {
        await expect.poll(() => filesOf(data, node, "learner", "snapshots")).toHaveLength(1);
      }
    }
    const damage = (node: number): string => {
      const [snapshot = ""] = filesOf(data, node, "learner", "snapshots");
      const bytes = readFileSync(snapshot);
      bytes[100] = (bytes[100] ?? 0) ^ 1;
      writeFileSync(snapshot, bytes);
      return snapshot;
    };
    const damaged = damage(2);
    const notices: string[] = [];
    {
      await using cluster = await Cluster.start({ ...options, onNotice: (notice) => notices.push(notice) });
      expect(notices).toEqual([
        expect.stringMatching(
          /^node 2 learner: .* is damaged; it replaces the data from its own state or from other nodes/,
        ),
      ]);
      expect(notices[0]).toContain(damaged);
      expect(cluster.recovered.find(({ recovery }) => recovery.lacks !== undefined)).toMatchObject({ node: 2 });
      await vi.waitFor(async () => {
        const { roles } = await cluster.status();
        const learners = roles.filter(({ role }) => role === "learner").map(({ report }) => report?.status);
        expect(new Set(learners.map((status) => status?.delivered)).size).toBe(1);
        expect(learners[1]).not.toHaveProperty("damagedSnapshot");
        // On a slow machine, a view of derecho may have lost a member, and a view of two does not survive the loss of one.
        const views = learners.map((status) => String(status?.members ?? "1,2,3").split(",").length);
        expect(views).toEqual([3, 3, 3]);
      }, soon);
      // The other nodes are no longer needed for that.
      await cluster.kill(1);
      expect(await cluster.client().get("k3", patient)).toBe("v".repeat(200));
    }
    for (const node of [1, 2, 3]) damage(node);
    expect(await refusal(options)).toMatchObject({
      name: "StorageError",
      reason: "corrupt",
      message: expect.stringMatching(/too few nodes are left to decide anything; node 1: .* is damaged; node 2: /),
    });
  },
);

test("an acceptor with a damaged older log file gets the missing values from the others, and then takes part fully", async () => {
  const data = newFolder();
  const options = { ...base, data, segmentBytes: 2000 };
  {
    await using cluster = await Cluster.start(options);
    const client = cluster.client();
    for (let index = 0; index < 30; index++) await client.put(`k${index}`, "v".repeat(200), patient);
    await settled(cluster);
  }
  const [oldest = "", next] = filesOf(data, 2, "acceptor");
  expect(next).toBeDefined();
  const bytes = readFileSync(oldest);
  bytes[500] = (bytes[500] ?? 0) ^ 1;
  writeFileSync(oldest, bytes);
  const notices: string[] = [];
  await using cluster = await Cluster.start({ ...options, onNotice: (notice) => notices.push(notice) });
  expect(notices).toEqual([
    expect.stringMatching(
      /^node 2 acceptor: .* a record is damaged\b.*; it replaces the data from its own state or from other nodes$/,
    ),
  ]);
  const client = cluster.client();
  await client.put("last", "1", patient);
  await expect
    .poll(async () => new Set((await acceptorsOf(cluster)).map(({ chosenThrough }) => chosenThrough)))
    .toHaveProperty("size", 1);
  // Now every promise and vote needs this acceptor.
  const leader = await leaderOf(cluster);
  await cluster.kill(leader === 2 ? 1 : leader);
  expect(await client.get("k3", patient)).toBe("v".repeat(200));
  await client.put("last", "2", patient);
});
