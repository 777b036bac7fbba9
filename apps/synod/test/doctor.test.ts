import type { NodeStatus } from "@synod/node";
import type { RoleStatus } from "@synod/protocol";
import { expect, test } from "vitest";
import { diagnose } from "../src/doctor/diagnose.ts";
import type { Findings, SeenNode } from "../src/doctor/findings.ts";

const nowMs = Date.parse("2031-05-06T00:00:00Z");
const inDays = (days: number): number => nowMs + days * 86_400_000;

interface Differences extends Partial<NodeStatus> {
  /** Fields of all roles. */
  readonly all?: RoleStatus;
  readonly failed?: Readonly<Record<string, string>>;
  readonly failureCode?: string;
}

function up(node: number, { all, failed = {}, failureCode, ...status }: Differences = {}): SeenNode {
  const own = {
    proposer: { leader: 1, commitPoint: 5000, membership: 0, members: "1,2,3", syncs: 1 },
    acceptor: { syncs: 900 },
    learner: { delivered: 5000, known: 5000, syncs: 0 },
  };
  const roles = (["proposer", "acceptor", "learner"] as const).map((role) => {
    const fields = { ...own[role], connectedNodes: "1,2,3,4,5", recentSyncMs: 2, ...all };
    const failure = failed[role];
    const report = failure === undefined ? { node, role, thread: 1, status: fields } : undefined;
    return { node, role, running: failure === undefined, failure, failureCode, report };
  });
  const usual = { cluster: "c", node, roles, release: "1.0.0", certificateEndsMs: inDays(31) };
  return {
    node,
    address: `host${node}:4400`,
    status: { ...usual, backup: { target: "/b", isWriting: true }, ...status },
  };
}

const down = (node: number): SeenNode => ({ node, address: `host${node}:4400`, status: undefined });
const each = (nodes: readonly number[], differences: Differences): SeenNode[] =>
  nodes.map((node) => up(node, differences));
/** A cluster of three in which only node 3 differs. */
const third = (differences: Differences): SeenNode[] => [up(1), up(2), up(3, differences)];

const store = { isCurrent: true, revision: 9, compacted: 1, sizeBytes: 790, historyBytes: 200, quotaBytes: 1000 };

function findings(nodes: readonly SeenNode[], more: Partial<Findings> = {}): Findings {
  const usual = { ...store, isFull: false, imported: undefined };
  const commits = nodes.some(({ status }) => {
    const { role, report } = status?.roles[0] ?? {};
    return role === "proposer" && (report?.status["leader"] !== 0 || report.status["state"] === "member");
  });
  return {
    nowMs,
    nodes,
    commitFailure: commits ? undefined : "no answer",
    store: usual,
    clientCertificateEndsMs: undefined,
    ...more,
  };
}

function found(nodes: readonly SeenNode[], more?: Partial<Findings>): readonly string[] {
  const { problems } = diagnose(findings(nodes, more));
  return problems.map(({ severity, kind, nodes: of }) => `${severity} ${kind} ${of.join(",")}`.trim());
}

const five = { members: "1,2,3,4,5" };
const view = { lives: "0,0", state: "member", members: "1,2", leader: 0 };

test.each<readonly [string, readonly SeenNode[], readonly string[]]>([
  ["a healthy cluster", third({}), []],
  ["one of three down", [up(1), up(2), down(3)], ["critical down 3", "warning no-tolerance 3"]],
  ["one of five down", [...each([1, 2, 3, 4], { all: five }), down(5)], ["critical down 5"]],
  [
    "one of five down, with a quorum of four",
    [...each([1, 2, 3, 4], { all: five, quorum: 4 }), down(5)],
    ["critical down 5", "warning no-tolerance 5"],
  ],
  [
    "a lost majority",
    [up(1, { all: { leader: 0 } }), down(2), down(3)],
    ["critical no-quorum 2,3", "critical down 2", "critical down 3"],
  ],
  [
    "a majority that only this client cannot reach",
    [down(1), up(2), down(3)],
    ["critical down 1", "critical down 3", "warning no-tolerance 1,3"],
  ],
  ["no leader", each([1, 2, 3], { all: { leader: 0 } }), ["critical no-leader"]],
  [
    "no leader, because two logs lack entries",
    [...each([1, 2], { all: { leader: 0, state: "recovering" } }), up(3, { all: { leader: 0 } })],
    ["critical no-leader 1,2"],
  ],
  ["a single node", [up(1, { all: { members: "1" } })], ["warning no-tolerance"]],
  ["a former member", [...each([1, 2, 4], { all: { members: "1,2,4", membership: 1 } }), down(3)], []],
  [
    "a main of cheap that the others have left out",
    [...each([1, 3], { all: { members: "1,3", witnesses: "3", absent: "2" } }), down(2)],
    ["critical down 2", "warning no-tolerance 2"],
  ],
  [
    "a main of cheap that is left out, but answers",
    each([1, 2, 3], { all: { members: "1,3", witnesses: "3", absent: "2" } }),
    ["warning no-tolerance 2"],
  ],
  [
    "a member of derecho outside the view",
    [...each([1, 2], { all: view }), down(3)],
    ["critical down 3", "warning no-tolerance 3"],
  ],
  ["a failed acceptor", third({ failed: { acceptor: "ENOSPC" } }), ["critical stopped 3", "warning no-tolerance 3"]],
  ["a broken link", third({ all: { connectedNodes: "1" } }), ["warning apart 3,2"]],
  ["a node slightly behind", third({ all: { delivered: 3976 } }), []],
  ["a node that does not know how far behind it is", third({ all: { delivered: 9, known: 9 } }), ["warning behind 3"]],
  ["a wrong clock", third({ all: { clockAheadMs: -5000 } }), ["warning clock 3"]],
  ["no time", third({ all: { lacksTime: true } }), ["critical clock 3"]],
  ["other commands", third({ all: { differentNodes: "1,2" } }), ["critical different 3,1,2"]],
  [
    "another state",
    third({ failed: { learner: "node 3 has another state than the majority" }, failureCode: "different" }),
    ["critical different 3"],
  ],
  ["a disk that has become slow", third({ all: { recentSyncMs: 80 } }), ["warning slow-disk 3"]],
  ["a disk that was slow", third({ all: { recentSyncMs: 3, meanSyncMs: 80 } }), []],
  ["a slow first sync", third({ all: { syncs: 1, recentSyncMs: 80 } }), []],
  ["a stalled disk", third({ all: { runningSyncMs: 6000 } }), ["critical slow-disk 3", "warning no-tolerance 3"]],
  ["a damaged disk", third({ all: { storageDamages: 1 } }), ["warning damaged 3"]],
  ["a disk that is still full", third({ all: { snapshotsWithoutRoom: 1, lacksRoom: true } }), ["critical full-disk 3"]],
  ["a disk that has room again", third({ all: { snapshotsWithoutRoom: 1, lacksRoom: false } }), []],
  ["a certificate near its end", third({ certificateEndsMs: inDays(29) }), ["warning certificate 3"]],
  ["an authority at its end", each([1, 2, 3], { authorityEndsMs: inDays(1) }), ["critical certificate 1,2,3"]],
  ["no backup", each([1, 2, 3], { backup: undefined }), ["warning backup"]],
  ["a node without the backup", third({ backup: undefined }), ["warning backup 3"]],
  ["a backup that nobody writes", each([1, 2, 3], { backup: { target: "/b", isWriting: false } }), ["warning backup"]],
  ["a current backup", third({ backup: { target: "/b", isWriting: true, behindSeconds: 5 } }), []],
  ["a stale backup", third({ backup: { target: "/b", isWriting: true, behindSeconds: 6 } }), ["warning backup 3"]],
  ["a failing backup", third({ backup: { target: "/b", isWriting: true, failure: "full" } }), ["warning backup 3"]],
  ["another version", third({ release: "1.1.0" }), ["warning releases 1,2,3"]],
  ["a bundle with the same features", third({ release: "bundled" }), []],
])("%s", (_, nodes, expected) => {
  expect(found(nodes)).toEqual(expected);
});

test("a cluster that does not commit is critical, whatever its nodes report", () => {
  const failed = { commitFailure: "no answer" };
  expect(found(third({}), failed)).toEqual(["critical no-commit"]);
  expect(found([up(1), down(2), down(3)], failed)[0]).toBe("critical no-quorum 2,3");
  // Node 2 still hears its leader, so nobody should think of a recovery.
  expect(found([down(1), up(2), down(3)], failed)[0]).toBe("critical no-commit 1,3");
});

test("a failing backup is a problem on every node, also on one that is no member yet", () => {
  const backup = { target: "/b", isWriting: false, failure: "not mounted" };
  expect(found([...third({ backup }), up(4, { backup })])).toEqual(["warning backup 3", "warning backup 4"]);
});

test("the quota is a problem from 80 %, and critical once a write was refused", () => {
  const filled = (sizeBytes: number, isFull: boolean, quotaBytes = 1000) =>
    found(third({}), { store: { ...store, sizeBytes, isFull, quotaBytes, imported: undefined } });
  expect([filled(800, false), filled(100, true), filled(800, false, 0)]).toEqual([
    ["warning quota"],
    ["critical quota"],
    [],
  ]);
});

test("machines are a problem from 80 % of what the executor's heap allows", () => {
  const filled = (machineBytes: number) => found(third({ all: { machineBytes, machineLimitBytes: 1000 } }));
  expect([790, 800, 995].map(filled)).toEqual([[], ["warning quota 3"], ["critical quota 3"]]);
});

test("tables are a problem from 80 % of their limit", () => {
  const filled = (rowBytes: number) => found(third({ all: { rowBytes, rowLimitBytes: 1000 } }));
  expect([790, 800, 995].map(filled)).toEqual([[], ["warning quota"], ["critical quota"]]);
});

test("the client's own certificate is checked", () => {
  expect(found(third({}), { clientCertificateEndsMs: inDays(10) })).toEqual(["warning certificate"]);
});

test("the remedy for a lost disk depends on the kind of cluster", () => {
  const remedy = (differences: Differences) =>
    diagnose(
      findings([...each([1, 2], { ...differences, all: { connectedNodes: "1,2", ...differences.all } }), down(3)]),
    ).problems[0]?.remedy;
  expect(remedy({})).toContain("synod members replace 3 NEW");
  expect(remedy({ isPeer: true })).toContain("empty folder");
  expect(remedy({ all: { witnesses: "3" } })).toContain("synod recover");
  expect(remedy({ all: view })).toContain("--joining true");
});

test("a node that may not open its files needs another owner, not another disk", () => {
  const [problem] = diagnose(
    findings(third({ failed: { acceptor: "permission denied" }, failureCode: "EACCES" })),
  ).problems;
  expect(problem?.remedy).toContain("chown -R");
});

test("what a silent store does not report is a problem", () => {
  const { problems, unchecked } = diagnose(findings([up(1), up(2), up(3)], { store: "no answer" }));
  expect(problems).toMatchObject([{ kind: "unchecked", problem: expect.stringContaining("the quota") }]);
  expect(unchecked).toEqual([expect.stringContaining("the quota")]);
});

test("the remedy for a node that does not answer fits its certificate and its protocol", () => {
  const downIn = (nodes: readonly SeenNode[]) => diagnose(findings(nodes)).problems.find(({ kind }) => kind === "down");
  const why = "node 3 is not connected: it shows a certificate that has expired";
  expect(downIn([up(1), up(2), { ...down(3), why, isAboutCertificate: true }])).toMatchObject({
    problem: expect.stringContaining(why),
    remedy: expect.stringContaining("synod certificate renew"),
  });
  const fixed = each([1, 2], { all: { membership: undefined as never, connectedNodes: "1,2" } });
  expect(downIn([...fixed, down(3)])?.remedy).toContain("cannot replace a member");
  expect(diagnose(findings([...fixed, down(3)])).problems.at(-1)?.remedy).toMatch(/^Bring back node 3\./);
});

test("nodes with refused certificates are not taken for lost, and peers are told of their secret", () => {
  const why = "it shows a certificate that another authority has signed";
  const alone = up(1, { all: { leader: 0 }, isPeer: true });
  const { problems } = diagnose(
    findings([alone, { ...down(2), why, isAboutCertificate: true }, { ...down(3), why, isAboutCertificate: true }]),
  );
  expect(problems.map(({ remedy }) => remedy)).toEqual([
    expect.stringContaining("Correct the certificates first"),
    expect.stringContaining("the same secret"),
    expect.stringContaining("the same secret"),
  ]);
});

/** A witness of cheap, which has only an acceptor. */
function witness(node = 3): SeenNode {
  const { status, ...seen } = up(node, { all: { connectedNodes: "2" }, backup: undefined });
  return { ...seen, status: status && { ...status, roles: status.roles.filter(({ role }) => role === "acceptor") } };
}

test("a main that was left out cannot stand in for the only main", () => {
  const all = { leader: 0, membership: 1, members: "1,3", witnesses: "3", absent: "2", connectedNodes: "3" };
  expect(diagnose(findings([down(1), up(2, { all }), witness()])).problems).toMatchObject([
    { kind: "no-quorum", nodes: [1], remedy: expect.stringMatching(/^Start node 1.*synod recover/) },
    { kind: "down", nodes: [1], remedy: expect.stringContaining("synod recover") },
  ]);
  // A main whose certificate is refused still runs, so a recovery would make a second cluster.
  const refused = { ...down(1), why: "it shows a certificate that has expired", isAboutCertificate: true };
  const { problems } = diagnose(findings([refused, up(2, { all }), witness()]));
  expect(problems.filter(({ remedy }) => remedy.includes("synod recover"))).toEqual([]);
});

test("a main that was left out does not count towards the quorum of five nodes", () => {
  const all = { leader: 0, membership: 1, members: "1,2,4,5", witnesses: "4,5", absent: "3" };
  const first = (...nodes: SeenNode[]) =>
    diagnose(findings([down(1), up(3, { all }), witness(5), ...nodes])).problems[0];
  expect(first(down(2), witness(4))).toMatchObject({
    kind: "no-quorum",
    problem: expect.stringContaining("needs 3 besides the left-out node 3"),
    remedy: expect.stringMatching(/^Start nodes 1, 2\..*synod recover/),
  });
  expect(first(up(2, { all }), down(4))).toMatchObject({ kind: "no-quorum", nodes: [1, 4] });
  expect(first(up(2, { all }), witness(4))).toMatchObject({ kind: "no-leader" });
});

test("a witness is recognized when no main answers", () => {
  expect(diagnose(findings([down(1), down(2), witness()])).problems).toMatchObject([
    { kind: "no-quorum", remedy: expect.stringMatching(/^Start nodes 1, 2.*restore a backup/) },
    { kind: "down", remedy: expect.stringContaining("synod members replace 1 NEW") },
    { kind: "down", nodes: [2] },
  ]);
});

test("a node that runs without its acceptor needs a repair and no start, and leaves no majority for a replacement", () => {
  const all = { leader: 0, connectedNodes: "1,3" };
  const nodes = [up(1, { all, failed: { acceptor: "EIO" } }), down(2), up(3, { all })];
  const remedies = new Map(diagnose(findings(nodes)).problems.map(({ kind, remedy }) => [kind, remedy]));
  expect(remedies.get("no-quorum")).toMatch(/^Start node 2, or repair the disk of node 1\./);
  expect(remedies.get("down")).toContain("wait for a majority");
});

const queue = { name: "mail", waiting: 1, delayed: 0, active: 0, dead: 0, oldestWaitingMs: 599_000 };
const counts = { running: 1, waiting: 1, paused: 0, completed: 1, failed: 0, cancelled: 1 };
const machine = { name: "shop", sizeBytes: 9, calls: 9, callMs: 9, aborts: 1, abortedAgoMs: 901_000, tables: [] };
const workflow = { name: "order", counts, ready: 1, active: 0, oldestWaitingMs: 599_000 };
const schedule = { name: "nightly", workflow: undefined, oldestWaitingMs: 599_000 };
const figures = {
  epoch: 1,
  machines: [machine],
  queues: [queue],
  workflows: [workflow],
  unservedSchedules: [schedule],
};
const executor = { heapBytes: 89, heapLimitBytes: 100, runningMs: 4000, failedBegins: [], figures };

function withIndex(duplicates: number, obstacle?: string) {
  const indexes = [{ name: "byEmail", fields: ["email"], isUnique: true, isReady: false, duplicates }];
  const tables = [{ name: "customers", key: ["id"], rows: 9, indexes, progress: { rows: 3, obstacle } }];
  return { figures: { ...figures, machines: [{ ...machine, tables }] } };
}

test.each<readonly [readonly string[], Partial<NodeStatus["executor"]>]>([
  [[], {}],
  [["warning heap 3"], { heapBytes: 90 }],
  [["critical stuck-call 3"], { runningMs: 5000 }],
  [["critical migration 3"], { figures: undefined, failedBegins: [{ machine: "shop", version: 2, reason: "no" }] }],
  [["warning aborted-call 3"], { figures: { ...figures, machines: [{ ...machine, abortedAgoMs: 1000 }] } }],
  [[], withIndex(0)],
  [["critical index"], withIndex(0, "a row fails")],
  [["warning index"], withIndex(1)],
  [["warning old-job"], { figures: { ...figures, queues: [{ ...queue, oldestWaitingMs: 600_000 }] } }],
  [["warning old-job"], { figures: { ...figures, workflows: [{ ...workflow, oldestWaitingMs: 600_000 }] } }],
  [
    ["warning unserved-schedule"],
    { figures: { ...figures, unservedSchedules: [{ ...schedule, oldestWaitingMs: 600_000 }] } },
  ],
  [
    ["warning dead-letters"],
    { figures: { ...figures, queues: ["a", "b"].map((name) => ({ ...queue, name, dead: 1 })) } },
  ],
  [
    ["warning paused-runs"],
    { figures: { ...figures, workflows: [{ ...workflow, counts: { ...counts, paused: 1 } }] } },
  ],
  [
    ["warning failed-runs"],
    { figures: { ...figures, workflows: [{ ...workflow, counts: { ...counts, failed: 1 } }] } },
  ],
])("the report of an executor gives %j", (problems, differences) => {
  expect(found(third({ executor: { ...executor, ...differences } }))).toEqual(problems);
});

test("each thread with a nearly full heap is a problem", () => {
  expect(found(third({ all: { heapBytes: 90, heapLimitBytes: 100 } }))).toEqual(["warning heap 3", "warning heap 3"]);
});
