import { workflows, type MachineDefinition } from "@synod/machines/internal";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { simulateWorkflows } from "../src/workflows/simulate-workflows.ts";

const seeds = Array.from({ length: 100 }, (_, index) => index + 1);

test("workflows keep all rules under the usual faults, and a seed repeats exactly", async () => {
  const missing = new Set(
    ["completed", "cancelled", "paused", "changed", "disturbed"].map((name) => `workflows-${name}`),
  );
  for (const seed of seeds) {
    const run = await simulateWorkflows({ seed }, setImmediate);
    expect(run.violation, `seed ${seed}`).toBeUndefined();
    if (seed === 4) expect(await simulateWorkflows({ seed }, setImmediate)).toEqual(run);
    for (const name of Object.keys(run.reached)) missing.delete(name);
    if (seed >= 5 && missing.size === 0) break;
  }
  expect([...missing]).toEqual([]);
});

test("an instance that wakes from a pause begins no step of a run that others have continued", async () => {
  const run = await simulateWorkflows({ seed: 18, nodes: 1, seconds: 5, faults: ["none"] }, setImmediate);
  expect(run.violation).toBeUndefined();
});

function workflowsWith(commands: Partial<typeof workflows.commands>): readonly MachineDefinition[] {
  return [{ ...workflows, commands: { ...workflows.commands, ...commands } }];
}

const { advance, signal } = workflows.commands;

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
    mistake: "a signal is dropped if the run does not wait yet",
    machines: workflowsWith({
      signal(all, sent, context) {
        const isTaken = signal(all, sent, context);
        all.get(sent.workflow)?.runs.get(sent.id)?.signals.splice(0);
        return isTaken;
      },
    }),
    found: /waits for the end of all runs|in place of "signal/,
  },
  {
    mistake: "the journal does not keep the order of outcomes",
    machines: workflowsWith({
      advance(all, report, context) {
        const receipt = advance(all, report, context);
        const journal = all.get(report.workflow)?.runs.get(report.id)?.journal;
        const [before, last] = [journal?.at(-2), journal?.at(-1)];
        // These two were under way together.
        if (before && last && last.startedAt === before.startedAt) journal?.splice(-2, 2, last, before);
        return receipt;
      },
    }),
    found: /has passed on .* before/,
  },
])("the checker finds that $mistake", async ({ machines, found }) => {
  let message = "";
  for (const seed of seeds) {
    const { violation } = await simulateWorkflows(
      { seed, nodes: 1, seconds: 4, faults: ["none"] },
      setImmediate,
      machines,
    );
    message = violation?.message ?? "";
    if (found.test(message)) break;
  }
  expect(message).toMatch(found);
});
