/** Users' data as text for the page. */
import { indentedJson, toReadableJson } from "@synod/client/internal";
import type { ValueSummary } from "@synod/executor/internal";
import type { Line } from "@synod/cli/console-api";
import { counted } from "../history/typed-key.ts";

const maxLineLength = 200;
/** Room for the longest value of a key, if that is text. */
const maxWholeLength = 2_000_000;

export function showWhole(data: unknown): string {
  return data === undefined ? "undefined" : limited(indentedJson(toReadableJson(data, maxWholeLength), 2));
}

export function limited(text: string): string {
  if (text.length <= maxWholeLength) return text;
  return `${text.slice(0, maxWholeLength).toWellFormed()}\n... (the console shows no more; the commands print all of it)`;
}

/** The beginning, for a row of a table. */
export function showLine(data: unknown): string {
  return lineOf(data).text;
}

export function lineOf(data: unknown): Line {
  const text = data === undefined ? "undefined" : JSON.stringify(toReadableJson(data, maxLineLength));
  const isCut = text.length > maxLineLength;
  return { text: isCut ? `${text.slice(0, maxLineLength).toWellFormed()}...` : text, isCut };
}

/** "map of 12 items". */
export function showKind({ kind, size }: ValueSummary): string {
  if (size === undefined) return kind;
  return kind === "bytes"
    ? counted(size, "byte")
    : `${kind} of ${counted(size, kind === "string" ? "character" : "item")}`;
}

export function showSummary(summary: ValueSummary): string {
  return summary.value === undefined ? showKind(summary) : showLine(summary.value);
}
