import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { expect, test, vi } from "vitest";
import { Cluster, type ClusterOptions } from "../src/index.ts";
import { documents, textOf } from "./documents.ts";
import { crashed, newFolder } from "./folders.ts";

const patiently = { timeout: 60_000, interval: 100 };
const deadlineMs = 60_000;
const rowFiles = (data: string, node: number | "*", end = "") =>
  globSync(join(data, `node-${node}`, "learner", `rows-*.db${end}`));

const start = (data: string, notices: string[], options: ClusterOptions = {}) =>
  Cluster.start({
    data,
    machines: [documents],
    placement: "node",
    snapshotBytes: 500_000,
    onNotice: (notice) => notices.push(notice),
    ...options,
  });

/** A hundred documents are more than a snapshot has of rows. */
async function add(cluster: Cluster, from: number, to: number) {
  for (let id = from; id < to; id++) await cluster.clientOf(documents).add(id, { deadlineMs });
}

async function expectDocuments(cluster: Cluster, count: number) {
  expect(await cluster.clientOf(documents).checksums(undefined, { deadlineMs })).toEqual(
    Array.from({ length: count }, (_, id) => crc32(textOf(id))),
  );
}

async function learners(cluster: Cluster) {
  return (await cluster.status()).roles
    .filter(({ role }) => role === "learner")
    .map(({ report }) => report?.status ?? {});
}

const caughtUp = (cluster: Cluster) =>
  vi.waitFor(async () => {
    const all = (await learners(cluster)).map(({ delivered, rowBytes }) => ({ delivered, rowBytes }));
    expect(all).toEqual([all[0], all[0], all[0]]);
  }, patiently);

function flipBytes(path: string) {
  const bytes = readFileSync(path);
  for (let at = 0; (at = bytes.indexOf("document 7 ", at)) >= 0; at += 1000) bytes[at] = 0x44;
  writeFileSync(path, bytes);
}

test("rows survive a crash, and come back to a node that is behind, has lost them, or has damaged ones", async () => {
  const notices: string[] = [];
  const first = newFolder();
  const before = await start(first, notices);
  await add(before, 0, 100);
  const data = await crashed(before, first);
  await using cluster = await start(data, notices);
  await expectDocuments(cluster, 100);
  expect(await learners(cluster)).toMatchObject(Array(3).fill({ snapshotsInstalled: 0 }));
  expect(notices).toEqual([]);

  let count = 100;
  const addMore = (more: number) => add(cluster, count, (count += more));
  async function expectRepair(notice: RegExp) {
    await addMore(3);
    await vi.waitFor(async () => {
      expect(notices.join("\n")).toMatch(notice);
      expect((await learners(cluster))[0]).toMatchObject({ snapshotsInstalled: 1, snapshotLacksRows: true });
    }, patiently);
    await caughtUp(cluster);
    await expectDocuments(cluster, count);
    notices.length = 0;
  }
  const removeRows = () => rowFiles(data, 1, "*").forEach((path) => rmSync(path));
  const harms: [() => unknown, RegExp][] = [
    [() => addMore(330), /^$/],
    [removeRows, /the rows are missing/],
    [() => rmSync(join(data, "node-1", "learner"), { recursive: true }), /^$/],
    [() => [...rowFiles(data, 1), ...rowFiles(data, 1, "-wal")].forEach(flipBytes), /does not have its checksum|older/],
  ];
  for (const [harm, notice] of harms) {
    await cluster.kill(1);
    await harm();
    await cluster.restart(1);
    await expectRepair(notice);
  }
  removeRows();
  await expectRepair(
    /the file was deleted[^]*the rows are missing|older than their last commit[^]*the rows are missing/,
  );
}, 240_000);

test("damage that the leader's executor finds gives no wrong answer, and is repaired", async () => {
  const data = newFolder();
  const notices: string[] = [];
  const before = await start(data, notices);
  await add(before, 0, 100);
  await before.close();
  for (const node of [1, 2]) [...rowFiles(data, node), ...rowFiles(data, node, "-wal")].forEach(flipBytes);
  await using cluster = await start(data, notices, { placement: "role" });
  await expectDocuments(cluster, 100);
  await vi.waitFor(() => expect(notices.join("\n")).toMatch(/node 1 .*rows-1.db/), patiently);
  await vi.waitFor(() => expect(notices.join("\n")).toMatch(/node 2 .*rows-1.db/), patiently);
  await caughtUp(cluster);
  await expectDocuments(cluster, 100);
}, 120_000);

test("the only node says what to do when its rows are lost", async () => {
  const data = newFolder();
  const notices: string[] = [];
  const cluster = await start(data, notices, { nodes: 1 });
  await add(cluster, 0, 100);
  await cluster.close();
  for (const path of rowFiles(data, 1, "*")) rmSync(path);
  await expect(start(data, notices, { nodes: 1 })).rejects.toThrow(/rows-1.db: the rows are missing.*restore a backup/);
});

test("a cluster without machines has no file of rows", async () => {
  const data = newFolder();
  await using cluster = await start(data, [], { machines: [] });
  await cluster.client().put("key", "value");
  await cluster.close();
  expect(rowFiles(data, "*", "*")).toEqual([]);
});

test("nodes that restart in turn catch up from the log, and copy no rows", async () => {
  await using cluster = await start(newFolder(), []);
  let count = 0;
  const addMore = (more: number) => add(cluster, count, (count += more));
  await addMore(400);
  for (const node of [1, 2, 3, 1, 2, 3]) {
    await cluster.kill(node);
    await addMore(2);
    await cluster.restart(node);
    await caughtUp(cluster);
    expect(await learners(cluster)).toMatchObject(Array(3).fill({ snapshotsInstalled: 0, snapshotLacksRows: true }));
  }
  await expectDocuments(cluster, count);
});
