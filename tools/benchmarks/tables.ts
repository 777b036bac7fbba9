/** Transfers between rows of a table, beside the same as one prepared statement in Postgres. */
import { execFileSync } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import type { BenchReport } from "../../packages/test-tools/src/bench/bench.ts";
import { table } from "./page.ts";
import { postgresVersion, withPostgres, type Postgres } from "./postgres.ts";
import { childrenOf, coreSeconds } from "./processor-time.ts";
import { bench } from "./programs.ts";
import { inTurns, showProgress, withSpread } from "./series.ts";

const seconds = 10;

export async function tables(): Promise<readonly string[]> {
  const inPostgres = (accounts: number) => withPostgres((postgres) => transfersIn(postgres, accounts));
  const rows = [];
  for (const accounts of [10_000, 10_000_000]) {
    const series = await inTurns([inSynod, inPostgres], (measure) => measure(accounts));
    rows.push([`among ${accounts.toLocaleString("en-US")} rows`, ...series.map(withSpread)]);
  }
  return table(["transfers per core-second", "Synod", `Postgres ${postgresVersion()}`], rows);
}

function inSynod(accounts: number): number {
  const load = ["--operation=table", "--clients=1024", `--keys=${accounts}`, `--seconds=${seconds}`];
  return bench<BenchReport>(...load).opsPerCoreSecond;
}

async function transfersIn({ url, pids }: Postgres, accounts: number): Promise<number> {
  showProgress(`Postgres with ${accounts} rows`);
  const statements = [
    `create table accounts as select id, 'owner ' || id as owner, 1000000::bigint as cents, 0 as transfers from generate_series(1, ${accounts}) id`,
    "alter table accounts add primary key (id)",
    "vacuum analyze",
    "checkpoint",
  ];
  execFileSync("psql", ["-Xq", ...statements.map((each) => `--command=${each}`), url]);
  const input = `\\set a random(1, ${accounts})
\\set b random(1, ${accounts})
update accounts set cents = cents + case when id = :a then -1 else 1 end, transfers = transfers + 1 where id in (:a, :b);`;
  const words = [
    "-n",
    "--protocol=prepared",
    "--client=64",
    "--jobs=2",
    "--max-tries=5",
    `--time=${seconds}`,
    "-f",
    "-",
    url,
  ];
  const load = (): string => execFileSync("pgbench", words, { input, encoding: "utf8", stdio: "pipe" });
  // The time of pgbench is that of an ended child of this process.
  const serverSeconds = (): number => coreSeconds([...pids, ...pids.flatMap(childrenOf)]) - coreSeconds([]);
  load();
  // The servers' processes for these connections end.
  await setTimeout(1000);
  const before = serverSeconds();
  const transfers = Number(/actually processed: (\d+)/.exec(load())?.[1]);
  await setTimeout(1000);
  return transfers / (serverSeconds() - before);
}
