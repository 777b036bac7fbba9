import { jsonCodec, type MachineClient } from "@synod/client";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { Cluster, type RoleState } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient, soon } from "./load.ts";
import type { CounterCommand, CounterQuery } from "./machines.ts";

const counter = { url: new URL("./machines.ts", import.meta.url).href, factory: "newCounter" };
type Counter = MachineClient<CounterCommand, number, CounterQuery, number>;
const counterOf = (cluster: Cluster): Counter => cluster.machineClient(jsonCodec());

afterEach(() => vi.unstubAllEnvs());

test("a state machine of your own works, and is restored from its folder", async () => {
  const options = { nodes: 3, placement: "node", data: newFolder(), machine: counter } as const;
  {
    await using cluster = await Cluster.start(options);
    const client = counterOf(cluster);
    expect(await client.command(2, patient)).toBe(2);
    expect(await client.command(3, patient)).toBe(5);
  }
  await using cluster = await Cluster.start(options);
  expect(await counterOf(cluster).query(null, patient)).toBe(5);
});

test("a start that fails does not bind the folder to the version of its machine", async () => {
  const options = { nodes: 1, placement: "node", data: newFolder(), machine: counter } as const;
  const version = (): string => readFileSync(join(options.data, "machine-version"), "utf8");
  {
    await using _cluster = await Cluster.start(options);
    expect(version()).toContain("version");
  }
  writeFileSync(join(options.data, "machine-version"), "");
  rmSync(join(options.data, "node-1", "acceptor"), { recursive: true });
  await expect(Cluster.start(options)).rejects.toThrow("too few nodes");
  expect(version()).toBe("");
});

test("a machine that always ends its thread is not restarted for ever, and the status gives the reason", async () => {
  const notices: string[] = [];
  await using cluster = await Cluster.start({ nodes: 1, machine: counter, onNotice: (notice) => notices.push(notice) });
  const client = counterOf(cluster);
  expect(await client.command(1, patient)).toBe(1);
  const exited = client.command("exit", patient).catch((failure: unknown) => failure);
  await vi.waitFor(() => expect(notices.at(-1)).toContain("stays down until you restart it"), soon);
  expect(notices[0]).toMatch(/^node 1 learner ended unexpectedly: .*starting it again$/);
  const { roles } = await cluster.status();
  expect(roles.filter(({ running }) => !running)).toMatchObject([
    { node: 1, role: "learner", failure: expect.stringContaining("node 1 learner ended unexpectedly: ") },
  ]);
  client.close();
  expect(await exited).toHaveProperty("_tag", "Closed");
});

test("a thread whose disk cannot be read is started until it works, and the error is reported once", async () => {
  const failures = join(newFolder(), "failures");
  vi.stubEnv("BAD_DISK_FAILURES", failures);
  writeFileSync(failures, "0");
  const notices: string[] = [];
  const machine = { ...counter, factory: "newCounterOnBadDisk" };
  await using cluster = await Cluster.start({ nodes: 1, machine, onNotice: (notice) => notices.push(notice) });
  const client = counterOf(cluster);
  expect(await client.command(1, patient)).toBe(1);
  // After five failures for any other reason, the thread would stay down.
  writeFileSync(failures, "6");
  const exited = client.query("exit", patient).catch((failure: unknown) => failure);
  await vi.waitFor(() => expect(notices).not.toEqual([]), soon);
  client.close();
  await exited;
  expect(await counterOf(cluster).query(null, patient)).toBe(1);
  expect(notices.filter((notice) => notice.includes("EIO"))).toHaveLength(1);
});

test("a role whose storage fails stops with a report, and runs again after a restart", async () => {
  const data = newFolder();
  const notices: string[] = [];
  await using cluster = await Cluster.start({
    nodes: 3,
    data,
    segmentBytes: 3000,
    onNotice: (notice) => notices.push(notice),
  });
  const client = cluster.client();
  await client.put("a", "1", patient);
  const log = join(data, "node-2", "acceptor", "log");
  renameSync(log, `${log}-away`);
  await vi.waitFor(async () => {
    await client.append("a", "x".repeat(500), patient);
    expect(notices).not.toEqual([]);
  }, soon);
  expect(notices).toHaveLength(1);
  expect(notices[0]).toMatch(/^node 2 acceptor stopped: .*acceptor\/log/);
  const { roles } = await cluster.status();
  expect(roles.filter(({ running }) => !running)).toMatchObject([{ node: 2, role: "acceptor" }]);
  const before = await client.get("a", patient);

  // Without its log, the role must not vote under its old number.
  await expect(cluster.restart(2, "acceptor")).rejects.toThrow(/node 2 acceptor: .*the log is missing/);
  renameSync(`${log}-away`, log);
  await cluster.restart(2, "acceptor");
  expect((await cluster.status()).roles.every(({ running }) => running)).toBe(true);
  await cluster.kill(3);
  await client.append("a", "!", patient);
  expect(await client.get("a", patient)).toBe(`${before}!`);
});

test.each(["role", "node", "cluster"] as const)(
  "a cluster whose disk is full stops, and continues when there is room (%s)",
  async (placement) => {
    const data = newFolder();
    const sign = join(data, "full");
    vi.stubEnv("FULL_DISK_SIGN", sign);
    const notices: string[] = [];
    await using cluster = await Cluster.start({
      nodes: 3,
      data,
      placement,
      machine: { url: new URL("./full-disk.ts", import.meta.url).href, factory: "newKeyValueMachine" },
      onNotice: (notice) => notices.push(notice),
    });
    const client = cluster.client();
    await client.put("a", "1", patient);
    writeFileSync(sign, "");
    const during = client.put("a", "2", patient);
    await vi.waitFor(
      () => expect(notices.filter((notice) => notice.includes("acceptor stopped")).length).toBeGreaterThan(1),
      soon,
    );
    rmSync(sign);
    await during;
    expect(await client.get("a", patient)).toBe("2");
    await vi.waitFor(
      async () => expect((await cluster.status()).roles.every(({ running }) => running)).toBe(true),
      soon,
    );
  },
);

test("a failing disk of one role does not stop the other roles of its thread", async () => {
  const data = newFolder();
  const notices: string[] = [];
  const onNotice = (notice: string): void => void notices.push(notice);
  await using cluster = await Cluster.start({ nodes: 3, data, placement: "node", snapshotBytes: 1000, onNotice });
  const client = cluster.client();
  for (const node of [2, 3]) {
    const folder = join(data, `node-${node}`, "learner", "snapshots");
    renameSync(folder, `${folder}-away`);
    writeFileSync(folder, "no folder");
  }
  const acceptorOf = async (node: number): Promise<RoleState | undefined> =>
    (await cluster.status()).roles.find((each) => each.node === node && each.role === "acceptor");
  const before = await Promise.all([2, 3].map(acceptorOf));
  await vi.waitFor(async () => {
    await client.put("a", "x".repeat(1000), patient);
    expect(notices.filter((notice) => notice.includes("learner stopped"))).toHaveLength(2);
  }, soon);
  // The threads restart without the learners, and the acceptors continue to vote.
  await vi.waitFor(async () => {
    const after = await Promise.all([2, 3].map(acceptorOf));
    for (const [index, { running = false, report } = {}] of after.entries()) {
      expect(running).toBe(true);
      expect(report?.thread).toBeGreaterThan(before[index]?.report?.thread ?? 0);
    }
  }, soon);
  await client.put("a", "done", patient);
  expect(await client.get("a", patient)).toBe("done");
});
