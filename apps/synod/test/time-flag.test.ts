import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { readTime, showTime } from "../src/time-flag.ts";

const nowMs = Date.parse("2026-12-26T12:00:00Z");

beforeAll(() => void vi.stubEnv("TZ", "Europe/Vienna"));
afterAll(() => void vi.unstubAllEnvs());

test.each([
  ["2026-12-26 05:00", "2026-12-26T04:00:00Z"],
  ["2026-07-01 5:00:07.25", "2026-07-01T03:00:07.250Z"],
  ["2026-12-26", "2026-12-25T23:00:00Z"],
  ["2026-12-26T05:00:00Z", "2026-12-26T05:00:00Z"],
  ["2026-12-26 05:00 UTC", "2026-12-26T05:00:00Z"],
  ["2026-12-26T05:00:00.123456789-03:30", "2026-12-26T08:30:00.123Z"],
  ["2026-10-25 02:30 +0200", "2026-10-25T00:30:00Z"],
  ["1h ago", "2026-12-26T11:00:00Z"],
  ["1h30m ago", "2026-12-26T10:30:00Z"],
  [" 2 days 1.5 minutes ago", "2026-12-24T11:58:30Z"],
])("%s is %s, and is read again as it is shown", (typed, utc) => {
  expect(readTime(typed, nowMs)).toBe(Date.parse(utc));
  expect(readTime(showTime(Date.parse(utc)), nowMs)).toBe(Date.parse(utc));
});

test.each([
  ...["", "ago", "1h", "1 month ago", "-1h ago", "99999999d ago", "1700000000", "12/26/2026"].map((each) => [
    each,
    /1h ago/,
  ]),
  ...["2026-02-30 05:00", "2026-12-01 25:00", "2026-12-01 05:00 +25:00", "2026-12-01 05:00 CET"].map((each) => [
    each,
    /1h ago/,
  ]),
  ["2026-12-26 13:01", /in the past; it is now 2026-12-26 13:00:00.000 \+01:00/],
  ["2026-10-25 02:30", /Vienna repeated that hour/],
  ["2026-03-29 02:30", /Vienna skipped that hour/],
])("%s is refused", (typed, why) => {
  expect(readTime(String(typed), nowMs)).toMatch(why);
});
