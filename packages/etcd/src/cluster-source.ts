/** Presents a Synod cluster to clients of etcd. */
import type { ClusterStatus } from "@synod/client";
import { createHash } from "node:crypto";
import type { Administration, AlarmView, ClusterSource } from "./services/backing.ts";

export interface SeenMember {
  readonly node: number;
  readonly name: string;
  /** The addresses for other nodes and for clients of etcd, such as "http://10.0.0.1:2379". */
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

export interface SeenCluster {
  /** The unique name of the cluster. The ids of the cluster and its members are derived from it. */
  readonly name: string;
  /** The member that answers. */
  readonly node: number;
  readonly members: () => readonly SeenMember[] | Promise<readonly SeenMember[]>;
  /** Running nodes that are not members. Only these can be added. */
  readonly others?: () => Promise<readonly SeenMember[]>;
  readonly status: () => Promise<ClusterStatus>;
  /** The member that represents the leading node; by default the node itself. */
  readonly memberOf?: (node: number) => number;
  /** Undefined when the members cannot change. */
  readonly administration?: Administration | undefined;
}

export function clusterSource(seen: SeenCluster): ClusterSource {
  const { name, node, status, memberOf = (of) => of, administration } = seen;
  const idOf = (member: number): bigint => idFrom(`${name}/${member}`);
  const withId = (member: SeenMember) => ({ ...member, id: idOf(member.node) });
  return {
    clusterId: idFrom(name),
    memberId: idOf(node),
    members: async () => (await seen.members()).map(withId),
    others: async () => ((await seen.others?.()) ?? []).map(withId),
    administration,
    view: async () => {
      const [{ leader, roles }, members] = await Promise.all([status(), seen.members()]);
      const most = (field: string): number =>
        Math.max(0, ...roles.map(({ report }) => Number(report?.status[field] ?? 0)));
      const storedBytes = roles
        .filter((role) => memberOf(role.node) === node)
        .reduce((sum, { report }) => sum + bytesOf(report?.status), 0);
      return {
        leader: leader === 0 ? 0n : idOf(memberOf(leader)),
        term: termOf(roles),
        index: most("commitPoint"),
        appliedIndex: most("delivered"),
        storedBytes,
        members: members.map(withId),
        alarms: alarmsOf(roles, (of) => idOf(memberOf(of))),
      };
    },
  };
}

/**
 * The highest ballot with which a node has led, as leaders and learners report it. Other roles also report the ballots
 * of candidates that lost. A member that saw such a ballot would keep a higher term than the others until the next
 * election.
 */
function termOf(roles: ClusterStatus["roles"]): number {
  const ballots = roles.map(({ role, report }) =>
    role === "learner" || report?.status["state"] === "leading" ? Number(report?.status["ballot"] ?? 0) : 0,
  );
  return Math.max(1, ...ballots);
}

/**
 * The alarms of etcd that correspond to failures of a role: a full disk, or damaged data. Clients notice other failures
 * by errors.
 */
const alarms: readonly (readonly [alarm: AlarmView["alarm"], words: RegExp])[] = [
  ["NOSPACE", /ENOSPC|EDQUOT|no space|no room/i],
  ["CORRUPT", /damaged|missing|cut off|differ/i],
];

function alarmsOf(roles: ClusterStatus["roles"], idOf: (node: number) => bigint): readonly AlarmView[] {
  const raised = new Map<string, AlarmView>();
  for (const { node, failure = "" } of roles) {
    const [alarm] = alarms.find(([, words]) => words.test(failure)) ?? [];
    if (alarm !== undefined) raised.set(`${idOf(node)} ${alarm}`, { memberId: idOf(node), alarm });
  }
  return [...raised.values()];
}

function bytesOf(status: Readonly<Record<string, unknown>> = {}): number {
  return Number(status["logBytes"] ?? 0) + Number(status["snapshotBytes"] ?? 0);
}

/** An id of 64 bits. It is never 0, which means "none". */
function idFrom(name: string): bigint {
  return createHash("sha256").update(name).digest().readBigUInt64BE() | 1n;
}
