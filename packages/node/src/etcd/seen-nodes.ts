/** Lists the nodes of a cluster for clients of etcd. Each node reports the address at which it serves these clients. */
import type { QueryOptions } from "@synod/calls/internal";
import type { ClusterStatus, RemoteCluster } from "@synod/client";
import { clusterStatusOf, witnessesOf, sectionOf } from "@synod/client/internal";
import { expectedMembers } from "@synod/client/internal/prompt";
import type { SeenMember } from "@synod/etcd";
import { peerNames } from "@synod/node-state/internal";
import { performance } from "node:perf_hooks";
import { clearInterval, clearTimeout, setInterval, setTimeout } from "node:timers";
import { setImmediate } from "node:timers/promises";
import type { NodeConfig } from "../config/node-config.ts";
import type { NodeStatus } from "../node-status.ts";
import type { PeerOfNode } from "../data-folder/peer-state.ts";
import type { LocalNode } from "../thread-calls/local-node.ts";
import { LastRound, type Answer } from "./last-round.ts";

/** How long to wait for the remaining nodes when their answers are unlikely to matter, in milliseconds. */
const remainingMs = 200;
/** The same while a majority or the leader has not answered. A leader that is only busy should not be reported as missing. */
const leaderMs = 1000;

type Asked = Pick<RemoteCluster, "nodes" | "ask">;

/** Finds the names of the peers that run these nodes. */
type NamesOf = (nodes: readonly number[]) => Promise<ReadonlyMap<number, string>>;

export class SeenNodes {
  readonly #cluster: Asked;
  readonly #node: number;
  readonly #scheme: string;
  readonly #namesOf: NamesOf | undefined;
  readonly #local: Pick<LocalNode, "statuses" | "clientUrlOf">;
  readonly #witnesses = new Set<number>();
  readonly #lastRound: LastRound;
  #nextRound: Promise<readonly Answer[]> | undefined;

  constructor(
    cluster: Asked,
    { tls, node }: Pick<NodeConfig, "tls" | "node">,
    local: Pick<LocalNode, "statuses" | "clientUrlOf">,
    namesOf?: NamesOf,
  ) {
    this.#lastRound = new LastRound(node);
    this.#local = local;
    this.#namesOf = namesOf;
    this.#node = node;
    this.#cluster = cluster;
    this.#scheme = tls === "plain" ? "http" : "https";
  }

  /** @param isFresh false if the last answers of the other nodes are enough: see `LastRound` */
  async members(isFresh = true): Promise<readonly SeenMember[]> {
    const answers = await this.#answers(isFresh);
    const members = latestOf(answers);
    const seen = answers.filter(({ node }) => members.includes(node)).map((answer) => this.#seen(answer));
    const names = await this.#namesOf?.(seen.map(({ node }) => node));
    return seen.map((member) => {
      const name = names?.get(member.node);
      return name === undefined ? member : { ...member, name, key: name };
    });
  }

  /** Running nodes that are not members. */
  async others(): Promise<readonly SeenMember[]> {
    const answers = await this.#ask({ waitsForAll: true });
    const members = latestOf(answers);
    return answers
      .filter(({ node, status }) => status !== undefined && !members.includes(node))
      .map((answer) => this.#seen(answer));
  }

  /** The reports of the nodes that answer in time. @param isFresh as for `members` */
  async status(isFresh = true): Promise<ClusterStatus> {
    return statusOf(await this.#answers(isFresh));
  }

  async #answers(isFresh: boolean): Promise<readonly Answer[]> {
    return (isFresh ? undefined : this.#lastRound.get(await this.#local.statuses())) ?? this.#askTogether();
  }

  /** The calls of one turn share a round of questions. It begins after them, so no answer is older than its call. */
  #askTogether(): Promise<readonly Answer[]> {
    return (this.#nextRound ??= setImmediate().then(async () => {
      this.#nextRound = undefined;
      const beganAtMs = performance.now();
      const answers = await this.#ask();
      this.#lastRound.set(answers, beganAtMs);
      return answers;
    }));
  }

  /**
   * Asks all nodes. A node that hangs would delay the result for 5 seconds, which is longer than clients and probes
   * wait. So once this node has answered, the others get little time, unless `waitsForAll` is set.
   */
  async #ask({ waitsForAll = false } = {}): Promise<readonly Answer[]> {
    const nodes = [...this.#cluster.nodes.keys()].sort((one, other) => one - other);
    const statuses = new Map<number, NodeStatus>();
    const answers = (): readonly Answer[] => nodes.map((node) => ({ node, status: statuses.get(node) }));
    const late = Promise.withResolvers<void>();
    let shortWait: ReturnType<typeof setTimeout> | undefined;
    let longWait: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    const hear = async (node: number): Promise<void> => {
      // A node that is down does not answer, and `member list` must still work.
      const status = await this.#cluster.ask(node, "status").then(
        (answer) => answer as NodeStatus,
        () => undefined,
      );
      if (status === undefined) return;
      for (const witness of witnessesOf(status.roles)) this.#witnesses.add(witness);
      statuses.set(node, status);
      if (isOver || waitsForAll || !statuses.has(this.#node)) return;
      const hasLeader = statusOf(answers()).leader !== 0;
      // Former members stay known, and never answer.
      const members = latestOf(answers());
      const hasMajority = members.filter((member) => statuses.has(member)).length > members.length / 2;
      const isEnough = hasLeader ? hasMajority : [...statuses.values()].every(knowsNoLeader);
      if (isEnough) return void (shortWait ??= setTimeout(late.resolve, remainingMs));
      clearTimeout(shortWait);
      shortWait = undefined;
      longWait ??= setTimeout(late.resolve, leaderMs);
    };
    // While the old leader is silent, the others may elect a new one.
    const askingAgain = setInterval(() => {
      if (longWait !== undefined && shortWait === undefined) for (const node of statuses.keys()) void hear(node);
    }, remainingMs);
    await Promise.race([Promise.all(nodes.map(hear)), late.promise]);
    isOver = true;
    clearInterval(askingAgain);
    clearTimeout(shortWait);
    clearTimeout(longWait);
    return answers();
  }

  #seen({ node, status }: Answer): SeenMember {
    const clientUrl = status?.etcd ?? this.#local.clientUrlOf(node);
    return {
      node,
      name: `node${node}${this.#witnesses.has(node) ? "-witness" : ""}`,
      peerUrls: [`${this.#scheme}://${this.#cluster.nodes.get(node)}`],
      clientUrls: clientUrl === undefined ? [] : [clientUrl],
    };
  }
}

/** The name of a node never changes, so the log is read only for new nodes. */
export function peerNamesIn(
  cluster: RemoteCluster,
  clusterName: string,
  { founders }: Pick<PeerOfNode, "founders">,
): NamesOf {
  const first = founders.map(({ name }, index) => [index + 1, name] as const);
  let names = new Map(first);
  return async (nodes) => {
    if (nodes.every((node) => names.has(node))) return names;
    const later = await recently((options) => sectionOf(cluster, peerNames).names(clusterName, options));
    return (names = new Map([...first, ...(later ?? names)]));
  };
}

/** Reads the newest state, or else an older one, because `member list` must work without a majority. Undefined if both fail. */
export function recently<Answer>(read: (options: QueryOptions) => Promise<Answer>): Promise<Answer | undefined> {
  return read({ deadlineMs: leaderMs })
    .catch(() => read({ deadlineMs: remainingMs, staleMs: Infinity }))
    .catch(() => undefined);
}

function knowsNoLeader({ roles }: NodeStatus): boolean {
  return roles.some(({ report }) => report?.status["leader"] === 0);
}

function statusOf(answers: readonly Answer[]): ClusterStatus {
  return clusterStatusOf(answers.flatMap(({ status }) => status?.roles ?? []));
}

/** As in etcd, a member that is down stays in the list, because `member remove` finds it there. */
function latestOf(answers: readonly Answer[]): readonly number[] {
  const roles = answers.flatMap(({ status }) => status?.roles ?? []);
  const known = answers.map(({ node }) => node);
  return expectedMembers(roles, known);
}
