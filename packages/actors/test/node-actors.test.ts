import { StorageError } from "@synod/storage";
import { expect, test } from "vitest";
import type { WorkerSettings } from "../src/control.ts";
import { keyValueModule } from "../src/machine-module.ts";
import { NodeActors, type ThreadParts } from "../src/node-actors.ts";

test("the roles of a node that the others have excluded are not started again in its thread", async () => {
  const settings = { roles: [], machine: keyValueModule } as unknown as WorkerSettings;
  const node = new NodeActors(settings, { protocol: {}, pulse: {} } as ThreadParts, () => undefined);
  await node.start();
  expect(await node.retry([])).toBe(true);
  node.exclude(new StorageError("corrupt", "data", "an old copy"), () => true);
  expect(await node.retry([])).toBe(false);
});
