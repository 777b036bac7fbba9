/** Kills the commands that write data folders. No start may then lose the data, and the same command must finish the work. */
import { loadNodeConfigPromise, Node } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { existsSync, globSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { backedUpNode } from "./backed-up-node.ts";
import { patiently, Peers } from "./peers.ts";
import { newFolder, run } from "./program.ts";
import { runHere } from "./run-here.ts";

const timeout = 300_000;
const unfinished = "a restore or recovery into this folder has not finished";

async function killAt(call: RegExp, words: readonly string[]): Promise<void> {
  vi.stubEnv("NODE_OPTIONS", `--import=${import.meta.resolve("./kill-at.ts")}`);
  vi.stubEnv("TEST_KILL_AT", call.source);
  const ended = run(words);
  vi.unstubAllEnvs();
  expect(await ended).toMatchObject({ code: "SIGKILL" });
}

/** Resolves with "started", or with the refusal. */
async function startOf(dir: string, node: number): Promise<string> {
  const file = join(dir, `node${node}`, "node.yaml");
  const flags = { observe: "127.0.0.1:0" };
  return Node.start(await loadNodeConfigPromise({ file, flags }), { onNotice: () => undefined }).then(
    (started) => started.close().then(() => "started"),
    String,
  );
}

async function freeHosts(): Promise<readonly string[]> {
  return (await freePorts(3)).flatMap((port, index) => ["--host", `${index + 1}=127.0.0.1:${port}`]);
}

async function newNodes(): Promise<string> {
  const dir = newFolder();
  await runHere(["init", "--dir", dir, ...(await freeHosts())]);
  return dir;
}

/** A stopped node and its backup, with the key `k`. */
async function lostCluster() {
  const world = await backedUpNode({ backup: join(newFolder(), "backup") });
  await world.client.put("k", "v");
  await world.backedUp();
  await world.node.close();
  return {
    restore: ["backup", "restore", ...world.words],
    recover: ["recover", "--from", join(world.dir, "node1", "data")],
  };
}

test.for([
  ["restore", /\.part$/],
  ["recover", /node1.data.cluster\.json$/],
] as const)("a peer does not start empty after a %s was killed", { timeout }, async ([command, reading]) => {
  const peers = await Peers.of(1);
  const data = peers.dataOf(0);
  const words = [...(await lostCluster())[command], "--data", data];
  const mistaken = [...words, command === "restore" ? "--source" : "--from", newFolder()];
  const marks = () => globSync("{recovery.*,restored-state-*}", { cwd: data });
  expect(await runHere(mistaken)).toMatchObject({ code: 1 });
  expect(existsSync(data)).toBe(false);

  mkdirSync(data);
  expect(await runHere(mistaken)).toMatchObject({ code: 1 });
  expect(marks()).toEqual([]);
  for (const call of [reading, /^renameSync .*recovery\.new$/]) {
    await killAt(call, words);
    expect(await runHere(mistaken)).toMatchObject({ code: 1 });
    peers.logs[0] = "";
    peers.start(0, [0]);
    await vi.waitFor(() => expect(peers.logs[0]).toMatch(/\(error\).*\n|runs node/), patiently);
    expect(peers.logs[0]).toContain(unfinished);
    await peers.stop(0);
  }

  expect(await runHere(words)).toMatchObject({ code: 0 });
  expect(marks()).toEqual([]);
  peers.start(0, [0]);
  await peers.settled([0]);
  await using cluster = await peers.connect([0]);
  expect(await cluster.client().get("k")).toBe("v");
});

test("no node from synod init starts empty after a restore was killed", { timeout }, async () => {
  const dir = await newNodes();
  const words = [...(await lostCluster()).restore, "--dir", dir];
  await killAt(/\.part$/, words);
  for (const node of [1, 2, 3]) expect(await startOf(dir, node)).toContain(unfinished);
  await killAt(/^renameSync .*node2.data.recovery\.new$/, words);
  expect(await startOf(dir, 1)).toBe("started");
  for (const node of [2, 3]) expect(await startOf(dir, node)).toContain(unfinished);
  expect(await runHere(words)).toMatchObject({ code: 0 });
  expect(await startOf(dir, 2)).toBe("started");
});

test("a node that has run still starts after a restore was killed", { timeout }, async () => {
  const dir = await newNodes();
  expect(await startOf(dir, 1)).toBe("started");
  await killAt(/^renameSync .*recovery\.new$/, [...(await lostCluster()).restore, "--dir", dir]);
  expect(await startOf(dir, 1)).toBe("started");
});
