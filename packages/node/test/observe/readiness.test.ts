import { expect, test } from "vitest";
import { whyNotReady } from "../../src/observe/readiness.ts";
import { lagOf } from "../../src/observe/statuses.ts";
import type { NetworkReport } from "../../src/network/traffic.ts";
import { observed, plan, threadSaying } from "./observations.ts";

const returned = (chosenThrough: number) =>
  observed({ proposer: { members: "1,2,3", memberFrom: 140 }, acceptor: { chosenThrough } });

test("a node is ready when its roles run, it knows a leader, and it has applied almost all chosen slots", () => {
  expect(whyNotReady(observed())).toBeUndefined();
  expect(whyNotReady(observed({ learner: { delivered: 1, known: 1025 } }))).toBeUndefined();
  expect(whyNotReady(returned(139))).toBeUndefined();
});

const stalled = { counts: [], seconds: 0, recentSeconds: 0, runningSeconds: 6 };
const failed = new Map([["acceptor", { message: "the disk has failed" }]] as const);

test.each([
  ["it is starting", { ...observed(), actors: undefined }],
  [
    "its proposer, acceptor, learner do not run",
    { ...observed(), actors: [{ plan, running: false, failed: new Map() }] },
  ],
  ["its acceptor has stopped: the disk has failed", { ...observed(), actors: [{ plan, running: true, failed }] }],
  ["its roles have not reported for 7 seconds", observed({ ageSeconds: 7 })],
  ["its roles have not reported yet", { ...observed(), threads: [] }],
  ["it is not a member", { ...observed(), actors: [], threads: [] }],
  [
    "its disk has not answered for 6 seconds",
    { ...observed(), threads: [{ ...threadSaying({}), syncs: { acceptor: stalled } }] },
  ],
  ["it knows no leader", observed({ proposer: { leader: 0 } })],
  ["it hears nothing from the leader, node 2", observed({ proposer: { leader: 2, missesLeader: true } })],
  ["its damaged log", observed({ proposer: { leader: 0 }, acceptor: { state: "recovering" } })],
  ["it is not a member", observed({ proposer: { members: "2,3,11" } })],
  ["it has just become a member, and is catching up", returned(138)],
  ["it does not belong to a working group of members", observed({ learner: { state: "frozen" } })],
  ["start a new one from a backup", observed({ learner: { state: "frozen", lostView: true } })],
  [
    "its state machine has halted: out of stack",
    observed({ learner: { halted: true, machineFailure: "out of stack" } }),
  ],
  [
    "it lacks its code",
    observed({ proposer: { members: "2,3,11" }, learner: { halted: true, machineFailure: "it lacks its code" } }),
  ],
  ["it is 1025 slots behind", observed({ learner: { delivered: 1, known: 1026 } })],
  ["it fetches the snapshot", observed({ learner: { delivered: 1, known: 900, fetchedBytes: 1 } })],
  ["it is 2000 slots behind", observed({ proposer: { commitPoint: 2010 } })],
])("otherwise it gives the reason: %s", (why, seen) => {
  expect(whyNotReady(seen)).toContain(why);
});

test("the lag of a node outside the view is unknown", () => {
  expect(lagOf(observed({ learner: { state: "member" } }))).toBe(0);
  expect(lagOf(observed({ learner: { state: "joining" } }))).toBeUndefined();
});

test("a node waits for its server for clients of etcd, but a witness does not", () => {
  const member = { ...observed(), awaitsEtcd: true };
  const threads = member.threads.map((each) => ({
    ...each,
    roles: each.roles.filter(({ role }) => role === "acceptor"),
  }));
  expect(whyNotReady(member)).toBe("its server for clients of etcd is starting");
  expect(whyNotReady({ ...member, threads })).toBeUndefined();
});

test("a witness is ready only while it is connected to a main", () => {
  const whyWith = (connectedNodes: readonly number[], witnesses = [1, 5]) => {
    const network = { connectedNodes } as NetworkReport;
    return whyNotReady({ ...observed(), witnesses, threads: [{ ...threadSaying({}), roles: [], network }] });
  };
  expect(whyWith([])).toContain("it is a witness, and reaches no main");
  expect(whyWith([5])).toContain("it is a witness, and reaches no main");
  expect(whyWith([2])).toBeUndefined();
  expect(whyWith([], [5])).toBeUndefined();
});
