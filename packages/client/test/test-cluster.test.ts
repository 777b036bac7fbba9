import { Closed, JobLost } from "@synod/calls/internal";
import { defineMachine } from "@synod/machines";
import { expect, test, vi } from "vitest";
import { testCluster } from "../src/testing/index.ts";
import { allOf } from "./all-of.ts";

const minuteMs = 60_000;
const dayMs = 86_400_000;
const yearMs = 365 * dayMs;

const seats = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial: () => new Set<string>(),
  commands: {
    hold(held, seat: string, { after }) {
      held.add(seat);
      after(10 * minuteMs).release(seat);
    },
    release(held, seat: string) {
      if (seat === "stuck") throw new RangeError("the seat is stuck");
      held.delete(seat);
    },
  },
  queries: { isHeld: (held, seat: string) => held.has(seat) },
});

test("a hold expires after ten minutes, and not earlier", async () => {
  await using cluster = testCluster({ machines: [seats] });
  const client = cluster.clientOf(seats);
  await client.hold("A1");
  await cluster.advance(10 * minuteMs - 1);
  expect(await client.isHeld("A1")).toBe(true);
  await cluster.advance(1);
  expect(await client.isHeld("A1")).toBe(false);
});

test("advance reports a failed timer once, after it has reached its time", async () => {
  await using cluster = testCluster({ machines: [seats], now: 0 });
  await cluster.clientOf(seats).hold("stuck");
  await expect(cluster.advance(dayMs)).rejects.toThrow(/timer release of the machine seats failed.*the seat is stuck/);
  expect(cluster.now).toBe(dayMs);
  await cluster.advance(dayMs);
});

test("retries, delayed jobs and schedules run in the order of their times", async () => {
  await using cluster = testCluster({ now: 0 });
  const mails = cluster.queue<string>("mails", { backoffMs: 1000 });
  const runs = [] as string[];
  const times: number[] = [];
  const note = (run: string): void => void (runs.push(run), times.push(cluster.now));
  await using _worker = mails.work(
    async ({ data, attempt }) => {
      await Promise.resolve();
      note(`${data} ${attempt}`);
      if (data === "flaky" && attempt === 1) throw new Error("not yet");
    },
    { onError: () => undefined },
  );
  await using _schedule = await cluster.schedule("report", { everyMs: 4000 }, () => note("report"));
  await mails.add("late", { delayMs: 6000 });
  await mails.add("flaky");
  await cluster.advance(8000);
  expect(runs).toEqual(["flaky 1", "flaky 2", "report", "late 1", "report"]);
  expect(times.toSpliced(1, 1)).toEqual([0, 4000, 6000, 8000]);
});

test("a daily schedule runs on each day of a year", async () => {
  await using cluster = testCluster({ now: Date.UTC(2030, 0, 1) });
  const report = vi.fn();
  await cluster.schedule("report", { cron: "0 3 * * *" }, report);
  await cluster.advance(yearMs);
  expect(report).toHaveBeenCalledTimes(365);
});

test("a handler that waits keeps its job for decades", async () => {
  await using cluster = testCluster();
  const mails = cluster.queue("mails");
  const sent = Promise.withResolvers<void>();
  const onError = vi.fn();
  const send = vi.fn(() => sent.promise);
  mails.work(send, { onError });
  await mails.add("hello");
  await cluster.advance(30 * yearMs);
  expect(await mails.counts()).toMatchObject({ active: 1 });
  sent.resolve();
  await cluster.advance(0);
  expect(await mails.counts()).toEqual({ waiting: 0, delayed: 0, active: 0, dead: 0 });
  expect([send.mock.calls.length, onError.mock.calls]).toEqual([1, []]);
});

test("a subscription continues over a restart and a jump of the clock, and ends with the cluster", async () => {
  const cluster = testCluster({ machines: [seats] });
  const answers = allOf(cluster.clientOf(seats).isHeld.subscribe("A1"));
  await cluster.advance(yearMs);
  await cluster.clientOf(seats).hold("A1");
  await cluster.restart();
  await cluster.advance(yearMs);
  await cluster.close();
  expect(await answers).toEqual([false, true, false]);
});

test("close tells running handlers, and later calls fail", async () => {
  const cluster = testCluster();
  const mails = cluster.queue("mails");
  const signals = [] as AbortSignal[];
  const worker = mails.work(({ signal }) => new Promise(() => signals.push(signal)), { onError: () => undefined });
  await mails.add("hello");
  await cluster.advance(0);
  await cluster.close();
  await worker.close();
  expect(signals[0]?.reason).toBeInstanceOf(JobLost);
  await expect(mails.add("late")).rejects.toThrow(Closed);
  await expect(cluster.advance(1)).rejects.toThrow(Closed);
});

test("mistakes are refused", async () => {
  expect(() => testCluster({ machine: [seats] } as never)).toThrow("machine");
  expect(() => testCluster({ machines: seats as never })).toThrow("machines: expected a list");
  expect(() => testCluster({ machines: [seats, seats] })).toThrow("two machines have the name seats");
  await using cluster = testCluster();
  await expect(cluster.clientOf(seats).hold("A1")).rejects.toThrow("add it to the option machines");
  await expect(cluster.advance(-1)).rejects.toThrow(RangeError);
  const first = cluster.advance(1);
  await expect(cluster.advance(1)).rejects.toThrow("await the earlier call");
  await first;
});
