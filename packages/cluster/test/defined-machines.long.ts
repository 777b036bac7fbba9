import { jsonCodec, MachineHalted } from "@synod/client";
import * as Effect from "effect/Effect";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Cluster, type ClusterOptions } from "../src/index.ts";
import { emptyCodec, requireReplica } from "../src/replicas.ts";
import { account, accountWithFees, auctions, failingMigration, onlyVersion3 } from "./auctions.ts";
import { careless } from "./differing-machines.ts";
import { newFolder } from "./folders.ts";

const patiently = { timeout: 30_000, interval: 100 };
const deadlineMs = 30_000;
const start = (options: ClusterOptions, notices: string[] = []): Promise<Cluster> =>
  Cluster.start({ placement: "cluster", onNotice: (notice) => notices.push(notice), ...options });

async function learnersOf(cluster: Cluster) {
  return (await cluster.status()).roles.filter(({ role }) => role === "learner");
}

/** A folder as a crash of the process would leave it. */
async function crashed(cluster: Cluster, data: string): Promise<string> {
  const copy = newFolder();
  for (const node of [1, 2, 3]) await cluster.kill(node);
  await cluster.close();
  cpSync(data, copy, { recursive: true });
  return copy;
}

describe("a new version", () => {
  test.each(["closed", "crashed"])("runs no command of the old one, after the cluster has %s", async (end) => {
    let data = newFolder();
    const first = await start({ data, machines: [account] });
    for (let i = 0; i < 10; i++) await first.clientOf(account).pay(10);
    if (end === "closed") await first.close();
    else data = await crashed(first, data);

    await expect(start({ data, machines: [onlyVersion3] })).rejects.toThrow(
      "the machine account cannot run: the cluster runs version 1, and this node lacks its code",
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

describe("replicas that differ", () => {
  test("one that differs from the majority raises an alarm, and takes the majority's state", async () => {
    const notices: string[] = [];
    await using cluster = await start({ machines: [careless], placement: "node" }, notices);
    const client = cluster.clientOf(careless);
    await client.add(1);
    const { leader } = await cluster.status();
    const wrong = async () => (await learnersOf(cluster)).find(({ node }) => node === leader);
    await client.addInThread((await wrong())?.report?.thread ?? 0);
    let added = 1;
    await vi.waitFor(async () => {
      await client.add(1, { deadlineMs });
      added += 1;
      expect(notices.join()).toMatch(
        new RegExp(
          `after slot \\d+, node ${leader} has another state than the majority; probably a command is not deterministic`,
        ),
      );
      expect(await wrong()).toMatchObject({ running: true, failure: undefined });
    }, patiently);
    // Only the repaired replica and one other remain.
    await cluster.kill((leader % 3) + 1);
    for (let i = 0; i < 5; i++) expect(await cluster.clientOf(careless).count(undefined, { deadlineMs })).toBe(added);
    await cluster.restart((leader % 3) + 1);
    await cluster.kill(leader);
    expect(await client.count(undefined, { deadlineMs })).toBe(added);
  });

  test("none answers if no majority is equal", async () => {
    await using cluster = await start({ machines: [careless], placement: "node" });
    await cluster.clientOf(careless).addThreadId();
    await vi.waitFor(
      async () => expect((await learnersOf(cluster)).filter(({ running }) => running)).toEqual([]),
      patiently,
    );
    await expect(cluster.clientOf(careless).count()).rejects.toThrow("no majority is equal");
    await expect(cluster.client().get("key")).rejects.toBeInstanceOf(MachineHalted);
  });

  test("a start gives up beside halted replicas and a silent one, unless that may be the trusted one", async () => {
    await using cluster = await start({ machines: [careless], placement: "node" });
    await cluster.clientOf(careless).addThreadId();
    await vi.waitUntil(async () => (await learnersOf(cluster)).every(({ running }) => !running), patiently);
    const check = (isRepair: boolean) => Effect.runPromise(requireReplica(cluster.machineClient(emptyCodec), isRepair));
    await expect(check(true)).rejects.toThrow("no replica can run");
    await cluster.kill((((await cluster.status()).leader ?? 0) % 3) + 1);
    await expect(check(true)).resolves.toBeUndefined();
    await expect(check(false)).rejects.toThrow("no replica can run");
  });

  test("all take the state of the node in SYNOD_TRUST_NODE, and keep it without the variable", async () => {
    const data = newFolder();
    const first = await start({ data, machines: [careless], placement: "node" });
    await first.clientOf(careless).addThreadId();
    const running = async (cluster: Cluster) => (await learnersOf(cluster)).filter((each) => each.running).length;
    await vi.waitFor(async () => expect(await running(first)).toBe(0), patiently);
    const options = { data: await crashed(first, data), machines: [careless], placement: "node" } as const;
    onTestFinished(() => void vi.unstubAllEnvs());

    vi.stubEnv("SYNOD_TRUST_NODE", "two");
    await expect(start(options)).rejects.toThrow(
      "SYNOD_TRUST_NODE: expected the number of the node whose state is right",
    );

    vi.stubEnv("SYNOD_TRUST_NODE", "2");
    const second = await start(options);
    const agreed = async (cluster: Cluster) =>
      (await learnersOf(cluster)).map(({ report, running }) => running && Number(report?.status["agreedSlot"]) > 0);
    expect(await agreed(second)).toEqual([true, true, true]);
    for (const { report } of await learnersOf(second)) expect(report?.status["snapshotSlot"]).toBeGreaterThan(0);
    const trusted = (await learnersOf(second)).find(({ node }) => node === 2)?.report?.thread;
    expect(await second.clientOf(careless).count()).toBe(trusted);
    await second.close();

    vi.unstubAllEnvs();
    await using third = await start(options);
    await vi.waitFor(async () => expect(await agreed(third)).toEqual([true, true, true]), patiently);
    expect(await third.clientOf(careless).count()).toBe(trusted);
  });

  test("code that was edited without a new version does not rewrite the history", async () => {
    const folder = newFolder();
    const machinesUrl = new URL("../../machines/src/index.ts", import.meta.url).href;
    const counter = (factor: number): NonNullable<ClusterOptions["machine"]> => {
      const file = join(folder, `counter-${factor}.mjs`);
      const parts = `name: "counter/1", initial: () => ({ count: 0 }), apply: (state, n) => (state.count += ${factor} * n)`;
      writeFileSync(
        file,
        `import { jsonMachine } from "${machinesUrl}"; export const make = () => jsonMachine({ ${parts} });`,
      );
      return { url: pathToFileURL(file), factory: "make" };
    };
    const first = await start({ data: join(folder, "data"), machine: counter(1) });
    await first.machineClient(jsonCodec()).command(40);
    const agreed = async (): Promise<unknown> =>
      (await learnersOf(first)).map(({ report }) => Number(report?.status["agreedSlot"]) > 0);
    await vi.waitFor(async () => expect(await agreed()).toEqual([true, true, true]), patiently);
    const data = await crashed(first, join(folder, "data"));
    await expect(start({ data, machine: counter(10) })).rejects.toThrow(
      "the code of a machine was changed without a new version",
    );
    await using restored = await start({ data, machine: counter(1) });
    expect(await restored.machineClient(jsonCodec()).query(null)).toEqual({ count: 40 });
  });
});
