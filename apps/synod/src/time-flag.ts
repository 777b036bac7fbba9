/** Times as people type and read them. Everything that `showTime` prints can be typed. */
import * as Option from "effect/Option";
import * as Flag from "effect/cli/Flag";

const expected = 'a time such as "2026-12-26 05:00" in this machine\'s zone, 2026-12-26T05:00:00Z or "1h ago"';

/** A flag that takes a time in the past. Its value is in milliseconds since 1970. */
export function timeFlag(name: string): Flag.Flag<number> {
  return Flag.String(name).pipe(
    Flag.withMetavar("TIME"),
    Flag.filterMap(
      (text) => Option.liftPredicate(readTime(text, Date.now()), (read) => typeof read === "number"),
      (text) => String(readTime(text, Date.now())),
    ),
  );
}

/** Returns the time, or what was expected in its place. */
export function readTime(typed: string, nowMs: number): number | string {
  const text = typed.trim().toLowerCase();
  const atMs = text.endsWith("ago") ? readAge(text.slice(0, -"ago".length), nowMs) : readDate(text);
  return typeof atMs === "number" && atMs > nowMs ? `a time in the past; it is now ${showTime(nowMs)}` : atMs;
}

const units = [
  { names: /^(s|secs?|seconds?)$/, ms: 1000 },
  { names: /^(m|mins?|minutes?)$/, ms: 60_000 },
  { names: /^(h|hours?)$/, ms: 3_600_000 },
  { names: /^(d|days?)$/, ms: 86_400_000 },
];

function readAge(text: string, nowMs: number): number | string {
  const part = /(\d+(?:\.\d+)?) *([a-z]+) */g;
  let atMs = text !== "" && text.replace(part, "") === "" ? nowMs : NaN;
  for (const [, count, unit = ""] of text.matchAll(part)) {
    atMs -= Number(count) * (units.find(({ names }) => names.test(unit))?.ms ?? NaN);
  }
  return atMs >= 0 ? Math.floor(atMs) : expected;
}

const datePattern =
  /^(\d{4}-\d\d-\d\d)(?:[t ](\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?)? ?(z|utc|[+-]\d\d(?::?\d\d)?)?$/;

function readDate(text: string): number | string {
  const [, day, hour = "00", minute = "00", second = "00", fraction = "", zone] = datePattern.exec(text) ?? [];
  const written = `${day}T${hour.padStart(2, "0")}:${minute}:${second}.${fraction.padEnd(3, "0").slice(0, 3)}Z`;
  const clockMs = Date.parse(written);
  // `Date` takes February 30 for a day in March.
  if (Number.isNaN(clockMs) || new Date(clockMs).toISOString() !== written) return expected;
  if (zone === undefined) return localTime(clockMs);
  const [, sign, hours = 0, minutes = 0] = /([+-])(\d\d):?(\d\d)?/.exec(zone) ?? [];
  if (Number(hours) > 14 || Number(minutes) > 59) return expected;
  return clockMs - (sign === "-" ? -1 : 1) * (60 * Number(hours) + Number(minutes)) * 60_000;
}

/** The time at which this machine's clock showed this. When summer time begins or ends, there are none or two. */
function localTime(clockMs: number): number | string {
  const offsets = new Set([-86_400_000, 86_400_000].map((dayMs) => offsetMsAt(clockMs + dayMs)));
  const times = [...offsets].filter((ms) => offsetMsAt(clockMs - ms) === ms).map((ms) => clockMs - ms);
  const [only] = times;
  if (only !== undefined && times.length === 1) return only;
  const what = only === undefined ? "skipped" : "repeated";
  return `a time with its zone, such as ${showTime(only ?? clockMs)}, because the clocks in ${zoneName()} ${what} that hour`;
}

function offsetMsAt(atMs: number): number {
  return -60_000 * new Date(atMs).getTimezoneOffset();
}

/** A time in this machine's zone, such as `2026-12-26 05:00:00.000 +01:00`. */
export function showTime(atMs: number): string {
  const offsetMs = offsetMsAt(atMs);
  const clock = new Date(atMs + offsetMs).toISOString().replace("T", " ").slice(0, -1);
  return `${clock} ${offsetMs < 0 ? "-" : "+"}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
}

function zoneName(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}
