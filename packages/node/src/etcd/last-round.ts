/**
 * Spares the other nodes a question for each probe. While this node reports the same leader, members and failures as in the last round of
 * questions, the answers of the others are used again. So the failure of another node is noticed late, and that of
 * the leader after the election timeout.
 */
import { clusterStatusOf, type RoleState } from "@synod/client/internal";
import { membersOf } from "@synod/client/internal/prompt";
import type { NodeRole, RoleStatus } from "@synod/protocol";
import { performance } from "node:perf_hooks";
import type { NodeStatus } from "../node-status.ts";

export interface Answer {
  readonly node: number;
  /** Undefined when the node does not answer. */
  readonly status: NodeStatus | undefined;
}

/** The present status of each role of this node; empty if it does not run. */
export type Statuses = Readonly<Partial<Record<NodeRole, RoleStatus>>>;

/** How long the answers of a round are used again, in milliseconds. */
const maxAgeMs = 5000;

/** A change of one of these fields in a role of this node requires a new round. */
const comparedFields = ["state", "leader", "ballot", "membership", "halted", "machineFailure", "storageFailure"];

export class LastRound {
  readonly #node: number;
  #round: { readonly answers: readonly Answer[]; readonly beganAtMs: number } | undefined;

  constructor(node: number) {
    this.#node = node;
  }

  /**
   * Keeps only the round of a healthy cluster, so that the end of an election or an alarm shows at once. A node that is no member keeps
   * none, because it hears from the leader only once a second.
   */
  set(answers: readonly Answer[], beganAtMs: number): void {
    const { leader, roles } = clusterStatusOf(answers.flatMap(({ status }) => status?.roles ?? []));
    const own = roles.filter(({ node }) => node === this.#node);
    const isFollowed = leader !== 0 && own.some(({ report }) => report?.status["leader"] === leader);
    const isMember = membersOf(own)?.includes(this.#node) === true;
    const isHealthy = roles.every(({ running, failure }) => running && failure === undefined);
    this.#round = isFollowed && isMember && isHealthy ? { answers, beganAtMs } : undefined;
  }

  /** The last answers, with the present reports of this node; undefined if a new round is needed. */
  get(statuses: Statuses): readonly Answer[] | undefined {
    if (this.#round === undefined || performance.now() - this.#round.beganAtMs > maxAgeMs) return undefined;
    const { answers } = this.#round;
    const own = answers.find(({ node }) => node === this.#node)?.status;
    const roles = own?.roles.flatMap((role) => this.#updated(role, statuses[role.role]) ?? []) ?? [];
    if (roles.length !== own?.roles.length) return undefined;
    return answers.map((each) => (each.status === own ? { ...each, status: { ...own, roles } } : each));
  }

  /** Undefined if the role has stopped, or one of the compared fields has changed. */
  #updated({ report, ...role }: RoleState, status: RoleStatus = {}): RoleState | undefined {
    if (report === undefined || Object.keys(status).length === 0) return undefined;
    if (comparedFields.some((field) => status[field] !== report.status[field])) return undefined;
    return { ...role, report: { ...report, status } };
  }
}
