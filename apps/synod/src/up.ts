/**
 * `synod up`: runs a cluster in this process, with a prompt. If the commands come from a pipe, it prints only replies.
 */
import type { Placement, QuorumSizes } from "@synod/actors";
import type { EtcdHistory } from "@synod/etcd";
import type { Place } from "@synod/transports/network";
import { Cluster, type StartError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import * as Struct from "effect/Struct";
import type { Reads, Recovery } from "@synod/cli/command-line";
import type { ProgramError, ReaderGone, Refused } from "@synod/cli/failure";
import { runCommands, type ReplyOptions } from "./shell/conversation.ts";
import { openCommands } from "./shell/services.ts";
import { showBytes } from "@synod/client/internal/prompt";
import { openTerminal } from "./shell/terminal.ts";

export interface UpSettings extends ReplyOptions {
  readonly protocol: string;
  readonly nodes: number;
  readonly quorums: QuorumSizes | undefined;
  readonly recovery: Recovery | undefined;
  readonly reads: Reads | undefined;
  readonly electionTimeoutMs?: number | undefined;
  readonly data: string;
  readonly placement: Placement;
  readonly signatures: "pool" | "inline";
  readonly volatile: boolean;
  readonly quotaBytes?: number | undefined;
  /** The address for clients of etcd; undefined for none. */
  readonly etcd: Place | undefined;
  readonly etcdHistory?: EtcdHistory;
}

const clusterFlags = [
  "protocol",
  "nodes",
  "quorums",
  "recovery",
  "reads",
  "electionTimeoutMs",
  "placement",
  "signatures",
  "quotaBytes",
] as const;

/** How long the start waits for a leader before it takes commands anyway, in milliseconds. */
const leaderWaitMs = 3000;

export const up = Effect.fnUntraced(function* (
  settings: UpSettings,
): Effect.fn.Return<void, StartError | ProgramError | ReaderGone | Refused, Scope.Scope> {
  const { data, volatile, electionTimeoutMs } = settings;
  const terminal = yield* Effect.acquireRelease(Effect.sync(openTerminal), (opened) =>
    Effect.sync(() => opened.close()),
  );
  const { interactive, notice } = terminal;
  if (interactive) notice(`starting ${showSettings(settings)}`);
  const options = Struct.pick(settings, clusterFlags);
  const cluster = yield* Cluster.scoped({ ...options, onNotice: notice, ...(!volatile && { data }) });
  for (const line of recoveryNotices(cluster)) notice(line);
  const { caution } = cluster.options.plan;
  if (caution !== undefined) notice(caution);
  yield* leaderKnown(cluster);
  if (settings.etcd !== undefined) {
    const { serveUp } = yield* Effect.promise(() => import("./etcd/serve-up.ts"));
    const url = yield* serveUp(cluster, settings.etcd, settings.etcdHistory, electionTimeoutMs);
    notice(`clients of etcd are served at ${url}`);
  }
  const target = { openCommands: (quit: () => void) => openCommands(cluster, quit), status: () => cluster.status() };
  yield* runCommands(target, terminal, settings);
});

function showSettings({ protocol, nodes, data, placement, volatile, reads }: UpSettings): string {
  const threads = {
    role: "each role a worker thread",
    node: "each a worker thread",
    cluster: "all in one worker thread",
  };
  const kept = volatile ? "kept in memory" : `durable in ${data}`;
  const leased = reads === "leased" ? ", reads under a lease" : "";
  return `${protocol}: ${nodes} ${nodes === 1 ? "node" : "nodes"}, ${threads[placement]}, ${kept}${leased}`;
}

/** Describes what the start has found, with a line for each node that had data. */
function recoveryNotices({ recovered, options: { data } }: Cluster): readonly string[] {
  if (data === undefined) return ["volatile: all data is in memory, and is lost when this process ends"];
  const nodes = new Map<number, string[]>();
  // In protocols without acceptors, other roles store the decided values.
  const hasAcceptors = recovered.some(({ recovery }) => recovery.role === "acceptor");
  for (const { node, recovery } of recovered) {
    const { role, records, logBytes, tornBytes, snapshotSlot } = recovery;
    const found: string[] = [];
    if (snapshotSlot > 0) found.push(`a snapshot through slot ${snapshotSlot}`);
    if (records > 0 && (role === "acceptor" || !hasAcceptors)) {
      const whose = hasAcceptors ? "" : ` of its ${role}`;
      found.push(`${records} log records${whose} (${showBytes(logBytes)})`);
    }
    if (tornBytes > 0)
      found.push(
        `${tornBytes} incomplete bytes removed from the end of the ${role}'s log, which were never acknowledged`,
      );
    if (found.length > 0) nodes.set(node, [...(nodes.get(node) ?? []), ...found]);
  }
  if (nodes.size === 0) return [`new cluster in ${data}`];
  return [...nodes].map(([node, found]) => `node ${node} recovered from ${data}: ${found.join(", ")}`);
}

const leaderKnown = Effect.fnUntraced(function* (cluster: Cluster) {
  const { service, access } = cluster.options.plan;
  if (service !== "store" || access.requests === "member") return;
  const until = performance.now() + leaderWaitMs;
  while (performance.now() < until) {
    const { leader } = yield* Effect.promise(() => cluster.status());
    if (leader > 0) return;
    yield* Effect.sleep("20 millis");
  }
});
