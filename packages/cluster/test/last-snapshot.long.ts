/** A cluster writes snapshots when it closes, so that the next start may have another version of the machine. */
import { Supervisor } from "@synod/actors";
import { Cancelled, jsonCodec } from "@synod/client";
import * as Effect from "effect/Effect";
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Cluster } from "../src/index.ts";
import { newFolder } from "./folders.ts";
import { acceptorsOf, changed, nodesOf, patient, soon } from "./load.ts";

const url = new URL("./machines.ts", import.meta.url).href;

async function untilLearnersAgree(cluster: Cluster): Promise<void> {
  const slotsOfLearners = async () =>
    (await cluster.status()).roles
      .filter(({ role }) => role === "learner")
      .map(({ report }) => report?.status["delivered"]);
  await expect.poll(async () => new Set(await slotsOfLearners()).size, soon).toBe(1);
}

async function cancelAndRemove(cluster: Cluster): Promise<void> {
  const ending = new AbortController();
  const adding = cluster.add(4, { signal: ending.signal });
  ending.abort();
  await expect(adding).rejects.toBeInstanceOf(Cancelled);
  await changed(() => cluster.remove(4, patient));
  expect(await nodesOf(cluster)).toEqual([1, 2, 3]);
}

test.each<[string, (cluster: Cluster) => Promise<unknown>]>([
  ["a restart of a node", (cluster) => cluster.kill(2).then(() => cluster.restart(2))],
  ["the removal of a node whose addition was cancelled", cancelAndRemove],
])("the machine can change its version after %s", async (_, change) => {
  const options = { data: newFolder(), placement: "node", onNotice: () => undefined } as const;
  const start = (factory: string) => Cluster.start({ ...options, machine: { url, factory } });
  await using first = await start("newCounter");
  await first.machineClient(jsonCodec()).command(2, patient);
  await change(first);
  await untilLearnersAgree(first);
  await first.close();
  await using second = await start("newCounterAgain");
  expect(await second.machineClient(jsonCodec()).command(3, patient)).toBe(5);
});

test("a command that is under way when the cluster closes does not run with the next version", async () => {
  const options = { data: newFolder(), placement: "cluster", onNotice: () => undefined } as const;
  const start = (factory: string) => Cluster.start({ ...options, machine: { url, factory } });
  await using first = await start("newCounter");
  const client = first.machineClient(jsonCodec());
  await client.command(2, patient);
  await untilLearnersAgree(first);
  const underWay = Promise.allSettled([client.command(1, patient)]);
  await setImmediate();
  await first.close();
  await underWay;

  await using second = await start("newCounterOfTens");
  const learners = second.recovered.filter(({ recovery }) => recovery.role === "learner");
  expect(new Set(learners.map(({ recovery }) => recovery.snapshotSlot)).size).toBe(1);
  expect(await second.machineClient(jsonCodec()).command(0, patient)).toBeOneOf([2, 3]);
});

test("another version is refused if the last snapshots lack a command", async () => {
  const options = { data: newFolder(), placement: "cluster", onNotice: () => undefined } as const;
  const start = (factory: string) => Cluster.start({ ...options, machine: { url, factory } });
  const startSupervisor = Supervisor.start;
  // The result is the same as if the command were chosen just after the snapshots.
  using _spy = vi
    .spyOn(Supervisor, "start")
    .mockImplementationOnce((settings) =>
      Effect.map(startSupervisor(settings), (supervisor) => Object.assign(supervisor, { snapshot: Effect.void })),
    );
  await using first = await start("newCounter");
  await first.machineClient(jsonCodec()).command(2, patient);
  await untilLearnersAgree(first);
  await first.close();
  await expect(start("newCounterOfTens").then((second) => second.close())).rejects.toThrow("would run again");
});

test("the machine can change its version although one acceptor has votes that were never chosen", async () => {
  const options = { data: newFolder(), protocol: "fast", placement: "cluster", onNotice: () => undefined } as const;
  const start = (factory: string) => Cluster.start({ ...options, machine: { url, factory } });
  await using first = await start("newCounter");
  const client = first.machineClient(jsonCodec());
  await client.command(2, patient);
  const others = [2, 3, 4];
  for (const node of others) await first.kill(node);
  while (Number((await acceptorsOf(first))[0]?.["highestSlot"]) < 20)
    await expect(client.command(0, { deadlineMs: 20 })).rejects.toThrow();
  await first.kill(1);
  for (const node of others) await first.restart(node);
  await client.command(1, patient);
  await first.restart(1);
  await untilLearnersAgree(first);
  await first.close();

  await using second = await start("newCounterOfTens");
  expect(await second.machineClient(jsonCodec()).command(0, patient)).toBe(3);
});
