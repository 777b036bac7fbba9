import { once } from "node:events";
import { copyFileSync, cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Cluster, type ClusterOptions } from "../src/index.ts";
import { patient } from "./load.ts";

let data = "";
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "synod-folder-"));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

/** One node starts in a third of the time of three nodes. */
const oneNode = { nodes: 1 };

async function use(options: ClusterOptions = {}): Promise<string | undefined> {
  await using cluster = await Cluster.start({ nodes: 3, placement: "node", data, ...options });
  const client = cluster.client();
  const before = await client.get("a", patient);
  await client.put("a", "1", patient);
  return before;
}

test("a learner without its folder gets the state from the others", async () => {
  await use();
  rmSync(join(data, "node-2", "learner"), { recursive: true });
  expect(await use()).toBe("1");
});

/** The notices about nodes that do not start. */
async function losses(options: ClusterOptions): Promise<readonly string[]> {
  const notices: string[] = [];
  expect(await use({ ...options, onNotice: (notice) => notices.push(notice) })).toBe("1");
  return notices;
}

test("a node with the wrong key does not start, and starts again with the right one", async () => {
  const byzantine = { protocol: "byzantine", nodes: 4, signatures: "inline" } as const;
  await use(byzantine);
  const key = join(data, "node-2", "key.pem");
  const another = join(data, "node-3", "key.pem");
  copyFileSync(key, join(data, "away"));
  copyFileSync(another, key);
  const exchanged = [expect.stringContaining(`${key}: contains another key than that of node 2`)];
  expect(await losses(byzantine)).toEqual(exchanged);
  copyFileSync(join(data, "away"), key);
  expect(await losses(byzantine)).toEqual([]);
});

test("a folder keeps the name of its cluster", async () => {
  await use(oneNode);
  const marker = join(data, "cluster.json");
  const text = readFileSync(marker, "utf8");
  writeFileSync(marker, text.replace(/"cluster":"[^"]+",/, ""));
  await expect(use(oneNode)).rejects.toMatchObject({
    reason: "corrupt",
    message: expect.stringContaining('["cluster"]'),
  });
  writeFileSync(marker, text);
  expect(await use(oneNode)).toBe("1");
});

test("the acceptor's log of another node is refused with both names, and the right log opens", async () => {
  await use();
  const own = join(data, "node-1/acceptor");
  const another = join(data, "node-3/acceptor");
  const away = join(data, "away");
  renameSync(own, away);
  cpSync(another, own, { recursive: true });
  expect(await losses({})).toEqual([
    expect.stringMatching(
      /^node 1 .*node-1\/acceptor\/log\/.*: the log of ".* node 3 acceptor", expected that of ".* node 1 acceptor"/,
    ),
  ]);
  rmSync(own, { recursive: true });
  renameSync(away, own);
  expect(await use()).toBe("1");
});

test("a start completes a folder that an earlier start did not finish", async () => {
  // The logs of node 1 exist, and those of node 2 cannot be created.
  writeFileSync(join(data, "node-2"), "");
  await expect(use()).rejects.toMatchObject({ reason: "io" });
  rmSync(join(data, "node-2"));
  expect(await use()).toBeUndefined();
  expect(await use()).toBe("1");
});

test("a folder can be used again when the thread with its cluster has ended", async () => {
  const execArgv = ["--conditions=@synod/source"];
  const worker = new Worker(new URL("holder.ts", import.meta.url), { argv: [data], execArgv, stdout: true });
  await once(worker.stdout, "data");
  await expect(use({ nodes: 1 })).rejects.toMatchObject({ reason: "in-use" });
  await worker.terminate();
  await using cluster = await Cluster.start({ nodes: 1, placement: "node", data });
  expect(await cluster.client().get("held", patient)).toBe("yes");
});

test("a folder can be used again after any number of calls of `close`", async () => {
  const cluster = await Cluster.start({ ...oneNode, placement: "node", data });
  const order: string[] = [];
  const first = cluster.close().then(() => order.push("closed"));
  await cluster.close();
  order.push("closed again");
  await first;
  expect(order).toEqual(["closed", "closed again"]);
  await use(oneNode);
});

test("logs without a marker file are refused", async () => {
  await use(oneNode);
  rmSync(join(data, "cluster.json"));
  await expect(use(oneNode)).rejects.toMatchObject({
    reason: "corrupt",
    message: expect.stringContaining("cluster.json"),
  });
});

test("quorums that differ from those of the folder are refused", async () => {
  await use({ quorums: { phase1: 3, phase2: 1 } });
  await expect(use()).rejects.toMatchObject({
    _tag: "ConfigurationError",
    message: expect.stringContaining("quorums"),
  });
  expect(await use({ quorums: { phase1: 3, phase2: 1 } })).toBe("1");
});
