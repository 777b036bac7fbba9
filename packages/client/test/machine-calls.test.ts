/**
 * Tests the calls of a defined machine while the client does not know yet whether the cluster runs it.
 */
import type { StaleRead } from "@synod/protocol";
import { encodeActivate, encodeBegin, newStore, queues, StoreWithMachines } from "@synod/machines/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Cancelled, type Connection } from "../src/index.ts";
import { JobClients } from "../src/jobs/job-clients.ts";
import { MachineClients } from "../src/machines/machine-clients.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

/** A queue whose replica answers stale reads. The leader answers only what the test passes to `choose`. */
function newQueue() {
  const machine = new StoreWithMachines(newStore(), [queues]);
  const start = [encodeBegin, (writer: ByteWriter) => encodeActivate(writer, queues.name, 0, 1)];
  for (const [index, write] of start.entries()) {
    const command = new ByteWriter();
    write(command);
    machine.apply(new ByteReader(command.view()), new ByteWriter(), index + 1);
  }
  const asked: StaleRead[] = [];
  const cluster = new ScriptedCluster({ machine, askReplica: (_to, message) => void asked.push(message) });
  const connection = { session: cluster.session, time: { now: () => cluster.now }, requireLeader: () => undefined };
  const connect = (): Connection => connection as unknown as Connection;
  return {
    cluster,
    queue: new JobClients(new MachineClients(connect), connect).queue("mails"),
    /** Lets the client and the replica work until nothing more can happen. */
    async settle(): Promise<void> {
      for (let round = 0; round < 4; round++) {
        cluster.answer(...asked.splice(0).flatMap(({ query }) => cluster.answersTo(query)));
        await setImmediate();
      }
    },
  };
}

test("a stale query does not wait for an earlier call that needs a majority", async () => {
  const { queue, settle } = newQueue();
  void queue.counts({ deadlineMs: Infinity });
  const answered = vi.fn();
  void queue.counts({ staleMs: 60_000 }).then(answered);
  await settle();
  expect(answered).toHaveBeenCalledWith({ waiting: 0, delayed: 0, active: 0, dead: 0 });
});

test("commands keep their order if a later one hears first that the machine runs", async () => {
  const { cluster, queue, settle } = newQueue();
  const first = queue.add("first", { id: "a" });
  cluster.turn();
  const second = queue.add("second", { id: "a" });
  cluster.answer(...cluster.choose(...cluster.turn()));
  for (let round = 0; round < 3; round++) {
    await settle();
    cluster.answer(...cluster.choose(...cluster.sent.splice(0)));
  }
  expect(await Promise.all([first, second])).toMatchObject([{ isDuplicate: false }, { isDuplicate: true }]);
});

test("a call that is cancelled while it waits for the machine does not run, and the next one does", async () => {
  const { cluster, queue, settle } = newQueue();
  const cancelling = new AbortController();
  const first = queue.add("first", { id: "a", signal: cancelling.signal });
  const second = queue.add("second", { id: "a" });
  cancelling.abort();
  await expect(first).rejects.toThrow(Cancelled);
  for (let round = 0; round < 3; round++) {
    await settle();
    cluster.answer(...cluster.choose(...cluster.sent.splice(0)));
  }
  expect(await second).toMatchObject({ isDuplicate: false });
});

test("a reader that leaves the dead letters cancels the read for which it waits", async () => {
  const { cluster, queue, settle } = newQueue();
  const letters = queue.deadLetters({ deadlineMs: Infinity });
  const next = letters.next();
  await settle();
  void letters.return();
  await settle();
  expect(cluster.session.outstanding).toBe(0);
  expect(await next).toEqual({ done: true, value: undefined });
});
