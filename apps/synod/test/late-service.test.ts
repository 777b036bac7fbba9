import { join } from "node:path";
import { expect, test } from "vitest";
import { backedUpNode } from "./backed-up-node.ts";
import { newFolder, run } from "./program.ts";

test("a command takes the machines of a service that starts after its import, does not start it, and ends", async () => {
  const world = await backedUpNode({ backup: newFolder() });
  await world.client.put("city", "Graz");
  await world.backedUp();
  const words = ["backup", "restore", "--output", join(newFolder(), "restored"), ...world.words];
  expect(await run([...words, "--machines", join(import.meta.dirname, "late-service.ts")])).toMatchObject({
    code: 0,
    stderr: "",
  });
}, 60_000);
