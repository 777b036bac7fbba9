/**
 * Tests data folders that cannot be used. The message is one line with the problem, the place and the remedy.
 */
import {
  cpSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
  closeSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { linesOf, newFolder, Program, upIn } from "./program.ts";
import { runHere } from "./run-here.ts";

/** The folder of a cluster with three nodes. */
async function usedFolder(): Promise<string> {
  const data = newFolder();
  const { code } = await runHere(upIn(data), "put k v\nput k w\nput k x\n");
  expect(code).toBe(0);
  return data;
}

async function expectRefusal(words: readonly string[], line: string | RegExp): Promise<void> {
  const { stdout, stderr, code } = await runHere(["up", "--placement", "node", ...words], "get k\n");
  expect({ stdout, code }).toEqual({ stdout: "", code: 1 });
  if (typeof line === "string") expect(stderr).toBe(`${line}\n`);
  else expect(stderr).toMatch(line);
  expect(stderr.trimEnd().split("\n")).toHaveLength(1);
}

test("a folder with another number of nodes, another format or damage is refused", async () => {
  const data = await usedFolder();
  const marker = join(data, "cluster.json");
  await expectRefusal(
    ["--data", data, "--nodes", "5"],
    `(error) ${marker}: the folder holds a cluster of 3 nodes, got nodes 5; use --nodes 3 or another folder`,
  );

  const written = readFileSync(marker, "utf8");
  writeFileSync(marker, written.replace('"format":6', '"format":2'));
  await expectRefusal(
    ["--data", data],
    `(error) ${marker}: format 2; this version reads formats 3, 4, 5, 6; use the version of synod that wrote it, or another folder with --data`,
  );
  writeFileSync(marker, written.slice(0, 9));
  await expectRefusal(
    ["--data", data],
    /^\(error\) .*cluster\.json: expected \{format, protocol, cluster, nodes, quorums, machine\}.*; restore the folder from a copy, or use another with --data\n$/,
  );
  writeFileSync(marker, written);

  const logs = join(data, "node-2", "acceptor", "log");
  const segment = join(logs, readdirSync(logs)[0] ?? "");
  const damaged = newFolder();
  cpSync(data, damaged, { recursive: true });
  damage(segment.replace(data, damaged), 104);
  rmSync(join(damaged, "node-3"), { recursive: true });
  await expectRefusal(
    ["--data", damaged],
    /^\(error\) .*: too few nodes are left to decide anything; node 2: .*node-2\/acceptor\/log\/.*\.log at byte 96: a record is damaged .*; node 3: .*node-3\/proposer\/log: the log is missing.*; restore the folder from a copy, or use another with --data\n$/,
  );
  // A refused start has changed nothing.
  expect(readFileSync(marker, "utf8")).toBe(written);
  expect(await runHere(upIn(data), "get k\n")).toMatchObject({ stdout: "x\n", code: 0 });
});

test("a node whose disk was lost is replaced at the prompt", async () => {
  const data = await usedFolder();
  rmSync(join(data, "node-2"), { recursive: true });
  const { stdout, stderr, code } = await runHere(
    [...upIn(data), "--no-strict"],
    "get k\nrestart 2\nstatus\nreplace 2 4\n",
  );
  expect(code).toBe(1);
  expect(stderr).toMatch(/^node 2 starts without its proposer and acceptor: .*the log is missing.*: replace 2 4$/m);
  const lines = linesOf(stdout);
  expect(lines[0]).toBe("x");
  expect(lines[1]).toMatch(/^\(error\) node 2 proposer: .*the log is missing: put it back/);
  expect(lines.filter((row) => /^2 .* down: .*node-2.*the log is missing/.test(row))).toHaveLength(2);
  expect(lines.at(-1)).toBe("OK");
  const again = await runHere(upIn(data), "get k\n");
  expect(again).toMatchObject({ stdout: "x\n", code: 0 });
  expect(again.stderr).not.toContain("node 2");
});

test("a folder that another process uses is refused", async () => {
  const data = newFolder();
  const program = new Program(...upIn(data));
  expect(await program.ask("put k v")).toBe("OK");
  await expectRefusal(
    ["--data", data],
    `(error) ${data}: in use by process ${program.pid}; stop that one first, or use another folder with --data`,
  );
  expect(await program.ask("get k")).toBe("v");
});

test("a file in place of the folder is refused", async () => {
  const folder = newFolder();
  const file = join(folder, "file");
  writeFileSync(file, "");
  const refusal =
    /^\(error\) .*\/file: cannot create it: .*; name a folder that can be read and written with --data\n$/;
  await expectRefusal(["--data", file], refusal);

  const data = join(folder, "data");
  mkdirSync(data);
  writeFileSync(join(data, "node-1"), "");
  await expectRefusal(
    ["--data", data],
    /^\(error\) .*node-1.*it is not a folder; name a folder that can be read and written with --data\n$/,
  );
});

/** Inverts one byte of a file. */
function damage(path: string, at: number): void {
  const [byte = 0] = readFileSync(path).subarray(at);
  const descriptor = openSync(path, "r+");
  writeSync(descriptor, Uint8Array.of(byte ^ 0xff), 0, 1, at);
  closeSync(descriptor);
}
