import { expect, test } from "vitest";
import { ScriptedCluster, type Sent } from "./scripted-cluster.ts";

test("a lost reply is fetched again, however many calls follow before its timeout", async () => {
  const cluster = new ScriptedCluster();
  const serve = (first: readonly Sent[]): void => {
    for (let sent = first; sent.length > 0;) sent = cluster.answer(...cluster.choose(...sent));
  };
  cluster.open();
  const calls = [cluster.put("key", "lost")];
  cluster.choose(...cluster.turn());
  for (let number = 1; number <= 200; number++) {
    calls.push(cluster.put("key", `${number}`));
    serve(cluster.turn());
  }
  for (let ticks = 0; ticks < 20; ticks++) serve(cluster.wait(100));
  await Promise.all(calls);
  const last = cluster.get("key");
  serve(cluster.turn());
  expect(await last).toBe("200");
});
