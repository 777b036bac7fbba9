/** Users' data as text for the page. */
import { toReadableJson } from "@synod/client/internal";
import type { ValueSummary } from "@synod/executor/internal";
import { counted } from "../history/typed-key.ts";

const maxLineLength = 200;

export function showWhole(data: unknown): string {
  return data === undefined ? "undefined" : JSON.stringify(toReadableJson(data), undefined, 2);
}

/** The beginning, for a row of a table. */
export function showLine(data: unknown): string {
  const text = data === undefined ? "undefined" : JSON.stringify(toReadableJson(data));
  return text.length > maxLineLength ? `${text.slice(0, maxLineLength)}...` : text;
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
