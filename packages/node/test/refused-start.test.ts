import { once } from "node:events";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { makeFolders, newThreeNodes } from "./three-nodes.ts";

// `recover` takes a recorded start as proof that the folder has the node's votes.
test("a start and the version of the machine are recorded only once the node has its port", async () => {
  await using nodes = await newThreeNodes({
    machine: { url: import.meta.resolve("@synod/machines"), factory: "newKeyValueMachine" },
  });
  await makeFolders(nodes);
  const [{ data, listen } = expect.unreachable()] = nodes.configs;
  const recorded = () => ["node-1/starts", "machine-version"].map((name) => existsSync(join(data, name)));
  {
    await using other = createServer().listen(listen);
    await once(other, "listening");
    await expect(nodes.start(1)).rejects.toThrow("EADDRINUSE");
    expect(recorded()).toEqual([false, false]);
  }
  await nodes.start(1);
  expect(recorded()).toEqual([true, true]);
});

test("a node whose storage fails at the start reports this once, and tries again", async () => {
  await using nodes = await newThreeNodes();
  await makeFolders(nodes);
  const log = join(nodes.configs[0].data, "node-1", "acceptor", "log");
  rmSync(log, { recursive: true });
  writeFileSync(log, "");
  const { threads } = (await nodes.start(1)).parts;
  // Each attempt has its own record of failures.
  const attempts = new Set<object>();
  const countAttempts = (): number => {
    for (const { failed } of threads.actors) if (failed.has("acceptor")) attempts.add(failed);
    return attempts.size;
  };
  await expect.poll(countAttempts, { interval: 10 }).toBeGreaterThan(1);
  const told = /^1: node 1 acceptor stopped: .*ENOTDIR.*; it is tried again until its disk works$/;
  expect(nodes.notices.filter((notice) => notice.includes("acceptor"))).toEqual([expect.stringMatching(told)]);
});

test("a misspelled option gives a warning, and another property does not", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using nodes = await newThreeNodes();
  const options = { machine: [], onGivenup: String, region: "east", onRemoved: String };
  await expect(nodes.start(1, options)).rejects.toThrow(nodes.configs[0]?.data);
  expect(warn.mock.calls.map(([text]) => text)).toEqual([
    "Node.start: there is no option machine; did you mean machines?",
    "Node.start: there is no option onGivenup; did you mean onGivenUp?",
  ]);
});
