import type { MachineDefinition } from "@synod/machines/internal";
import { decodeEntries, workflows } from "@synod/workflows/internal";
import { WorkflowRunner } from "@synod/workflows/internal/worker";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { simulateWorkflows, workflowSituations } from "../src/workflows/simulate-workflows.ts";

const seeds = Array.from({ length: 25 }, (_, index) => index + 1);
const calm = { nodes: 1, seconds: 4, faults: ["none"] };

test("workflows keep all rules under the usual faults, and reach each situation", async () => {
  const missing = new Set(Object.keys(workflowSituations));
  // The first five are enough, until a change shifts the seeds.
  for (const seed of new Set([1, 2, 7, 12, 18, ...seeds])) {
    // Runs without faults of the cluster reach the situations sooner.
    const run = await simulateWorkflows(seed <= 2 ? { seed } : { ...calm, seed }, setImmediate);
    expect(run.violation, `seed ${seed}`).toBeUndefined();
    for (const name of Object.keys(run.reached)) missing.delete(name);
    if (seed >= 2 && missing.size === 0) break;
  }
  expect([...missing]).toEqual([]);
});

test("a seed repeats exactly, whatever the paths in the stacks of errors", async () => {
  const { prepareStackTrace } = Error;
  onTestFinished(() => void (Error.prepareStackTrace = prepareStackTrace));
  const runIn = (folder) => {
    Error.prepareStackTrace = (error, frames) => [error, ...frames.map(() => `    at ${folder}/errand.ts`)].join("\n");
    return simulateWorkflows({ ...calm, seed: 1, seconds: 2 }, setImmediate);
  };
  const run = await runIn("/here");
  expect(run.reached["workflows-retried"]).toBeGreaterThan(0);
  expect(await runIn("/somewhere/else")).toEqual(run);
});

test("an instance that wakes from a pause begins no step of a run that others have continued", async () => {
  const run = await simulateWorkflows({ ...calm, seed: 34, seconds: 5 }, setImmediate);
  expect(run.violation).toBeUndefined();
});

function workflowsWith(commands: Partial<typeof workflows.commands>): readonly MachineDefinition[] {
  return [{ ...workflows, commands: { ...workflows.commands, ...commands } }];
}

const { advance, signal, join, cancel, work } = workflows.commands;

test.each([
  {
    mistake: "sleeps end at once",
    machines: workflowsWith({
      advance(all, report, context) {
        const events = report.events.map((event) => (event.type === "sleep" ? { ...event, durationMs: 0 } : event));
        return advance(all, { ...report, events }, context);
      },
    }),
    found: /a sleep of \d+ ms .* ends after/,
  },
  {
    mistake: "a run drops its signals at its end",
    machines: workflowsWith({
      advance(all, report, context) {
        const receipt = advance(all, report, context);
        if (receipt.status !== "completed") return receipt;
        const { token } = all.runs.update([report.workflow, report.id], { signals: 0 });
        for (const { name, order } of all.signals.rows([token])) all.signals.delete([token, name, order]);
        return receipt;
      },
    }),
    found: /accepted a signal \w+ that is neither taken nor stored/,
  },
  {
    mistake: "the later of two stored signals wins",
    machines: workflowsWith({
      signal(all, sent, context) {
        const isAccepted = signal(all, sent, context);
        const { token, news } = all.runs.get([sent.workflow, sent.id]);
        if (isAccepted) all.signals.update([token, sent.name, news], { at: -news });
        return isAccepted;
      },
    }),
    found: /takes the signal .* in place of the earlier/,
  },
  {
    mistake: "close abandons the steps under way",
    Runner: class extends WorkflowRunner {
      close() {
        return super.close(0);
      }
    },
    found: /runs again, although its instance has closed in order/,
  },
  {
    mistake: "the output of a schema is not stored",
    machines: workflowsWith({
      advance: (all, report, context) =>
        advance(all, { ...report, events: report.events.filter(({ type }) => type !== "output") }, context),
    }),
    found: /passes on "stamp#\d+", but has passed on "stamp#\d+" before/,
  },
  {
    mistake: "old code ignores a change that a run has taken",
    machines: workflowsWith({
      join: (all, instance, context) => ({
        ...join(all, instance, context),
        predecessors: ["guarded", "longer", "shorter"],
      }),
    }),
    found: /passes on "price 100", but has passed on "price 120" before/,
  },
  {
    mistake: "a report needs neither the hold nor the latest revision",
    machines: workflowsWith({
      advance(all, report, context) {
        const name = [report.workflow, report.id];
        const run = all.runs.get(name);
        const { revision, hold } = run.hold === 0 && !run.outcome ? all.runs.update(name, { hold: report.hold }) : run;
        return advance(all, { ...report, revision, hold }, context);
      },
    }),
    found: /runs again|has passed on/,
    // Few seeds have a report that comes after another instance has gone on.
    skipped: 20,
  },
  {
    mistake: "a run does not stay on its instance after the lease has expired",
    machines: workflowsWith({
      work(all, report, context) {
        const news = report.news.map(([id, hold, outcome]) => [id, outcome === "kept" ? 0 : hold, outcome]);
        const answer = work(all, { ...report, news }, context);
        return { ...answer, gone: report.news.map(([, hold]) => hold) };
      },
    }),
    found: /runs again on its instance/,
    skipped: 74,
  },
  {
    mistake: "a cancel runs no clean-up",
    machines: workflowsWith({ cancel: (all, name, context) => cancel(all, { ...name, force: true }, context) }),
    found: /has not cleaned up/,
  },
  {
    mistake: "a retry answers true and repeats nothing",
    machines: workflowsWith({ retry: () => true }),
    found: /should end as completed, but ends with/,
  },
  {
    mistake: "the history does not keep the order of outcomes",
    machines: workflowsWith({
      advance(all, report, context) {
        const receipt = advance(all, report, context);
        const name = [report.workflow, report.id];
        const { tail } = all.runs.get(name);
        const texts = tail.split(/(?=\["\w+ \d+ \w*",)/);
        const [before, last] = decodeEntries(tail).slice(-2);
        // These two were under way together.
        if (last && [before, last].every(({ key }) => key.endsWith(" work")) && last.startedAt === before.startedAt)
          all.runs.update(name, { tail: [...texts.slice(0, -2), texts.at(-1), texts.at(-2)].join("") });
        return receipt;
      },
    }),
    found: /has passed on .* before/,
  },
])("the checker finds that $mistake", async ({ machines, Runner, found, skipped = 0 }) => {
  let message = "";
  for (const seed of seeds.map((each) => each + skipped)) {
    const { violation } = await simulateWorkflows({ ...calm, seed }, setImmediate, { machines, Runner });
    message = violation?.message ?? "";
    if (found.test(message)) break;
  }
  expect(message).toMatch(found);
});
