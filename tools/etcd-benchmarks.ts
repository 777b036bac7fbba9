/**
 * Writes the section about etcd clients in docs/benchmarks.md: `npm run benchmarks:etcd`. It takes about five minutes
 * on an idle machine with etcd and Go.
 */
import type { EtcdReport } from "../packages/test-tools/src/bench/etcd/compare.ts";
import { bench, grouped, writeFigures } from "./figures.ts";

type Row = EtcdReport["rows"][number];

/** How many times etcd's calls are wanted, by the number of clients. */
const goals: Readonly<Record<number, number>> = { 1: 1, 256: 3 };

const { version, rows, failures }: EtcdReport = JSON.parse(bench(["--etcd", "--seconds", "5"]));

/** Processor time of a call in microseconds, that of the client included. */
const timeOf = ({ opsPerServerSecond = Number.NaN, clientMicros }: Row["etcd"]): number =>
  1e6 / opsPerServerSecond + clientMicros;

const missed = rows.filter(({ clients, ratio }) => ratio < (goals[clients] ?? 0));
const failed = rows.reduce((sum, { synod, etcd }) => sum + synod.failed + etcd.failed, 0);

writeFigures("etcd-benchmarks.ts", [
  `| operation | clients | synod per second | etcd ${version} | **ratio** | limit | **server time** | synod p50 ms | p99 ms | etcd p50 ms | p99 ms |`,
  `| --- |${" ---: |".repeat(10)}`,
  ...rows.map(({ operation, clients, synod, etcd, ratio }) => {
    const limit = clients === 1 ? "" : (timeOf(etcd) / synod.clientMicros).toFixed(1);
    const ofTime = (synod.opsPerServerSecond ?? Number.NaN) / (etcd.opsPerServerSecond ?? Number.NaN);
    const cells = [
      ...[operation, clients, grouped(synod.opsPerSecond), grouped(etcd.opsPerSecond), ratio, limit, ofTime.toFixed(2)],
      ...[synod.p50Ms, synod.p99Ms, etcd.p50Ms, etcd.p99Ms],
    ];
    return `| ${cells.join(" | ")} |`;
  }),
  "",
  "The goals are three times as many calls as etcd with 256 clients, and as many with one.",
  missed.length === 0
    ? "All are reached."
    : `Missed: ${missed.map(({ operation, clients, ratio }) => `${operation} with ${clients} (${ratio})`).join(", ")}.`,
  ...(failed === 0 ? [] : [`${failed} calls failed, and are not counted.`]),
  ...failures.map((failure) => `A row is missing: ${failure}.`),
]);
