/** Transfers between accounts in a machine, beside the same as a script in Redis. It needs Redis's programs on the PATH. */
import { freePorts } from "@synod/transports/network";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { BenchReport } from "../../packages/test-tools/src/bench/bench.ts";
import { serverSeconds } from "../../packages/test-tools/src/bench/networked/contender.ts";
import { Server } from "../../packages/test-tools/src/bench/networked/processes.ts";
import { table } from "./page.ts";
import { bench } from "./programs.ts";
import { scratch } from "./scratch.ts";
import { inTurns, showProgress, withSpread } from "./series.ts";

const host = "127.0.0.1";
const transfers = 400_000;
const open = `for id = 0, ARGV[1] - 1 do
  redis.call('hset', string.format('a%012d', id), 'owner', 'owner ' .. id, 'cents', 1000000, 'transfers', 0) end`;
const transfer = `if tonumber(redis.call('hget', KEYS[1], 'cents')) < 1 then return 0 end
  redis.call('hincrby', KEYS[1], 'cents', -1) redis.call('hincrby', KEYS[2], 'cents', 1)
  redis.call('hincrby', KEYS[1], 'transfers', 1) return 1`;

export async function machines(): Promise<readonly string[]> {
  const version = /v=(\S+)/.exec(execFileSync("redis-server", ["--version"], { encoding: "utf8" }))?.[1];
  const rows = [];
  for (const accounts of [10_000, 1_000_000]) {
    const series = await inTurns([inSynod, inRedis], (measure) => measure(accounts));
    rows.push([`among ${accounts.toLocaleString("en-US")} accounts`, ...series.map(withSpread)]);
  }
  return table(["transfers per core-second", "Synod", `Redis ${version}`], rows);
}

function inSynod(accounts: number): number {
  return bench<BenchReport>("--operation=command", "--clients=1024", `--keys=${accounts}`, "--seconds=10")
    .opsPerCoreSecond;
}

async function inRedis(accounts: number): Promise<number> {
  showProgress(`Redis with ${accounts} accounts`);
  const folder = mkdtempSync(join(scratch, "redis-"));
  const ports = (await freePorts(3)).map(String);
  const [primary = ""] = ports;
  const servers = ports.map((port) => {
    mkdirSync(join(folder, port));
    const durable = ["--dir", join(folder, port), "--appendonly", "yes", "--appendfsync", "always", "--save", ""];
    const follows = port === primary ? ["--repl-diskless-sync-delay", "0"] : ["--replicaof", host, primary];
    return new Server("redis-server", ["--bind", host, "--port", port, ...durable, ...follows]);
  });
  const run = (program: string, ...words: readonly string[]): string =>
    execFileSync(program, ["-h", host, "-p", primary, ...words], { encoding: "utf8" }).trim();
  try {
    await Promise.all(servers.map((server) => server.start()));
    await setTimeout(3000);
    run("redis-cli", "eval", open, "0", String(accounts));
    // The replicas follow, and all three rewrite their logs.
    await setTimeout(8000);
    const script = run("redis-cli", "script", "load", transfer);
    const before = serverSeconds({ servers }) ?? NaN;
    const load = ["-c", "16", "-P", "64", "-n", String(transfers), "-r", String(accounts), "-q"];
    run("redis-benchmark", ...load, "evalsha", script, "2", "a__rand_int__", "a__rand_int__");
    await setTimeout(1000);
    return transfers / ((serverSeconds({ servers }) ?? NaN) - before);
  } finally {
    await Promise.all(servers.map((server) => server.end("SIGKILL")));
    rmSync(folder, { recursive: true });
  }
}
