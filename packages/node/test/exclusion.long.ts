import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { nodeAt } from "../src/data-folder/former-nodes.ts";
import { soon } from "./patience.ts";
import { makeFolders, newThreeNodes } from "./three-nodes.ts";

test("a node that a recovery has replaced gets no new thread, even if its disk could not record that", async () => {
  const machine = { url: new URL("ending-thread.ts", import.meta.url).href, factory: "newKeyValueMachine" };
  await using world = await newThreeNodes({ machine });
  await makeFolders(world);
  const node = await world.start(1);
  const { cluster, data } = node.config;
  mkdirSync(join(data, "generation.json.new"));
  const call = () => nodeAt(world.endpoints[0] ?? "", { cluster, tls: undefined, generation: 100 });
  await expect.poll(() => call().then(() => world.notices.join()), soon).toContain("recovered without this node");

  const channel = new BroadcastChannel("end the thread");
  channel.postMessage(null);
  channel.close();
  await expect.poll(() => world.notices.join(), soon).toContain("ended unexpectedly");
  expect(world.notices.join()).toContain("it stays down");
  const stopped = { running: false, failure: expect.stringContaining("recovered without this node") };
  expect((await node.status()).roles).toMatchObject([stopped, stopped, stopped]);
});
