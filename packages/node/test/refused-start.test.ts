import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, test } from "vitest";
import { makeFolders, newThreeNodes } from "./three-nodes.ts";

// `recover` takes a recorded start as proof that the folder has the node's votes.
test("a start is recorded only once the node has its port", async () => {
  await using nodes = await newThreeNodes();
  await makeFolders(nodes);
  const [{ data, listen } = expect.unreachable()] = nodes.configs;
  const isRecorded = () => existsSync(join(data, "node-1", "starts.json"));
  {
    await using other = createServer().listen(listen);
    await once(other, "listening");
    await expect(nodes.start(1)).rejects.toThrow("EADDRINUSE");
    expect(isRecorded()).toBe(false);
  }
  await nodes.start(1);
  expect(isRecorded()).toBe(true);
});
