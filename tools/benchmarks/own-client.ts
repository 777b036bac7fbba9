/** Synod's own client over the network beside npm's client for etcd, and the time of a failover. */
import type { NetworkedReport } from "../../packages/test-tools/src/bench/networked/networked.ts";
import { table } from "./page.ts";
import { bench, buildEtcd } from "./programs.ts";
import { inTurns, withSpread } from "./series.ts";

export async function ownClient(): Promise<readonly string[]> {
  const etcd = `etcd ${buildEtcd()}`;
  // Each run measures both stores.
  const [reports = []] = await inTurns(["both"], () =>
    bench<NetworkedReport>("--networked", "--seconds", "3", "--kills", "3"),
  );
  const ofBoth = <Each extends { readonly cluster: string }>(all: readonly Each[], figure: (each: Each) => number) =>
    ["synod", etcd].map((name) => withSpread(all.filter(({ cluster }) => cluster === name).map(figure)));
  const runs = reports.flatMap((report) => report.runs);
  const rows = (["put", "read"] as const).flatMap((operation) =>
    [1, 256].map((clients) => [
      `${operation}s per second, ${clients} at a time`,
      ...ofBoth(
        runs.filter((run) => run.operation === operation && run.clients === clients),
        (run) => run.opsPerSecond,
      ),
    ]),
  );
  const failovers = ofBoth(
    reports.flatMap((report) => report.failovers),
    ({ p50Ms }) => p50Ms,
  );
  return table(["", "Synod", etcd], [...rows, ["ms from kill -9 of the leader to the next write", ...failovers]]);
}
