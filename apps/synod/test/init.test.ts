/**
 * Tests `synod init` and `synod certificate`.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { linesOf, newFolder, run, upIn } from "./program.ts";
import { runHere } from "./run-here.ts";

test("synod init prepares nodes for separate machines, and synod certificate adds a client and renews certificates", async () => {
  const dir = join(newFolder(), "nodes");
  const made = await runHere([
    "init",
    "--dir",
    dir,
    "--host",
    "1=10.0.0.1",
    "--host",
    "2 = db2:5000",
    "--host",
    "3=10.0.0.3",
  ]);
  expect(made).toMatchObject({ code: 0, stderr: "" });
  expect(linesOf(made.stdout)).toContain(`  ${dir}/node2      node 2, at db2:5000`);
  expect(linesOf(made.stdout)).toContain(`  npx synod node --config ${dir}/node3/node.yaml`);
  expect(readFileSync(join(dir, "node2", "node.yaml"), "utf8")).toContain("\nadvertise: db2:5000\n");

  const again = await runHere(["init", "--dir", dir]);
  expect(again).toMatchObject({ code: 1, stdout: "" });
  expect(again.stderr).toBe(
    `(error) ${dir}/authority: cannot be written: it exists, and is not overwritten; if a killed command has left it unfinished, remove it first\n`,
  );

  const client = await runHere(["certificate", "client", "billing", "--may", "write", "--dir", dir]);
  expect(client.stdout).toBe(
    `wrote ${dir}/client-billing: the configuration and the certificate of billing, which may write\n`,
  );
  const node = await runHere(["certificate", "node", "4", "--host", "10.0.0.4", "--dir", dir]);
  expect(linesOf(node.stdout)[0]).toBe(`wrote ${dir}/node4: node 4, at 10.0.0.4:4400, which can now join`);
  const renewed = await runHere(["certificate", "renew", "--dir", dir]);
  expect(linesOf(renewed.stdout)).toHaveLength(7);
});

test("synod init --from splits the cluster of synod up into separate nodes", async () => {
  const data = newFolder();
  const dir = join(newFolder(), "nodes");
  await runHere(upIn(data), "put greeting hello\n");
  const made = await runHere(["init", "--from", data, "--dir", dir, "--json"]);
  expect(JSON.parse(made.stdout)).toMatchObject({ nodes: [{ node: 1 }, { node: 2 }, { node: 3 }] });
  expect(existsSync(join(dir, "node3", "data", "node-3", "acceptor", "log"))).toBe(true);
  const old = await runHere(upIn(data), "get greeting\n");
  expect(old).toMatchObject({ code: 1, stdout: "" });
  expect(old.stderr).toContain(`this cluster was split into separate nodes in ${dir}`);
});

test("an empty item in the list of machines is no module", async () => {
  const dir = join(newFolder(), "nodes");
  await runHere(["init", "--dir", dir, "--nodes", "1", "--machines", " ,"]);
  expect(readFileSync(join(dir, "node1", "node.yaml"), "utf8")).toContain("\nmachines: []\n");
});

test("a node whose data folder is lost reports the remedy once, and creates no new folder", async () => {
  const dir = join(newFolder(), "nodes");
  await runHere(["init", "--dir", dir, "--nodes", "1"]);
  const data = join(dir, "node1", "data");
  rmSync(data, { recursive: true });
  const { code, stderr } = await run(["node", "--config", join(dir, "node1", "node.yaml")]);
  expect(code).toBe(1);
  expect(stderr).toContain("node 1 has lost its promises");
  expect(stderr.split("replace it by a new node")).toHaveLength(2);
  expect(existsSync(data)).toBe(false);
});

test.each([
  [["init", "--host", "10.0.0.1"], "--host: expected NODE=HOST, such as 1=10.0.0.1"],
  [["init", "--machine-module", "a.js"], "expected --machine-module and --machine-factory, or neither"],
  [["certificate", "client", "a/b", "--may", "read"], '"a/b": expected a name of letters'],
  [
    ["certificate", "renew", "--dir", "/nowhere"],
    "/nowhere/authority/cluster.yaml: cannot be read: there is no such file",
  ],
])("%j is refused", async (words, message) => {
  const { code, stdout, stderr } = await runHere([
    ...words,
    ...(words.includes("--dir") ? [] : ["--dir", join(newFolder(), "nodes")]),
  ]);
  expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
  expect(stderr).toContain(`(error) ${message}`);
});

test.each([
  [["1=a", "2=b", "2=c"], "--host: node 2 is given twice"],
  [["1=10.0.0.256"], 'expected a name or an address, with or without a port; got "10.0.0.256"'],
])("the hosts %j are refused", async (hosts, message) => {
  const made = await runHere(["init", "--dir", newFolder(), ...hosts.flatMap((host) => ["--host", host])]);
  expect(made).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
});

test("the next commands can be pasted into a shell, whatever the folder is called", async () => {
  const parent = newFolder();
  const { stdout } = await runHere(["init", "--dir", join(parent, "Ada's nodes"), "--host", "1=[::1]"]);
  expect(stdout).toContain("node 1, at [::1]:4400");
  expect(linesOf(stdout)).toContain(`  npx synod node --config '${parent}/Ada'\\''s nodes/node1/node.yaml'`);
});

test("the advice for a damaged folder names no flag that synod init lacks", async () => {
  const from = newFolder();
  writeFileSync(join(from, "cluster.json"), "{");
  const { stderr } = await runHere(["init", "--from", from, "--dir", newFolder()]);
  expect(stderr).toMatch(/restore the folder from a copy, or use another\n$/);
});
