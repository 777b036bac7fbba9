/** Numbers and times as people read them. */
import type { AwaitedLimit } from "@synod/cli/console-api";

export function showCount(count: number): string {
  return count.toLocaleString("en");
}

/** "1 key", "2,000 keys". */
export function counted(count: number, thing: string): string {
  return `${showCount(count)} ${thing}${count === 1 ? "" : "s"}`;
}

export function showBytes(bytes: number): string {
  const power = Math.min(3, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? `${bytes} B` : `${(bytes / 1024 ** power).toFixed(1)} ${"KMG"[power - 1]}iB`;
}

const units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
  ["ms", 1],
] as const;

/** "3.7 s", "1 d 1 h": with at most two units. */
export function showDuration(ms: number): string {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  if (ms < 10_000) return `${Number((ms / 1000).toFixed(1))} s`;
  const [, smallerMs = 1000] = units[units.findIndex(([, unitMs]) => ms >= unitMs) + 1] ?? [];
  return showExactDuration(ms - (ms % Math.max(1000, smallerMs)));
}

/** "1 d 1 h 30 s". */
export function showExactDuration(ms: number): string {
  const parts = units.flatMap(([unit, unitMs], at) => {
    const count = Math.floor((ms % (units[at - 1]?.[1] ?? Infinity)) / unitMs);
    return count === 0 ? [] : `${showCount(count)} ${unit}`;
  });
  return parts.join(" ");
}

export function showLimit({ kind, key }: AwaitedLimit): string {
  return kind === "key" ? `earlier jobs with the key ${key}` : `the ${kind} of ${key}`;
}

/** "in 5 min", or "now" for a time that has passed. */
export function showDue(at: number): string {
  return at > Date.now() ? `in ${showDuration(at - Date.now())}` : "now";
}

/** In the browser's time zone, which it names, and with the date unless it is today. */
export function showTime(at: number): string {
  const date = new Date(at);
  const isToday = date.toDateString() === new Date().toDateString();
  const day = isToday ? {} : ({ year: "numeric", month: "short", day: "numeric" } as const);
  return date.toLocaleString("en-GB", {
    ...day,
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    timeZoneName: "short",
  });
}
