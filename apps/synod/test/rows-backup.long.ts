/** A peer with so many rows that its snapshots rely on its file. */
import { readBackup, writeNewCluster } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import { globSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { patiently, Peers } from "./peers.ts";
import { runHere } from "./run-here.ts";

const code = join(import.meta.dirname, "../../../packages/cluster/test/released-tables.ts");
const { notes } = await import(code);
const flags = ["--size", "1", "--name", "a", "--machines", code, "--snapshot-bytes", "1000000"];

test("a recovery, a restore and a single file have all rows of their time", { timeout: 300_000 }, async () => {
  const peers = await Peers.of(1);
  const data = peers.dataOf(0);
  const backup = ["--backup", join(peers.folder, "backup")];
  const file = join(peers.folder, "file");
  const start = (more: readonly string[] = []) => {
    peers.start(0, [0], [...flags, ...more]);
    return peers.settled([0]).then(() => peers.connect([0]));
  };
  /** Starts the peer, and returns the numbers of notes by folder, and whether the first note is there. */
  const contents = async () => {
    await using cluster = await start();
    const client = cluster.clientOf(notes);
    const found = await Promise.all([client.count("early"), client.count("late"), client.note(1).then(Boolean)]);
    await peers.stop(0);
    return found;
  };

  await using cluster = await start(backup);
  for (let left = 10; left > 0; left--)
    await cluster.clientOf(notes).add({ folder: "early", count: 100, length: 6000 });
  await cluster.client().put("between", "");
  const revision = (await cluster.client().revision()) - 1;
  await writeFile(file, cluster.snapshot());
  await cluster.close();
  // After a restart, no backup wants the rows in each snapshot any more.
  await peers.stop(0, "SIGTERM");
  await using later = await start(backup);
  for (let left = 10; left > 0; left--) await later.clientOf(notes).add({ folder: "late", count: 100, length: 6000 });
  await later.clientOf(notes).remove(1);
  await expect.poll(() => runHere(["backup", "verify", ...backup]), patiently).toMatchObject({ code: 0 });
  await peers.stop(0, "SIGTERM");
  const snapshots = globSync(join(data, "node-1/node-1/learner/snapshots/*.snapshot"));
  expect(snapshots.map((path) => statSync(path).size < 3_000_000)).toEqual([true]);

  const succeeded = { code: 0, stdout: expect.not.stringContaining("rows") };
  expect(await runHere(["recover", "--data", data])).toMatchObject(succeeded);
  expect(await contents()).toEqual([999, 1000, false]);
  expect(await runHere(["backup", "restore", ...backup, "--data", data])).toMatchObject(succeeded);
  expect(await contents()).toEqual([999, 1000, false]);
  const earlier = ["--revision", String(revision)];
  expect(await runHere(["backup", "restore", ...backup, ...earlier, "--data", data])).toMatchObject(succeeded);
  expect(await contents()).toEqual([1000, 0, true]);
  const writing = Effect.flatMap(readBackup(file), (each) => writeNewCluster(each, { peer: { data, tls: "plain" } }));
  await Effect.runPromise(Effect.scoped(writing));
  expect(await contents()).toEqual([1000, 0, true]);
});
