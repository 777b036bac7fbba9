import type { MachineDefinition } from "@synod/machines/internal";
import { decodeEntry, workflows } from "@synod/workflows/internal";
import { WorkflowRunner } from "@synod/workflows/internal/worker";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { simulateWorkflows, workflowSituations } from "../src/workflows/simulate-workflows.ts";

const seeds = Array.from({ length: 25 }, (_, index) => index + 1);
const calm = { nodes: 1, seconds: 4, faults: ["none"] };

test("workflows keep all rules under the usual faults, and reach each situation", async () => {
  const missing = new Set(Object.keys(workflowSituations));
  for (const seed of seeds) {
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

const { advance, finish, signal, join, cancel } = workflows.commands;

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
      finish(all, report, context) {
        const receipt = finish(all, report, context);
        const run = all.get(report.workflow).runs.get(report.id);
        if (run.state === "completed") run.signals = undefined;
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
        all.get(sent.workflow).runs.get(sent.id).signals?.reverse();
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
        const { revision } = all.get(report.workflow).runs.get(report.id);
        const machine = (other) => ({ ...context.machine(other), holds: () => true });
        return advance(all, { ...report, revision }, Object.create(context, { machine: { value: machine } }));
      },
    }),
    found: /runs again|has passed on/,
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
        const history = all.get(report.workflow)?.runs.get(report.id)?.history;
        const before = history?.at(-2);
        const last = history?.at(-1);
        // These two were under way together.
        if (
          before &&
          last &&
          [before, last].every((entry) => decodeEntry(entry).key.endsWith(" work")) &&
          decodeEntry(last).startedAt === decodeEntry(before).startedAt
        )
          history?.splice(-2, 2, last, before);
        return receipt;
      },
    }),
    found: /has passed on .* before/,
  },
])("the checker finds that $mistake", async ({ machines, Runner, found }) => {
  let message = "";
  for (const seed of seeds) {
    const { violation } = await simulateWorkflows({ ...calm, seed }, setImmediate, { machines, Runner });
    message = violation?.message ?? "";
    if (found.test(message)) break;
  }
  expect(message).toMatch(found);
});
