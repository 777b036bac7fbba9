import { jsonCodec, MachineHalted } from "@synod/client";
import * as Effect from "effect/Effect";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test, vi } from "vitest";
import { Cluster, type ClusterOptions } from "../src/index.ts";
import { emptyCodec, requireReplica } from "../src/replicas.ts";
import type { Command } from "./differing-machines.ts";
import { newFolder } from "./folders.ts";

const patiently = { timeout: 30_000, interval: 100 };
const deadlineMs = 30_000;
const machine = { url: new URL("differing-machines.ts", import.meta.url), factory: "newCareless" };
const clientOf = (cluster: Cluster) => cluster.machineClient(jsonCodec<Command, number, null, number>());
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

test("one that differs from the majority raises an alarm, and takes the majority's state", async () => {
  const notices: string[] = [];
  await using cluster = await start({ machine, placement: "node" }, notices);
  const client = clientOf(cluster);
  await client.command(1);
  const { leader } = await cluster.status();
  const wrong = async () => (await learnersOf(cluster)).find(({ node }) => node === leader);
  await client.command({ onlyInThread: (await wrong())?.report?.thread ?? 0 });
  let added = 1;
  await vi.waitFor(async () => {
    await client.command(1, { deadlineMs });
    added += 1;
    expect(notices.join()).toMatch(
      new RegExp(
        `after slot \\d+, node ${leader} has another state than the majority; probably memory is faulty, or code`,
      ),
    );
    expect(await wrong()).toMatchObject({ running: true, failure: undefined });
  }, patiently);
  // Only the repaired replica and one other remain.
  await cluster.kill((leader % 3) + 1);
  for (let i = 0; i < 5; i++) expect(await clientOf(cluster).query(null, { deadlineMs })).toBe(added);
  await cluster.restart((leader % 3) + 1);
  await cluster.kill(leader);
  expect(await client.query(null, { deadlineMs })).toBe(added);
});

test("none answers if no majority is equal", async () => {
  await using cluster = await start({ machine, placement: "node" });
  await clientOf(cluster).command("threadId");
  await vi.waitFor(
    async () => expect((await learnersOf(cluster)).filter(({ running }) => running)).toEqual([]),
    patiently,
  );
  await expect(clientOf(cluster).query(null)).rejects.toThrow("no majority is equal");
  await expect(clientOf(cluster).command(1)).rejects.toBeInstanceOf(MachineHalted);
});

test("a start gives up beside halted replicas and a silent one, unless that may be the trusted one", async () => {
  await using cluster = await start({ machine, placement: "node" });
  await clientOf(cluster).command("threadId");
  await vi.waitUntil(async () => (await learnersOf(cluster)).every(({ running }) => !running), patiently);
  const check = (isRepair: boolean) => Effect.runPromise(requireReplica(cluster.machineClient(emptyCodec), isRepair));
  await expect(check(true)).rejects.toThrow("no replica can run");
  await cluster.kill((((await cluster.status()).leader ?? 0) % 3) + 1);
  await expect(check(true)).resolves.toBeUndefined();
  await expect(check(false)).rejects.toThrow("no replica can run");
});

test("all take the state of the node in SYNOD_TRUST_NODE, and keep it without the variable", async () => {
  const data = newFolder();
  const first = await start({ data, machine, placement: "node" });
  await clientOf(first).command("threadId");
  const running = async (cluster: Cluster) => (await learnersOf(cluster)).filter((each) => each.running).length;
  await vi.waitFor(async () => expect(await running(first)).toBe(0), patiently);
  const options = { data: await crashed(first, data), machine, placement: "node" } as const;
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
  expect(await clientOf(second).query(null)).toBe(trusted);
  await second.close();

  vi.unstubAllEnvs();
  await using third = await start(options);
  await vi.waitFor(async () => expect(await agreed(third)).toEqual([true, true, true]), patiently);
  expect(await clientOf(third).query(null)).toBe(trusted);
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
  await expect(start({ data, machine: counter(10) })).rejects.toThrow("code that replicas run was changed");
  await using restored = await start({ data, machine: counter(1) });
  expect(await restored.machineClient(jsonCodec()).query(null)).toEqual({ count: 40 });
});
