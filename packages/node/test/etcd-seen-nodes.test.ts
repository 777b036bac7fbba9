/** A node that hangs must not delay the status, the health and the list of members of the other nodes. */
import type { NodeStatus } from "@synod/node";
import type { RoleStatus } from "@synod/protocol";
import { syncBuiltinESMExports } from "node:module";
import { performance } from "node:perf_hooks";
import timers from "node:timers";
import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SeenNodes } from "../src/etcd/seen-nodes.ts";

const questions: { readonly delayMs: number; readonly answer: () => void }[] = [];

/** The leader that the nodes know. */
let leader = 3;
let membership: { readonly members: string; readonly absent?: string };
/** The node whose role has failed. */
let failed: number | undefined;
/** What node 1 reports besides, or instead. */
let own: RoleStatus;

beforeEach(() => {
  leader = 3;
  membership = { members: "1,2,3" };
  failed = undefined;
  own = {};
  questions.length = 0;
  vi.useFakeTimers();
  // The source takes its clock and timers from Node's modules, which Vitest leaves alone.
  vi.spyOn(performance, "now").mockImplementation(() => Date.now());
  for (const name of ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] as const)
    vi.spyOn(timers, name).mockImplementation(globalThis[name]);
  syncBuiltinESMExports();
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  syncBuiltinESMExports();
});

function statusOf(node: number): RoleStatus {
  if (node === failed) return {};
  const state = node === leader ? "leading" : "following";
  return { state, leader, ballot: 3, membership: 1, ...membership, ...(node === 1 && own) };
}

/** Three nodes as node 1 sees them. Node 3 leads, and each node answers after its delay. */
function nodesWith(...delaysMs: readonly number[]): SeenNodes {
  const ask = async (node: number): Promise<NodeStatus> => {
    await new Promise<void>((answer) => questions.push({ delayMs: delaysMs[node - 1] ?? 0, answer }));
    const report = { node, role: "proposer", thread: 1, status: statusOf(node) } as const;
    const role = { node, role: report.role, running: true, failure: undefined, report };
    const roles = [node === failed ? { ...role, running: false, failure: "no space", report: undefined } : role];
    return { cluster: "test", node, roles, release: "1.0.0", etcd: `http://node${node}` };
  };
  const known = Array.from({ length: Math.max(3, delaysMs.length) }, (_, index) => index + 1);
  const nodes = new Map(known.map((node) => [node, `node${node}:4400`]));
  const local = {
    statuses: async () => ({ proposer: statusOf(1) }),
    clientUrlOf: (node: number) => `http://node${node}`,
  };
  return new SeenNodes({ nodes, ask }, { tls: "plain", node: 1 }, local);
}

/** Drives the clock until all nodes have answered. Returns the result, and how long it took. */
async function timed<Result>(asked: Promise<Result>): Promise<readonly [Result, number]> {
  const start = Date.now();
  const ended = asked.then((result) => [result, Date.now() - start] as const);
  // The node looks at its own roles first, and asks in the turn after that.
  await setImmediate().then(() => setImmediate());
  for (const { delayMs, answer } of questions.splice(0).sort((one, other) => one.delayMs - other.delayMs)) {
    await vi.advanceTimersByTimeAsync(start + delayMs - Date.now());
    answer();
    await vi.advanceTimersByTimeAsync(0);
  }
  return ended;
}

test("a follower that hangs delays the answers only briefly, and remains a member", async () => {
  const nodes = nodesWith(10, 5000, 10);
  expect(await timed(nodes.status())).toMatchObject([{ leader: 3 }, 210]);
  const members = [1, 2, 3].map((node) => ({ node, clientUrls: [`http://node${node}`] }));
  expect(await timed(nodes.members())).toMatchObject([members, 210]);
});

test("former members do not count for the majority that must answer", async () => {
  expect(await timed(nodesWith(10, 5000, 10, 5000, 5000).status())).toMatchObject([{ leader: 3 }, 210]);
});

test("a thousand calls at once share their questions, and a later call asks again", async () => {
  const nodes = nodesWith(10, 10, 10);
  const first = Promise.all(Array.from({ length: 500 }, () => Promise.all([nodes.status(), nodes.members()])));
  await setImmediate();
  const asked = questions.splice(0);
  expect(asked).toHaveLength(3);
  const later = nodes.status();
  for (const { answer } of asked) answer();
  expect((await first).at(-1)).toMatchObject([{ leader: 3 }, { length: 3 }]);
  leader = 2;
  expect(await timed(later)).toMatchObject([{ leader: 2 }, 10]);
});

test("a leader gets more time before it counts as missing", async () => {
  expect(await timed(nodesWith(10, 10, 900).status())).toMatchObject([{ leader: 3 }, 900]);
  expect(await timed(nodesWith(10, 10, 5000).status())).toMatchObject([{ leader: 0 }, 1010]);
});

test("a busy leader gets that time also if this node knows none, but another node names it", async () => {
  const asked = nodesWith(0, 0, 0).status();
  await setImmediate();
  const [own, other, busy] = questions.splice(0);
  for (const [question, named, waitMs] of [
    [own, 0, 10],
    [other, 3, 800],
    [busy, 3, 0],
  ] as const) {
    leader = named;
    question?.answer();
    await vi.advanceTimersByTimeAsync(waitMs);
  }
  expect(await asked).toMatchObject({ leader: 3 });
});

test("if the others elect a new leader while the old one is silent, the answer names the new one", async () => {
  const asked = nodesWith(10, 10, 5000).status();
  await setImmediate();
  const answerSoon = async (): Promise<void> => {
    for (const { delayMs, answer } of questions.splice(0)) if (delayMs < 5000) answer();
    await vi.advanceTimersByTimeAsync(200);
  };
  await answerSoon();
  leader = 2;
  await answerSoon();
  await vi.advanceTimersByTimeAsync(1000);
  expect(await asked).toMatchObject({ leader: 2 });
});

test("a node without a majority answers quickly if it knows that there is no leader", async () => {
  expect(await timed(nodesWith(10, 5000, 5000).status())).toMatchObject([{ leader: 0 }, 1010]);
  leader = 0;
  expect(await timed(nodesWith(10, 5000, 5000).status())).toMatchObject([{ leader: 0 }, 210]);
});

test("the node itself and nodes that could be added are always awaited", async () => {
  expect((await timed(nodesWith(3000, 10, 10).status()))[1]).toBe(3000);
  expect((await timed(nodesWith(10, 3000, 10).others()))[1]).toBe(3000);
});

test("a main of cheap that is absent is listed until it is removed", async () => {
  const nodes = nodesWith(10, 5000, 10);
  const listed = async () => (await timed(nodes.members()))[0].map(({ node }) => node);
  membership = { members: "1,3", absent: "2" };
  expect(await listed()).toEqual([1, 2, 3]);
  membership = { members: "1,3" };
  expect(await listed()).toEqual([1, 3]);
});

test("probes use the last answers of the other nodes with the present report of their own, and wait for no node", async () => {
  const nodes = nodesWith(10, 5000, 10);
  await timed(nodes.status(false));
  own = { commitPoint: 17 };
  const [status, members] = await Promise.all([nodes.status(false), nodes.members(false)]);
  expect(status).toMatchObject({ leader: 3, roles: [{ node: 1, report: { status: own } }, { node: 3 }] });
  expect([members.length, questions.length]).toEqual([3, 0]);
});

test.for<[string, () => unknown]>([
  ["another leader", () => (leader = 2)],
  ["no leader", () => (own = { leader: 0 })],
  ["another state", () => (own = { state: "leading" })],
  ["another ballot", () => (own = { ballot: 6 })],
  ["other members", () => (own = { membership: 2 })],
  ["a halted machine", () => (own = { halted: true })],
  ["a machine that cannot save its state", () => (own = { machineFailure: "it has thrown" })],
  ["a failed disk", () => (own = { storageFailure: "no space" })],
  ["a role that has stopped", () => (failed = 1)],
])("a probe asks all nodes again as soon as its own node has %s", async ([, change]) => {
  const nodes = nodesWith(10, 10, 10);
  await timed(nodes.status(false));
  change();
  expect((await timed(nodes.status(false)))[1]).toBe(10);
});

test("a probe sees the failure of another node within five seconds, and its end at once", async () => {
  const nodes = nodesWith(10, 10, 10);
  const failures = async () => (await timed(nodes.status(false)))[0].roles.flatMap(({ failure }) => failure ?? []);
  expect(await failures()).toEqual([]);
  failed = 2;
  await vi.advanceTimersByTimeAsync(5000);
  expect(await failures()).toEqual(["no space"]);
  failed = undefined;
  expect(await failures()).toEqual([]);
});

test.for([
  ["no leader answers", {}, 5000, 1010],
  ["their own node follows none", { leader: 0 }, 10, 10],
  ["no leader answers, and their own node follows none", { leader: 0 }, 5000, 1010],
  ["their own node is no member", { members: "2,3" }, 10, 10],
] as const)("probes ask each time while %s", async ([, status, leaderMs, tookMs]) => {
  own = status;
  const nodes = nodesWith(10, 10, leaderMs);
  await timed(nodes.status(false));
  expect((await timed(nodes.status(false)))[1]).toBe(tookMs);
});
