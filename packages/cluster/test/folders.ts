/** Folders that are removed after the tests that use them. */
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, onTestFinished } from "vitest";
import type { Cluster } from "../src/index.ts";

const make = (): string => mkdtempSync(join(tmpdir(), "synod-cluster-"));

/** A folder for one test. */
export function newFolder(): string {
  const folder = make();
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A folder for all tests of the block or file that calls this. */
export function folderOfTests(): string {
  const folder = make();
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** The paths of a role's log files or snapshots, in the order of their names. */
export function filesOf(
  folder: string,
  node: number,
  role: string,
  kind: "log" | "snapshots" = "log",
): readonly string[] {
  const path = join(folder, `node-${node}`, role, kind);
  return readdirSync(path)
    .filter((name) => !name.endsWith(".new"))
    .sort()
    .map((name) => join(path, name));
}

/** A folder as a crash of the process would leave it. */
export async function crashed(cluster: Cluster, data: string): Promise<string> {
  const copy = newFolder();
  for (const node of [1, 2, 3]) await cluster.kill(node);
  await cluster.close();
  cpSync(data, copy, { recursive: true });
  return copy;
}
