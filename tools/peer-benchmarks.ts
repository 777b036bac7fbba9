/**
 * Compares Synod with other consensus libraries, and writes the table in docs/benchmarks.md:
 * `npm run benchmarks:peers`. It takes 20 minutes on an idle machine with Go and Rust. `npm run benchmarks:peers:short`
 * measures only etcd-io/raft, in 10 minutes, and needs no Rust.
 */
import type { BenchReport } from "../packages/test-tools/src/bench/bench.ts";
import { bench, grouped, writeFigures } from "./figures.ts";
import { buildPeers, type PeerLoad, type PeerReport } from "./peers.ts";

const seconds = 4;
const peers = buildPeers(process.argv.includes("--short"));
const placements = { node: "Synod, a thread each", cluster: "Synod, one thread" };
const names = [...Object.values(placements), ...peers.map(({ name }) => name)];

interface Row extends Omit<PeerLoad, "durable" | "seconds"> {
  readonly load: string;
}

const rowsOfTable: readonly Row[] = [
  { load: "1 client, first 1,000 puts", clients: 1, payloadBytes: 16, first: 1000 },
  { load: "1 client", clients: 1, payloadBytes: 16 },
  { load: "64 clients", clients: 64, payloadBytes: 16 },
  { load: "1024 clients", clients: 1024, payloadBytes: 16 },
  { load: "4096 clients", clients: 4096, payloadBytes: 16 },
  { load: "512 clients, 1 KiB", clients: 512, payloadBytes: 1024 },
  { load: "64 clients, 64 KiB", clients: 64, payloadBytes: 64 * 1024 },
];

function measureSynod({ clients, payloadBytes, first, durable }: PeerLoad, placement: string): PeerReport {
  const kept = durable ? [] : ["--volatile"];
  const size = ["--clients", String(clients), "--payload", String(payloadBytes)];
  const report: BenchReport = JSON.parse(
    bench(["--placement", placement, "--seconds", String(seconds), ...size, ...kept]),
  );
  const { opsPerCoreSecond, p50Ms } = first === undefined ? report : report.first;
  return { opsPerCpuSecond: opsPerCoreSecond, p50Ms };
}

/** All libraries take turns with the same load, so that other work on the machine affects each of them. */
const rows = rowsOfTable.flatMap(({ load: name, ...size }) =>
  [true, false].map((durable) => {
    const load = { ...size, seconds, durable };
    const others = peers.map((peer) => {
      process.stderr.write(`${peer.name} ${JSON.stringify(load)}\n`);
      return peer.run(load);
    });
    return { name, durable, own: Object.keys(placements).map((placement) => measureSynod(load, placement)), others };
  }),
);

function cell({ opsPerCpuSecond, p50Ms }: PeerReport): string {
  return `${grouped(Math.round(opsPerCpuSecond))} (${p50Ms})`;
}

/** The number of rows in which each library runs more commands per core-second than a column of Synod. */
function aheadOf(column: number): readonly string[] {
  return peers.map(({ name }, index) => {
    const wins = rows.filter(
      ({ own, others }) => (others[index]?.opsPerCpuSecond ?? 0) > (own[column]?.opsPerCpuSecond ?? 0),
    );
    return `${name} in ${wins.length} of ${rows.length} rows`;
  });
}

/** etcd-io/raft has two columns, but its version should appear once. */
const versions = [...new Map(peers.map(({ name, version }) => [name.replace(/,.*/, ""), version]))].map((one) =>
  one.join(" "),
);

writeFigures("peer-benchmarks.ts", [
  `| load | kept | ${names.join(" | ")} |`,
  `| --- | --- | ${names.map(() => "---:").join(" | ")} |`,
  ...rows.map(
    ({ name, durable, own, others }) =>
      `| ${[name, durable ? "durable" : "volatile", ...[...own, ...others].map(cell)].join(" | ")} |`,
  ),
  "",
  ...Object.values(placements).map((name, column) => `- Ahead of "${name}" are: ${aheadOf(column).join("; ")}.`),
  "",
  `Versions: ${versions.join(", ")}.`,
]);
