/**
 * Tests clusters that start from an incomplete folder: roles without their promises stay down, and the others serve.
 */
import { loadProtocol } from "@synod/actors";
import type { RoleReport } from "@synod/protocol";
import * as Effect from "effect/Effect";
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { Cluster, type ClusterOptions, type RoleState } from "../src/index.ts";
import { lostViewOf } from "../src/last-view.ts";
import { lossesOf } from "../src/losses.ts";
import { filesOf, newFolder } from "./folders.ts";
import { acceptorsOf, changed, nodesOf, patient, soon } from "./load.ts";

interface Started {
  readonly cluster: Cluster;
  readonly notices: readonly string[];
}

async function start(options: ClusterOptions): Promise<Started> {
  const notices: string[] = [];
  const onNotice = (notice: string): void => void notices.push(notice);
  const cluster = await Cluster.start({ placement: "node", ...options, onNotice });
  return { cluster, notices };
}

/** The folder of a cluster that was used and stopped. */
async function usedFolder(options: ClusterOptions = {}): Promise<string> {
  const data = newFolder();
  await using cluster = await Cluster.start({ placement: "cluster", ...options, data });
  const client = cluster.client();
  await vi.waitFor(async () => {
    await client.put("a", "1", patient);
    // With a single record on a disk, damage would look like a torn end.
    for (const { entries, waitingMessages } of await acceptorsOf(cluster)) {
      expect(entries).toBeGreaterThan(1);
      expect(waitingMessages).toBe(0);
    }
  }, soon);
  return data;
}

async function downIn(cluster: Cluster): Promise<readonly RoleState[]> {
  const { roles } = await cluster.status();
  return roles.filter(({ running }) => !running);
}

async function serves(cluster: Cluster): Promise<void> {
  using client = cluster.client();
  expect(await client.get("a", patient)).toBe("1");
  await client.put("a", "1", patient);
}

const missing = "the log is missing";

test("a role without its log stays down until the log is back", async () => {
  const data = await usedFolder();
  const log = join(data, "node-2", "acceptor", "log");
  renameSync(log, join(data, "away"));
  const notice = expect.stringMatching(
    /^node 2 starts without its acceptor: .*the log is missing.*; the other nodes continue; for a new node in its place: replace 2 4$/,
  );
  {
    const { cluster, notices } = await start({ data });
    await using _closes = cluster;
    expect(notices).toEqual([notice]);
    await serves(cluster);
    await expect(cluster.restart(2)).rejects.toThrow(/^node 2 .*the log is missing/);
    const failure = expect.stringContaining(`${log}: ${missing}`);
    expect(await downIn(cluster)).toMatchObject([{ node: 2, role: "acceptor", failure }]);
  }
  // No new log was created in its place.
  expect(existsSync(log)).toBe(false);
  const { cluster, notices } = await start({ data });
  await using _closes = cluster;
  expect(notices).toEqual([notice]);
  renameSync(join(data, "away"), log);
  await cluster.restart(2);
  expect(await downIn(cluster)).toEqual([]);
  await cluster.kill(3);
  await serves(cluster);
});

test("a node whose disk was lost while the cluster was stopped is replaced, and later starts do not mention it", async () => {
  const data = await usedFolder();
  rmSync(join(data, "node-2"), { recursive: true });
  {
    const { cluster } = await start({ data, placement: "role" });
    await using _closes = cluster;
    expect(await downIn(cluster)).toMatchObject([
      { node: 2, role: "proposer", failure: expect.stringContaining(missing) },
      { node: 2, role: "acceptor", failure: expect.stringContaining(missing) },
    ]);
    await changed(() => cluster.replace(2, 4, patient));
    expect(await nodesOf(cluster)).toEqual([1, 3, 4]);
  }
  const { cluster, notices } = await start({ data });
  await using _closes = cluster;
  await serves(cluster);
  expect(await downIn(cluster)).toEqual([]);
  expect(notices).toEqual([]);
});

test("a role whose log is damaged before its end stays down, and the notice names the place", async () => {
  const data = await usedFolder();
  const [log = ""] = filesOf(data, 2, "acceptor");
  const bytes = readFileSync(log);
  bytes[104] = (bytes[104] ?? 0) ^ 0xff;
  writeFileSync(log, bytes);
  const { cluster, notices } = await start({ data });
  await using _closes = cluster;
  expect(notices).toEqual([
    expect.stringMatching(/^node 2 starts without its acceptor: .* at byte 96: a record is damaged/),
  ]);
  expect(notices[0]).toContain(log);
  await serves(cluster);
  expect(await downIn(cluster)).toMatchObject([{ node: 2, role: "acceptor" }]);
});

test("a node with an old copy of its folder stays down until it has the right one again", async () => {
  const data = await usedFolder();
  const folder = join(data, "node-2");
  const copy = join(data, "copy");
  const away = join(data, "away");
  cpSync(folder, copy, { recursive: true });
  const { cluster } = await start({ data });
  await using _closes = cluster;
  await cluster.kill(2);
  renameSync(folder, away);
  renameSync(copy, folder);
  await expect(cluster.restart(2)).rejects.toThrow(/^node 2 .*node-2: this is an old copy/);
  await serves(cluster);
  rmSync(folder, { recursive: true });
  renameSync(away, folder);
  await cluster.restart(2);
  expect(await downIn(cluster)).toEqual([]);
});

test("if too few nodes are left, the cluster does not start, and the error lists what is missing", async () => {
  const data = await usedFolder();
  for (const node of [1, 2]) renameSync(join(data, `node-${node}`), join(data, `away-${node}`));
  await expect(Cluster.start({ data, placement: "node" })).rejects.toMatchObject({
    name: "StorageError",
    reason: "corrupt",
    message: expect.stringMatching(
      /too few nodes are left to decide anything; node 1: .*node-1.*the log is missing.*; node 2: .*node-2.*the log is missing/,
    ),
  });
  rmSync(join(data, "node-1"), { recursive: true, force: true });
  renameSync(join(data, "away-1"), join(data, "node-1"));
  const { cluster } = await start({ data });
  await using _closes = cluster;
  await serves(cluster);
});

test("in protocols with signatures, a node that lost its key does not keep others from starting", async () => {
  const byzantine = { protocol: "byzantine", signatures: "inline" } as const;
  const data = await usedFolder(byzantine);
  rmSync(join(data, "node-2"), { recursive: true });
  const { cluster, notices } = await start({ ...byzantine, data });
  await using _closes = cluster;
  await serves(cluster);
  expect(notices).toEqual([
    expect.stringMatching(
      /^node 2 does not start: .*the key of node 2 is missing.*; to repair it, restore the whole folder from a copy$/,
    ),
  ]);
});

test("a member of derecho that lost its log joins again with the state of the others, if a majority is left", async () => {
  const derecho = { protocol: "derecho" } as const;
  const data = await usedFolder(derecho);
  const lose = (node: number): void => rmSync(join(data, `node-${node}`), { recursive: true });
  lose(2);
  {
    const { cluster, notices } = await start({ ...derecho, data });
    await using _closes = cluster;
    expect(notices).toEqual([
      expect.stringMatching(
        /^node 2 learner: .*the log was missing, so the node joins again as a new member; it replaces/,
      ),
    ]);
    const states = async (): Promise<readonly unknown[]> =>
      (await cluster.status()).roles.map(({ report }) => report?.status.state);
    await expect.poll(states).toEqual(["member", "member", "member"]);
    await cluster.kill(1);
    await serves(cluster);
  }
  for (const node of [2, 3]) lose(node);
  await expect(Cluster.start({ ...derecho, data })).rejects.toThrow(
    /too few nodes are left to decide anything; the last view has the nodes .*, and the logs of [23], [23] are lost; node 2:/,
  );
});

describe("a cluster", () => {
  /** The notices if these nodes have lost everything; undefined when the cluster does not start. */
  async function said(
    protocol: string,
    count: number,
    lost: readonly number[],
    left: readonly number[] = [],
  ): Promise<readonly string[] | undefined> {
    const { plan: planOf } = await loadProtocol(protocol);
    const plan = planOf({ nodes: count, quorums: undefined, learning: undefined });
    const nodes = plan.nodes.filter(({ node }) => !left.includes(node));
    const actors = nodes.map(({ node, roles }) => ({
      plan: { node, roles, endpoint: node },
      running: !lost.includes(node),
      failed: new Map(lost.includes(node) ? roles.map((role) => [role, { message: "gone" }]) : []),
    }));
    const losses = lossesOf("data", { plan, nodes, actors, recoveries: [], reports: [], nextNode: count + 1 });
    return Effect.runSync(Effect.catch(losses, () => Effect.succeed(undefined)));
  }

  test.each([
    ["multi", 5, 2],
    ["fast", 4, 1],
    ["byzantine", 7, 2],
    ["fast-byzantine", 6, 1],
    ["commit", 3, 1],
    ["two-phase", 3, 2],
  ])("%s with %i nodes bears the loss of %i", async (protocol, count, most) => {
    const nodes = Array.from({ length: count }, (_, index) => index + 1);
    expect(await said(protocol, count, nodes.slice(0, most))).toHaveLength(most);
    expect(await said(protocol, count, nodes.slice(0, most + 1))).toBeUndefined();
  });

  test("can start with fewer nodes if its quorum has shrunk", async () => {
    expect(await said("multi", 5, [3], [4, 5])).toHaveLength(1);
    // The leader of Cheap Paxos removes silent members.
    expect(await said("cheap", 5, [2, 3, 4])).toHaveLength(3);
  });

  test("counts only members of the last view that still have their logs", () => {
    const report = (node: number, membership: number, members: string, lives: string, life = 0): RoleReport => ({
      node,
      role: "learner",
      thread: 0,
      status: { membership, members, lives, life },
    });
    const first = report(1, 2, "1,2", "0,0");
    const other = report(3, 1, "1,2,3", "0,0,0");
    const anew = report(2, 0, "", "", 7);
    expect(lostViewOf([first, other, anew])).toEqual([
      expect.stringContaining("the last view has the nodes 1, 2, and the logs of 2 are lost"),
    ]);
    expect(lostViewOf([first, other], [2])).toHaveLength(1);
    expect(lostViewOf([first, other, report(2, 1, "1,2,3", "0,0,0")])).toBeUndefined();
    expect(lostViewOf([report(1, 3, "1,2", "0,7"), anew])).toBeUndefined();
    expect(lostViewOf([anew])).toHaveLength(1);
  });

  test("cannot replace an auxiliary, and cannot start without the view server", async () => {
    expect(await said("cheap", 3, [3])).toEqual([expect.stringMatching(/restore the whole folder/)]);
    expect(await said("cheap", 3, [2])).toEqual([expect.stringMatching(/replace 2 4$/)]);
    expect(await said("primary-backup", 3, [1])).toBeUndefined();
    expect(await said("primary-backup", 3, [2])).toHaveLength(1);
  });
});
