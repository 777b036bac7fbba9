/** The problems of machines, queues and workflows, and of the heaps of a node. */
import { showBytes } from "@synod/client/internal/prompt";
import { highestOf, roleOf, type AnsweringNode, type Problem } from "./findings.ts";

export const quotaShare = 0.8;
/** An executor refuses what would exceed the limit, so the size stays just below it. */
export const fullShare = 0.99;
/** More than in the alarm SynodHeapNearlyFull, because one look also counts garbage. */
const heapShare = 0.9;
/** As in the alarm SynodJobWaits. */
const oldJobMs = 600_000;
/** As in the alarm SynodCallStuck. */
const stuckMs = 5000;
/** As in the alarm SynodCallAborted. */
const recentAbortMs = 900_000;
const maxListed = 5;

export function* heapProblems(seen: AnsweringNode): Generator<Problem> {
  const { node, status } = seen;
  // Only the node whose executor is in charge reports this limit.
  const sizeBytes = highestOf(seen, "machineBytes");
  const limitBytes = highestOf(seen, "machineLimitBytes");
  if (limitBytes > 0 && sizeBytes >= quotaShare * limitBytes) {
    const size = `machines have ${showBytes(sizeBytes)} of the ${showBytes(limitBytes)} that the heap of node ${node} allows`;
    yield {
      kind: "quota",
      severity: sizeBytes >= fullShare * limitBytes ? "critical" : "warning",
      nodes: [node],
      problem: `${size}, and commands that do not fit are refused`,
      remedy:
        "Remove data of machines, or give each node more memory or a higher --max-old-space-size, and restart them one by one.",
    };
  }
  const threads = { consensus: roleOf(seen, "acceptor"), state: roleOf(seen, "learner"), executor: status.executor };
  for (const [thread, report] of Object.entries(threads)) {
    const usedBytes = Number(report?.heapBytes ?? 0);
    const maxBytes = Number(report?.heapLimitBytes ?? Infinity);
    if (usedBytes < heapShare * maxBytes) continue;
    yield {
      kind: "heap",
      severity: "warning",
      nodes: [node],
      problem: `the ${thread} thread of node ${node} uses ${showBytes(usedBytes)} of its heap of ${showBytes(maxBytes)}`,
      remedy: "If it stays so, give the node more memory or a higher --max-old-space-size, and restart it.",
    };
  }
}

export function* rowProblems(seen: AnsweringNode): Generator<Problem> {
  const sizeBytes = highestOf(seen, "rowBytes");
  const limitBytes = highestOf(seen, "rowLimitBytes");
  if (limitBytes === 0 || sizeBytes < quotaShare * limitBytes) return;
  yield {
    kind: "quota",
    severity: sizeBytes >= fullShare * limitBytes ? "critical" : "warning",
    nodes: [],
    problem: `tables, jobs and runs have ${showBytes(sizeBytes)} of their limit of ${showBytes(limitBytes)}, and new ones that do not fit are refused`,
    remedy:
      "Delete rows or jobs, or lower keepMs. Or enlarge the disks or rowLimitBytes, and restart the nodes one by one.",
  };
}

export function* indexProblems({ status }: AnsweringNode): Generator<Problem> {
  for (const { name: machine, tables } of status.executor?.figures?.machines ?? []) {
    for (const { name, indexes, progress } of tables) {
      const table = `the table ${name} of the machine ${machine}`;
      if (progress?.obstacle !== undefined) {
        yield {
          kind: "index",
          severity: "critical",
          nodes: [],
          problem: `${table} cannot be converted or indexed: ${progress.obstacle}`,
          remedy:
            "After that repair, the work continues by itself. Until it ends, calls cannot use the indexes that are filling.",
        };
      }
      yield* problemOf(
        "index",
        `${table} has duplicates`,
        indexes.flatMap((index) =>
          index.duplicates === 0 ? [] : `${index.duplicates} in the unique index ${index.name}`,
        ),
        "These rows are older than the index, and its get fails for them. List them with its page, and change or delete all but one of each.",
      );
    }
  }
}

export function* callProblems({ node, status: { executor } }: AnsweringNode): Generator<Problem> {
  if (executor === undefined) return;
  for (const { machine, version, reason } of executor.failedBegins) {
    yield {
      kind: "migration",
      severity: "critical",
      nodes: [node],
      problem: `version ${version} of the machine ${machine} cannot begin on node ${node}: ${reason}`,
      remedy: "Its data are unchanged. Stop the rollout, and deploy corrected code or the version before.",
    };
  }
  if (executor.runningMs >= stuckMs) {
    yield {
      kind: "stuck-call",
      severity: "critical",
      nodes: [node],
      problem: `a call of a machine has run for ${Math.round(executor.runningMs / 1000)} seconds on node ${node}, and its other calls wait`,
      remedy: "It is aborted at callLimitMs, and the node's log then names it. Correct its code, or split its work.",
    };
  }
  for (const { name, abortedAgoMs = Infinity } of executor.figures?.machines ?? []) {
    if (abortedAgoMs > recentAbortMs) continue;
    yield {
      kind: "aborted-call",
      severity: "warning",
      nodes: [node],
      problem: `a call of the machine ${name} was aborted ${Math.round(abortedAgoMs / 1000)} seconds ago`,
      remedy: `Its caller got CallAborted, and the log of node ${node} or that error says why. Correct its code, or split its work.`,
    };
  }
}

export function* jobProblems({ status }: AnsweringNode): Generator<Problem> {
  const { queues = [], workflows = [], unservedSchedules = [] } = status.executor?.figures ?? {};
  yield* problemOf(
    "old-job",
    "jobs wait for a worker",
    longWaits(queues, ({ name }) => `in ${nameOf("queue", name)}`),
    "Start workers for the queue, or more of them.",
  );
  yield* problemOf(
    "old-job",
    "runs wait for an instance",
    longWaits(workflows, ({ name }) => `in ${nameOf("workflow", name)}`),
    "Start instances that define the workflow, or raise its concurrency.",
  );
  yield* problemOf(
    "unserved-schedule",
    "schedules wait for an instance",
    longWaits(unservedSchedules, ({ name, workflow }) => {
      return `in ${nameOf("schedule", name)}${workflow === undefined ? "" : ` of ${nameOf("workflow", workflow)}`}`;
    }),
    "Start an instance that has the handler or workflow, or check why the handler's last run does not end. Or use synod schedules remove.",
  );
  const countsOf = (field: "retrying" | "unserved"): string[] => [
    ...workflows.flatMap((each) => (each[field] > 0 ? `${each[field]} of ${nameOf("workflow", each.name)}` : [])),
    ...queues.flatMap((each) => (each[field] > 0 ? `${each[field]} in ${nameOf("queue", each.name)}` : [])),
  ];
  yield* problemOf(
    "retrying",
    "runs or jobs have failed, and wait for their next attempt",
    countsOf("retrying"),
    "List them with --state retrying, and correct the cause. A retry then tries them at once.",
  );
  yield* problemOf(
    "unserved",
    "no instance works on runs or jobs that are ready",
    countsOf("unserved"),
    "Start an instance that defines the workflow, or a worker for the queue.",
  );
  yield* problemOf(
    "dead-letters",
    "there are dead letters",
    queues.flatMap(({ name, dead }) => (dead === 0 ? [] : `${dead} in ${nameOf("queue", name)}`)),
    "Read their errors, correct the cause, and retry or remove them. A queue synod/timers/NAME has the failed timers of that machine.",
  );
  yield* problemOf(
    "paused-runs",
    "runs are paused",
    workflows.flatMap(({ name, counts: { paused } }) =>
      paused === 0 ? [] : `${paused} of ${nameOf("workflow", name)}`,
    ),
    "Read the error of a run. Remove its cause, mostly by a deploy, and it continues by itself; or cancel it with --force.",
  );
  yield* problemOf(
    "failed-runs",
    "runs have failed",
    workflows.flatMap(({ name, counts: { failed } }) =>
      failed === 0 ? [] : `${failed} of ${nameOf("workflow", name)}`,
    ),
    "Read their errors, correct the cause, and retry or remove them with synod runs.",
  );
}

function longWaits<Summary extends { readonly oldestWaitingMs: number | undefined }>(
  all: readonly Summary[],
  placeOf: (summary: Summary) => string,
): readonly string[] {
  return all.flatMap((each) => {
    const { oldestWaitingMs: ms = 0 } = each;
    return ms < oldJobMs ? [] : `for ${Math.floor(ms / 60_000)} minutes ${placeOf(each)}`;
  });
}

/** One problem for all places, or none without a place. */
function problemOf(kind: Problem["kind"], what: string, places: readonly string[], remedy: string): Problem[] {
  if (places.length === 0) return [];
  const problem = `${what}: ${places.slice(0, maxListed).join(", ")}${places.length > maxListed ? ", and more" : ""}`;
  return [{ kind, severity: "warning", nodes: [], problem, remedy }];
}

function nameOf(kind: "queue" | "workflow" | "schedule", name: string): string {
  return name === "" ? `other ${kind}s` : `the ${kind} ${JSON.stringify(name)}`;
}
