/**
 * `synod bench`: measures a cluster under load. The same work without a protocol, measured in the same run, shows the
 * lower bound of this machine (the "floor").
 */
import type { Placement, QuorumSizes } from "@synod/actors";
import { Cluster, type ClusterOptions, type StartError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Reads, Recovery } from "@synod/cli/command-line";
import { attempt, ProgramError } from "@synod/cli/failure";
import type { ClusterWork, Operation } from "./asking.ts";
import { banks } from "./bank.ts";
import { CostMeter, type Costs } from "./costs.ts";
import { startFloor } from "./floor.ts";
import { newClusterLoad } from "./load.ts";
import { Meter, rounded, type Measurement } from "./measure.ts";

/** The options for starting the cluster. */
export interface ClusterSettings {
  readonly protocol: string;
  readonly nodes: number;
  readonly quorums: QuorumSizes | undefined;
  readonly recovery: Recovery | undefined;
  readonly reads: Reads | undefined;
  readonly placement: Placement;
  readonly paths: "memory" | "port";
  readonly signatures: "pool" | "inline";
}

export interface BenchSettings extends ClusterWork, ClusterSettings {
  readonly volatile: boolean;
  /**
   * The parent folder for the data of the run, which is removed afterwards; by default the system's temporary folder.
   */
  readonly data: string | undefined;
}

/** The output of `--json`. */
export interface BenchReport extends Measurement, Costs {
  readonly protocol: string;
  readonly nodes: number;
  readonly placement: Placement;
  /** Where nodes sign and verify; undefined for protocols without signatures. */
  readonly signatures: "pool" | "inline" | undefined;
  readonly durable: boolean;
  readonly clients: number;
  readonly payloadBytes: number;
  /** The operation that clients send to a store. */
  readonly operation: Operation;
  /** The number of members that send plain messages; only for the operation "send". */
  readonly senders?: number | undefined;
  /** The number of keys, if it was given. */
  readonly keys: number | undefined;
  /** The first thousand commands after the start at most, before V8 has optimised the code. */
  readonly first: Measurement;
  /** The same bytes on the same route without a protocol. */
  readonly floor: Measurement;
  /** Commands per core-second, divided by those of the floor. */
  readonly ratioToFloor: number;
  /** The median latency, divided by that of the floor. */
  readonly p50RatioToFloor: number;
}

export const bench = Effect.fnUntraced(function* (
  settings: BenchSettings,
): Effect.fn.Return<BenchReport, StartError | ProgramError, Scope.Scope> {
  const folder = yield* makeFolder(settings.data);
  const { protocol, clients, payloadBytes, nodes, placement, volatile } = settings;
  const data = volatile ? {} : { data: join(folder, "cluster") };
  const cluster = yield* Cluster.scoped({ ...clusterOptionsOf(settings, settings.operation), ...data });
  const load = yield* attempt(async () => newClusterLoad(settings, cluster));
  // The first command waits until there is a leader.
  yield* attempt(() => load.ready());
  const first = new Meter(settings);
  yield* attempt(() => first.first(firstCommands, settings.seconds, (failed) => load.connect(failed)));
  const floor = yield* startFloor({ ...settings, folder: volatile ? undefined : folder });
  // The first round of each is not counted, because it includes the time to compile the code.
  yield* attempt(() => new Meter(settings).round(settings.seconds / rounds, (failed) => load.connect(failed)));
  yield* attempt(() => new Meter(settings).round(settings.seconds / rounds, () => floor));
  const own = new Meter(settings);
  const bare = new Meter(settings);
  const costs = new CostMeter(cluster);
  const commandsBefore = load.answered;
  for (let round = 0; round < rounds; round++) {
    yield* costs.round(attempt(() => own.round(settings.seconds / rounds, (failed) => load.connect(failed))));
    yield* attempt(() => bare.round(settings.seconds / rounds, () => floor));
  }
  const commands = Math.max(1, load.answered - commandsBefore);
  const measured = own.report();
  const floorMeasured = bare.report();
  return {
    protocol,
    nodes,
    placement,
    signatures: cluster.options.plan.signs ? settings.signatures : undefined,
    durable: !volatile,
    clients,
    payloadBytes,
    operation: settings.operation,
    ...(settings.operation === "send" ? { senders: settings.senders } : {}),
    keys: settings.keys,
    ...measured,
    ...costs.report(commands, measured.opsPerSecond),
    first: first.report(),
    floor: floorMeasured,
    ratioToFloor: rounded(measured.opsPerCoreSecond / floorMeasured.opsPerCoreSecond, 3),
    p50RatioToFloor: rounded(measured.p50Ms / floorMeasured.p50Ms, 2),
  };
});

export function clusterOptionsOf(settings: ClusterSettings, operation?: Operation): ClusterOptions {
  const { protocol, nodes, quorums, recovery, reads, placement, paths, signatures } = settings;
  const chosen = {
    ...(quorums === undefined ? {} : { quorums }),
    ...(recovery === undefined ? {} : { recovery }),
    ...(reads === undefined ? {} : { reads }),
    ...(operation === "command" || operation === "table" ? { machines: [banks[operation]] } : {}),
  };
  return { protocol, nodes, placement, paths, signatures, ...chosen };
}

/** Creates a folder for the run in `parent` or the system's temporary folder. It is removed when the scope closes. */
export function makeFolder(parent: string | undefined): Effect.Effect<string, ProgramError, Scope.Scope> {
  return Effect.acquireRelease(
    Effect.try({
      try: () => mkdtempSync(join(parent ?? tmpdir(), "synod-bench-")),
      catch: (cause) => new ProgramError({ message: `cannot create a folder for the run: ${String(cause)}` }),
    }),
    (made) => Effect.sync(() => rmSync(made, { recursive: true, force: true })),
  );
}

/** The cluster and the floor are measured in turns, so that other work on this machine slows both equally. */
const rounds = 4;
const firstCommands = 1000;

export function showBench(report: BenchReport): string {
  const { floor } = report;
  const rows: readonly (readonly [string, string, string])[] = [
    ["", "synod", "floor"],
    ["commands per second", String(report.opsPerSecond), String(floor.opsPerSecond)],
    ["commands per core-second", String(report.opsPerCoreSecond), String(floor.opsPerCoreSecond)],
    ["first a core-second", String(report.first.opsPerCoreSecond), ""],
    ["processor seconds", String(report.cpuSeconds), String(floor.cpuSeconds)],
    ["p50 ms", String(report.p50Ms), String(floor.p50Ms)],
    ["p99 ms", String(report.p99Ms), String(floor.p99Ms)],
    ["p99.9 ms", String(report.p999Ms), String(floor.p999Ms)],
    ["commands per slot", String(report.meanBatch), ""],
    ["syncs per second", String(report.syncsPerSecond), ""],
    ["messages per command", String(report.messagesPerCommand), ""],
    ["message delays", String(report.messageDelays), ""],
  ];
  const table = rows.map(([name, own, bare]) => `${name.padEnd(26)}${own.padStart(12)}${bare.padStart(12)}`.trimEnd());
  const isRead = ["get", "stale-get", "mixed"].includes(report.operation);
  const kept = report.durable ? "durable" : "volatile";
  const signed = { pool: ", signatures on a pool", inline: ", signatures inline" };
  return [
    `${report.protocol}, ${report.nodes} nodes, a thread per ${report.placement}, ${kept}, in one process` +
      `${report.signatures === undefined ? "" : signed[report.signatures]}; ` +
      `${report.operation}, ${report.clients} clients, ${report.payloadBytes}-byte values, ${report.seconds} s`,
    ...table,
    `ratio to floor: ${report.ratioToFloor} in commands per core-second, ${report.p50RatioToFloor} in median latency`,
    ...(isRead ? ["the floor and the message delays are those of puts, which do more work than reads"] : []),
  ].join("\n");
}
