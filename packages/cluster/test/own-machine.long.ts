/**
 * Tests how a cluster reports mistakes of a state machine: to callers, in its status, and as notices.
 */
import { jsonCodec, type MachineClient } from "@synod/client";
import { expect, test, vi } from "vitest";
import { Cluster, ConfigurationError, type ClusterOptions } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { patient, soon } from "./load.ts";
import type { CounterCommand } from "./machines.ts";

const machine = { url: new URL("./machines.ts", import.meta.url).href, factory: "newCounter" };
const clientOf = (cluster: Cluster): MachineClient<CounterCommand, number, null, number> =>
  cluster.machineClient(jsonCodec());

test("an error in `apply` refuses the command with its message and changes nothing, and the replicas continue", async () => {
  const notices: string[] = [];
  await using cluster = await Cluster.start({ nodes: 3, machine, onNotice: (notice) => notices.push(notice) });
  const client = clientOf(cluster);
  await client.command(2, patient);
  await expect(client.command("add half", patient)).rejects.toMatchObject({
    _tag: "CommandRefused",
    outcome: "refused",
    message: "refused by the state machine: only whole numbers are added",
  });
  expect(await client.query(null, patient)).toBe(2);
  expect(await client.command(3, patient)).toBe(5);
  const { roles } = await cluster.status();
  expect(roles.filter(({ running, failure }) => !running || failure !== undefined)).toEqual([]);
  expect(notices).toEqual([]);
});

test("when every replica has run out of stack, calls, the status and the next start report it", async () => {
  const notices: string[] = [];
  const onNotice = (notice: string): void => void notices.push(notice);
  const options: ClusterOptions = { nodes: 3, machine, data: newFolder(), onNotice };
  const why = "apply of the state machine counter/1 failed: Maximum call stack size exceeded; this replica has halted";
  {
    await using cluster = await Cluster.start(options);
    const client = clientOf(cluster);
    await client.command(2, patient);
    const halted = { _tag: "MachineHalted", message: expect.stringContaining(why) };
    await expect(client.command("recurse", patient)).rejects.toMatchObject(halted);
    await expect(client.command(1, patient)).rejects.toMatchObject(halted);
    await expect(client.query(null, patient)).rejects.toMatchObject(halted);
    const { roles } = await cluster.status();
    const learners = roles.filter(({ running }) => !running);
    expect(learners.map(({ node, role }) => `${node} ${role}`)).toEqual(["1 learner", "2 learner", "3 learner"]);
    for (const { failure } of learners) expect(failure).toContain(why);
    expect(notices.toSorted()).toEqual(
      [1, 2, 3].map((node) => expect.stringContaining(`node ${node} learner: ${why}`)),
    );
  }
  // The start succeeds if it learns of this too late.
  const failure = await vi.waitUntil(
    () =>
      Cluster.start(options).then(
        (cluster) => cluster.close(),
        (thrown: unknown) => thrown,
      ),
    soon,
  );
  expect(failure).toHaveProperty("message", expect.stringContaining(`machine: no replica can run: ${why}`));
  expect(failure).toBeInstanceOf(ConfigurationError);
  expect(failure).toHaveProperty("message", expect.stringContaining(`machine: no replica can run: ${why}`));
});

test("a command is refused if a snapshot could not contain what it stores", async () => {
  const options: ClusterOptions = { nodes: 1, machine, data: newFolder(), snapshotBytes: 200 };
  {
    await using cluster = await Cluster.start(options);
    const client = clientOf(cluster);
    await client.command(2, patient);
    await expect(client.command("keep an instance", patient)).rejects.toThrow("an object of its own kind (Total)");
    for (let added = 0; added < 20; added++) await client.command(1, patient);
  }
  await using cluster = await Cluster.start(options);
  expect(await clientOf(cluster).query(null, patient)).toBe(22);
});
