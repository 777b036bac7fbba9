/**
 * Tests clients in a thread that computes for a long time, which delays answers and deadlines alike.
 */
import { realTime } from "@synod/calls/internal";
import { leaderAccess } from "@synod/protocol";
import { layout } from "@synod/protocol/multi";
import { performance } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import { MessageChannel } from "node:worker_threads";
import { expect, test } from "vitest";
import { Connection } from "../src/session/connection.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

/** Blocks this thread. */
function compute(milliseconds: number): void {
  const end = performance.now() + milliseconds;
  while (performance.now() < end);
}

test("after a long computation, arrived messages are read before the tick that is due", async () => {
  const { port1, port2 } = new MessageChannel();
  const order: string[] = [];
  await new Promise<void>((resolve) => {
    port2.on("message", () => order.push("answer"));
    const stop = realTime.every(5, () => {
      order.push("tick");
      stop();
      resolve();
    });
    port1.postMessage("answer");
    compute(20);
  });
  port1.close();
  expect(order).toEqual(["answer", "tick"]);
});

test("a computation between a timer and its tick does not count as time to answer", async () => {
  const heldUpMs = await new Promise<number>((resolve) => {
    const stopComputing = realTime.every(5, () => {
      stopComputing();
      compute(100);
    });
    const stop = realTime.every(5, (readUntil = NaN) => {
      stop();
      resolve(performance.now() - readUntil);
    });
    // Both timers are due in the next turn of the event loop.
    compute(10);
  });
  expect(heldUpMs).toBeGreaterThanOrEqual(100);
});

test("an answer that has arrived counts, even if its deadline has passed meanwhile", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const put = cluster.put("a", "1", { deadlineMs: 100 });
  const get = cluster.get("b", { deadlineMs: 100 });
  for (const answer of cluster.choose(...cluster.turn())) cluster.session.post(1, answer);
  cluster.wait(1000);
  await put;
  expect(await get).toBeUndefined();
});

test("a client wakes its process ten times less often while nothing is due soon", async () => {
  const nothing = (): void => undefined;
  const timers = new Map<() => void, number>();
  const every = (milliseconds: number, run: () => void) => {
    timers.set(run, milliseconds);
    return () => void timers.delete(run);
  };
  const beat = (): readonly number[] => {
    for (const run of [...timers.keys()]) run();
    return [...timers.values()];
  };
  let now = 0;
  const time = { now: () => now, every };
  const place = { client: 1, layout, route: () => 1, access: leaderAccess([1]), time, closed: nothing };
  using connection = new Connection(place);
  const abort = new AbortController();
  const { signal } = abort;
  const answers = [
    connection.session.query(nothing, nothing, { isLongPoll: true, signal }),
    connection.session.command(nothing, nothing, { signal }),
  ];
  // The session takes its turn, in which it asks for ticks.
  await setImmediate();
  expect([...timers.values()]).toEqual([100]);
  expect(beat()).toEqual([100]);
  const short = connection.session.command(nothing, nothing, { deadlineMs: 50 });
  await setImmediate();
  expect([...timers.values()]).toEqual([10]);
  expect(beat()).toEqual([10]);
  now = 50;
  beat();
  await expect(short).rejects.toThrow();
  expect(beat()).toEqual([100]);
  // The other calls have five seconds.
  now = 4950;
  expect(beat()).toEqual([10]);
  abort.abort();
  for (const answer of answers) await expect(answer).rejects.toThrow();
  beat();
  expect(beat()).toEqual([]);
});

test("a call has its deadline on the time until which its session has read, not on the present", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const get = cluster.get("b", { deadlineMs: 100 });
  const asked = cluster.turn();
  const readUntil = cluster.now + 99;
  cluster.now += 1000;
  cluster.session.tick(readUntil);
  cluster.answer(...cluster.choose(...asked));
  expect(await get).toBeUndefined();
});

test("a call made between a timer and its tick has the full time until its deadline", async () => {
  const cluster = new ScriptedCluster();
  cluster.open();
  const readUntil = cluster.now;
  // The program computes, and then makes a call.
  cluster.now += 1000;
  const get = cluster.get("b", { deadlineMs: 100 });
  cluster.session.tick(readUntil);
  cluster.wait(50);
  cluster.answer(...cluster.choose(...cluster.sent));
  expect(await get).toBeUndefined();
});
