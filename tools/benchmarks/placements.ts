/** Three nodes in one process, with each placement of their roles, beside other consensus libraries. */
import type { BenchReport } from "../../packages/test-tools/src/bench/bench.ts";
import { barChart } from "./chart.ts";
import { buildLibraries, type LibraryLoad } from "./libraries.ts";
import { table, writePicture } from "./page.ts";
import { bench } from "./programs.ts";
import { inTurns, median, showProgress, withSpread } from "./series.ts";

const placements = { role: "a thread per role", node: "a thread per node", cluster: "one thread" };
/** As long as `synod bench` measures by default. In a shorter run, much of the time goes into compiling. */
const usual = { payloadBytes: 16, seconds: 5, durable: true };
const charted = "1,024 clients";
const loads: Readonly<Record<string, LibraryLoad>> = {
  "1 client": { ...usual, clients: 1 },
  "64 clients": { ...usual, clients: 64 },
  [charted]: { ...usual, clients: 1024 },
  "1,024 clients, logs in memory": { ...usual, clients: 1024, durable: false },
  "512 clients, 1 KiB": { ...usual, clients: 512, payloadBytes: 1024 },
  "64 clients, 64 KiB": { ...usual, clients: 64, payloadBytes: 64 * 1024 },
};

function measureSynod(placement: string, { clients, payloadBytes, seconds, durable }: LibraryLoad): number {
  const words = [
    `--placement=${placement}`,
    `--clients=${clients}`,
    `--payload=${payloadBytes}`,
    `--seconds=${seconds}`,
  ];
  return bench<BenchReport>(...words, ...(durable ? [] : ["--volatile"])).opsPerCoreSecond;
}

/** @param hasAll whether to measure all other libraries, and not only etcd's */
export async function placementsBeside(hasAll: boolean): Promise<readonly string[]> {
  const own = Object.entries(placements).map(([placement, name]) => ({
    name,
    run: (load: LibraryLoad) => measureSynod(placement, load),
  }));
  const contenders = [...own, ...buildLibraries(hasAll)];
  const results = new Map<string, readonly (readonly number[])[]>();
  for (const [label, load] of Object.entries(loads)) {
    showProgress(label);
    results.set(label, await inTurns(contenders, ({ run }) => run(load)));
  }
  const bars = contenders.map(({ name }, index) => ({
    label: name,
    value: median(results.get(charted)?.[index] ?? []),
    isMarked: index >= own.length,
  }));
  const title = `Puts per core-second with ${charted}`;
  const rows = Array.from(results, ([label, series]) => [label, ...series.map(withSpread)]);
  return [
    writePicture("placements", title, barChart(title, bars)),
    "",
    ...table(["puts per core-second", ...contenders.map(({ name }) => name)], rows),
  ];
}
