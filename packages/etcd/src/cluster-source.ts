/** Presents a Synod cluster to clients of etcd. */
import type { ClusterStatus } from "@synod/client";
import { createHash } from "node:crypto";
import type { Administration, AlarmView, ClusterSource, Membership } from "./services/context.ts";

export interface SeenMember {
  readonly node: number;
  readonly name: string;
  /** The addresses for other nodes and for clients of etcd, such as "http://10.0.0.1:2379". */
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** What identifies the member while its nodes change; by default its node. */
  readonly key?: string | undefined;
  readonly isLearner?: boolean | undefined;
}

export interface SeenCluster {
  /** The unique name of the cluster. The ids of the cluster and its members are derived from it. */
  readonly name: string;
  /** Replaces `name` in the ids of the members. It must change whenever their keys are given out again, as after a recovery. */
  readonly membersName?: string | undefined;
  /** A number that is added to the term. A recovered cluster keeps its id but not its ballots, and Patroni refuses a lower term. */
  readonly generation?: (() => number) | undefined;
  /** The member that answers. */
  readonly node: number;
  readonly key?: string | undefined;
  /** The setting of the nodes, if it is not the default. */
  readonly electionTimeoutMs?: number | undefined;
  /** Unless a client asks for the list, a recent one is enough. */
  readonly members: (isForClient: boolean) => readonly SeenMember[] | Promise<readonly SeenMember[]>;
  /** Running nodes that are not members. Only these can be added. */
  readonly others?: () => Promise<readonly SeenMember[]>;
  readonly status: () => Promise<ClusterStatus>;
  /** The member that represents the leading node; by default the node itself. */
  readonly memberOf?: (node: number) => number;
  /** Undefined when the members cannot change. */
  readonly administration?: Administration | undefined;
  readonly membership?: Membership | undefined;
  /** The reports of this node alone, which cost less than `status`. */
  readonly ownRoles?: (() => Promise<ClusterStatus["roles"]>) | undefined;
}

export function clusterSource(seen: SeenCluster): ClusterSource {
  const { name, membersName = name, node, status, memberOf = (of) => of, administration, membership } = seen;
  const idOf = (member: Pick<SeenMember, "node" | "key">): bigint =>
    idFrom(`${membersName}/${member.key ?? member.node}`);
  const termFrom = (ballot: number): number => (seen.generation?.() ?? 0) + Math.max(1, ballot);
  const withId = (member: SeenMember) => ({ ...member, id: idOf(member) });
  return {
    clusterId: idFrom(name),
    memberId: idOf(seen),
    electionTimeoutMs: seen.electionTimeoutMs,
    members: async () => (await seen.members(true)).map(withId),
    others: async () => ((await seen.others?.()) ?? []).map(withId),
    administration,
    membership,
    term: async () => {
      const own = termOf((await seen.ownRoles?.()) ?? []);
      // A node that has just started has not heard of a leader yet.
      return termFrom(own > 0 ? own : termOf((await status()).roles));
    },
    view: async () => {
      const [{ leader: elected, roles }, members] = await Promise.all([status(), seen.members(false)]);
      const leader = elected === 0 ? firstOfView(roles) : elected;
      const idAt = (of: number): bigint =>
        idOf(members.find((each) => each.node === memberOf(of)) ?? { node: memberOf(of) });
      const own = roles.filter((role) => memberOf(role.node) === node);
      const most = (field: string, among = roles): number =>
        Math.max(0, ...among.map(({ report }) => Number(report?.status[field] ?? 0)));
      // A member that stands for several nodes works without one of them.
      const failed = seen.memberOf ? undefined : own.find(({ running, failure }) => !running && failure !== undefined);
      const appliedIndex = most("delivered", own);
      const storedBytes = own.reduce((sum, { report }) => sum + bytesOf(report?.status), 0);
      return {
        leader: leader === 0 ? 0n : idAt(leader),
        term: termFrom(termOf(roles)),
        // The reports of other nodes may be older than those of this one.
        index: Math.max(most("commitPoint"), appliedIndex),
        appliedIndex,
        storedBytes,
        isLearner: members.some((each) => each.node === node && each.isLearner === true),
        members: members.map(withId),
        alarms: alarmsOf(roles, idAt),
        failedRole: failed?.role,
      };
    },
  };
}

/** `derecho` works without a leader, but clients of etcd take a cluster without one for broken. 0 if no view works. */
function firstOfView(roles: ClusterStatus["roles"]): number {
  return roles.find(({ report }) => report?.status["state"] === "member")?.node ?? 0;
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
  return Math.max(0, ...ballots);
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
