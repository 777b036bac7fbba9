/**
 * The state of a cluster as its roles report it, wherever they run.
 */
import { nodeRoles, type NodeRole, type RoleReport } from "@synod/protocol/internal";

export interface ClusterStatus {
  /** The leader's node, or 0 if there is no leader. */
  readonly leader: number;
  readonly roles: readonly RoleState[];
  /** Messages sent until now by the roles that run, each since its thread began, and by clients of this process. */
  readonly sentMessages: number;
}

export interface RoleState {
  readonly node: number;
  readonly role: NodeRole;
  /** Its thread runs, and neither its storage nor its state machine has failed. */
  readonly running: boolean;
  /**
   * Why the role does not run: its log or key is lost or damaged, its disk failed, or its state machine halted. Also
   * set if the role runs but cannot save its state.
   */
  readonly failure: string | undefined;
  /**
   * The kind of that failure, if it has a remedy of its own: the role may not open its files (`EACCES`), it differs from the other nodes
   * (`different`), the code of a machine is missing (`lacks-code`), or that code has failed (`machine`).
   */
  readonly failureCode?: string | undefined;
  /** The report of the role, if it runs. */
  readonly report: RoleReport | undefined;
}

/**
 * @param clientMessages the known number of messages from clients
 * @param isOneProcess whether all nodes run in one process, where they may share a thread
 */
export function clusterStatusOf(roles: readonly RoleState[], clientMessages = 0, isOneProcess = false): ClusterStatus {
  const reports = roles.flatMap(({ report }) => (report === undefined ? [] : [report]));
  // Roles that share a thread report the same count. Threads of different processes may have the same number.
  const ofThreads = new Map(
    reports.map(({ node, thread, status }) => [
      isOneProcess ? thread : `${node}/${thread}`,
      Number(status.sentMessages ?? 0),
    ]),
  );
  const sentMessages = [...ofThreads.values()].reduce((sum, count) => sum + count, clientMessages);
  return { leader: leaderOf(reports), roles: roles.toSorted(inOrder), sentMessages };
}

/** The node that leads with the highest ballot, or is the primary of the latest view. */
function leaderOf(reports: readonly RoleReport[]): number {
  let leader = 0;
  let highest = 0;
  for (const { node, status } of reports) {
    const number = Number(status.ballot ?? status.view ?? 0);
    const leads = status.state === "leading" || status.is === "primary";
    if (!leads || number <= highest) continue;
    leader = node;
    highest = number;
  }
  return leader;
}

function inOrder(one: RoleState, other: RoleState): number {
  return one.node - other.node || nodeRoles.indexOf(one.role) - nodeRoles.indexOf(other.role);
}

/** The newest members that a role reports; undefined in protocols that cannot change them. */
export function membersIn(roles: readonly RoleState[]): readonly number[] | undefined {
  const statuses = roles.flatMap(({ report }) => (report?.status["members"] ? [report.status] : []));
  const ageOf = ({ membership, view }: RoleReport["status"]): number => Number(membership ?? view ?? 0);
  const [newest] = statuses.sort((one, other) => ageOf(other) - ageOf(one));
  return newest && String(newest["members"]).split(",").map(Number);
}
