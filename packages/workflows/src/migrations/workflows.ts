/** Converts the workflows of versions 1 and 2: first all runs, then the links from parents to children, and last the timers. */
import { setFirstAlarm } from "@synod/jobs/internal";
import type { Conversion, ConversionStep, EarlierTimer } from "@synod/machines/internal";
import { addChild } from "../machine/family.ts";
import { partsOfKey, type RunName } from "../machine/history.ts";
import type { WorkflowTables } from "../machine/tables.ts";
import { inVersion2, type EarlierRun, type EarlierWorkflow, type EarlierWorkflows } from "./earlier-runs.ts";
import { writeRun } from "./run-rows.ts";

type Steps = Generator<ConversionStep<WorkflowTables>, undefined>;

interface Child extends RunName {
  /** Version 1 did not store who has started a run, but a child began together with its step. */
  readonly startedAt?: number;
}

export const workflowConversion: Conversion<EarlierWorkflows, WorkflowTables> = {
  lastVersion: 2,
  *steps({ state, timers }) {
    for (const [name, workflow] of state) yield* stepsOfWorkflow(name, workflow, timers);
    for (const [workflow, { runs }] of state) {
      for (const run of runs.values())
        for (const child of childrenOf(run)) {
          const startedBy = state.get(child.workflow)?.runs.get(child.id)?.startedBy;
          yield (tables) => link(tables, { workflow, id: run.id }, child, startedBy);
        }
    }
    for (const timer of timers.values()) {
      const kept = keptTimer(timer);
      if (kept !== undefined) yield (_tables, { setTimer }) => void setTimer(kept);
    }
  },
};

function* stepsOfWorkflow(name: string, workflow: EarlierWorkflow, timers: ReadonlyMap<number, EarlierTimer>): Steps {
  const { runs, counts, started, keepMs, codes = [], lastCode = "", pauses } = workflow;
  yield (tables) => {
    let allPauses = 0;
    tables.workflows.insert({ name, ...counts, started, retrying: 0, keepMs, lastCode });
    [...codes].forEach(([code, before], index) =>
      tables.codes.insert({ workflow: name, code, order: index + 1, before, pauses: pauses?.get(code) ?? 0 }),
    );
    for (const count of pauses?.values() ?? []) allPauses += count;
    if (allPauses > 0) tables.alerts.insert({ workflow: name, ids: [], count: 0, pauses: allPauses });
  };
  for (const run of runs.values()) {
    const timerAt = timers.get(run.timer ?? 0)?.at ?? 0;
    yield (tables, { now }) => writeRun(tables, inVersion2(run), { workflow: name, keepMs, timerAt, now });
  }
  yield ({ lines }, context) => setFirstAlarm(lines, name, context);
  return undefined;
}

/** Those that a cancel may have to reach, now or after a retry. */
function* childrenOf(run: Pick<EarlierRun, "open" | "failure" | "cancel">): Generator<Child, undefined> {
  for (const [key, { child: id, startedAt }] of Object.entries(run.open ?? {}))
    if (id !== undefined) yield { workflow: partsOfKey(key).name, id, startedAt };
  for (const { key, child: id } of run.failure?.steps ?? [])
    if (id !== undefined) yield { workflow: partsOfKey(key).name, id };
  yield* run.cancel?.children ?? [];
  return undefined;
}

/** Another run may have the id of the child by now. */
function link(
  tables: WorkflowTables,
  name: RunName,
  { workflow, id, startedAt }: Child,
  startedBy: string | undefined,
): void {
  const parent = tables.runs.get([name.workflow, name.id]);
  const child = tables.runs.get([workflow, id]);
  if (parent === undefined || child === undefined || child.parent !== undefined || child.token === parent.token) return;
  if (startedBy === undefined ? child.startedAt !== startedAt : startedBy !== parent.token) return;
  const linked = [{ ...parent }, { ...child }] as const;
  addChild(tables, ...linked);
  for (const run of linked) tables.runs.put(run);
}

/** The times of the other timers are in the rows of their runs. A run whose job was a dead letter waits for an instance again. */
function keptTimer(timer: EarlierTimer): EarlierTimer | undefined {
  if (timer.command === "resumePaused") return { ...timer, input: { workflow: Object(timer.input).workflow } };
  return timer.command === "cancel" || timer.command === "retryChild" ? timer : undefined;
}
