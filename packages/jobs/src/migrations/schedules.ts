/** The schedules of version 1, which were objects. None knew its workflow, so each is a handler's until an instance defines it again. */
import { textOf, type Conversion, type ConversionContext, type TablesOf } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import { nextTime } from "../machine/rules.ts";
import type { scheduleTables } from "../machine/schedules.ts";

interface EarlierSchedule {
  readonly rule: string;
  readonly stage: "unplanned" | "planned" | "due";
  /** The time of the next run; while that is unplanned, the time that it must follow. */
  readonly at: number;
}

/** The last time that a Date can have. */
const never = 8.64e15;

export const scheduleConversion: Conversion<ReadonlyMap<string, EarlierSchedule>, TablesOf<typeof scheduleTables>> = {
  lastVersion: 1,
  *steps({ state }) {
    for (const [name, earlier] of state) {
      yield ({ schedules }, context) => {
        const { rule, stage } = earlier;
        if (stage === "due") return void schedules.insert({ name, rule, stage, at: earlier.at, timer: 0 });
        const at = stage === "planned" ? earlier.at : firstTime(name, earlier, context);
        const timer = context.setTimer({ at, command: "wake", input: { name } });
        schedules.insert({ name, rule, stage: "planned", at, timer });
      };
    }
  },
};

/** Version 1 stored any text as a rule. */
function firstTime(name: string, { rule, at }: EarlierSchedule, { notify }: ConversionContext): number {
  try {
    return nextTime(rule, at);
  } catch (failure) {
    notify(`the schedule ${name} has no next run; give it another rule: ${textOf(failure, jobLimits.errorLength)}`);
    return never;
  }
}
