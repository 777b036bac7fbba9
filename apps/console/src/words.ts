/** Numbers and times as people read them. */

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
] as const;

export function showDuration(ms: number): string {
  const [unit, unitMs] = units.find(([, each]) => ms >= each) ?? ["ms", 1];
  const count = Math.max(0, ms) / unitMs;
  return `${count < 10 ? Number(count.toFixed(1)) : showCount(Math.round(count))} ${unit}`;
}

/** "in 5 min", or "now" for a time that has passed. */
export function showDue(at: number): string {
  return at > Date.now() ? `in ${showDuration(at - Date.now())}` : "now";
}

/** In the browser's time zone, and with the date unless it is today. */
export function showTime(at: number): string {
  const date = new Date(at);
  const isToday = date.toDateString() === new Date().toDateString();
  const day = isToday ? {} : ({ year: "numeric", month: "short", day: "numeric" } as const);
  return date.toLocaleString("en-GB", { ...day, hour: "2-digit", minute: "2-digit", second: "2-digit" });
}
