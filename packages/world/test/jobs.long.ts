import { queues, schedules } from "@synod/jobs/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { jobCast } from "../src/jobs/job-cast.ts";
import { newMultiProtocol } from "../src/protocols/multi/multi.ts";
import { simulate, simulationOf } from "../src/simulate.ts";

const seeds = Array.from({ length: 100 }, (_, index) => index + 1);

test("some ordinary seeds have queues, schedules and deadlines, keep all rules, and repeat exactly", () => {
  const runOf = (seed: number) => simulate({ seed, seconds: 2, membersChange: false, longValues: false });
  let hash: unknown;
  const seed = seeds.find((each) => {
    const run = runOf(each);
    expect(run.violation).toBeUndefined();
    hash = run.hash;
    return ["jobs-started", "runs-started", "keys-expired"].every((name) => name in run.reached);
  });
  expect(seed).toBeDefined();
  expect(runOf(seed ?? 0).hash).toBe(hash);
});

function queuesWith(commands: Partial<typeof queues.commands>): readonly MachineDefinition[] {
  return [{ ...queues, commands: { ...queues.commands, ...commands } }, schedules];
}

function schedulesWith(commands: Partial<typeof schedules.commands>): readonly MachineDefinition[] {
  return [queues, { ...schedules, commands: { ...schedules.commands, ...commands } }];
}

const { add, work } = queues.commands;
const { start } = schedules.commands;

test.each([
  {
    mistake: "a delay is ignored",
    machines: queuesWith({ add: (state, job, context) => add(state, { ...job, delayMs: 0 }, context) }),
    found: /starts before its delay/,
  },
  {
    mistake: "a concurrency allows one more",
    machines: queuesWith({
      add(state, job, context) {
        const concurrency = job.concurrency && { ...job.concurrency, max: job.concurrency.max + 1 };
        return add(state, { ...job, concurrency }, context);
      },
    }),
    found: /exceeds a concurrency/,
    skipped: 7,
  },
  {
    mistake: "a rate counts half its time",
    machines: queuesWith({
      add: (state, job, context) => add(state, { ...job, rate: job.rate && { ...job.rate, perMs: 150 } }, context),
    }),
    found: /exceeds a rate/,
    skipped: 4,
  },
  {
    mistake: "ids are forgotten when their job is completed",
    machines: queuesWith({ add: (state, job, context) => add(state, { ...job, keepIdMs: 0 }, context) }),
    found: /both added with the id/,
  },
  {
    mistake: "a failed job counts as completed",
    machines: queuesWith({
      work(state, report, context) {
        const news = report.news.map(([id, hold, outcome]) => [id, hold, outcome === "failed" ? "completed" : outcome]);
        return work(state, { ...report, news }, context);
      },
    }),
    found: /is lost/,
  },
  {
    mistake: "a worker is not told that its completion came too late",
    machines: queuesWith({ work: (...given) => ({ ...work(...given), gone: [] }) }),
    found: /was told of no loss/,
  },
  {
    mistake: "a lease ends too early",
    machines: queuesWith({ work: (state, report, context) => work(state, { ...report, timeoutMs: 100 }, context) }),
    found: /whose signal has not fired/,
  },
  {
    mistake: "a job does not stay with its worker after the lease has expired",
    machines: queuesWith({
      work(state, report, context) {
        if (state.leases.get(report.lease) !== undefined) return work(state, report, context);
        return { ...work(state, { ...report, news: [] }, context), gone: report.news.map(([, hold]) => hold) };
      },
    }),
    found: /starts again on its instance/,
    skipped: 13,
  },
  {
    mistake: "each instance may start a run",
    machines: schedulesWith({ start: (...given) => start(...given) || true }),
    found: /starts twice/,
  },
  {
    mistake: "missed runs are made up one by one",
    machines: schedulesWith({ start: (state, run, context) => start(state, run, { ...context, now: run.at }) }),
    found: /were both missed/,
  },
  {
    mistake: "runs are left out",
    machines: schedulesWith({
      start: (state, run, context) =>
        start(state, run, { ...context, now: context.now + 700, after: (delayMs) => context.after(delayMs + 700) }),
    }),
    found: /has not started/,
  },
])("the checkers find that $mistake", ({ machines, found, skipped = 0 }) => {
  const simulation = simulationOf({ ...newMultiProtocol(), cast: (setting) => jobCast(setting, machines) });
  const messageOf = (seed: number): string =>
    simulation.run({ seed, nodes: 1, seconds: 4, faults: ["none"], longValues: false }).violation?.message ?? "";
  expect(seeds.some((seed) => found.test(messageOf(seed + skipped)))).toBe(true);
});
