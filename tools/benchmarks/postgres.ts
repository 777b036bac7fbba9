/** Postgres with two standbys, of which one must confirm each commit. It needs Postgres's programs on the PATH. */
import { freePorts } from "@synod/transports/network";
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { chmodSync, chownSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { scratch } from "./scratch.ts";

export interface Postgres {
  /** Of the primary, without a database. */
  readonly url: string;
  readonly pids: readonly number[];
}

const host = "127.0.0.1";
const startMs = 60_000;
/** Postgres does not run as root, so root starts it as the user "nobody". */
const owner = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : undefined;

export function postgresVersion(): string {
  return /\d[\d.]*/.exec(execFileSync("postgres", ["--version"], { encoding: "utf8" }))?.[0] ?? "";
}

export async function withPostgres<Result>(use: (postgres: Postgres) => Promise<Result>): Promise<Result> {
  const folder = mkdtempSync(join(scratch, "postgres-"));
  if (owner !== undefined) {
    chmodSync(scratch, 0o711);
    chownSync(folder, owner.uid, owner.gid);
  }
  const [primary = "", ...standbys] = (await freePorts(3)).map(String);
  const url = `postgresql://postgres@${host}:${primary}`;
  const servers: ChildProcess[] = [];
  const ended: Promise<unknown>[] = [];
  const run = (program: string, ...words: readonly string[]): string =>
    execFileSync(program, words, { ...owner, cwd: folder, encoding: "utf8", stdio: "pipe" }).trim();
  const start = (port: string, ...settings: readonly string[]): void => {
    const words = ["-D", port, "-h", host, "-p", port, "--unix_socket_directories=", ...settings];
    const server = spawn("postgres", words, { ...owner, cwd: folder, stdio: "ignore" });
    servers.push(server);
    ended.push(once(server, "exit"));
  };
  const untilStandbys = async (count: number): Promise<void> => {
    const query = "select count(*) from pg_stat_replication where sync_state = 'quorum'";
    for (const until = Date.now() + startMs; ; await setTimeout(200)) {
      const answer = await Promise.resolve()
        .then(() => run("psql", "-XAtc", query, url))
        .catch(String);
      if (answer === String(count)) return;
      if (Date.now() > until) throw new Error(`Postgres has not started with ${count} standbys: ${answer}`);
    }
  };
  try {
    run("initdb", "-D", primary, "--username=postgres", "--auth=trust", "--encoding=UTF8", "--no-locale");
    start(primary, "--synchronous_standby_names=ANY 1 (*)");
    await untilStandbys(0);
    for (const port of standbys) {
      run("pg_basebackup", "-d", url, "-D", port, "--write-recovery-conf", "--checkpoint=fast");
      start(port);
    }
    await untilStandbys(standbys.length);
    return await use({ url, pids: servers.flatMap(({ pid }) => pid ?? []) });
  } finally {
    // With this signal, a server ends its child processes and stops at once.
    for (const server of servers) server.kill("SIGQUIT");
    await Promise.all(ended);
    rmSync(folder, { recursive: true });
  }
}
