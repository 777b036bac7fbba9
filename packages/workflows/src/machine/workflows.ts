/** The machine of all workflows of a cluster. It stores the runs, and instances run their functions. */
import {
  checkLease,
  work,
  type LeaseName,
  type TicketName,
  type Worker,
  type WorkerReport,
} from "@synod/jobs/internal";
import { defineBuiltIn, notFound, pageByName, requireText, requireWhole } from "@synod/machines/internal";
import { cancel, cancelChildren } from "./cancel.ts";
import { adopt, alertsFor, join, resumePaused } from "./deploys.ts";
import { dropEvents, events } from "./events.ts";
import type { RunName, StepOutcome } from "./history.ts";
import { outcomeOfRun, type RunLifecycle } from "./lifecycle.ts";
import { countsOf, read, signals, workflowSummaryOf } from "./reads.ts";
import { list } from "./run-lists.ts";
import { workflowLimits } from "./limits.ts";
import { advance, requireStepKey } from "./reports.ts";
import { retry, retryChild, retryRefusal } from "./retry.ts";
import { newWorkflow, Runs, workflowsName, type NewRun } from "./runs.ts";
import { answer, signal } from "./signals.ts";
import { workflowTables } from "./tables.ts";

export interface StartRequest extends NewRun {
  /** The instance that starts the run, if it has room to take it. */
  readonly taker?: (Worker & { readonly code: string; readonly firstSteps: readonly string[] }) | undefined;
}

/** False for a duplicate. It has more than `true` if the starter has taken the run. */
export type Started = boolean | readonly [token: string, hold: number, term: number];

export const workflows = defineBuiltIn(import.meta, {
  name: workflowsName,
  version: 3,
  tables: workflowTables,
  commands: {
    startRun: Runs.command(startRun),
    signal: Runs.command(signal),
    answer: Runs.command(answer),
    cancel: Runs.command(cancel),
    retry: Runs.command(retry),
    remove: Runs.command(remove),
    // Instances send the following commands.
    join: Runs.command(join),
    adopt: Runs.command(adopt),
    work: Runs.command((runs, report: WorkerReport) => work(runs.lineOf(report.queue), report, refuseEnd)),
    advance: Runs.command(advance),
    // Timers and other machines run the following commands.
    alarm: Runs.command((runs, workflow: string) => runs.lineOf(workflow).ring()),
    checkLease: Runs.command((runs, name: LeaseName) => checkLease(runs.leases, name, (queue) => runs.lineOf(queue))),
    resumePaused: Runs.command(resumePaused),
    cancelChildren: Runs.command(cancelChildren),
    retryChild: Runs.command(retryChild),
    refill: Runs.command(({ limiters }, _: undefined) => limiters.refill()),
    grant: Runs.command(({ limiters }, names: readonly TicketName[]) => names.forEach((name) => limiters.grant(name))),
    dropEvents,
  },
  queries: {
    read,
    list,
    events,
    signals,
    retryRefusal,
    counts: ({ workflows: all }, name: string) => countsOf(all.get(name) ?? newWorkflow(name)),
    summaries: (tables, after: string, { now }) =>
      pageByName(tables.workflows, after, (workflow) => workflowSummaryOf(tables, workflow, now)),
    hasWaiting: ({ lines }, name: string) => (lines.get(name)?.waiting ?? 0) > 0,
    alerts: alertsFor,
    outcome({ runs }, { workflow, id }: RunName): StepOutcome | undefined {
      const run = runs.get([workflow, id]);
      if (run === undefined) throw notFound(workflow, id);
      return outcomeOfRun(run);
    },
  },
});

function startRun(runs: Runs, request: StartRequest): Started {
  const { workflow, id, taker } = request;
  if (runs.lineOf(workflow).peek(id) !== undefined) return false;
  if (taker !== undefined) requireText("code", taker.code);
  const holder = taker && { lease: runs.leases.renew(taker, workflow), code: taker.code };
  const lifecycle = runs.start(request, holder);
  const { token, hold } = lifecycle.run;
  if (taker === undefined || holder === undefined || hold === 0) return true;
  openFirstSteps(lifecycle, taker);
  return [token, hold, holder.lease.term];
}

function openFirstSteps({ run, steps }: RunLifecycle, { code, firstSteps }: NonNullable<StartRequest["taker"]>): void {
  requireWhole("the number of first steps", firstSteps.length, 0, workflowLimits.firstSteps);
  for (const key of firstSteps) {
    requireStepKey(key);
    steps.open(key, run.startedAt);
    run.expectedBy = code;
  }
}

/** Returns false unless the run has ended. */
function remove(runs: Runs, name: RunName): boolean {
  const lifecycle = runs.open(name);
  if (lifecycle?.run.outcome === undefined) return false;
  lifecycle.forget();
  return true;
}

function refuseEnd(): never {
  throw new TypeError("work: a run ends with a report of its own");
}
