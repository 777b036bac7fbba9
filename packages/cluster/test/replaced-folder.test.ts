import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";

test("a copy that replaces the folder of a running cluster gets no write, and starts only if it lacks none", async () => {
  const above = newFolder();
  const data = join(above, "data");
  const copy = join(above, "copy");
  const old = join(above, "old");
  const notices: string[] = [];
  const start = () => Cluster.start({ data, nodes: 1, placement: "cluster", onNotice: (each) => notices.push(each) });
  const swap = (one: string, other: string): void => {
    renameSync(data, other);
    renameSync(one, data);
  };
  {
    await using cluster = await start();
    await cluster.client().put("order", "placed");
    cpSync(data, copy, { recursive: true });
    await cluster.client().put("order", "paid");
    swap(copy, old);
  }
  expect(notices.join("\n")).toContain("it lacks acknowledged writes, and will not start");
  await expect(start()).rejects.toThrow("this is an old copy");
  swap(old, copy);
  {
    await using cluster = await start();
    await cluster.client().put("invoice", "sent");
    rmSync(copy, { recursive: true });
    cpSync(data, copy, { recursive: true });
    swap(copy, old);
    await expect(cluster.client().put("order", "shipped", { deadlineMs: 500 })).rejects.toThrow();
    await expect.poll(() => notices.at(-1)).toContain("was deleted, moved or replaced while it was in use");
  }
  await using cluster = await start();
  expect(await cluster.client().get("order")).toBe("paid");
}, 60_000);
