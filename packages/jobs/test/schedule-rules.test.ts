import { expect, test } from "vitest";
import { encodeRule, nextTime, type Rule } from "../src/machine/rules.ts";

const berlin = { cron: "30 2 * * *", timeZone: "Europe/Berlin" };

const twice = { ...berlin, cron: "0 2,14 * * *" };
const hourly = { ...berlin, cron: "0 * * * *" };

// In 2030, clocks in Berlin change at 01:00 UTC on 31 March and on 27 October.
test.each<[string, Rule, string, string]>([
  ["UTC is the default", { cron: "0 3 * * *" }, "2030-01-01T02:59:59.999Z", "2030-01-01T03:00:00Z"],
  ["a run does not follow itself", { cron: "0 3 * * *" }, "2030-01-01T03:00:00Z", "2030-01-02T03:00:00Z"],
  ["an interval is aligned", { everyMs: 60_000 }, "2030-01-01T03:00:00Z", "2030-01-01T03:01:00Z"],
  ["a time that does not exist moves", berlin, "2030-03-30T01:30:00Z", "2030-03-31T01:00:00Z"],
  ["a repeated time counts the first time", berlin, "2030-10-26T00:30:00Z", "2030-10-27T00:30:00Z"],
  ["a repeated time counts only once", berlin, "2030-10-27T00:30:00.100Z", "2030-10-28T01:30:00Z"],
  ["also if its run started an hour late", berlin, "2030-10-27T01:15:00Z", "2030-10-28T01:30:00Z"],
  ["a listed time that does not exist moves", twice, "2030-03-30T13:00:00Z", "2030-03-31T01:00:00Z"],
  ["a listed time that repeats counts once", twice, "2030-10-27T00:00:00Z", "2030-10-27T13:00:00Z"],
  ["a step follows the clock", { ...berlin, cron: "0 2-22/4 * * *" }, "2030-03-30T21:00:00Z", "2030-03-31T04:00:00Z"],
  ["an hourly rule runs in both repeated hours", hourly, "2030-10-27T00:00:00Z", "2030-10-27T01:00:00Z"],
  // Quartz's CronTrigger tutorial: "5/15" means 5, 20, 35 and 50.
  ["a step may begin at a number", { cron: "5/15 * * * *" }, "2030-01-01T03:35:00Z", "2030-01-01T03:50:00Z"],
  ["and begins there again", { cron: "5/15 * * * *" }, "2030-01-01T03:50:00Z", "2030-01-01T04:05:00Z"],
  ["0/1 is every minute", { cron: "0 0/1 * * * ?" }, "2030-01-01T03:00:00Z", "2030-01-01T03:01:00Z"],
  // Vixie's cron(8): jobs of the skipped time run right after the change. In Nuuk, 23:00 becomes 00:00 at 01:00 UTC.
  [
    "a gap may end at midnight",
    { cron: "30 23 * * *", timeZone: "America/Nuuk" },
    "2030-03-30T01:30:00Z",
    "2030-03-31T01:00:00Z",
  ],
  [
    "the run after that gap",
    { cron: "30 23 * * *", timeZone: "America/Nuuk" },
    "2030-03-31T01:00:00Z",
    "2030-04-01T00:30:00Z",
  ],
  [
    "a day with all its runs in the gap has one",
    { ...berlin, cron: "*/30 2 * * *" },
    "2030-03-30T01:30:00Z",
    "2030-03-31T01:00:00Z",
  ],
])("%s", (_name, rule, after, next) => {
  expect(new Date(nextTime(encodeRule(rule), Date.parse(after)))).toEqual(new Date(next));
});
