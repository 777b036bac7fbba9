import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test, vi } from "vitest";
import { account } from "./account.ts";
import { all, Drill, patiently } from "./drill.ts";
import { Load } from "./load.ts";

const timeout = 600_000;
const deadlineMs = patiently.timeout;
const machines = fileURLToPath(new URL("account.ts", import.meta.url));

/** Waits for a process that writes the backup and has been up to date since a time. */
function writerAmong(drill: Drill, indexes: readonly number[], sinceMs: number): Promise<number> {
  return vi.waitFor(async () => {
    for (const index of indexes) {
      const askedMs = Date.now();
      const seconds = /^synod_backup_behind_seconds (.*)$/m.exec(await drill.page(index, "/metrics"))?.[1];
      if (askedMs - 1000 * Number(seconds) > sinceMs && drill.logs.join().includes("has backed up")) return index;
    }
    throw new Error("no node has brought the backup up to date");
  }, patiently);
}

/** The replica of the process itself answers a serializable read. */
async function replicaHas(drill: Drill, index: number, key: string): Promise<boolean> {
  const body = JSON.stringify({ key: btoa(key), serializable: true });
  const answer = await fetch(`http://${drill.etcdAddressOf(index)}/v3/kv/range`, { method: "POST", body });
  return "kvs" in ((await answer.json()) as object);
}

/** Kills the leader, lets the load go on for more than 5 s, and then loses everything. Returns the time of the loss. */
async function loseAll(drill: Drill, load: Load): Promise<number> {
  const leader = await writerAmong(drill, all, Date.now());
  await drill.stop([leader]);
  await load.advance();
  const changedMs = Date.now();
  await vi.waitUntil(() => Date.now() > changedMs + 6000, patiently);
  await load.advance(1);
  const lostMs = Date.now();
  await drill.lose(all);
  return lostMs;
}

test(
  "nodes from synod init are restored after a change of the leader and the loss of all disks",
  { timeout },
  async () => {
    const drill = await Drill.of("init");
    drill.flags = ["--backup", "backup", "--machines", machines];
    await drill.startAll();
    const load = await Load.on(drill);
    await load.cluster.clientOf(account).pay(5, { deadlineMs });
    const lostMs = await loseAll(drill, load);
    const files = globSync(drill.path("backup/*/*/**/*.{log,part,snapshot}"));
    const contents = files.map((path) => readFileSync(path, "base64"));

    const paused = load.pause();
    await drill.run(`synod backup restore --backup backup --dir D --dry-run`);
    expect(globSync(drill.path("D/*/data"))).toEqual([]);
    await paused;
    const said = await drill.follow("Restore nodes from synod init", {
      "/mnt/backup": "backup",
    });
    expect(said).toContain("lost: all later writes");
    await load.expectIn(load.cluster, lostMs - 5000);
    // The first write of a session from before the restore may fail.
    await using cluster = await drill.connect();
    expect(await cluster.clientOf(account).pay(2, { deadlineMs })).toBe(7);

    // The restored cluster has a backup of its own.
    await load.advance();
    await vi.waitFor(() => expect(globSync(drill.path("backup/*.*/snapshots/*.snapshot"))).not.toEqual([]), patiently);
    expect(files.map((path) => readFileSync(path, "base64"))).toEqual(contents);
  },
);

test(
  "the last peer completes the backup without a leader, and peers are restored from one machine",
  { timeout },
  async () => {
    const drill = await Drill.of("peers");
    drill.flags = ["--backup", "backup"];
    await drill.startAll();
    const load = await Load.on(drill);
    const leader = await writerAmong(drill, all, Date.now());
    await load.advance(5);
    await load.pause();
    const survivor = (leader + 1) % 3;
    for (const [client, { length }] of Object.entries(load.acknowledged))
      await vi.waitUntil(() => replicaHas(drill, survivor, `load/${client}/${length - 1}`), patiently);
    await drill.lose(all.filter((index) => index !== survivor));
    await writerAmong(drill, [survivor], Date.now());
    await drill.lose([survivor]);

    const said = await drill.follow("Restore peers", { "/mnt/backup": "backup", "/var/lib/synod": drill.dataOf(1) });
    expect(said).toContain("warning: without --peers");
    // The restored peer calls these addresses, and stops old nodes there.
    const { former } = JSON.parse(readFileSync(`${drill.dataOf(1)}/node-1/generation.json`, "utf8"));
    expect(former).toEqual(all.map((index) => drill.addressOf(index)));
    await load.expectIn(load.cluster);
    await load.advance();
  },
);
