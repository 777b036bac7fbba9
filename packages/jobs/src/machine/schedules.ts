/**
 * The machine of all schedules of a cluster. It decides when a run is due, and who starts it:
 *
 *     define --> unplanned --plan--> planned --timer--> due --start--> unplanned
 *
 * It stores a rule as text, and never reads it. Clients compute the next time from the rule and the cluster's clock, and the first
 * `plan` counts.
 */
import { defineMachine, type CommandContext, pageByName, requireText, requireWhole } from "@synod/machines/internal";
import { jobLimits } from "./limits.ts";

/** Times are in milliseconds since 1970. */
export interface ScheduleStatus {
  rule: string;
  stage: "unplanned" | "planned" | "due";
  /** The time of the next run; while that is unplanned, the time that it must follow. */
  at: number;
}

export interface ScheduleSummary extends Readonly<ScheduleStatus> {
  readonly name: string;
}

type Schedules = Map<string, ScheduleStatus & { timer: number }>;

interface Named {
  readonly name: string;
}

interface Due extends Named {
  readonly at: number;
}

export const schedules = defineMachine(import.meta, {
  name: "synod/schedules",
  version: 1,
  initial: (): Schedules => new Map(),
  commands: {
    /** A new rule replaces the planned run, but not one that is due. */
    define(state, { name, rule }: Named & { readonly rule: string }, { now, cancel }): void {
      requireText("name", name);
      requireText("rule", rule, jobLimits.ruleLength);
      const old = state.get(name);
      if (old === undefined && state.size >= jobLimits.schedules) {
        throw new RangeError(`the cluster has ${jobLimits.schedules} schedules, which is the limit; remove some`);
      }
      if (old?.rule === rule || old?.stage === "due") return void (old.rule = rule);
      if (old !== undefined) cancel(old.timer);
      state.set(name, { rule, stage: "unplanned", at: now, timer: 0 });
    },
    plan(state, { name, rule, at, nextAt }: Named & Omit<ScheduleStatus, "stage"> & { nextAt: number }, context): void {
      const schedule = state.get(name);
      if (schedule?.stage !== "unplanned" || schedule.rule !== rule || schedule.at !== at) return;
      requireWhole("nextAt", nextAt, at + 1, Number.MAX_SAFE_INTEGER);
      const timer = context.after(nextAt - context.now).wake({ name });
      state.set(name, { rule, stage: "planned", at: nextAt, timer });
    },
    start,
    /** Starts a run of a workflow in the same command, so that it does not depend on the caller. */
    startRun(state, due: Due & { readonly workflow: string }, context): void {
      const scheduledAt = new Date(due.at);
      if (!start(state, due, context)) return;
      context.workflow(due.workflow).start({ scheduledAt }, { id: `${due.name}/${scheduledAt.toISOString()}` });
    },
    remove(state, { name }: Named, { cancel }): boolean {
      cancel(state.get(name)?.timer ?? 0);
      return state.delete(name);
    },
    /** A timer runs this command. */
    wake(state, { name }: Named, { now }): void {
      const schedule = state.get(name);
      if (schedule?.stage === "planned" && schedule.at <= now) schedule.stage = "due";
    },
  },
  queries: {
    summaries: (state, after: string) =>
      pageByName(state, after, (name, { rule, stage, at }): ScheduleSummary => ({ name, rule, stage, at })),
    status(state, name: string): ScheduleStatus | undefined {
      const schedule = state.get(name);
      return schedule && { rule: schedule.rule, stage: schedule.stage, at: schedule.at };
    },
  },
});

/** Returns true to one caller for each run. The next run follows the present time, so missed ones are left out. */
function start(state: Schedules, { name, at }: Due, { now }: Pick<CommandContext, "now">): boolean {
  const schedule = state.get(name);
  if (schedule?.stage !== "due" || schedule.at !== at) return false;
  Object.assign(schedule, { stage: "unplanned", at: now });
  return true;
}
