/** The rules of schedules, as the text that the machine stores, and the times that follow from them. */
import { requireText, requireWhole } from "@synod/machines/internal";
import { Cron } from "croner";
import { jobLimits } from "../limits.ts";

const dayMs = 86_400_000;

export interface Rule {
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly everyMs?: number | undefined;
}

/** @throws TypeError, RangeError */
export function encodeRule({ cron, timeZone, everyMs }: Rule): string {
  if ((cron === undefined) === (everyMs === undefined))
    throw new TypeError("schedule: expected either cron or everyMs");
  if (cron === undefined) {
    if (timeZone !== undefined) throw new TypeError("schedule: timeZone applies only to cron; leave it out");
    requireWhole("everyMs", everyMs, 1);
    return JSON.stringify({ everyMs });
  }
  requireText("cron", cron, jobLimits.ruleLength / 2);
  // The default is not the local time zone, because the instances of a service may have different ones.
  const rule = JSON.stringify({ cron, timeZone: timeZone ?? "UTC" });
  nextTime(rule, Date.now());
  return rule;
}

/** The last answer for each rule. Thousands of schedules may share one, and a time in a zone takes a millisecond to find. */
const found = new Map<string, { readonly after: number; readonly next: number }>();
const maxFound = 1000;

/** The first time of a rule after this one, in milliseconds since 1970. @throws RangeError */
export function nextTime(rule: string, after: number): number {
  const last = found.get(rule);
  if (last !== undefined && last.after <= after && after < last.next) return last.next;
  const next = findNextTime(rule, after);
  if (found.size >= maxFound) found.clear();
  found.set(rule, { after, next });
  return next;
}

function findNextTime(rule: string, after: number): number {
  const { cron = "", timeZone = "UTC", everyMs }: Rule = JSON.parse(rule);
  if (everyMs !== undefined) requireWhole("everyMs", everyMs, 1);
  if (everyMs !== undefined) return (Math.floor(after / everyMs) + 1) * everyMs;
  try {
    new Intl.DateTimeFormat("en", { timeZone });
  } catch (cause) {
    throw new RangeError(`timeZone: expected a name such as Europe/Berlin, got ${JSON.stringify(timeZone)}`, { cause });
  }
  const expected = `cron: expected an expression such as "0 3 * * *", got ${JSON.stringify(cron)}`;
  // Croner would take this for a single date.
  if (cron.includes(":")) throw new RangeError(expected);
  let next: Date | null;
  try {
    next = nextRun(cron, timeZone, after);
  } catch (cause) {
    throw new RangeError(`${expected} (${cause instanceof Error ? cause.message : String(cause)})`, { cause });
  }
  if (next === null) throw new RangeError(`cron: no date matches ${JSON.stringify(cron)}`);
  return endOfGap(cron, timeZone, after, next.getTime()) ?? next.getTime();
}

function nextRun(cron: string, timezone: string, after: number): Date | null {
  // `sloppyRanges` allows 5/15 for 5-59/15.
  const options = { timezone, mode: "5-or-6-parts", fixedTimeRule: "no-wildcard", sloppyRanges: true } as const;
  return new Cron(cron, options).nextRun(new Date(after));
}

/** If the clocks skip the last run of a day, returns when they do. Croner goes on to a later day then. */
function endOfGap(cron: string, timeZone: string, after: number, next: number): number | undefined {
  const clock = clockOf(timeZone);
  const due = nextRun(cron, "UTC", clock(after))?.getTime();
  if (due === undefined || Math.floor(clock(next) / dayMs) <= Math.floor(due / dayMs)) return undefined;
  let before = after;
  let reached = next;
  while (reached - before > 1) {
    const middle = Math.floor((before + reached) / 2);
    if (clock(middle) < due) before = middle;
    else reached = middle;
  }
  return clock(reached) > due ? reached : undefined;
}

/** Gives what the clocks of a zone show at a time, as the time at which those of UTC show the same. */
function clockOf(timeZone: string): (time: number) => number {
  const format = new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  return (time) => {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(time)) ?? [];
    return time + (sign === "-" ? -1 : 1) * (60 * Number(hours) + Number(minutes)) * 60_000;
  };
}
