/** What `synod doctor` has found out about a cluster, and the form of its verdict. */
import type { NodeStatus } from "@synod/node";
import type { NodeRole, RoleStatus } from "@synod/protocol";
import type { StoreStatus } from "@synod/store/internal";

export interface SeenNode {
  readonly node: number;
  readonly address: string;
  /** Undefined if the node does not answer. */
  readonly status: NodeStatus | undefined;
  /** Why it does not answer. */
  readonly why?: string;
  /** Whether that is because one end does not accept the certificate of the other. */
  readonly isAboutCertificate?: boolean;
}

export interface AnsweringNode extends SeenNode {
  readonly status: NodeStatus;
}

export interface Findings {
  readonly nowMs: number;
  /** All nodes that the cluster knows, also former and future members. */
  readonly nodes: readonly SeenNode[];
  /** Why the cluster has not committed an entry; undefined if it has. */
  readonly commitFailure: string | undefined;
  /** The reason if it did not answer; undefined if the cluster runs another state machine. */
  readonly store: StoreStatus | string | undefined;
  /** The end of the certificate with which the command has connected. */
  readonly clientCertificateEndsMs: number | undefined;
}

export const problemKinds = [
  ...["no-quorum", "no-leader", "no-commit", "down", "no-tolerance", "stopped", "apart", "behind", "different"],
  ...["slow-disk", "damaged", "full-disk", "quota", "certificate", "backup", "clock", "releases", "unchecked"],
  ...["heap", "migration", "stuck-call", "aborted-call", "old-job", "dead-letters", "paused-runs", "failed-runs"],
  ...["index", "unserved-schedule", "retrying", "unserved"],
] as const;

export interface Problem {
  readonly kind: (typeof problemKinds)[number];
  readonly severity: "critical" | "warning";
  readonly nodes: readonly number[];
  readonly problem: string;
  readonly remedy: string;
}

/** The status of a role; empty if it does not run. */
export function roleOf({ status }: AnsweringNode, role: NodeRole): RoleStatus {
  return status.roles.find((each) => each.role === role)?.report?.status ?? {};
}

/** The values that the roles of a node report for a field. */
export function valuesOf({ status }: AnsweringNode, field: string): readonly RoleStatus[string][] {
  return status.roles.flatMap(({ report }) => report?.status[field] ?? []);
}

/** The highest value of a field among the roles of a node; 0 if none has it. */
export function highestOf(node: AnsweringNode, field: string): number {
  return Math.max(0, ...valuesOf(node, field).map(Number));
}

/** The nodes in a field such as "1,3". */
export function nodesIn(node: AnsweringNode, field: string): readonly number[] {
  return [...new Set(valuesOf(node, field).flatMap((list) => String(list).split(",").filter(Boolean).map(Number)))];
}

/** "node 1", "nodes 1, 3". */
export function named(nodes: readonly number[]): string {
  return `${nodes.length === 1 ? "node" : "nodes"} ${nodes.join(", ")}`;
}
