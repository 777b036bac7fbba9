/** Tables, values and times for a terminal. Users' text passes through here, so that it cannot contain control characters. */
import type { AwaitedLimit } from "@synod/jobs/internal";
import { visible } from "@synod/calls/internal";
import { shellWord } from "@synod/cli/output";
import { indentedJson, toReadableJson } from "@synod/client/internal";
import { showTime } from "../time-flag.ts";

type Row = readonly (string | number | undefined)[];

/** Only the last cell of a row may be long. */
export function columns(rows: readonly Row[]): readonly string[] {
  const texts = rows.map((row) => row.map((cell) => visible(String(cell ?? ""))));
  const widths: number[] = [];
  for (const row of texts)
    row.slice(0, -1).forEach((cell, at) => (widths[at] = Math.max(widths[at] ?? 0, cell.length)));
  return texts.map((row) =>
    row
      .map((cell, at) => cell.padEnd(widths[at] ?? 0))
      .join("  ")
      .trimEnd(),
  );
}

/** @param none is printed in place of a table without rows */
export function table(headings: Row, rows: readonly Row[], none: string): readonly string[] {
  return rows.length === 0 ? [`(${none})`] : columns([headings, ...rows]);
}

/** A name and a value in each line. Those without a value are left out. */
export function fields(values: Readonly<Record<string, string | number | undefined>>): readonly string[] {
  return columns(Object.entries(values).filter(([, value]) => value !== undefined));
}

/** Plain data as JSON. JSON itself escapes only some control characters. */
export function showData(data: unknown, indent?: number): string {
  const readable = toReadableJson(data);
  const json = indent === undefined ? JSON.stringify(readable) : indentedJson(readable, indent);
  return json.replace(
    /[\x7f-\x9f\p{Bidi_Control}]/gu,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

const shortLength = 100;

export function shortData(data: unknown): string {
  const text = showData(data);
  return text.length <= shortLength ? text : `${text.slice(0, shortLength).toWellFormed()}...`;
}

const units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
] as const;

/** 90,000 as `1.5 min`. */
export function showDuration(durationMs: number): string {
  const [unit, unitMs] = units.find(([, each]) => durationMs >= each) ?? ["ms", 1];
  return `${Number((durationMs / unitMs).toFixed(1))} ${unit}`;
}

/** Writes a command that the user can paste. @param command its fixed words and flags */
export type CommandLine = (command: string, ...words: readonly (string | number)[]) => string;

/** The commands repeat the flags that name the cluster, or they would go to another one. A token is not printed. */
export function commandLinesWith({ token, ...flags }: Readonly<Record<string, string | undefined>>): CommandLine {
  const given = Object.entries({ ...flags, token: token && "TOKEN" });
  const place = given.flatMap(([name, text]) => (text === undefined ? [] : `--${name}=${shellWord(text)}`));
  return (command, ...words) => {
    const texts = words.map(String);
    const end = texts.some((each) => each.startsWith("-")) ? ["--"] : [];
    return ["synod", command, ...place, ...end, ...texts.map(shellWord)].join(" ");
  };
}

export function moreLines(hasMore: boolean): readonly string[] {
  return hasMore ? ["(there are more; choose a --state, or a higher --limit)"] : [];
}

export function showLimit({ kind, key }: AwaitedLimit): string {
  return kind === "key" ? `earlier jobs with the key ${key}` : `the ${kind} of ${key}`;
}

export function showBackoff({ error, nextAt }: { readonly error: string; readonly nextAt: number }): string {
  return `next attempt at ${showTime(nextAt)}, after ${error}`;
}
