/** How long a writer waits while another one fills the store. */
import { setTimeout } from "node:timers/promises";
import { table } from "./page.ts";
import { buildEtcd } from "./programs.ts";
import { inTurns, showProgress, withSpread } from "./series.ts";
import { stores, withServers, type Store } from "./servers.ts";

/** 6,000 transactions of 50 values with 2 KiB are 600 MB. */
const filling =
  "--conns=3 --clients=4 txn-put --key-size=16 --key-space-size=100000000 --txn-ops=50 --total=6000 --val-size=2048";
const pauseMs = 50;

function fill(store: Store) {
  showProgress(`${store}: writing 600 MB`);
  return withServers(store, async ({ endpoints: [first], load, megabytes }) => {
    const since = performance.now();
    let isFilling = true;
    let longestMs = 0;
    const write = async (): Promise<void> => {
      for (; isFilling; await setTimeout(pauseMs)) {
        const sentAt = performance.now();
        const answer = await fetch(`http://${first}/v3/kv/put`, { method: "POST", body: '{"key":"dGljaw=="}' });
        const text = await answer.text();
        if (!answer.ok) throw new Error(`${store} has refused a put: ${text}`);
        longestMs = Math.max(longestMs, performance.now() - sentAt);
      }
    };
    await Promise.all([load(filling.split(" ")).finally(() => (isFilling = false)), write()]);
    return { seconds: (performance.now() - since) / 1000, longestMs, megabytes: megabytes() };
  });
}

export async function largeStore(): Promise<readonly string[]> {
  const etcd = `etcd ${buildEtcd()}`;
  const results = await inTurns(stores, fill);
  const figures = {
    seconds: "time, seconds",
    longestMs: "longest wait of the second client, ms",
    megabytes: "memory of the largest node afterwards, MB",
  };
  const rows = (["seconds", "longestMs", "megabytes"] as const).map((figure) => [
    figures[figure],
    ...results.map((runs) => withSpread(runs.map((run) => run[figure]))),
  ]);
  return table(["writing 600 MB", "Synod", etcd], rows);
}
