/** What an executor tells operators about its machines, queues and workflows. Its size does not grow with the last two. */
import { summaryOf, type QueueSummary, type Queues, queues } from "@synod/jobs/internal";
import { type WorkflowSummary, type RunState, type Workflows, workflows } from "@synod/workflows/internal";
import type { Machines } from "./machines.ts";
import type { Usage } from "./invocations.ts";

/** This many queues, and as many workflows, have figures of their own. The others are added up under the empty name. */
const maxNamed = 100;
/** A queue whose next job has waited this long is in trouble. */
const slowMs = 60_000;
const unused: Usage = { calls: 0, callMs: 0, aborts: 0 };

export interface MachineFigures extends Readonly<Usage> {
  readonly name: string;
  readonly sizeBytes: number;
}

export interface Figures {
  readonly epoch: number;
  readonly machines: readonly MachineFigures[];
  readonly queues: readonly QueueSummary[];
  readonly workflows: readonly WorkflowSummary[];
}

export function figuresOf(
  machines: Machines,
  usage: ReadonlyMap<string, Usage>,
  nowMs: number,
): Omit<Figures, "epoch"> {
  // Only these machines have written their states.
  const ofQueues = machines.dataOf(queues.name)?.roots[0] as Queues | undefined;
  const ofWorkflows = machines.dataOf(workflows.name)?.roots[0] as Workflows | undefined;
  return {
    machines: Array.from(machines.names, (name) => ({
      name,
      sizeBytes: machines.summaryOf(name)?.sizeBytes ?? 0,
      ...(usage.get(name) ?? unused),
    })),
    queues: bounded(
      Array.from(ofQueues?.byName.values() ?? [], (queue) => summaryOf(queue, nowMs)),
      ({ dead, oldestWaitingMs = 0 }) => dead > 0 || oldestWaitingMs >= slowMs,
      addQueues,
    ),
    workflows: bounded(
      Array.from(ofWorkflows?.values() ?? [], ({ name, counts }) => ({ name, counts })),
      ({ counts }) => counts.paused > 0 || counts.failed > 0,
      addWorkflows,
    ),
  };
}

/** Names those in trouble first. Otherwise it keeps the order, because a ranking by size would begin new series all the time. */
function bounded<Summary extends { readonly name: string }>(
  all: readonly Summary[],
  isInTrouble: (summary: Summary) => boolean,
  add: (one: Summary, other: Summary) => Summary,
): readonly Summary[] {
  const named: Summary[] = [];
  const others: Summary[] = [];
  for (const summary of [...all.filter(isInTrouble), ...all.filter((each) => !isInTrouble(each))]) {
    // UTF-8 cannot tell lone surrogates apart, so two series would have the same labels.
    (named.length < maxNamed && summary.name.isWellFormed() ? named : others).push(summary);
  }
  return others.length === 0 ? named : [...named, { ...others.reduce(add), name: "" }];
}

function addQueues(one: QueueSummary, other: QueueSummary): QueueSummary {
  const isOlder = (one.oldestWaitingMs ?? -1) > (other.oldestWaitingMs ?? -1);
  return {
    name: "",
    waiting: one.waiting + other.waiting,
    delayed: one.delayed + other.delayed,
    active: one.active + other.active,
    dead: one.dead + other.dead,
    oldestWaitingMs: (isOlder ? one : other).oldestWaitingMs,
  };
}

function addWorkflows(one: WorkflowSummary, other: WorkflowSummary): WorkflowSummary {
  const counts = { ...one.counts };
  for (const state of Object.keys(counts) as RunState[]) counts[state] += other.counts[state];
  return { name: "", counts };
}
