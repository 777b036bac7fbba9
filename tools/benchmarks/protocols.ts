/** Each protocol with the number of nodes that survives one failure, and plain messages of `derecho`. */
import { protocols } from "@synod/actors";
import type { BenchReport } from "../../packages/test-tools/src/bench/bench.ts";
import type { StreamReport } from "../../packages/test-tools/src/bench/stream/bench.ts";
import { table } from "./page.ts";
import { bench } from "./programs.ts";
import { inTurns, median, rounded, withSpread } from "./series.ts";

export async function allProtocols(): Promise<readonly string[]> {
  const names = [...protocols.keys()];
  const measure = (clients: number, seconds: number) =>
    inTurns(names, (name) => bench<BenchReport>(`--protocol=${name}`, `--clients=${clients}`, `--seconds=${seconds}`));
  // In a shorter run with many clients, much of the time goes into compiling.
  const alone = await measure(1, 1);
  const together = await measure(512, 5);
  const rows = names.map((name, index) => {
    const one = alone[index] ?? [];
    const many = together[index] ?? [];
    return [
      `\`${name}\``,
      one[0]?.nodes ?? "",
      rounded(Math.round(median(one.map(({ messagesPerCommand }) => messagesPerCommand)))),
      withSpread(one.map(({ p50Ms }) => p50Ms)),
      withSpread(many.map(({ opsPerCoreSecond }) => opsPerCoreSecond)),
    ];
  });
  return table(
    ["protocol", "nodes", "messages, 1 client", "latency in ms, 1 client", "per core-second, 512 clients"],
    rows,
  );
}

export async function multicast(): Promise<readonly string[]> {
  const sizes = { "16 bytes": 16, "1 MB": 1_000_000 };
  const sending = ["--protocol=derecho", "--operation=send", "--nodes=3", "--senders=3", "--seconds=2"];
  const rows: string[][] = [];
  for (const [label, sizeBytes] of Object.entries(sizes)) {
    const results = await inTurns([["--volatile"], []], (kept) =>
      bench<StreamReport>(...sending, `--payload=${sizeBytes}`, ...kept),
    );
    rows.push([label, ...results.map((runs) => withSpread(runs.map(({ messagesPerSecond }) => messagesPerSecond)))]);
  }
  return table(["messages per second", "in memory", "with disks"], rows);
}
