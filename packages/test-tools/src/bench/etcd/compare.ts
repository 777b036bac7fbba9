/**
 * `synod bench --etcd`: compares three durable nodes that serve etcd's protocol with three members of etcd. Both get
 * the same load from etcd's client for Go. They are measured in turns, so that other work on this machine slows both
 * equally.
 */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { join } from "node:path";
import { attempt, ProgramError } from "@synod/cli/failure";
import { makeFolder } from "../bench.ts";
import { rounded } from "../measure.ts";
import { serverSeconds } from "../networked/contender.ts";
import { etcdVersion, startMembers } from "../networked/etcd-processes.ts";
import type { Members } from "../networked/processes.ts";
import { startNodes } from "../networked/synod-processes.ts";
import { buildLoad, operations, runLoad, type EtcdLoad } from "./load-program.ts";

export interface EtcdSettings {
  readonly payloadBytes: number;
  /** The duration of each measurement. */
  readonly seconds: number;
  readonly data: string | undefined;
  /** The numbers of clients to measure with. */
  readonly clientCounts: readonly number[];
}

/** The result of one measurement. */
interface Figures {
  readonly opsPerSecond: number;
  /** Operations per second of processor time of the three servers; undefined where the system does not report it. */
  readonly opsPerServerSecond: number | undefined;
  /** Processor time of the client for each operation, in microseconds. */
  readonly clientMicros: number;
  /** Operations that ended with an error. */
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface EtcdReport {
  readonly version: string;
  readonly payloadBytes: number;
  readonly rows: readonly {
    readonly operation: EtcdLoad["operation"];
    readonly clients: number;
    readonly synod: Figures;
    readonly etcd: Figures;
    /** Operations per second, divided by those of etcd. */
    readonly ratio: number;
  }[];
  /** Why rows are missing. */
  readonly failures: readonly string[];
}

const warmingClients = 64;

export const compareWithEtcd = Effect.fnUntraced(function* ({
  payloadBytes,
  seconds,
  data,
  clientCounts,
}: EtcdSettings): Effect.fn.Return<EtcdReport, ProgramError, Scope.Scope> {
  const version = etcdVersion();
  if (version === undefined) {
    return yield* Effect.fail(
      new ProgramError({ message: "--etcd: etcd is not installed, so there is nothing to compare with" }),
    );
  }
  const folder = yield* makeFolder(data);
  const program = yield* buildLoad(folder);
  const nodes = yield* startNodes(folder);
  const members = yield* startMembers(folder, join(folder, "synod"));
  const measure = async (cluster: Members, load: EtcdLoad): Promise<Figures> => {
    let before: number | undefined;
    const report = await runLoad(program, cluster.endpoints, nodes.client, load, () => {
      before = serverSeconds(cluster);
    });
    const { operations: count, clientSeconds, opsPerSecond, ...figures } = report;
    const after = serverSeconds(cluster);
    const used = before === undefined || after === undefined ? undefined : after - before;
    return {
      ...figures,
      opsPerSecond: Math.round(opsPerSecond),
      opsPerServerSecond: used === undefined ? undefined : Math.round(count / Math.max(used, 0.01)),
      clientMicros: Math.round((1e6 * clientSeconds) / count),
    };
  };
  const loads = operations.flatMap((operation) => clientCounts.map((clients) => ({ operation, clients })));
  const rows: EtcdReport["rows"][number][] = [];
  const failures: string[] = [];
  /** Reports a load that fails, and continues with the others. */
  const noted = (run: Effect.Effect<void, ProgramError>): Effect.Effect<void> =>
    Effect.catch(run, ({ message }) => Effect.sync(() => void failures.push(message)));
  // The first run of a load includes the time to compile the code, so it is not counted.
  for (const operation of operations) {
    const load = { operation, clients: warmingClients, seconds: seconds / 2, valueBytes: payloadBytes };
    for (const cluster of [nodes, members]) yield* noted(Effect.asVoid(attempt(() => measure(cluster, load))));
  }
  for (const { operation, clients } of loads) {
    const load = { operation, clients, seconds, valueBytes: payloadBytes };
    const measured = Effect.gen(function* () {
      const synod = yield* attempt(() => measure(nodes, load));
      const etcd = yield* attempt(() => measure(members, load));
      rows.push({ operation, clients, synod, etcd, ratio: rounded(synod.opsPerSecond / etcd.opsPerSecond, 2) });
    });
    yield* noted(measured);
  }
  return { version, payloadBytes, rows, failures };
});

/** Operations for each second of processor time of the servers, in multiples of etcd's. */
function ratioOfServerTime({ synod, etcd }: EtcdReport["rows"][number]): number | undefined {
  if (synod.opsPerServerSecond === undefined || etcd.opsPerServerSecond === undefined) return undefined;
  return synod.opsPerServerSecond / etcd.opsPerServerSecond;
}

function failedCalls(row: EtcdReport["rows"][number]): readonly string[] {
  const stores = (["synod", "etcd"] as const).filter((store) => row[store].failed > 0);
  return stores.map(
    (store) => `${store}: ${row[store].failed} calls of ${row.operation} with ${row.clients} clients failed`,
  );
}

export function showEtcd({ version, payloadBytes, rows, failures }: EtcdReport): string {
  const line = (cells: readonly (string | number)[]): string =>
    cells.map((cell, column) => (column === 0 ? String(cell).padEnd(10) : String(cell).padStart(13))).join("");
  return [
    `three durable nodes each, with TLS, and the same load from etcd's client for Go; ${payloadBytes}-byte values`,
    line(["operation", "clients", "synod/s", "etcd/s", "ratio", "synod p50 ms", "etcd p50 ms", "server time"]),
    ...rows.map((row) => {
      const { operation, clients, synod, etcd, ratio } = row;
      const speeds = [synod.opsPerSecond, etcd.opsPerSecond, ratio, synod.p50Ms, etcd.p50Ms];
      return line([operation, clients, ...speeds, ratioOfServerTime(row)?.toFixed(2) ?? ""]);
    }),
    "server time: operations for each second of processor time of the servers, in multiples of etcd's",
    `etcd is version ${version}`,
    ...rows.flatMap(failedCalls),
    ...failures,
  ].join("\n");
}
