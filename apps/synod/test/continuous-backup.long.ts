import { internalsOf } from "@synod/client/internal";
import { loadNodeConfigPromise, Node } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { randomUUID } from "node:crypto";
import { globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { backedUpNode } from "./backed-up-node.ts";
import { account } from "./paying-machine.ts";
import { patiently } from "./peers.ts";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

const timeout = 300_000;
const machines = join(import.meta.dirname, "paying-machine.ts");

/** Runs a check while one bit of a file is changed. */
async function whileDamaged(path: string, check: () => Promise<void>): Promise<void> {
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.with(-30, (bytes.at(-30) ?? 0) ^ 1));
  await check();
  writeFileSync(path, bytes);
}

test(
  "an encrypted backup with a user's machine is restored to each point, and names bad files",
  { timeout },
  async () => {
    const folder = newFolder();
    const target = join(folder, "backup");
    const keyFile = join(folder, "key");
    const output = join(folder, "restored");
    writeFileSync(keyFile, Buffer.from("\ufeff\r\na secret for the backups of tests\r\n", "utf16le"));
    const world = await backedUpNode({ backup: target, "backup-key-file": keyFile, machines });
    const { client, restored } = world;
    const backup = (...words: string[]) => runHere(["backup", ...words, ...world.words]);
    const filesOf = (pattern: string): string[] => globSync(join(target, "*", pattern)).sort();
    await client.put("city", "Vienna");
    const before = await world.backedUp();
    const beforeMs = Date.now();
    await vi.waitUntil(() => Date.now() > beforeMs);
    // These share a slot.
    await Promise.all([client.put("a", "1"), client.put("b", "2"), client.delete("city")]);
    await world.backedUp();
    await world.cluster.clientOf(account).pay(100);
    await client.put("last", "x".repeat(500_000));
    const end = await world.backedUp();

    const keys = ["city", "a", "b"];
    expect(await restored({ atMs: beforeMs }, ...keys)).toEqual(["Vienna", undefined, undefined]);
    expect(await restored({ revision: before + 1 }, ...keys)).toEqual(["Vienna", "1", undefined]);
    expect(await restored({ revision: before + 2 }, ...keys)).toEqual(["Vienna", "1", "2"]);
    expect(await restored({}, ...keys)).toEqual([undefined, "1", "2"]);
    await expect(restored({ revision: end + 1 })).rejects.toThrow(`the backup ends before revision ${end + 1}`);
    // The clock of the machine that restores is behind all later writes.
    const clock = vi.spyOn(Date, "now").mockReturnValue(beforeMs);
    const early = await restored({ atMs: beforeMs }, ...keys).finally(() => clock.mockRestore());
    expect(early).toEqual(["Vienna", undefined, undefined]);
    await expect(restored({ atMs: 1 })).rejects.toThrow("the backup begins later");
    expect((await backup("list")).stdout).toMatch(new RegExp(`^cluster .*\n  from .* to .* \\(revision ${end}\\)\n$`));
    expect(filesOf("*/*/*.{log,part}").filter((path) => readFileSync(path).includes("Vienna"))).toEqual([]);

    await vi.waitFor(async () => expect((await backup("verify")).stdout).toContain("as recorded by node 1"), patiently);
    await world.node.close();
    expect((await backup("restore", "--output", output)).stdout).toMatch(/^(?![^]*warning)[^]*wrote/);
    const without = async (...words: string[]) =>
      (await runHere(["backup", "verify", "--backup", target, ...words])).stderr;
    expect(await without()).toContain("is encrypted; name its secret with --backup-key-file");
    expect(await runHere(["backup", "verify", "--backup", target, "--backup-key-file", keyFile])).toMatchObject({
      code: 0,
    });

    expect((await backup("restore", "--output", keyFile)).stderr).toContain(`${keyFile} exists, and is not a backup`);
    for (const data of [world.dir, join(world.dir, "node1")])
      expect((await backup("restore", "--data", data)).stderr).toContain(`${data} does not belong to a peer`);
    const peer = newFolder();
    // A killed restore has left the first two.
    for (const end of [randomUUID(), `${randomUUID()}.${randomUUID()}.new`, "of-a-user"])
      writeFileSync(join(peer, `restored-state-${end}`), "");
    const irremovable = `restored-state-${randomUUID()}`;
    mkdirSync(join(peer, irremovable));
    expect(await backup("restore", "--data", peer)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`${irremovable} is no longer needed`),
    });
    expect(globSync("restored-state*", { cwd: peer }).toSorted()).toEqual([irremovable, "restored-state-of-a-user"]);

    const unread = newFolder();
    const withoutReader = new Program("backup", "restore", "--data", unread, ...world.words);
    withoutReader.closeOutput();
    expect(await withoutReader.end()).toMatchObject({ code: 141 });
    expect(globSync("restored-state*", { cwd: unread })).toEqual([]);

    const lost = filesOf(`log/*/*-r${before + 3}-*.log`)[0] ?? expect.unreachable();
    const expectOffer = async (what: string): Promise<void> => {
      const { code, stderr } = await backup("restore", "--output", output);
      expect(code).toBe(1);
      expect(stderr).toContain(`${lost} ${what}`);
      expect((await backup("verify")).stderr).toContain(`${lost} ${what}`);
      const time = /--time (\S+)/.exec(stderr)?.[1] ?? "";
      expect(await restored({ atMs: Date.parse(time) }, ...keys)).toEqual(["Vienna", undefined, undefined]);
      expect((await backup("restore", "--output", output, "--time", time)).stdout).toContain(
        `(revision ${before}), from`,
      );
    };
    await whileDamaged(lost, () => expectOffer("is damaged"));
    const part = filesOf("snapshots/*/*.part")[0] ?? expect.unreachable();
    await whileDamaged(part, () => expect(restored({})).rejects.toThrow(`${part} is damaged`));
    rmSync(lost);
    await expectOffer("is missing");
  },
);

test("a target that fails is reported, and the backup continues afterwards", { timeout }, async () => {
  const target = join(newFolder(), "backup");
  const world = await backedUpNode({ backup: target, "backup-buffer-bytes": String(2 ** 20) });
  const { client, node, restored } = world;
  await client.put("state", "before");
  await world.backedUp();

  const whileBlocked = async (write: () => Promise<void>): Promise<void> => {
    renameSync(target, `${target}.away`);
    writeFileSync(target, "");
    await write();
    const failing = { failure: expect.stringContaining(target), behindSeconds: expect.toSatisfy((each) => each > 1.5) };
    await vi.waitFor(async () => expect((await node.status()).backup).toMatchObject(failing), patiently);
    rmSync(target);
    renameSync(`${target}.away`, target);
    await world.backedUp();
  };
  await whileBlocked(() => client.put("state", "buffered"));
  expect(await world.spans()).toHaveLength(1);
  const buffered = await world.backedUp();
  await whileBlocked(async () => {
    for (let count = 0; count < 8; count++) await client.put("large", String(count).repeat(400_000));
    await client.put("state", "after the gap");
  });
  expect(await world.spans()).toHaveLength(2);
  await vi.waitFor(async () => expect((await node.status()).backup?.failure).toBeUndefined(), patiently);
  expect(await (await fetch(`http://127.0.0.1:${node.observedAt?.port}/metrics`)).text()).toMatch(
    /^synod_backup_writing 1\n[^]*^synod_backup_behind_seconds \d/m,
  );
  expect(await restored({}, "state")).toEqual(["after the gap"]);
  expect(await restored({ revision: buffered }, "state")).toEqual(["buffered"]);
  await expect(restored({ revision: buffered + 1 })).rejects.toThrow("the backup has a gap");

  // A node that stops writes its last file, and continues after it.
  await client.put("state", "stopping");
  await node.close();
  expect(await restored({}, "state")).toEqual(["stopping"]);
  await world.start();
  await client.put("state", "restarted");
  await world.backedUp();
  expect(await world.spans()).toHaveLength(2);
  expect(await restored({}, "state")).toEqual(["restarted"]);

  // The operator names the wrong backup.
  const other = await backedUpNode({ backup: join(newFolder(), "backup") });
  const config = join(other.dir, "client", "synod.yaml");
  const prefix = ["restore-prefix", "state", "--revision", String(buffered), "--from", target, "--config", config];
  for (const source of [[], ["--source", ""]])
    expect((await runHere([...prefix, "--yes", ...source])).stderr).toContain("has the backup of another cluster");
  expect(await runHere([...prefix, "--yes", "--source", world.cluster.name])).toMatchObject({ code: 0 });
  expect(await other.client.get("state")).toBe("buffered");
  mkdirSync(join(target, `${world.cluster.name}.17`));
  const whole = ["backup", "restore", "--backup", target, "--source", world.cluster.name, "--dir", other.dir];
  const { stdout } = await runHere([...whole, "--dry-run"]);
  expect(stdout).toContain(`its writes since then are in --source ${world.cluster.name}.17`);
  expect(stdout).toContain(`the nodes belong to ${other.cluster.name}`);
  // A restore removes the states of earlier ones before it writes its own. In the folder of a running node it does neither.
  const earlier = join(other.dir, "node1", "data", `restored-state-${randomUUID()}`);
  writeFileSync(earlier, "earlier");
  expect(await runHere(whole)).toMatchObject({ code: 1, stderr: expect.stringContaining("in use") });
  expect(readFileSync(earlier, "utf8")).toBe("earlier");
});

test("a revision inside a batch of an import is refused, with the nearest ones", { timeout }, async () => {
  const world = await backedUpNode({ backup: join(newFolder(), "backup") });
  await world.backedUp();
  const changes = [2, 3, 4].map((modRevision) => {
    const key = Buffer.from("key");
    const value = Buffer.from(`${modRevision}`);
    const record = { key, value, createRevision: 2, modRevision, version: modRevision - 1, lease: 0n };
    return { kind: "put", record, previous: undefined } as const;
  });
  await internalsOf(world.client)?.importChanges({ source: "etcd", changes, through: 4 });
  expect(await world.backedUp()).toBe(4);
  await expect(world.restored({ revision: 3 })).rejects.toThrow("as an import does: choose 1 or 4");
  expect(await world.restored({ revision: 4 }, "key")).toEqual(["4"]);
});

test("a restore leaves a replaced node out if it can, and a busy worker continues after it", { timeout }, async () => {
  const backup = join(newFolder(), "backup");
  const { dir, node, start, cluster, client, words, backedUp } = await backedUpNode({ backup });
  await runHere(["certificate", "node", "2", "--host", `127.0.0.1:${(await freePorts(1))[0]}`, "--dir", dir]);
  const sources = { file: join(dir, "node2", "node.yaml"), flags: { observe: "127.0.0.1:0", backup } };
  const second = await Node.start(await loadNodeConfigPromise(sources), { onNotice: () => undefined });
  onTestFinished(() => second.close());
  const replace = ["members", "replace", "1", "2", "--config", join(dir, "client", "synod.yaml")];
  await expect.poll(() => runHere(replace)).toMatchObject({ code: 0 });
  const queue = cluster.queue<string>("mails");
  const jobs = new Map<string, { readonly end: (result?: unknown) => void; readonly signal: AbortSignal }>();
  const working = { concurrency: 2, visibilityTimeoutMs: timeout, onError: () => undefined };
  queue.work(({ data, signal }) => new Promise((end) => jobs.set(data, { end, signal })), working);
  const untilActive = (active: number) => expect.poll(() => queue.counts(), patiently).toMatchObject({ active });
  await Promise.all([queue.add("ended"), queue.add("long")]);
  await vi.waitUntil(() => jobs.size === 2, patiently);
  await client.put("city", "Vienna");
  const revision = await backedUp();
  await client.put("city", "Graz");
  jobs.get("ended")?.end();
  await untilActive(1);
  await Promise.all([node.close(), second.close()]);
  const members = async () =>
    (await runHere(["backup", "restore", "--dry-run", "--dir", dir, ...words])).stdout.match(/node \d(?= at)/g);
  expect(await members()).toEqual(["node 2"]);
  rmSync(join(dir, "node2"), { recursive: true });
  expect(await members()).toEqual(["node 1"]);

  const restore = ["backup", "restore", "--dir", dir, "--revision", String(revision), ...words];
  expect(await runHere(restore)).toMatchObject({ code: 0 });
  await start();
  // The restored lease of the worker covers the job that it has ended.
  await untilActive(2);
  // The first write of a session from before the restore may fail.
  await vi.waitFor(() => queue.add("next", { id: "next" }), patiently);
  await vi.waitUntil(() => jobs.has("next"), patiently);
  expect(jobs.get("long")?.signal.aborted).toBe(false);
  for (const { end } of jobs.values()) end();
  await untilActive(1);
});
