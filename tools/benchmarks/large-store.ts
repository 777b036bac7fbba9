/** How long a writer waits while another one fills the store. */
import { setTimeout } from "node:timers/promises";
import { table } from "./page.ts";
import { buildEtcd } from "./programs.ts";
import { inTurns, showProgress, withSpread } from "./series.ts";
import { stores, withServers, type Servers, type Store } from "./servers.ts";

const pauseMs = 50;

/** Writes transactions of 50 values with 2 KiB; 1,000 of them are about 100 MB. */
async function fill({ endpoints: [first], load, megabytes }: Servers, transactions: number, keyBytes: number) {
  const filling = `--conns=3 --clients=4 txn-put --key-size=${keyBytes} --key-space-size=100000000 --txn-ops=50 --total=${transactions} --val-size=2048`;
  const since = performance.now();
  let isFilling = true;
  let longestMs = 0;
  const write = async (): Promise<void> => {
    for (; isFilling; await setTimeout(pauseMs)) {
      const sentAt = performance.now();
      const answer = await fetch(`http://${first}/v3/kv/put`, { method: "POST", body: '{"key":"dGljaw=="}' });
      const text = await answer.text();
      if (!answer.ok) throw new Error(`${first} has refused a put: ${text}`);
      longestMs = Math.max(longestMs, performance.now() - sentAt);
    }
  };
  await Promise.all([load(filling.split(" ")).finally(() => (isFilling = false)), write()]);
  return { seconds: (performance.now() - since) / 1000, longestMs, megabytes: megabytes() };
}

function fillTwice(store: Store) {
  showProgress(`${store}: writing 2 GB`);
  // With keys of the same size, the second load would overwrite those of the first.
  return withServers(store, async (servers) => ({
    first: await fill(servers, 6000, 16),
    rest: await fill(servers, 14_000, 17),
  }));
}

export async function largeStore(): Promise<readonly string[]> {
  const etcd = `etcd ${buildEtcd()}`;
  const results = await inTurns(stores, fillTwice);
  const figures = {
    seconds: "time, seconds",
    longestMs: "longest wait of the second client, ms",
    megabytes: "memory of the largest node afterwards, MB",
  };
  const rows = (["seconds", "longestMs", "megabytes"] as const).map((figure) => [
    figures[figure],
    ...(["first", "rest"] as const).flatMap((part) =>
      results.map((runs) => withSpread(runs.map((run) => run[part][figure]))),
    ),
  ]);
  return table(["", "first 600 MB: Synod", etcd, "from there to 2 GB: Synod", etcd], rows);
}
