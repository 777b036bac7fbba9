/** A backup holds one history of one cluster, and says where that ends. */
import type { Node } from "@synod/node";
import { openArchives } from "@synod/node/internal";
import { freePorts } from "@synod/transports/network";
import { cpSync, existsSync, globSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { backedUpNode } from "./backed-up-node.ts";
import { patiently, Peers } from "./peers.ts";
import { newFolder } from "./program.ts";
import { runHere } from "./run-here.ts";

const timeout = 300_000;
const logsIn = (target: string): string[] => globSync(join(target, "*/log/*/*.log")).sort();
/** A node whose cluster has recorded its backup, which it does within a second after the first file. */
async function begun(target: string) {
  const world = await backedUpNode({ backup: target });
  for (const value of ["1", "2", "3"]) await world.client.put("begun", value).then(world.backedUp);
  return world;
}

const statusOf = async (node: Node) => (await node.status()).backup;
const failureOf = (node: Node) => expect.poll(async () => (await statusOf(node))?.failure, patiently);

test(
  "a folder that is not mounted gets no backup, and the mounted one gets the writes of that time",
  { timeout },
  async () => {
    const target = join(newFolder(), "backup");
    const world = await begun(target);
    await world.node.close();
    renameSync(target, `${target}.away`);
    const node = await world.start();
    await world.client.put("state", "meanwhile");
    await failureOf(node).toContain("lacks the backup of this cluster: mount the same folder");
    expect(existsSync(target)).toBe(false);
    renameSync(`${target}.away`, target);
    await world.backedUp();
    expect(await world.restored({}, "state")).toEqual(["meanwhile"]);

    renameSync(target, `${target}.away`);
    await world.client.put("state", "unmounted while it runs");
    await failureOf(node).toContain("lacks the backup of this cluster");
    expect(logsIn(target)).toEqual([]);
    await node.close();
    expect(world.notices.at(-1)).toContain("stops, and the backup may lack its last writes");
    const other = join(target, "new");
    await world.runOnce({ backup: other });
    expect(await world.restoredFrom(other, "state")).toEqual(["unmounted while it runs"]);
  },
);

test("a node does not serve from an empty folder or an old copy beside its backup", { timeout }, async () => {
  const world = await backedUpNode({ backup: join(newFolder(), "backup") });
  await world.client.put("state", "old");
  await world.node.close();
  const copy = join(newFolder(), "data");
  cpSync(world.node.config.data, copy, { recursive: true });
  const again = await world.start();
  await world.client.put("state", "new");
  await again.close();
  await world.empty();
  const before = await world.spans();
  for (const flags of [{}, { data: copy }]) {
    await using node = await world.start(flags);
    await using cluster = await world.reach();
    await expect(cluster.client().get("state", { deadlineMs: 1500 })).rejects.toMatchObject({ name: "Timeout" });
    const ready = await fetch(`http://127.0.0.1:${node.observedAt?.port}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("synod backup restore")]);
  }
  expect(await world.spans()).toEqual(before);
  expect(await runHere(["backup", "restore", "--dir", world.dir, ...world.words])).toMatchObject({ code: 0 });
  await world.start();
  await using cluster = await world.reach();
  expect(await cluster.client().get("state")).toBe("new");
  expect(await cluster.client().revision()).toBeLessThan(1e14);
});

test("a clone that writes to the same target is never mixed with the original", { timeout }, async () => {
  const target = join(newFolder(), "backup");
  const world = await begun(target);
  await world.client.put("common", "1");
  await world.node.close();
  const data = join(newFolder(), "data");
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  cpSync(world.node.config.data, data, { recursive: true });
  const nodes = await Promise.all([world.start(), world.start({ data, listen: address, advertise: address })]);
  await using clone = await world.reach([address]);
  // Both serve, because no client of the other has written yet.
  await Promise.all([world.client.get("common"), clone.client().get("common")]);
  await Promise.all([world.client.put("original", "1"), clone.client().put("clone", "1")]);
  await expect.poll(async () => (await openArchives(world.backup)).length, patiently).toBe(2);
  await Promise.all([world.client.put("original", "2"), clone.client().put("clone", "2")]);
  await Promise.all(nodes.map((node) => node.close()));

  expect(world.notices).toContainEqual(expect.stringContaining("such as a clone of a server"));
  await expect(world.restored({})).rejects.toThrow("choose one with --source");
  const states = [];
  for (const { name } of await openArchives(world.backup))
    states.push((await world.restoredFrom({ target, source: name }, "common", "original", "clone")).join());
  expect(states.toSorted()).toEqual(["1,,2", "1,2,"]);
  await world.start();
  expect(await world.client.get("original")).toBe("2");
});

test(
  "a restore as of a time has the writes of an outage of the target, also after a restart",
  { timeout },
  async () => {
    const target = join(newFolder(), "backup");
    const world = await begun(target);
    renameSync(target, `${target}.away`);
    await world.client.put("state", "early");
    const writtenMs = Date.now();
    await vi.waitUntil(() => Date.now() > writtenMs + 1500, patiently);
    const atMs = Date.now();
    await world.client.put("state", "late");
    await world.node.close();
    rmSync(target, { recursive: true, force: true });
    renameSync(`${target}.away`, target);
    await world.runOnce();
    expect([await world.restored({ atMs }, "state"), await world.restored({}, "state")]).toEqual([["early"], ["late"]]);
  },
);

test("a stop completes the backup under load, and its newest files cannot vanish unnoticed", { timeout }, async () => {
  const target = join(newFolder(), "backup");
  const world = await backedUpNode({ backup: target });
  const stopped = new AbortController();
  let acknowledged = 0;
  const write = async (): Promise<void> => {
    for (; ; acknowledged++) await world.client.put("count", String(acknowledged + 1), { signal: stopped.signal });
  };
  const writing = Promise.allSettled([write()]);
  await vi.waitUntil(() => acknowledged > 0, { ...patiently, interval: 1 });
  await world.node.close();
  stopped.abort();
  await writing;
  expect(Number((await world.restored({}, "count"))[0])).toBeGreaterThanOrEqual(acknowledged);

  const node = await world.start();
  await (await world.reach()).client().put("count", "last");
  await node.close();
  const [head = "", newest = ""] = [...globSync(join(target, "*/heads/*/*.head")), ...logsIn(target).slice(-1)];
  for (const [lost, why] of [
    [newest, /\.log is missing/],
    [head, /head is missing/],
  ] as const) {
    rmSync(lost);
    for (const words of [["verify"], ["restore", "--dir", world.dir, "--dry-run"]])
      expect(await runHere(["backup", ...words, ...world.words])).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(why),
      });
  }
  await world.runOnce();
  expect(await world.restored({}, "count")).toEqual(["last"]);
});

test("once a backup is encrypted, no plain file is added or believed", { timeout }, async () => {
  const [target, plain, keyFile] = ["backup", "plain", "key"].map((name) => join(newFolder(), name)) as [
    string,
    string,
    string,
  ];
  writeFileSync(keyFile, "R0y5vPq1m8Xk2Lw7Zc4Tn9Hb6Jd3Fs0AaUeGiOoQqWw=\n");
  const world = await backedUpNode({ backup: target });
  const restored = (...keys: string[]) => world.restoredFrom({ target, keyFile }, ...keys);
  await world.client.put("plain", "1");
  await world.node.close();
  const keyed = await world.start({ "backup-key-file": keyFile });
  await world.client.put("encrypted", "1");
  await keyed.close();
  expect(await restored("plain", "encrypted")).toEqual(["1", "1"]);

  const before = logsIn(target);
  const keyless = await world.start();
  await world.client.put("forged", "1");
  await failureOf(keyless).toContain("is encrypted; name its secret with --backup-key-file");
  await keyless.close();
  expect(logsIn(target)).toEqual(before);

  // A backup in another target has the later slots in plain files.
  await world.runOnce({ backup: plain });
  cpSync(plain, target, { recursive: true, filter: (path) => !path.endsWith("heads") });
  await expect(restored()).rejects.toThrow(/is not encrypted, although earlier files are/);
  cpSync(plain, target, { recursive: true });
  await expect(restored()).rejects.toThrow(/is not encrypted, although earlier files are/);
});

test("peers that have all lost their folders wait for a restore, twice", { timeout }, async () => {
  const peers = await Peers.of(1);
  const target = join(peers.folder, "backup");
  const data = peers.dataOf(0);
  const start = () => peers.start(0, [0], ["--size", "1", "--backup", target]);
  for (const round of ["1", "2"]) {
    start();
    await using cluster = await peers.settled([0]).then(() => peers.connect([0]));
    expect(await cluster.client().get("round")).toBe(round === "1" ? undefined : "1");
    await cluster.client().put("round", round);
    await peers.stop(0, "SIGTERM");
    await peers.wipe(0);
    start();
    await expect
      .poll(() => peers.readiness(0), patiently)
      .toContain(`synod backup restore --backup ${target} --data ${data}`);
    await peers.stop(0);
    expect(await runHere(["backup", "restore", "--backup", target, "--data", data])).toMatchObject({ code: 0 });
  }
});

/** A peer wrote a key and a job without a key for its backup, then two more keys with one, and was killed. */
test.for(["peer-with-backup", "peer-with-head", "peer-with-last-head"])(
  "the released %s opens whole, and continues its backup",
  { timeout },
  async (name) => {
    const peers = await Peers.of(1);
    cpSync(join(import.meta.dirname, "../../../packages/cluster/test/released", name), peers.folder, {
      recursive: true,
    });
    const words = ["--backup", join(peers.folder, "backup"), "--backup-key-file", join(peers.folder, "key")];
    const expectWhole = async (next: string | undefined): Promise<void> => {
      peers.start(0, [0], ["--size", "1", "--name", "a", ...(next === undefined ? words : [])]);
      await using cluster = await peers.settled([0]).then(() => peers.connect([0]));
      const values = await Promise.all(["plain", "encrypted", "last", "next"].map((key) => cluster.client().get(key)));
      expect(values).toEqual(["Zürich", "1", "2", next]);
      expect(await cluster.queue("mails").counts()).toMatchObject({ waiting: 1 });
      await cluster.client().put("next", "3");
      await peers.stop(0, "SIGTERM");
    };
    expect(await runHere(["backup", "verify", ...words])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("(revision 4)"),
    });
    renameSync(join(peers.folder, "data"), peers.dataOf(0));
    await expectWhole(undefined);
    await peers.wipe(0);
    expect(await runHere(["backup", "restore", ...words, "--data", peers.dataOf(0)])).toMatchObject({ code: 0 });
    await expectWhole("3");
  },
);

test("a rehearsal with the same target is not taken for the successor of an idle cluster", { timeout }, async () => {
  const world = await begun(join(newFolder(), "backup"));
  const peers = await Peers.of(1);
  expect(await runHere(["backup", "restore", ...world.words, "--data", peers.dataOf(0)])).toMatchObject({ code: 0 });
  peers.start(0, [0], ["--size", "1", ...world.words]);
  await expect.poll(() => peers.logs[0], patiently).toContain("has backed up a snapshot");
  await world.node.close();
  await peers.stop(0, "SIGTERM");
  await expect(world.restored({})).rejects.toThrow("choose one with --source");
  await world.start();
  expect(await world.client.get("begun")).toBe("3");
});

test(
  "neither a survivor that is behind the backup nor a folder from before a restore serves",
  { timeout },
  async () => {
    const world = await backedUpNode({ backup: join(newFolder(), "backup") });
    const old = join(newFolder(), "old");
    const last = join(newFolder(), "last");
    await world.client.put("state", "old");
    await world.node.close();
    cpSync(world.node.config.data, old, { recursive: true });
    const again = await world.start();
    await world.client.put("state", "new");
    await again.close();
    cpSync(world.node.config.data, last, { recursive: true });
    const expectWaiting = async (flags = {}): Promise<void> => {
      await using node = await world.start(flags);
      await expect
        .poll(async () => (await statusOf(node))?.waiting, patiently)
        .toMatch(/of another generation.*synod backup restore/);
    };
    expect(await runHere(["recover", "--dir", world.dir, "--from", old])).toMatchObject({ code: 0 });
    await expectWaiting();
    const peers = await Peers.of(1);
    expect(await runHere(["recover", "--data", peers.dataOf(0), "--from", old])).toMatchObject({ code: 0 });
    peers.start(0, [0], ["--size", "1", ...world.words]);
    await expect.poll(() => peers.readiness(0), patiently).toContain("of another generation");
    await peers.stop(0);
    expect(await runHere(["backup", "restore", "--dir", world.dir, ...world.words])).toMatchObject({ code: 0 });
    await world.runOnce();
    expect(await world.restored({}, "state")).toEqual(["new"]);
    await expectWaiting({ data: last });
  },
);
