/**
 * Tests `synod snapshot` and `synod init --snapshot`.
 */
import { connect } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node/internal/client";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeBackup } from "../src/connection/write-backup.ts";
import { beginCluster } from "./one-node-cluster.ts";
import { newFolder } from "./program.ts";
import { runHere } from "./run-here.ts";

test("a new cluster starts from the backup of another one", async () => {
  const folder = newFolder();
  const backup = join(folder, "backup");
  const old = await beginCluster(join(folder, "old"));
  expect(await runHere(["put", "city", "Vienna", ...old])).toMatchObject({ code: 0 });
  // Readers that leave must not use up the backups that a node serves at a time.
  await using remote = await connect(await loadClientConfigPromise({ file: old[1] ?? "" }));
  for (let readers = 0; readers < 4; readers++) {
    await using parts = remote.snapshot();
    await parts.next();
  }
  const saved = await runHere(["snapshot", backup, ...old]);
  expect(saved).toMatchObject({ code: 0, stdout: expect.stringMatching(/^wrote .*backup: \d+ bytes\n$/) });
  expect(JSON.parse(readFileSync(backup, "utf8").split("\n")[0] ?? "")).toMatchObject({ machine: "kv/1" });

  const young = await beginCluster(join(folder, "young"), "--snapshot", backup);
  expect(await runHere(["get", "city", ...young])).toMatchObject({ code: 0, stdout: "Vienna\n" });
});

async function* twoParts(failure?: Error): AsyncGenerator<Uint8Array> {
  yield Buffer.from("one ");
  if (failure !== undefined) throw failure;
  yield Buffer.from("two");
}

test("a backup replaces an older file only when it is complete", async () => {
  const folder = newFolder();
  const path = join(folder, "backup");
  writeFileSync(path, "old");
  await expect(writeBackup(path, twoParts(new Error("node 1 has left")))).rejects.toThrow("node 1 has left");
  expect([readdirSync(folder), readFileSync(path, "utf8")]).toEqual([["backup"], "old"]);
  expect(await writeBackup(path, twoParts())).toEqual({ path, sizeBytes: 7 });
  expect([readdirSync(folder), readFileSync(path, "utf8")]).toEqual([["backup"], "one two"]);
});

test("a backup that fails does not damage another one that is written to the same file", async () => {
  const path = join(newFolder(), "backup");
  async function* overlapped(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("first ");
    await expect(writeBackup(path, twoParts(new Error("node 1 has left")))).rejects.toThrow("node 1 has left");
    yield Buffer.from("backup");
  }
  await writeBackup(path, overlapped());
  expect(readFileSync(path, "utf8")).toBe("first backup");
});

test("if the file cannot be written, the cluster is not asked for a backup", async () => {
  const folder = newFolder();
  await expect(writeBackup(folder, twoParts())).rejects.toThrow(`${folder} is a folder: name a file in it`);
  const pipe = join(folder, "pipe");
  await using server = createServer().listen(pipe);
  await once(server, "listening");
  await expect(writeBackup(pipe, twoParts())).rejects.toThrow(`${pipe} is a device or a pipe`);
  await expect(writeBackup(join(folder, "no", "file"), twoParts())).rejects.toThrow("file cannot be written: ENOENT");
});

test("a backup does not replace a link to the output of its process, such as /dev/stdout", async () => {
  const folder = newFolder();
  const link = join(folder, "stdout");
  const output = join(folder, "output");
  const descriptor = openSync(output, "w");
  onTestFinished(() => closeSync(descriptor));
  symlinkSync(output, link);
  const source = JSON.stringify(new URL("../src/connection/write-backup.ts", import.meta.url));
  const script = `await (await import(${source})).writeBackup(${JSON.stringify(link)}, [])`;
  const { stderr } = spawnSync(process.execPath, ["-e", script], { stdio: ["ignore", descriptor, "pipe"] });
  expect(String(stderr)).toContain(`${link} leads to the output of this command`);
  expect(readlinkSync(link)).toBe(output);
});

test("a backup removes the unfinished files of its name that nobody writes any more", async () => {
  const folder = newFolder();
  const id = "6f1c1d4e-0b1a-4c8e-9a53-0a4f1e0f7b1";
  const abandoned = `backup.${id}1.new`;
  const inUse = `backup.${id}2.new`;
  const others = [`backup.new`, `other.${id}1.new`];
  for (const name of [abandoned, inUse, ...others]) writeFileSync(join(folder, name), "part");
  for (const name of [abandoned, ...others]) utimesSync(join(folder, name), 0, 0);
  await writeBackup(join(folder, "backup"), [Uint8Array.of(1)]);
  expect(readdirSync(folder).sort()).toEqual(["backup", inUse, ...others]);
});
