/** The problems of a cluster as a whole: its members, their connections, and how many of them may still fail. */
import { witnessesOf } from "@synod/client/internal";
import { expectedMembers, membersOf, reportsViews } from "@synod/client/internal/prompt";
import { limits } from "@synod/protocol";
import { stalledSyncMs } from "@synod/protocol/internal";
import { highestOf, named, nodesIn, roleOf, valuesOf } from "./findings.ts";
import type { AnsweringNode, Problem, SeenNode } from "./findings.ts";

export interface Members {
  readonly all: readonly number[];
  readonly answering: readonly AnsweringNode[];
  readonly silent: readonly SeenNode[];
  readonly witnesses: readonly number[];
  /** With `cheap`, the main without which the cluster cannot continue, because it has left out all others. */
  readonly onlyMain: number | undefined;
  /** With `cheap`, the mains that were left out. They have no vote until a working cluster takes them back. */
  readonly leftOut: readonly number[];
  /** With `derecho`, there is a view in place of a leader, and a member that has failed may return. */
  readonly hasViews: boolean;
}

const answers = (node: SeenNode): node is AnsweringNode => node.status !== undefined;

export function membersAmong(nodes: readonly SeenNode[]): Members {
  const known = nodes.filter(answers);
  const roles = known.flatMap(({ status }) => status.roles);
  const all = expectedMembers(
    roles,
    nodes.map(({ node }) => node),
  );
  const seen = all.map(
    (node) => nodes.find((each) => each.node === node) ?? { node, address: "an unknown address", status: undefined },
  );
  const silent = seen.filter((node) => !answers(node));
  // Only mains name the witnesses, and none of them may answer.
  const onlyVoting = known.filter(({ status }) => status.roles.map(({ role }) => role).join() === "acceptor");
  const witnesses = [...new Set([...witnessesOf(roles), ...onlyVoting.map(({ node }) => node)])];
  const mains = membersOf(roles)?.filter((node) => !witnesses.includes(node));
  const onlyMain = witnesses.length > 0 && mains?.length === 1 ? mains[0] : undefined;
  const leftOut = witnesses.length > 0 ? all.filter((node) => membersOf(roles)?.includes(node) === false) : [];
  return { all, answering: seen.filter(answers), silent, witnesses, onlyMain, leftOut, hasViews: reportsViews(roles) };
}

/** Only a commit shows that the cluster works: a node may still name a leader that has lost its majority. */
export function* quorumProblems(members: Members, commitFailure: string | undefined): Generator<Problem> {
  const { all, answering, witnesses, onlyMain, leftOut, hasViews } = members;
  const voting = answering.filter(votes).map(({ node }) => node);
  const needed = Math.max(0, ...answering.map(({ status }) => status.quorum ?? 0)) || Math.floor(all.length / 2) + 1;
  const missing = all.filter((node) => !voting.includes(node));
  const count = `${voting.length} of ${all.length} members ${voting.length === 1 ? "works" : "work"}`;
  const isServing = commitFailure === undefined;
  const hasLeader = answering.some(hasViews ? (node) => roleOf(node, "learner")["state"] === "member" : knowsLeader);
  const damaged = answering
    .filter((node) => roleOf(node, "acceptor")["state"] === "recovering")
    .map(({ node }) => node);
  const isRefused = members.silent.some(({ isAboutCertificate }) => isAboutCertificate);
  const voteless = voting.filter((node) => leftOut.includes(node));
  const isLeaderHidden = members.silent.some(({ node }) =>
    answering.some(
      (each) => roleOf(each, "proposer")["leader"] === node && nodesIn(each, "connectedNodes").includes(node),
    ),
  );
  if (!isServing && isLeaderHidden) {
    yield {
      kind: "no-commit",
      severity: "critical",
      nodes: missing,
      problem: `other members follow a leader that does not answer here, so this client cannot write: ${commitFailure}`,
      remedy: "Check that this machine reaches all nodes.",
    };
  } else if (!isServing && !isRefused && onlyMain !== undefined && missing.includes(onlyMain)) {
    yield {
      kind: "no-quorum",
      severity: "critical",
      nodes: missing,
      problem: `${count}, but only node ${onlyMain} has the newest writes, so the cluster cannot write`,
      remedy: `Start node ${onlyMain}. Only if it is lost for good, use synod recover, which may lose the writes since the other mains were left out; docs/drills.md has the steps.`,
    };
  } else if (!isServing && voting.length - voteless.length < needed) {
    const besides = voteless.length > 0 ? ` besides the left-out ${named(voteless)}` : "";
    // A witness has no state to recover from.
    const needsBackup = hasViews || (witnesses.length > 0 && answering.every(({ node }) => witnesses.includes(node)));
    yield {
      kind: "no-quorum",
      severity: "critical",
      nodes: missing,
      problem: `${count}, and the cluster needs ${needed}${besides}, so it cannot write`,
      remedy: isRefused
        ? "Correct the certificates first. Nodes whose certificates are refused still run, and may form a majority of their own."
        : `${howToGetBack(missing, members)}. Only if they are lost for good, ${needsBackup ? "restore a backup" : "use synod recover"}; docs/drills.md has the steps.`,
    };
  } else if (!isServing && voting.length - damaged.length < needed) {
    yield {
      kind: "no-leader",
      severity: "critical",
      nodes: damaged,
      problem: `${named(damaged)} cannot elect a leader without the entries of a damaged log, so the cluster cannot write`,
      remedy: `${missing.length > 0 ? `Start ${named(missing)}` : "Check again in a minute"}. If it stays so, use synod recover, which joins the intact entries of all logs; docs/recovery.md has the steps.`,
    };
  } else if (!isServing && hasLeader) {
    yield {
      kind: "no-commit",
      severity: "critical",
      nodes: [],
      problem: `${count}, but the cluster cannot write: ${commitFailure}`,
      remedy: "Correct the other problems first. If there are none, read the log of the leader, and check its load.",
    };
  } else if (!isServing) {
    yield {
      kind: "no-leader",
      severity: "critical",
      nodes: [],
      problem: `${count}, but they have no ${hasViews ? "working view" : "leader"}, so the cluster cannot write`,
      remedy:
        "Check again in a few seconds. If it stays so, check that the nodes reach each other, and read their logs.",
    };
  } else if (missing.length === 0 && voteless.length > 0 && voting.length - voteless.length <= needed) {
    yield {
      kind: "no-tolerance",
      severity: "warning",
      nodes: voteless,
      problem: `the cluster has left out ${named(voteless)}, so it may stop when one more member fails`,
      remedy:
        "A main returns once it has caught up. If it does not, check its disk and its network. Restart no other node until then.",
    };
  } else if (
    voting.length - voteless.length <= needed ||
    voting.filter((node) => !witnesses.includes(node)).length < 2
  ) {
    yield {
      kind: "no-tolerance",
      severity: "warning",
      nodes: missing,
      problem: `${count}, so the cluster may stop when one more fails`,
      remedy:
        missing.length > 0
          ? `Bring back ${isFixed(members) || missing.some((node) => witnesses.includes(node)) ? "" : "or replace "}${named(missing)}. Restart no other node until then.`
          : "Add nodes with synod members add, or with a longer list of peers: three tolerate one failure, and five two.",
    };
  }
}

/** A node that answers without a vote runs already. */
function howToGetBack(missing: readonly number[], { silent }: Members): string {
  const down = missing.filter((node) => silent.some((each) => each.node === node));
  const failed = missing.filter((node) => !down.includes(node));
  if (failed.length === 0) return `Start ${named(down)}`;
  return `${down.length === 0 ? "Repair" : `Start ${named(down)}, or repair`} the disk of ${named(failed)}`;
}

/** A node whose replica has stopped still votes. A node of `derecho` has no other role. */
function votes({ status: { roles } }: AnsweringNode): boolean {
  const voter = roles.find(({ role }) => role === "acceptor") ?? roles[0];
  return voter?.running === true && Number(voter.report?.status["runningSyncMs"] ?? 0) < stalledSyncMs;
}

function knowsLeader(node: AnsweringNode): boolean {
  const { leader, state } = roleOf(node, "proposer");
  return state === "leading" || Number(leader) > 0;
}

/** What to do about a member whose disk is lost. */
function replacementOf(node: number, members: Members): string {
  const { answering, witnesses, onlyMain, hasViews } = members;
  if (hasViews) return "start it with --joining true";
  if (answering.some(({ status }) => status.isPeer === true)) return "start its peer with an empty folder";
  if (witnesses.includes(node)) return "stop all nodes and run synod recover, because a witness cannot be replaced";
  if (node === onlyMain) return "stop all nodes and run synod recover, because no other main can take over";
  if (isFixed(members)) return "start a new cluster from a backup, because this protocol cannot replace a member";
  return `replace it: synod members replace ${node} NEW`;
}

/** Whether the protocol is known to have no change of members. */
function isFixed({ answering, witnesses }: Members): boolean {
  // Roles that have stopped report nothing, so the protocol may be unknown. A witness reports no members.
  const reporting = answering.filter((each) => valuesOf(each, "connectedNodes").length > 0);
  return (
    witnesses.length === 0 &&
    reporting.length > 0 &&
    reporting.every((each) => valuesOf(each, "membership").length === 0)
  );
}

export function* downProblems(members: Members): Generator<Problem> {
  const { answering, silent } = members;
  for (const { node, address, why, isAboutCertificate } of silent) {
    if (isAboutCertificate === true) {
      const remedy = answering.some(({ status }) => status.isPeer === true)
        ? "Give all peers and this command the same secret, or valid certificates of one authority. Its log says more."
        : "Give it a valid certificate with synod certificate renew, and a new key if its key was revoked. Its log says more.";
      yield { kind: "down", severity: "critical", nodes: [node], problem: `${why} (at ${address})`, remedy };
      continue;
    }
    const connected = answering.filter((each) => nodesIn(each, "connectedNodes").includes(node));
    const replace = replacementOf(node, members);
    yield {
      kind: "down",
      severity: "critical",
      nodes: [node],
      ...(connected.length === 0
        ? {
            problem: `node ${node} at ${address} does not answer`,
            remedy: `Read its log, and start it again. If its disk is lost${2 * answering.filter(votes).length > members.all.length ? "," : ", wait for a majority, and then"} ${replace}.`,
          }
        : {
            problem: `node ${node} at ${address} does not answer here, but is connected to ${named(connected.map((each) => each.node))}`,
            remedy:
              "Check that this machine reaches that address. If it does, the node hangs: check its disk and its log.",
          }),
    };
  }
}

export function* apartProblems({ answering }: Members): Generator<Problem> {
  // A node whose roles have all stopped does not report its connections.
  const reporting = answering.filter((node) => valuesOf(node, "connectedNodes").length > 0);
  for (const one of reporting) {
    const connected = nodesIn(one, "connectedNodes");
    const apart = reporting.map(({ node }) => node).filter((node) => node < one.node && !connected.includes(node));
    if (apart.length === 0) continue;
    yield {
      kind: "apart",
      severity: "warning",
      nodes: [one.node, ...apart],
      problem: `node ${one.node} is not connected to ${named(apart)}`,
      remedy: `The log of node ${one.node} has the reason. Check the firewalls, addresses and certificates.`,
    };
  }
}

export function* behindProblems({ answering }: Members): Generator<Problem> {
  const chosen = Math.max(...answering.flatMap((node) => [highestOf(node, "commitPoint"), highestOf(node, "known")]));
  for (const node of answering) {
    const { delivered, state } = roleOf(node, "learner");
    const lag = chosen - Number(delivered ?? chosen);
    if (lag <= limits.learnerSlots && state !== "joining") continue;
    yield {
      kind: "behind",
      severity: "warning",
      nodes: [node.node],
      problem: `node ${node.node} is ${state === "joining" ? "outside the view" : `${lag} slots behind`}`,
      remedy: "After an absence, wait until it has caught up. If it never does, check its disk, processor and network.",
    };
  }
}

export function* releaseProblems({ answering }: Members): Generator<Problem> {
  // A bundle does not know its version.
  const known = answering.filter(({ status }) => status.release !== "bundled");
  const groups = Map.groupBy(known, ({ status }) => status.release);
  if (groups.size < 2) return;
  const shown = Array.from(
    groups,
    ([release, group]) => `release ${release} on ${named(group.map(({ node }) => node))}`,
  );
  yield {
    kind: "releases",
    severity: "warning",
    nodes: answering.map(({ node }) => node),
    problem: `the members run different releases: ${shown.join("; ")}`,
    remedy: "Finish the upgrade, one node at a time. New features begin only when all members have them.",
  };
}
