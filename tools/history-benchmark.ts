/**
 * Writes the section about a long history in docs/benchmarks.md. This is a part of `npm run benchmarks`, and takes
 * about ten minutes.
 */
import type { SoakReport } from "../packages/test-tools/src/bench/soak.ts";
import { bench, grouped, writeFigures } from "./figures.ts";

const { tenths, lastToFirst, restartMs }: SoakReport = JSON.parse(bench(["--commands", "100000000"]));

function mebibytes(bytes: number): string {
  return (bytes / 1024 / 1024).toFixed(0);
}

writeFigures("history-benchmark.ts", [
  "| commands | commands/s | **per core-second** | memory MiB | disk MiB |",
  "| ---: | ---: | ---: | ---: | ---: |",
  ...tenths.map(({ commands, opsPerSecond, opsPerCoreSecond, memoryBytes, diskBytes }) => {
    const cells = [grouped(commands), grouped(opsPerSecond), grouped(opsPerCoreSecond)];
    return `| ${[...cells, mebibytes(memoryBytes), mebibytes(diskBytes)].join(" | ")} |`;
  }),
  "",
  `The last tenth ran at ${lastToFirst} of the first's rate. A restart of the folder answered its first command after ${restartMs} ms.`,
]);
