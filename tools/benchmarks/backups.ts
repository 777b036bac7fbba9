/** What a continuous backup costs three nodes, and the time and memory of each step for a large store. */
import { connect, type KeyValueClient } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { table } from "./page.ts";
import { synod as program } from "./programs.ts";
import { scratch } from "./scratch.ts";
import { inTurns, rounded, showProgress, withSpread } from "./series.ts";

const keys = 1_000_000;
const loadSeconds = 12;
const value = randomBytes(1000);
const deadlineMs = 600_000;
const folder = join(scratch, "backups");
const backupFlags = ["--backup", "backup", "--backup-key-file", "key"];
/** Makes a command report its peak memory, in KiB. */
const peakProbe = "data:text/javascript,process.on('exit',()=>console.error(process.resourceUsage().maxRSS))";

async function synod(...words: readonly string[]): Promise<{ seconds: number; peakBytes: number }> {
  showProgress(`synod ${words.join(" ")}`);
  const since = performance.now();
  const { stderr } = await promisify(execFile)(process.execPath, ["--import", peakProbe, program, ...words], {
    cwd: folder,
  });
  return { seconds: (performance.now() - since) / 1000, peakBytes: 1024 * Number(stderr.trim().split("\n").at(-1)) };
}

interface Running {
  readonly client: KeyValueClient;
  /** Resolves when a node has logged this since its start. */
  readonly logged: (text: string) => Promise<void>;
  /** The most memory that one of the nodes has had since its start. */
  readonly peakBytes: () => number;
}

async function withNodes<Result>(
  flags: readonly string[],
  use: (running: Running) => Promise<Result>,
): Promise<Result> {
  let log = "";
  const nodes = [1, 2, 3].map((node) => {
    const words = ["node", "--config", `D/node${node}/node.yaml`, "--observe", "127.0.0.1:0", ...flags];
    const child = spawn(process.execPath, [program, ...words], { cwd: folder, stdio: ["ignore", "ignore", "pipe"] });
    child.stderr.on("data", (text) => (log += text));
    return { child, ended: once(child, "close") };
  });
  const logged = async (text: string): Promise<void> => {
    for (const until = Date.now() + deadlineMs; !log.includes(text); await setTimeout(50))
      if (Date.now() > until) throw new Error(`no node has logged "${text}":\n${log}`);
  };
  const peakOf = (pid = 0): number =>
    1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
  try {
    await logged(" leads in ballot");
    const settings = await loadClientConfigPromise({ file: join(folder, "D/client/synod.yaml") });
    await using cluster = await connect({ ...settings, deadlineMs });
    const peakBytes = () => Math.max(...nodes.map(({ child }) => peakOf(child.pid)));
    return await use({ client: cluster.client(), logged, peakBytes });
  } finally {
    await Promise.all(nodes.map(({ child, ended }) => (child.kill(), ended)));
  }
}

/** 256 callers put keys until `next` has none. Returns the puts in a second. */
async function put(
  client: KeyValueClient,
  bytes: Uint8Array,
  next: (count: number) => string | undefined,
): Promise<number> {
  const since = performance.now();
  let count = 0;
  const caller = async (): Promise<void> => {
    for (let key = next(count); key !== undefined; key = next(count)) {
      count += 1;
      await client.put(key, bytes, { deadlineMs });
    }
  };
  await Promise.all(Array.from({ length: 256 }, caller));
  return count / ((performance.now() - since) / 1000);
}

async function throughput({ client }: Running): Promise<number> {
  const load = (seconds: number): Promise<number> => {
    const until = performance.now() + 1000 * seconds;
    return put(client, value.subarray(0, 100), (count) =>
      performance.now() < until ? `load/${count % 1000}` : undefined,
    );
  };
  await load(loadSeconds / 3);
  return load(loadSeconds);
}

const row = (step: string, { seconds, peakBytes }: { seconds: number; peakBytes: number }): readonly string[] => [
  step,
  seconds.toFixed(0),
  rounded(peakBytes / 1e6),
];

async function measure(): Promise<readonly string[]> {
  writeFileSync(join(folder, "key"), randomBytes(32).toString("base64"));
  const hosts = (await freePorts(3)).flatMap((port, index) => ["--host", `${index + 1}=127.0.0.1:${port}`]);
  await synod("init", "--dir", "D", ...hosts);
  await withNodes([], async ({ client }) => {
    await put(client, value, (count) => (count < keys ? `key/${count}` : undefined));
    // Otherwise each start would apply up to half of the puts again.
    await synod("snapshot", "single", "--config", "D/client/synod.yaml");
    rmSync(join(folder, "single"));
  });
  const [without = [], withBackup = []] = await inTurns([false, true], (hasBackup) => {
    if (hasBackup) rmSync(join(folder, "backup"), { recursive: true, force: true });
    const since = performance.now();
    return withNodes(hasBackup ? backupFlags : [], async (running) => {
      await (hasBackup ? running.logged("has backed up a snapshot") : running.client.count("", { deadlineMs }));
      const start = { seconds: (performance.now() - since) / 1000, peakBytes: running.peakBytes() };
      return { ...start, rate: await throughput(running) };
    });
  });
  const verified = await withNodes(backupFlags, untilVerified);
  for (const node of [1, 2, 3]) rmSync(join(folder, `D/node${node}/data`), { recursive: true });
  const restored = await synod("backup", "restore", "--dir", "D", ...backupFlags);
  const count = await withNodes([], ({ client }) => client.count("key/", { deadlineMs }));
  const [plain] = without;
  const [first] = withBackup;
  if (count !== keys || !plain || !first) throw new Error(`the restored cluster has ${count} of ${keys} keys`);
  const [before, after] = [without, withBackup].map((runs) => withSpread(runs.map(({ rate }) => rate)));
  return [
    ...table(
      ["a store of 1,000 MB", "seconds", "peak memory, MB"],
      [
        row("a node starts without a backup", plain),
        row("a node starts, and backs up its first snapshot", first),
        row("`synod backup verify`", verified),
        row("`synod backup restore` to three data folders", restored),
      ],
    ),
    "",
    `Puts of 100 bytes per second: ${before} without the backup, and ${after} with it.`,
  ];
}

/** Verifying needs a comparison after the snapshot, and large states are compared about once a minute. */
async function untilVerified(): ReturnType<typeof synod> {
  for (const until = Date.now() + deadlineMs; ; await setTimeout(10_000)) {
    try {
      return await synod("backup", "verify", ...backupFlags);
    } catch (failure) {
      if (Date.now() > until) throw failure;
    }
  }
}

export async function backups(): Promise<readonly string[]> {
  mkdirSync(folder);
  try {
    return await measure();
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
