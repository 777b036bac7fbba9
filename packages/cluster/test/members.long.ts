/**
 * Tests nodes that join, leave and are replaced under load.
 */
import { Cancelled, ChangeRefused } from "@synod/client";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { changed, leaderOf, load, nodesOf, patient, soon, untilNodes } from "./load.ts";

/** The notices without those of refusals after which `changed` tries again. */
const besideRefusals = (notices: readonly string[]): readonly string[] =>
  notices.filter((notice) => !notice.includes("it did not become a member"));

test.each(["role", "node"] as const)(
  "nodes join, leave and are replaced under load, placement %s",
  async (placement) => {
    const notices: string[] = [];
    await using cluster = await Cluster.start({ placement, onNotice: (notice) => notices.push(notice) });
    const client = cluster.client();
    await client.put("first", "here", patient);
    const stop = load(cluster.client());
    expect(await changed(() => cluster.add(4, patient))).toEqual({ number: 1, fromSlot: expect.any(Number) });
    expect(await nodesOf(cluster)).toEqual([1, 2, 3, 4]);
    const leader = await leaderOf(cluster);
    expect(await changed(() => cluster.remove(leader, patient))).toMatchObject({ number: 2 });
    const others = [1, 2, 3, 4].filter((node) => node !== leader);
    await untilNodes(cluster, others);
    expect(besideRefusals(notices)).toEqual([
      expect.stringMatching(
        new RegExp(`^node ${leader} was removed: the other members continue without it from slot \\d+ on$`),
      ),
    ]);
    const [old = 0, ...rest] = others;
    expect(await changed(() => cluster.replace(old, 5, patient))).toMatchObject({ number: 3 });
    await untilNodes(cluster, [...rest, 5]);
    const answered = await stop();
    expect(answered).toBeGreaterThan(10);
    expect(await client.get("first", patient)).toBe("here");
    expect((await client.get("log", patient))?.length).toBe(answered);
    // The cluster has three members now, so it continues when one of them is down.
    const [one = 0] = rest;
    await cluster.kill(one);
    await client.put("last", "here", patient);
    expect(await client.get("last", patient)).toBe("here");
  },
);

test("the named member becomes the leader, and commands wait only for that", async () => {
  await using cluster = await Cluster.start({ placement: "node" });
  const stop = load(cluster.client());
  for (const node of [2, 3, 1, 1]) {
    // On a busy machine the successor may be too slow, or the old leader may be replaced.
    await vi.waitFor(async () => {
      await cluster.transferLeadership(node, patient);
      expect(await leaderOf(cluster)).toBe(node);
    }, soon);
  }
  expect(await stop()).toBeGreaterThan(0);
  await expect(cluster.transferLeadership(4)).rejects.toThrow("there is no node 4: expected one of 1, 2, 3");
});

test("a node whose disk is lost is replaced, and the cluster starts again from its folder", async () => {
  const data = newFolder();
  {
    await using cluster = await Cluster.start({ data, placement: "node" });
    const client = cluster.client();
    await client.put("a", "1", patient);
    await cluster.kill(3);
    rmSync(join(data, "node-3"), { recursive: true });
    await changed(() => cluster.replace(3, 4, patient));
    expect(await nodesOf(cluster)).toEqual([1, 2, 4]);
    await changed(() => cluster.add(5, patient));
    await changed(() => cluster.remove(1, patient));
    await untilNodes(cluster, [2, 4, 5]);
    await client.put("b", "2", patient);
  }
  await using cluster = await Cluster.start({ data, placement: "node" });
  expect(await nodesOf(cluster)).toEqual([2, 4, 5]);
  const client = cluster.client();
  expect([await client.get("a", patient), await client.get("b", patient)]).toEqual(["1", "2"]);
  await expect(cluster.add(3)).rejects.toThrow(
    "refused: the number 3 was used before, and numbers are never reused: expected 6 or more",
  );
  await cluster.kill(2);
  await client.put("c", "3", patient);
  // Repeating a completed change succeeds.
  expect(await cluster.remove(1, patient)).toMatchObject({ number: 3 });
});

test("a change that would lose the quorum is refused, and so is a second change at the same time", async () => {
  await using cluster = await Cluster.start({ placement: "node" });
  const client = cluster.client();
  await client.put("a", "1", patient);
  const leader = await leaderOf(cluster);
  const [down = 0, up = 0] = [1, 2, 3].filter((node) => node !== leader);
  await cluster.kill(down);
  await cluster.kill(up);
  // The leader has noticed that two nodes do not answer. Then one of them answers again.
  await vi.waitFor(() => expect(client.put("a", "1", { deadlineMs: 2000 })).rejects.toThrow("no quorum"), soon);
  await cluster.restart(up);
  await client.put("a", "1", patient);
  const refusal = await cluster.remove(up, patient).catch((failure: unknown) => failure);
  expect(refusal).toBeInstanceOf(ChangeRefused);
  expect(refusal).toMatchObject({
    message: "refused: too few of the new members answer: 1 of 2 needed",
    reachable: 1,
    needed: 2,
  });
  await expect(cluster.remove(9)).rejects.toThrow("refused: there is no node 9: expected one of 1, 2, 3");
  await expect(cluster.add(100_001)).rejects.toThrow("refused: the highest possible number is 100000, got 100001");
  const joins = changed(() => cluster.add(4, patient));
  await expect(cluster.add(5)).rejects.toThrow("refused: another change is under way");
  await joins;
  await client.put("a", "2", patient);
  expect(await client.get("a", patient)).toBe("2");
});

test("a refused node stops with a reason, and may be added again", async () => {
  const notices: string[] = [];
  const quorums = { phase1: 3, phase2: 1 };
  const onNotice = (notice: string): void => void notices.push(notice);
  await using cluster = await Cluster.start({ placement: "node", quorums, onNotice });
  const client = cluster.client();
  await client.put("a", "1", patient);
  const leader = await leaderOf(cluster);
  const down = (leader % 3) + 1;
  await cluster.kill(down);
  // Phase 1 needs all four nodes, and one of them was just killed.
  const refusal: unknown = await cluster.add(4, patient).catch((failure: unknown) => failure);
  const { message } = Object(refusal);
  expect(message).toMatch(/^refused: too few of the new members answer: \d of 4 needed$/);
  expect(notices.filter((notice) => notice.startsWith("node 4"))).toEqual([
    `node 4 has stopped: it did not become a member: ${message}`,
  ]);
  const { roles } = await cluster.status();
  expect(roles.filter(({ node, running }) => node === 4 && running)).toEqual([]);
  await cluster.restart(down);
  await changed(() => cluster.add(4, patient));
  expect(await nodesOf(cluster)).toEqual([1, 2, 3, 4]);
  await client.put("a", "2", patient);
  expect(await client.get("a", patient)).toBe("2");
});

test("a node whose change timed out stops when a later number joins, and does not count as removed", async () => {
  const notices: string[] = [];
  await using cluster = await Cluster.start({ placement: "node", onNotice: (notice) => notices.push(notice) });
  const members = [1, 2, 3];
  for (const node of members) await cluster.kill(node);
  await expect(cluster.add(4, { deadlineMs: 100 })).rejects.not.toBeInstanceOf(ChangeRefused);
  for (const node of members) await cluster.restart(node);
  await changed(() => cluster.add(5, patient));
  await untilNodes(cluster, [...members, 5]);
  expect(besideRefusals(notices)).toEqual(["node 4 has stopped: it is not a member, and its number is not used again"]);
});

test("replacing a node by an existing member is refused, and the member continues", async () => {
  const notices: string[] = [];
  await using cluster = await Cluster.start({ placement: "node", onNotice: (notice) => notices.push(notice) });
  const client = cluster.client();
  await client.put("a", "1", patient);
  const why = "refused: this number was used before";
  await expect(cluster.replace(1, 2)).rejects.toThrow(why);
  await expect(cluster.replace(3, 3)).rejects.toThrow(why);
  expect(notices).toEqual([]);
  const { roles } = await cluster.status();
  expect(roles.filter(({ running }) => !running)).toEqual([]);
  await client.put("a", "2", patient);
  expect(await client.get("a", patient)).toBe("2");
});

test("members of other protocols cannot change", async () => {
  await using cluster = await Cluster.start({ protocol: "fast", placement: "node" });
  await expect(cluster.add(5)).rejects.toThrow("refused: the protocol fast cannot change its members");
});

test("a cancelled change, or one with an invalid deadline, starts no node", async () => {
  await using cluster = await Cluster.start({ placement: "node" });
  const cancelled = new Cancelled({ reason: "why", mayTakeEffect: false });
  await expect(cluster.add(4, { signal: AbortSignal.abort("why") })).rejects.toEqual(cancelled);
  await expect(cluster.add(4, { deadlineMs: -1 })).rejects.toThrow("deadlineMs: expected a number from 0, got -1");
  expect(await nodesOf(cluster)).toEqual([1, 2, 3]);
});
