import { StorageError } from "@synod/storage";
import * as Effect from "effect/Effect";
import fs, { existsSync, readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Cluster, ConfigurationError } from "../src/index.ts";
import { openWhole } from "../src/parts.ts";
import { filesOf, newFolder } from "./folders.ts";
import { changed, patient } from "./load.ts";

const options = { nodes: 3, placement: "node" } as const;

/** The folder of a cluster with some data. */
async function folderOfCluster(use: (cluster: Cluster) => Promise<unknown> = async () => undefined): Promise<string> {
  const data = newFolder();
  await using cluster = await Cluster.start({ ...options, data });
  await cluster.client().put("key", "value", patient);
  await use(cluster);
  return data;
}

const takeApart = (data: string, folders: ReadonlyMap<number, string>): Promise<void> =>
  Effect.runPromise(Effect.scoped(Effect.flatMap(openWhole(data), (whole) => whole.takeApart(folders, "the cellar"))));

const refusal = (data: string): Promise<unknown> =>
  Cluster.start({ ...options, data }).then(
    (cluster) => cluster.close(),
    (reason: unknown) => reason,
  );

test("each node gets a folder of its own, and the old folder cannot start again", async () => {
  const data = await folderOfCluster();
  const marker: unknown = JSON.parse(readFileSync(join(data, "cluster.json"), "utf8"));
  const folders = new Map([1, 2, 3].map((node) => [node, join(newFolder(), "data")]));
  writeFileSync(join(data, "machine-version"), "version 1\n");
  const otherDisk = join(newFolder(), "node");
  fs.renameSync(join(data, "node-2"), otherDisk);
  fs.symlinkSync(otherDisk, join(data, "node-2"));
  await takeApart(data, folders);
  for (const [node, folder] of folders) {
    for (const name of ["machine-version", `node-${node}.start`])
      expect(readFileSync(join(folder, name))).toEqual(readFileSync(join(data, name)));
    expect(JSON.parse(readFileSync(join(folder, "cluster.json"), "utf8"))).toEqual({
      ...Object(marker),
      node,
    });
    const logs = (path: string): readonly Buffer[] => filesOf(path, node, "acceptor").map((file) => readFileSync(file));
    expect(logs(folder)).toEqual(logs(data));
    expect(fs.lstatSync(join(folder, `node-${node}`)).isDirectory()).toBe(true);
    expect([1, 2, 3].filter((other) => existsSync(join(folder, `node-${other}`)))).toEqual([node]);
  }
  const failure = await refusal(data);
  expect(failure).toBeInstanceOf(ConfigurationError);
  expect(String(failure)).toContain("this cluster was split into separate nodes in the cellar");
  await expect(takeApart(data, folders)).rejects.toThrow("in the cellar");
  // Earlier releases see a folder of an unknown version.
  expect(JSON.parse(readFileSync(join(data, "cluster.json"), "utf8"))).toMatchObject({ format: 0 });
  // A killed split leaves this file.
  writeFileSync(join(data, "cluster.json.whole"), "");
  expect(String(await refusal(data))).toContain("into the cellar was interrupted; unless");
});

test("the new folders name the present nodes, after others have joined and left", async () => {
  const data = await folderOfCluster(async (cluster) => {
    await changed(() => cluster.add(4, patient));
    await changed(() => cluster.remove(1, patient));
    // The node stops when it has learned of its removal.
    const marker = join(cluster.options.data ?? "", "cluster.json");
    await expect.poll(() => readFileSync(marker, "utf8")).toContain('"left":[1]');
  });
  const { firstNodes, nodes, protocol } = await Effect.runPromise(Effect.scoped(openWhole(data)));
  expect({ firstNodes, nodes, protocol }).toEqual({ firstNodes: 3, nodes: [2, 3, 4], protocol: "multi" });
});

test("a folder stays unchanged if it is in use, has no cluster, or cannot be copied", async () => {
  const data = await folderOfCluster(async (cluster) => {
    await expect(takeApart(cluster.options.data ?? "", new Map())).rejects.toThrow("in use");
  });
  await expect(takeApart(newFolder(), new Map())).rejects.toThrow("expected the folder of a cluster");
  const blocked = join(newFolder(), "file");
  writeFileSync(blocked, "");
  await expect(takeApart(data, new Map([[1, blocked]]))).rejects.toThrow(StorageError);
  await using cluster = await Cluster.start({ ...options, data });
  expect(await cluster.client().get("key", patient)).toBe("value");
});

test("the old folder is restored if the disk fails just after it was marked as split", async () => {
  const data = await folderOfCluster();
  const marker = join(data, "cluster.json");
  const before: unknown = JSON.parse(readFileSync(marker, "utf8"));
  using _sync = vi.spyOn(fs, "fsyncSync").mockImplementation((descriptor) => {
    if (fs.fstatSync(descriptor).isDirectory() && readFileSync(marker, "utf8").includes("the cellar"))
      throw new Error("EIO");
  });
  syncBuiltinESMExports();
  onTestFinished(syncBuiltinESMExports);
  await expect(takeApart(data, new Map([[1, join(newFolder(), "data")]]))).rejects.toThrow("EIO");
  expect(JSON.parse(readFileSync(marker, "utf8"))).toEqual(before);
});

test("the old folder is restored if the disk stays full after it was marked as split", async () => {
  const data = await folderOfCluster();
  const marker = join(data, "cluster.json");
  const before = readFileSync(marker, "utf8");
  const { openSync } = fs;
  using _open = vi.spyOn(fs, "openSync").mockImplementation((path, flags, mode) => {
    if (flags !== "r" && readFileSync(marker, "utf8").includes("the cellar")) throw new Error("ENOSPC");
    return openSync(path, flags, mode);
  });
  syncBuiltinESMExports();
  onTestFinished(syncBuiltinESMExports);
  await expect(takeApart(data, new Map([[1, join(newFolder(), "data")]]))).rejects.toThrow("ENOSPC");
  expect(readFileSync(marker, "utf8")).toBe(before);
  expect(existsSync(`${marker}.whole`)).toBe(false);
});
