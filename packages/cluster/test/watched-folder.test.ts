import { globSync, renameSync, statSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";

async function runOnce(data: string): Promise<void> {
  await using cluster = await Cluster.start({ data, nodes: 1, placement: "cluster" });
  await cluster.client().put("greeting", "hello");
}

test("a second start changes no file for which nodemon restarts a program", async () => {
  const data = newFolder();
  const watched = () => globSync(join(data, "**/*.{js,mjs,cjs,json}")).map((path) => [path, statSync(path).mtimeMs]);
  await runOnce(data);
  const before = watched();
  await runOnce(data);
  expect(watched()).toEqual(before);
});

test("an earlier release's copy of a node is refused when it is put over the node's folder", async () => {
  const data = newFolder();
  const copy = newFolder();
  await runOnce(data);
  await cp(join(data, "node-1"), copy, { recursive: true });
  renameSync(join(copy, "starts"), join(copy, "starts.json"));
  await runOnce(data);
  await cp(copy, join(data, "node-1"), { recursive: true });
  await expect(runOnce(data)).rejects.toThrow("this is an old copy");
});
