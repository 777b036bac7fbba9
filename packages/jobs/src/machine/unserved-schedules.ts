/** Finds the schedules whose runs wait for an instance. It reads only a few rows, however many schedules there are. */
import type { ScheduleTables } from "./schedules.ts";

export interface UnservedSchedule {
  readonly name: string;
  /** Undefined if instances run a handler. */
  readonly workflow: string | undefined;
  /** How long it has been due, or how long the next run of its workflow has waited. */
  readonly oldestWaitingMs: number;
}

export interface WorkflowLoad {
  readonly name: string;
  readonly active: number;
  readonly oldestWaitingMs: number | undefined;
}

/** Of those with a handler, and of those with a workflow. */
const maxListed = 10;

/** Those that have waited longest come first. */
export function unservedSchedules(
  tables: ScheduleTables,
  workflows: readonly WorkflowLoad[],
  nowMs: number,
): readonly UnservedSchedule[] {
  const { rows } = tables.schedules.byWorkflow.page([null, "due"], { limit: maxListed });
  const due = rows.map(({ name, at }) => ({ name, workflow: undefined, oldestWaitingMs: nowMs - at }));
  return [...due, ...ofIdleWorkflows(tables, workflows)].toSorted(longestFirst);
}

function ofIdleWorkflows({ schedules }: ScheduleTables, workflows: readonly WorkflowLoad[]): UnservedSchedule[] {
  const idle = workflows.flatMap(({ name: workflow, active, oldestWaitingMs }) =>
    active > 0 || oldestWaitingMs === undefined ? [] : { workflow, oldestWaitingMs },
  );
  const found: UnservedSchedule[] = [];
  for (const each of idle.toSorted(longestFirst)) {
    if (found.length === maxListed) break;
    const { rows } = schedules.byWorkflow.page([each.workflow], { limit: maxListed - found.length });
    found.push(...rows.map(({ name }) => ({ name, ...each })));
  }
  return found;
}

type Waiting = Pick<UnservedSchedule, "oldestWaitingMs">;

function longestFirst(one: Waiting, other: Waiting): number {
  return other.oldestWaitingMs - one.oldestWaitingMs;
}
