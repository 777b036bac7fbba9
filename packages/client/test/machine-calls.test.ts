/** Tests the order and the cancelling of calls of machines. */
import { Cancelled } from "@synod/calls/internal";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { JobClients } from "../src/machines/job-clients.ts";
import { MachineClients } from "../src/machines/machine-clients.ts";
import { testCluster } from "../src/testing/index.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

test("commands keep their order, also before their machine has begun", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("mails");
  const added = await Promise.all([queue.add("first", { id: "a" }), queue.add("second", { id: "a" })]);
  expect(added).toMatchObject([{ isDuplicate: false }, { isDuplicate: true }]);
});

test("a call that is cancelled before it is sent does not run, and the next one does", async () => {
  await using cluster = testCluster();
  const queue = cluster.queue("mails");
  const cancelling = new AbortController();
  const first = queue.add("first", { id: "a", signal: cancelling.signal });
  const second = queue.add("second", { id: "a" });
  cancelling.abort();
  await expect(first).rejects.toThrow(Cancelled);
  expect(await second).toMatchObject({ isDuplicate: false });
});

test("a stale query does not wait for an earlier call that needs a majority", () => {
  const { queue, asked, cluster } = unansweredQueue();
  void queue.counts({ deadlineMs: Infinity });
  void queue.counts({ staleMs: 60_000 });
  cluster.turn();
  expect(asked).toHaveLength(1);
});

test("a reader that leaves the dead letters cancels the read for which it waits", async () => {
  const { cluster, queue } = unansweredQueue();
  const letters = queue.deadLetters({ deadlineMs: Infinity });
  const next = letters.next();
  await setImmediate();
  expect(cluster.session.outstanding).toBe(1);
  await letters.return();
  expect(cluster.session.outstanding).toBe(0);
  expect(await next).toEqual({ done: true, value: undefined });
});

function unansweredQueue() {
  const asked: unknown[] = [];
  const cluster = new ScriptedCluster({ askReplica: (_to, message) => void asked.push(message) });
  const allow = (): void => undefined;
  const machines = new MachineClients(() => ({
    session: cluster.session,
    requireLeader: allow,
    requireAdministration: allow,
  }));
  return { cluster, asked, queue: new JobClients(machines, () => expect.unreachable()).queue("mails") };
}
