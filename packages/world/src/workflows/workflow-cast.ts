/** Runs of Multi-Paxos whose clients define, start and await workflows. */
import type { MachineDefinition } from "@synod/machines/internal";
import { newStore } from "@synod/store/internal";
import { WorkflowRunner } from "@synod/workflows/internal/worker";
import { microsecondsPerMillisecond } from "../base/clock.ts";
import { Holds } from "../jobs/holds.ts";
import { LimitChecker } from "../jobs/limit-checker.ts";
import { Aborts } from "../machines/aborts.ts";
import { Executions } from "../machines/executions.ts";
import { hostingCast, type HostingCast } from "../machines/hosting.ts";
import type { Setting } from "../protocol.ts";
import { accessOf } from "../protocols/multi/multi.ts";
import { Deploys } from "./deploys.ts";
import { ledger } from "./ledger.ts";
import { Starter } from "./starter.ts";
import { WorkflowChecker } from "./workflow-checker.ts";
import { WorkflowInstance, type WorkflowCallerOptions } from "./workflow-instance.ts";

/** The clocks of two nodes differ by at most this. */
const skewMs = 10;
const startMs = Date.UTC(2030, 0, 1);

/** These replace the real ones, if a test plants a mistake in them. */
export interface WorkflowParts {
  readonly machines?: readonly MachineDefinition[];
  readonly Runner?: typeof WorkflowRunner;
}

export function workflowCast(setting: Setting, { machines = [], Runner = WorkflowRunner }: WorkflowParts): HostingCast {
  const { report } = setting;
  const now = (): number => startMs + setting.now() / microsecondsPerMillisecond;
  let watched: WorkflowCallerOptions["watched"] = (session) => session;
  // Workflows cannot do without their timers.
  const aborts = new Aborts(setting, () => false);
  const reached = (name: string): void => setting.reached.count(name);
  const holds = new Holds((name) => reached(`workflows-${name}`));
  const cast = hostingCast(
    { ...setting, machine: newStore },
    {
      pieceSizes: [1000],
      abortOf: aborts.draw,
      clocks: { of: (node) => now() + ((node * 7) % skewMs) - skewMs / 2 },
      // No model looks into the machines: only what programs see counts.
      executions: new Executions(holds, report, setting.reached),
      comparisonMs: 10_000,
      codeOf: () => [ledger, ...machines],
      checkedBy: (checkers) => (watched = (session) => checkers.watchedSession(session)),
      failed: (node, { message }) => report("replicas", `node ${node} raises an alarm: ${message}`),
    },
  );
  const checker = new WorkflowChecker(report, skewMs);
  const limits = new LimitChecker(setting, skewMs);
  const shared = { access: accessOf(() => cast.nodes, setting), watched, checker, limits, now, reached };
  const service = { Runner, holds, deploys: new Deploys(reached) };
  const instances: WorkflowInstance[] = [];
  let made = 0;
  return {
    ...cast,
    // Under a limit, the runs that are left go one after another.
    progressTicks: 4 * cast.progressTicks,
    // An instance that is alone keeps its runs after its lease has expired.
    clients: 1 + setting.randomness.stream("workflow-cast").integer(1, 3),
    newCaller(surroundings) {
      const options = { ...shared, surroundings, askReplica: surroundings.send };
      if (++made === 2) return new Starter(options, instances);
      const instance = new WorkflowInstance({ ...options, ...service });
      instances.push(instance);
      return aborts.endingWith(instance);
    },
  };
}
