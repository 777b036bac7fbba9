/** Builds and runs the program that sends the load to both clusters. It uses etcd's own client for Go. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";

const sources = fileURLToPath(new URL("../../../bin/etcd-load", import.meta.url));
const run = promisify(execFile);

export const operations = ["put", "read", "txn", "watch"] as const;

export interface EtcdLoad {
  readonly operation: (typeof operations)[number];
  readonly clients: number;
  readonly seconds: number;
  readonly valueBytes: number;
}

export interface LoadReport {
  /** The operations since all clients were connected, and the processor time that the clients have used for them. */
  readonly operations: number;
  readonly clientSeconds: number;
  /** Operations that ended with an error. */
  readonly failed: number;
  readonly opsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Builds the program in a folder. Resolves with its path. */
export function buildLoad(folder: string): Effect.Effect<string, ProgramError> {
  const copy = join(folder, "etcd-load");
  const program = join(copy, "etcd-load");
  return Effect.tryPromise({
    try: async () => {
      await cp(sources, copy, { recursive: true });
      await run("go", ["build", "-mod=mod", "-o", program, "."], { cwd: copy });
      return program;
    },
    catch: (cause) =>
      new ProgramError({ message: `--etcd: cannot build the load program, which is written in Go: ${String(cause)}` }),
  });
}

/**
 * The load program may take this much longer than the measurement, in milliseconds, to connect and to end. After that,
 * it counts as hanging.
 */
const patienceMs = 300_000;

/**
 * Rejects when the load fails or hangs.
 *
 * @param keys the folder with the certificate of a client
 * @param opened called when all clients are connected
 */
export async function runLoad(
  program: string,
  endpoints: readonly string[],
  keys: string,
  { operation, clients, seconds, valueBytes }: EtcdLoad,
  opened: () => void,
): Promise<LoadReport> {
  const words = [
    ...["-endpoints", endpoints.join(","), "-keys", keys, "-operation", operation],
    ...["-clients", String(clients), "-seconds", String(seconds), "-value", String(valueBytes)],
  ];
  const timeout = 1000 * seconds + patienceMs;
  const load = spawn(program, words, { stdio: ["ignore", "pipe", "pipe"], timeout, killSignal: "SIGKILL" });
  let said = "";
  load.stderr.setEncoding("utf8").on("data", (text: string) => (said = (said + text).slice(-1000)));
  const ended = once(load, "close");
  let report = "";
  for await (const line of createInterface(load.stdout)) {
    if (line === "open") opened();
    else report = line;
  }
  const [code, signal] = await ended;
  if (code === 0) return JSON.parse(report) as LoadReport;
  const why = signal === null ? said.trim() : `it did not end within ${timeout / 1000} seconds`;
  throw new Error(`the load of ${operation} with ${clients} clients failed: ${why}`);
}
