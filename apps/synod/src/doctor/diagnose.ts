/** The rules of `synod doctor`: a pure function from the statuses of a cluster to its problems. */
import { showBytes } from "@synod/client/internal/prompt";
import { named, type AnsweringNode, type Findings, type Problem, type SeenNode } from "./findings.ts";
import { callProblems, fullShare, heapProblems, indexProblems, jobProblems } from "./machine-rules.ts";
import { quotaShare, rowProblems } from "./machine-rules.ts";
import { apartProblems, behindProblems, downProblems, membersAmong } from "./member-rules.ts";
import { quorumProblems, releaseProblems, type Members } from "./member-rules.ts";
import { clockProblems, diskProblems, roleProblems } from "./node-rules.ts";

export interface Diagnosis {
  readonly members: readonly number[];
  /** The critical ones come first. */
  readonly problems: readonly Problem[];
  /** What could not be checked, and why. Each is also a problem. */
  readonly unchecked: readonly string[];
}

const dayMs = 86_400_000;
/** The same as in the alarm SynodCertificateEnds. */
const certificateDays = 30;
/** The same as in the alarm SynodBackupBehind. */
const backupSeconds = 5;

export function diagnose(findings: Findings): Diagnosis {
  const members = membersAmong(findings.nodes);
  const { answering } = members;
  const unchecked = [...uncheckedIn(findings, answering)];
  const problems = [
    ...quorumProblems(members, findings.commitFailure),
    ...[downProblems, apartProblems, behindProblems].flatMap((rule) => [...rule(members)]),
    ...answering.flatMap((node) => [...roleProblems(node), ...diskProblems(node), ...heapProblems(node)]),
    ...answering.flatMap((node) => [...clockProblems(node), ...callProblems(node), ...jobProblems(node)]),
    ...quotaProblems(findings),
    ...answering.flatMap((node) => [...rowProblems(node), ...indexProblems(node)]),
    ...certificateProblems(findings, answering),
    ...backupSettingProblems(members),
    ...findings.nodes.flatMap((node) => [...backupProblems(node)]),
    ...releaseProblems(members),
    ...unchecked.map(uncheckedProblem),
  ].sort((one, other) => Number(other.severity === "critical") - Number(one.severity === "critical"));
  return { members: members.all, problems, unchecked };
}

function* quotaProblems({ store }: Findings): Generator<Problem> {
  if (typeof store !== "object" || store.quotaBytes === 0) return;
  const { sizeBytes, quotaBytes } = store;
  const isFull = store.isFull || sizeBytes >= fullShare * quotaBytes;
  if (!isFull && sizeBytes < quotaShare * quotaBytes) return;
  const size = `the store and machines have ${showBytes(sizeBytes)} of the quota of ${showBytes(quotaBytes)}`;
  yield {
    kind: "quota",
    severity: isFull ? "critical" : "warning",
    nodes: [],
    problem: isFull ? `${size}, and writes that do not fit are refused` : size,
    remedy: "Delete keys or data of machines, or raise quotaBytes on each node and restart them one by one.",
  };
}

function* certificateProblems(findings: Findings, answering: readonly AnsweringNode[]): Generator<Problem> {
  const check = (what: string, endsMs: number | undefined, nodes: readonly number[], remedy: string): Problem[] => {
    const days = ((endsMs ?? Infinity) - findings.nowMs) / dayMs;
    if (days >= certificateDays) return [];
    const problem = `${what} ${days < 0 ? "ended" : "ends"} at ${new Date(endsMs ?? 0).toISOString()}`;
    return [{ kind: "certificate", severity: days < 7 ? "critical" : "warning", nodes, problem, remedy }];
  };
  const renew = "Renew it with synod certificate renew, or with your own authority, and copy it over the old one.";
  for (const { node, status } of answering) {
    yield* check(`the certificate of node ${node}`, status.certificateEndsMs, [node], renew);
  }
  yield* check("the certificate of this client", findings.clientCertificateEndsMs, [], renew);
  for (const [endsMs, group] of Map.groupBy(answering, ({ status }) => status.authorityEndsMs)) {
    const nodes = group.map(({ node }) => node);
    const change = "Change to a new authority, as docs/certificates.md describes.";
    yield* check(`the authority of ${named(nodes)}`, endsMs, nodes, change);
  }
}

function* backupSettingProblems({ answering, witnesses }: Members): Generator<Problem> {
  const problemOf = (nodes: readonly AnsweringNode[], problem: string, remedy: string): Problem => {
    return { kind: "backup", severity: "warning", nodes: nodes.map(({ node }) => node), problem, remedy };
  };
  // A witness has no state, and never leads.
  const replicas = answering.filter(({ node }) => !witnesses.includes(node));
  const without = replicas.filter(({ status }) => status.backup === undefined);
  const setting = "Give all nodes the same setting backup, as docs/backups.md describes.";
  if (without.length === replicas.length) {
    const remedy = `${setting} If you use synod snapshot instead, as all protocols but multi and cheap must, pass --ignore backup.`;
    if (without.length > 0) yield problemOf([], "the cluster has no continuous backup", remedy);
    return;
  }
  if (without.length > 0) {
    const which = named(without.map(({ node }) => node));
    yield problemOf(
      without,
      `there is no backup while the leader is ${which.replace("nodes", "one of nodes")}`,
      setting,
    );
  }
  if (without.length === 0 && !replicas.some(({ status }) => status.backup?.isWriting)) {
    yield problemOf([], "no node that answers writes the backup", "The leader writes it, so check that one works.");
  }
}

function* backupProblems({ node, status }: SeenNode): Generator<Problem> {
  const { target, behindSeconds = 0, failure } = status?.backup ?? {};
  if (behindSeconds <= backupSeconds && failure === undefined) return;
  const state = behindSeconds > backupSeconds ? `is ${Math.round(behindSeconds)} seconds behind` : "fails";
  yield {
    kind: "backup",
    severity: "warning",
    nodes: [node],
    problem: `the backup of node ${node} in ${target} ${state}${failure === undefined ? "" : `: ${failure}`}`,
    remedy:
      "Unless the reason says what to do, check that the node reaches the target, may list it and write to it, and that it has room.",
  };
}

function* uncheckedIn({ store }: Findings, answering: readonly AnsweringNode[]): Generator<string> {
  if (typeof store === "string") yield `the quota, because the store does not answer: ${store}`;
  for (const { node, status } of answering) {
    if (status.roles.some(({ running, report }) => running && report === undefined))
      yield `the roles of node ${node}, because they have not reported`;
  }
}

function uncheckedProblem(what: string): Problem {
  const remedy = "Correct the other problems, or finish the upgrade, and check again.";
  return { kind: "unchecked", severity: "warning", nodes: [], problem: `could not check ${what}`, remedy };
}
