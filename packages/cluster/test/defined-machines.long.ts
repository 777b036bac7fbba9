import { describe, expect, test, vi } from "vitest";
import { Cluster, type ClusterOptions } from "../src/index.ts";
import { account, accountWithFees, auctions, failingMigration, onlyVersion3 } from "./auctions.ts";
import { crashed, newFolder } from "./folders.ts";

const patiently = { timeout: 30_000, interval: 100 };
const deadlineMs = 30_000;
const start = (options: ClusterOptions, notices: string[] = []): Promise<Cluster> =>
  Cluster.start({ placement: "cluster", onNotice: (notice) => notices.push(notice), ...options });

describe("a new version", () => {
  test.each(["closed", "crashed"])("runs no command of the old one, after the cluster has %s", async (end) => {
    let data = newFolder();
    const first = await start({ data, machines: [account] });
    for (let i = 0; i < 10; i++) await first.clientOf(account).pay(10);
    if (end === "closed") await first.close();
    else data = await crashed(first, data);

    await expect(start({ data, machines: [onlyVersion3] })).rejects.toThrow(
      "the state of version 1 lacks the field balance; add migrate",
    );
    await expect(start({ data, machines: [failingMigration] })).rejects.toThrow("migrate failed: not finished");
    const second = await start({ data, machines: [accountWithFees] });
    expect(await second.clientOf(accountWithFees).balance()).toBe(100);
    expect(await second.clientOf(account).pay(10)).toBe(109);
    await second.close();
    await using third = await start({ data, machines: [onlyVersion3] });
    expect(await third.clientOf(onlyVersion3).balance()).toBe(109);
  });
});

test("commands and timers take effect once, although leaders fail and the cluster restarts", async () => {
  const data = newFolder();
  const ids = Array.from({ length: 1000 }, (_, index) => `lot ${index}`);
  const first = await start({ data, machines: [auctions, account], placement: "node", snapshotBytes: 20_000 });
  const calls: Promise<unknown>[] = [];
  for (let round = 0; round < 2; round++) {
    for (const id of ids.slice(round * 500, round * 500 + 500)) {
      calls.push(first.clientOf(auctions).open({ id, ms: 3 * calls.length }, { deadlineMs }));
      calls.push(first.clientOf(account).pay(1, { deadlineMs }));
    }
    await calls.at(-900);
    const { leader } = await first.status();
    await first.kill(leader || 1);
    await Promise.all(calls);
    await first.restart(leader || 1);
  }
  const notices: string[] = [];
  await using second = await start({ data: await crashed(first, data), machines: [auctions, account] }, notices);
  const client = second.clientOf(auctions);
  const closings = (): Promise<unknown> => Promise.all(ids.map(async (id) => (await client.auction(id))?.closings));
  await vi.waitFor(async () => expect(await closings()).toEqual(ids.map(() => 1)), patiently);
  expect(await second.clientOf(account).balance()).toBe(1000);
  expect(notices).toEqual([]);
});
