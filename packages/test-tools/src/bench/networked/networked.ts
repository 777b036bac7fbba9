/**
 * `synod bench --networked`: measures three processes on loopback. If etcd is installed, three members of it get the
 * same load from this process for comparison.
 */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { join } from "node:path";
import { attempt, type ProgramError } from "@synod/cli/failure";
import { makeFolder } from "../bench.ts";
import { Meter, rounded, type Measurement } from "../measure.ts";
import { serverSeconds, type Contender } from "./contender.ts";
import { etcdVersion, startEtcd } from "./etcd-processes.ts";
import { measureFailover, type Failover } from "./failover.ts";
import { startSynod } from "./synod-processes.ts";

export interface NetworkedSettings {
  readonly payloadBytes: number;
  /** The duration of each measurement. */
  readonly seconds: number;
  readonly data: string | undefined;
  /** How often to kill the leader after the other measurements; 0 for never. */
  readonly kills: number;
}

/** The result of one measurement. */
export interface Run extends Measurement {
  readonly cluster: string;
  readonly operation: "put" | "read";
  readonly clients: number;
  /** The processor time of the three processes in seconds; undefined where the system does not report it. */
  readonly serverSeconds: number | undefined;
}

export interface NetworkedReport {
  readonly payloadBytes: number;
  readonly runs: readonly Run[];
  /** Operations per second, divided by those of etcd; empty when etcd is not installed. */
  readonly ratios: readonly { readonly operation: "put" | "read"; readonly clients: number; readonly ratio: number }[];
  /** One result for each cluster; empty if no leaders were killed. */
  readonly failovers: readonly Failover[];
}

const loads = [
  { operation: "put", clients: 1 },
  { operation: "put", clients: 256 },
  { operation: "put", clients: 1024 },
  { operation: "read", clients: 1 },
  { operation: "read", clients: 256 },
  { operation: "read", clients: 1024 },
] as const;

export const networked = Effect.fnUntraced(function* (
  settings: NetworkedSettings,
): Effect.fn.Return<NetworkedReport, ProgramError, Scope.Scope> {
  const folder = yield* makeFolder(settings.data);
  // The clusters run one after the other, because even idle processes would slow the other cluster.
  const { runs: own, failovers } = yield* Effect.scoped(
    Effect.flatMap(startSynod(folder), (cluster) => measure(cluster, settings)),
  );
  const others =
    etcdVersion() === undefined
      ? { runs: [], failovers: [] }
      : yield* Effect.scoped(
          Effect.flatMap(startEtcd(folder, join(folder, "synod")), (cluster) => measure(cluster, settings)),
        );
  const ratios = others.runs.flatMap(({ operation, clients, opsPerSecond }) => {
    const same = own.find((run) => run.operation === operation && run.clients === clients);
    return same === undefined ? [] : [{ operation, clients, ratio: rounded(same.opsPerSecond / opsPerSecond, 2) }];
  });
  return {
    payloadBytes: settings.payloadBytes,
    runs: [...own, ...others.runs],
    ratios,
    failovers: [...failovers, ...others.failovers],
  };
});

const measure = Effect.fnUntraced(function* (cluster: Contender, settings: NetworkedSettings) {
  const runs = yield* measureLoads(cluster, settings);
  const { kills } = settings;
  const failovers = kills === 0 ? [] : [yield* attempt(() => measureFailover(cluster, kills))];
  return { runs, failovers };
});

const measureLoads = (cluster: Contender, { payloadBytes, seconds }: NetworkedSettings) =>
  Effect.forEach(loads, ({ operation, clients }) =>
    attempt(async (): Promise<Run> => {
      const value = "x".repeat(payloadBytes);
      const keys = Array.from({ length: clients }, (_, number) => `key-${number}`);
      const ask = (client: number): Promise<unknown> =>
        operation === "put" ? cluster.put(keys[client] ?? "", value) : cluster.read(keys[client] ?? "");
      const meter = new Meter({ clients, payloadBytes, seconds });
      const before = serverSeconds(cluster);
      await meter.round(seconds, (failed) => (answered) => (client) => {
        ask(client).then(() => answered(client), failed);
      });
      const after = serverSeconds(cluster);
      const used = before === undefined || after === undefined ? undefined : rounded(after - before, 2);
      return { cluster: cluster.name, operation, clients, ...meter.report(), serverSeconds: used };
    }),
  );

export function showNetworked({ payloadBytes, runs, ratios, failovers }: NetworkedReport): string {
  const row = (cells: readonly (string | number)[]): string =>
    cells.map((cell, column) => (column === 0 ? String(cell).padEnd(14) : String(cell).padStart(10))).join("");
  const ratioOf = ({ operation, clients, cluster }: Run): string => {
    const found = ratios.find((each) => each.operation === operation && each.clients === clients);
    return found === undefined || cluster !== "synod" ? "" : `${found.ratio}`;
  };
  return [
    `three processes on loopback, durable, with TLS; ${payloadBytes}-byte values`,
    row(["cluster", "operation", "clients", "per second", "p50 ms", "p99 ms", "to etcd"]),
    ...runs.map((run) =>
      row([run.cluster, run.operation, run.clients, run.opsPerSecond, run.p50Ms, run.p99Ms, ratioOf(run)]).trimEnd(),
    ),
    ...failovers.map(
      ({ cluster, kills, p50Ms, p99Ms, mostMs }) =>
        `${cluster}: ${kills} leaders killed, the next write after ${p50Ms} ms (p50), ${p99Ms} ms (p99), ${mostMs} ms at most`,
    ),
    ...(ratios.length === 0 ? ["etcd is not installed, so there is nothing to compare with"] : []),
  ].join("\n");
}
