/**
 * The machine of all schedules of a cluster. It starts the runs of a workflow itself. For a handler, it lets one instance start:
 *
 *     define --> planned --timer--> due --start--> planned
 */
import {
  defineBuiltIn,
  requireText,
  table,
  type BuiltInContext,
  type NamePage,
  type TablesOf,
} from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import { decodeData } from "./job-data.ts";
import { nextTime } from "./rules.ts";

export interface ScheduleStatus {
  readonly rule: string;
  readonly stage: "planned" | "due";
  /** The time of the next run, in milliseconds since 1970. */
  readonly at: number;
}

export interface ScheduleSummary extends ScheduleStatus {
  readonly name: string;
  /** The workflow whose runs it starts; undefined if instances run a handler. */
  readonly workflow: string | undefined;
}

export interface ScheduleDefinition {
  readonly name: string;
  readonly rule: string;
  readonly workflow?: string | undefined;
  /** An encoded object, whose fields each run gets beside `scheduledAt`. */
  readonly input?: string | undefined;
}

export interface StoredSchedule extends ScheduleDefinition, ScheduleStatus {
  readonly timer: number;
  /** The id of the last run that it has started. */
  readonly lastRun?: string | undefined;
}

export const scheduleTables = {
  schedules: table<StoredSchedule>()({ key: "name", indexes: { byWorkflow: ["workflow", "stage", "at"] } }),
};

const pageSchedules = 250;

export type ScheduleTables = TablesOf<typeof scheduleTables>;
type Context = BuiltInContext<"wake">;

/** A run is new work, so at the limit of rows its schedule waits. It looks for room again after this time. */
const roomCheckMs = 60_000;

/** What schedules need of the machine of workflows. */
export interface ScheduledWorkflows {
  /** Adds the workflow if it is new, so that no start can fail later. @throws RangeError */
  readonly require: (workflow: string, context: Context) => void;
  /** Whether this run still waits for its first instance, because none works on its workflow. */
  readonly isUnserved: (workflow: string, id: string, context: Context) => boolean;
}

/** For those who call it. An executor runs the definition that knows the workflows. */
export const schedules = defineSchedules({ require: () => undefined, isUnserved: () => false });

export function defineSchedules(workflows: ScheduledWorkflows) {
  return defineBuiltIn(import.meta, {
    name: "synod/schedules",
    version: 2,
    tables: scheduleTables,
    commands: {
      /** A new rule replaces the planned run, but not one that is due. */
      define(tables, { name, rule, workflow, input }: ScheduleDefinition, context: Context): void {
        requireText("name", name);
        requireText("rule", rule, jobLimits.ruleLength);
        if (workflow !== undefined) workflows.require(workflow, context);
        if (input !== undefined) requireText("input", input, jobLimits.scheduleInputBytes);
        const nextAt = nextTime(rule, context.now);
        const old = tables.schedules.get(name);
        const keepsRun = old !== undefined && (old.rule === rule || old.at <= context.now);
        const schedule = { ...old, name, rule, workflow, input };
        if (!keepsRun) plan(tables, schedule, nextAt, context);
        else if (old.stage === "due" && workflow !== undefined) plan(tables, schedule, old.at, context);
        else tables.schedules.put({ ...old, ...schedule });
      },
      /** Returns true to one caller for each run. The next run follows the present time, so missed ones are left out. */
      start(tables, { name, at }: { readonly name: string; readonly at: number }, context: Context): boolean {
        const schedule = tables.schedules.get(name);
        if (schedule?.stage !== "due" || schedule.at !== at) return false;
        plan(tables, schedule, nextTime(schedule.rule, context.now), context);
        return true;
      },
      remove({ schedules: all }, name: string, { cancel }: Context): boolean {
        requireText("name", name);
        cancel(all.get(name)?.timer ?? 0);
        return all.delete(name);
      },
      /** A timer runs this command. */
      wake(tables, { name }: { readonly name: string }, context: Context): void {
        const schedule = tables.schedules.get(name);
        if (schedule?.stage !== "planned" || schedule.at > context.now) return;
        const { workflow, rule, lastRun } = schedule;
        if (workflow === undefined) return void tables.schedules.update(name, { stage: "due" });
        if (context.areRowsFull()) {
          return void tables.schedules.update(name, { timer: context.after(roomCheckMs).wake({ name }) });
        }
        // The run that waits stands for all missed ones.
        const isMissed = lastRun !== undefined && workflows.isUnserved(workflow, lastRun, context);
        const started = isMissed ? lastRun : startRun(schedule, workflow, context);
        plan(tables, { ...schedule, lastRun: started }, nextTime(rule, context.now), context);
      },
    },
    queries: {
      summaries,
      status({ schedules: all }, name: string): ScheduleStatus | undefined {
        const schedule = all.get(name);
        return schedule && { rule: schedule.rule, stage: schedule.stage, at: schedule.at };
      },
    },
  });
}

/** @param from a name, so that an operator can begin anywhere in a long list */
function summaries({ schedules: all }: ScheduleTables, from: string): NamePage<ScheduleSummary> {
  const page: ScheduleSummary[] = [];
  for (const { name, rule, stage, at, workflow } of all.rows({ from })) {
    if (page.length === pageSchedules) return { summaries: page, next: name };
    page.push({ name, rule, stage, at, workflow });
  }
  return { summaries: page, next: undefined };
}

function plan(
  tables: ScheduleTables,
  schedule: ScheduleDefinition & Partial<StoredSchedule>,
  at: number,
  context: Context,
): void {
  context.cancel(schedule.timer ?? 0);
  const timer = context.after(at - context.now).wake({ name: schedule.name });
  tables.schedules.put({ ...schedule, stage: "planned", at, timer });
}

function startRun({ name, at, input }: StoredSchedule, workflow: string, context: Context): string {
  const scheduledAt = new Date(at);
  const fields = input === undefined ? {} : Object(decodeData(input));
  return context.workflow(workflow).start({ ...fields, scheduledAt }, { id: `${name}/${scheduledAt.toISOString()}` })
    .id;
}
