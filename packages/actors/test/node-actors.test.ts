import { StorageError } from "@synod/storage";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { newStorage } from "../src/child.ts";
import { keyValueModule } from "../src/machine-module.ts";
import { NodeActors } from "../src/node-actors.ts";
import { NodeStarts } from "../src/node-starts.ts";

/** A node without the logs of its roles. Its acceptor fails, unless the protocol lets it join again. */
async function start({ rejoins = false } = {}) {
  const path = mkdtempSync(join(tmpdir(), "synod-actors-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const roles = ["acceptor", "learner"] as const;
  const settings = { node: 1, roles, machine: keyValueModule, storage: newStorage({ path, cluster: "c" }, 1, roles) };
  const protocol = {
    forgetful: ["learner"],
    rejoining: () => (rejoins ? [] : undefined),
    newActor: () => ({ start: () => ({}), stop: vi.fn(), status: () => ({ snapshotSlot: 1 }) }),
  };
  const notify = vi.fn();
  const starts = new NodeStarts(path, 1);
  const node = new NodeActors(settings as never, { protocol, pulse: {}, starts } as never, notify);
  await node.start();
  notify.mockClear();
  return { node, notify, starts, path };
}

const old = new StorageError("corrupt", "data", "an old copy");

test("the roles of a node that the others have excluded are not started again in its thread", async () => {
  const { node } = await start();
  expect(await node.retry([])).toBe(true);
  node.exclude(old, () => true);
  expect(await node.retry([])).toBe(false);
});

test("an exclusion is reported once, also for a role that had failed before", async () => {
  const { node, notify } = await start();
  expect(node.actors).toMatchObject([{ role: "learner" }]);
  for (let times = 0; times < 2; times++) node.exclude(old, (role) => role === "acceptor");
  expect(notify.mock.calls).toMatchObject([[{ kind: "failed", role: "acceptor", isExcluded: true }]]);
});

test("the folder of a node that joined again does not look old after the node has run for a while", async () => {
  const { starts, path } = await start({ rejoins: true });
  await starts.recordRunning();
  expect(new NodeStarts(path, 1).latest).toMatch(/\.1$/);
});

test("the status of a role lacks the time of a snapshot that cannot be read", async () => {
  const { node, path } = await start({ rejoins: true });
  symlinkSync("snapshots", join(path, "node-1", "acceptor", "snapshots"));
  expect(node.actors[0]?.status()).toEqual({ snapshotSlot: 1, storageDamages: 0 });
});
