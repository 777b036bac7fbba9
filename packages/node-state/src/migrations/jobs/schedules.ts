/**
 * The machine of all schedules of a cluster. It decides when a run is due, and who starts it:
 *
 *     define --> unplanned --plan--> planned --timer--> due --start--> unplanned
 *
 * It never reads a rule, because the time zone data of the replicas may differ. Clients compute the next time from the rule and
 * the cluster's clock, and the first `plan` counts.
 */
import type { CommandContext, EarlierCode } from "../earlier-code.ts";
import { jobLimits, requireText, requireWhole } from "./limits.ts";

/** Times are in milliseconds since 1970. */
interface ScheduleStatus {
  rule: string;
  stage: "unplanned" | "planned" | "due";
  /** The time of the next run; while that is unplanned, the time that it must follow. */
  at: number;
}

type Schedules = Map<string, ScheduleStatus & { timer: number }>;

type Context = CommandContext<"wake">;

interface Named {
  readonly name: string;
}

export const schedules = {
  name: "synod/schedules",
  version: 1,
  initial: (): Schedules => new Map(),
  commands: {
    /** A new rule replaces the planned run, but not one that is due. */
    define(state: Schedules, { name, rule }: Named & { readonly rule: string }, { now, cancel }: Context): void {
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
    plan(
      state: Schedules,
      { name, rule, at, nextAt }: Named & Omit<ScheduleStatus, "stage"> & { nextAt: number },
      context: Context,
    ): void {
      const schedule = state.get(name);
      if (schedule?.stage !== "unplanned" || schedule.rule !== rule || schedule.at !== at) return;
      requireWhole("nextAt", nextAt, at + 1, Number.MAX_SAFE_INTEGER);
      const timer = context.after(nextAt - context.now).wake({ name });
      state.set(name, { rule, stage: "planned", at: nextAt, timer });
    },
    /** Returns true to one caller for each run. The next run follows the present time, so missed ones are left out. */
    start(state: Schedules, { name, at }: Named & { readonly at: number }, { now }: Context): boolean {
      const schedule = state.get(name);
      if (schedule?.stage !== "due" || schedule.at !== at) return false;
      Object.assign(schedule, { stage: "unplanned", at: now });
      return true;
    },
    remove(state: Schedules, { name }: Named, { cancel }: Context): boolean {
      cancel(state.get(name)?.timer ?? 0);
      return state.delete(name);
    },
    /** A timer runs this command. */
    wake(state: Schedules, { name }: Named, { now }: Context): void {
      const schedule = state.get(name);
      if (schedule?.stage === "planned" && schedule.at <= now) schedule.stage = "due";
    },
  },
} satisfies EarlierCode;
