/**
 * Writes the comparison of networked nodes with etcd in docs/benchmarks.md: `npm run benchmarks:networked`. It takes
 * about ten minutes on an idle machine with etcd.
 */
import type { NetworkedReport, Run } from "../packages/test-tools/src/bench/networked/networked.ts";
import { bench, grouped, writeFigures } from "./figures.ts";

const { runs, ratios, failovers }: NetworkedReport = JSON.parse(
  bench(["--networked", "--seconds", "3", "--kills", "50"]),
);
const own = runs.filter(({ cluster }) => cluster === "synod");
const others = runs.filter(({ cluster }) => cluster !== "synod");
const [other] = others;
if (other === undefined) throw new Error("etcd is not installed, so there is nothing to compare with");

const same = (run: Run) => (each: { readonly operation: string; readonly clients: number }) =>
  each.operation === run.operation && each.clients === run.clients;

writeFigures("networked-benchmarks.ts", [
  `| operation | clients | synod per second | ${other.cluster} | **ratio** | synod p50 ms | p99 ms | etcd p50 ms | p99 ms |`,
  "| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |",
  ...own.map((run) => {
    const theirs = others.find(same(run));
    const cells = [
      run.operation,
      run.clients,
      grouped(run.opsPerSecond),
      grouped(theirs?.opsPerSecond ?? 0),
      ratios.find(same(run))?.ratio,
      run.p50Ms,
      run.p99Ms,
      theirs?.p50Ms,
      theirs?.p99Ms,
    ];
    return `| ${cells.join(" | ")} |`;
  }),
  "",
  "From kill -9 of the leader until the next write is acknowledged:",
  "",
  "| cluster | kills | p50 ms | p99 ms | at most ms |",
  "| --- | ---: | ---: | ---: | ---: |",
  ...failovers.map(
    ({ cluster, kills, p50Ms, p99Ms, mostMs }) => `| ${cluster} | ${kills} | ${p50Ms} | ${p99Ms} | ${mostMs} |`,
  ),
]);
