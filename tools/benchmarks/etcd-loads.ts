/** Synod and etcd under the loads of etcd's own program `benchmark`. */
import { setTimeout } from "node:timers/promises";
import { barChart } from "./chart.ts";
import { table, writePicture } from "./page.ts";
import { buildEtcd } from "./programs.ts";
import { median, rounds, showProgress, withSpread } from "./series.ts";
import { stores, withServers, type Servers } from "./servers.ts";

type Load = readonly [label: string, connections: number, clients: number, calls: number, words: string];

const puts = (keys: number): string => `put --key-size=8 --sequential-keys --key-space-size=${keys} --val-size=256`;
const warmUp: Load = ["warm-up", 1, 1, 2000, puts(2000)];
/** In this order, because the first list reads what the puts have written. */
const loads: readonly Load[] = [
  ["put, 1,000 clients on 100 connections", 100, 1000, 60_000, puts(60_000)],
  ["put, 1 client", 1, 1, 2000, puts(2000)],
  ["put, 256 clients on 3 connections", 3, 256, 40_000, puts(40_000)],
  ["put of 8 KiB, 64 clients", 8, 64, 8000, "put --key-size=16 --key-space-size=1000 --val-size=8192"],
  ["linearizable read, 1 client", 1, 1, 3000, "range foo --consistency=l"],
  ["linearizable read, 1,000 clients", 100, 1000, 60_000, "range foo --consistency=l"],
  ["serializable read, 1 client", 1, 1, 5000, "range foo --consistency=s"],
  ["serializable read, 1,000 clients", 100, 1000, 60_000, "range foo --consistency=s"],
  ["first 500 of over 50,000 keys, 8 clients", 4, 8, 1000, "range \x01 \uffff --limit=500 --consistency=l"],
  ["list of a prefix with 500 keys, 8 clients", 4, 8, 3000, "range list/ list0 --consistency=l"],
  [
    "transaction of 4 puts, 64 clients",
    8,
    64,
    10_000,
    "txn-put --key-size=16 --key-space-size=10000 --txn-ops=4 --val-size=256",
  ],
  ["keep-alive, 64 clients", 8, 64, 30_000, "lease-keepalive"],
  ["put with 100 watchers", 2, 2, 1000, "watch-latency --put-rate=200 --streams=10 --watchers-per-stream=10"],
];
/** These follow after the memory is measured. */
const further: readonly Load[] = [
  ["list of 10 keys, 64 clients", 8, 64, 30_000, "range list/100 list/11 --consistency=l"],
  ["watch that resumes with 8 events", 10, 10, 10_000, "watch-get --streams=10 --events=8"],
  ["STM transaction of 4 keys, 32 clients", 8, 32, 5000, "stm --keys=1000 --keys-per-txn=4"],
  ["STM transaction under a lock, 16 clients", 4, 16, 1000, "stm --keys=1000 --stm-locker=lock-client"],
];
/** The flag for the number of calls, if it is not `--total`. */
const totalFlags: Readonly<Record<string, string>> = { "watch-latency": "--put-total", "watch-get": "--watchers" };
/** V8 compiles code and frees the memory of the start in the first seconds. */
const startSeconds = 20;
const idleSeconds = 10;

/** The calls for each second of the servers' processor time. */
async function measure(servers: Servers, [, connections, clients, calls, words]: Load): Promise<number> {
  const [command = "", ...flags] = words.split(" ");
  const total = totalFlags[command] ?? "--total";
  const before = servers.seconds();
  await servers.load([`--conns=${connections}`, `--clients=${clients}`, command, ...flags, `${total}=${calls}`]);
  return calls / (servers.seconds() - before);
}

/** `benchmark` cannot write keys with a prefix. */
async function putListed({ endpoints: [endpoint] }: Servers): Promise<void> {
  for (let number = 0; number < 500; number++) {
    const body = JSON.stringify({ key: btoa(`list/${number}`), value: btoa("x".repeat(256)) });
    const answer = await fetch(`http://${endpoint}/v3/kv/put`, { method: "POST", body });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${endpoint} has refused a put: ${text}`);
  }
}

/** Both stores run at the same time, and get each load one after the other, because the speed of a machine changes within minutes. */
async function series(both: readonly Servers[]) {
  showProgress("idle");
  await setTimeout(1000 * startSeconds);
  const started = both.map((servers) => ({ servers, before: servers.seconds() }));
  await setTimeout(1000 * idleSeconds);
  const runs = started.map(({ servers, before }) => ({
    servers,
    idlePercent: (100 * (servers.seconds() - before)) / idleSeconds,
    rates: [] as number[],
  }));
  for (const servers of both) {
    await putListed(servers);
    await measure(servers, warmUp);
  }
  const measureEach = async (some: readonly Load[]): Promise<void> => {
    for (const load of some) {
      showProgress(load[0]);
      for (const { servers, rates } of runs) rates.push(await measure(servers, load));
    }
  };
  await measureEach(loads);
  const megabytes = both.map((servers) => servers.megabytes());
  await measureEach(further);
  return runs.map(({ idlePercent, rates }, index) => ({ idlePercent, rates, megabytes: megabytes[index] ?? NaN }));
}

export async function etcdLoads(): Promise<readonly string[]> {
  const etcd = `etcd ${buildEtcd()}`;
  const [first, second] = stores;
  const all: Awaited<ReturnType<typeof series>>[] = [];
  while (all.length < rounds)
    all.push(await withServers(first, (own) => withServers(second, (theirs) => series([own, theirs]))));
  const results = stores.map((_, index) => all.flatMap((runs) => runs[index] ?? []));
  const rows = [...loads, ...further].map(([label], index) => {
    const [own = [], theirs = []] = results.map((runs) => runs.map(({ rates }) => rates[index] ?? NaN));
    const ratios = own.map((rate, round) => rate / (theirs[round] ?? NaN));
    return { label, own, theirs, ratios, value: median(ratios) };
  });
  const bars = rows
    .map((row) => ({ ...row, isMarked: row.value < 1 }))
    .toSorted((one, other) => other.value - one.value);
  const slower = bars.filter(({ isMarked }) => isMarked).map(({ label }) => label);
  const title = `Calls per core-second, relative to ${etcd} (the line)`;
  const ofBoth = (figure: "idlePercent" | "megabytes") =>
    results.map((runs) => withSpread(runs.map((run) => run[figure])));
  return [
    writePicture("etcd", title, barChart(title, bars, 1)),
    "",
    ...table(
      ["calls per core-second", "Synod", etcd, "ratio"],
      [
        ...rows.map(({ label, own, theirs, ratios }) => [label, ...[own, theirs, ratios].map(withSpread)]),
        ["_memory of the largest node after the 100 watchers, MB_", ...ofBoth("megabytes"), ""],
        ["_three idle nodes, % of a core_", ...ofBoth("idlePercent"), ""],
      ],
    ),
    "",
    slower.length === 0 ? "Synod is slower in none of these loads." : `**Synod is slower in:** ${slower.join("; ")}.`,
  ];
}
