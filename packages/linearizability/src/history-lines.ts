/**
 * Histories as JSON lines, so that other tools can read and write them. Each line is an event:
 * `{process, type, f, key, value, time}`.
 */
import type { HistoryEvent } from "./history.ts";

/** A line of a history is invalid. */
export class HistoryError extends Error {
  override readonly name = "HistoryError";
  /** The number of the line, from 1. For a history that was not read from text, the number of the event. */
  readonly line: number;
  /** The wrong field, or `line` if the whole line is wrong. */
  readonly field: string;
  readonly expected: string;

  constructor(line: number, field: string, expected: string, found: unknown) {
    super(`line ${line}: ${field}: expected ${expected}, got ${JSON.stringify(found) ?? "nothing"}`);
    this.line = line;
    this.field = field;
    this.expected = expected;
  }
}

/** One event per line, each followed by a line feed. Times are in microseconds. */
export function writeHistory(events: readonly HistoryEvent[]): string {
  return events.map((event) => `${JSON.stringify(event)}\n`).join("");
}

/**
 * Reads the lines that `writeHistory` or another program wrote. A missing value is null, and unknown fields are
 * ignored.
 *
 * @throws HistoryError for the first invalid line
 */
export function readHistory(text: string): readonly HistoryEvent[] {
  // An editor may have added a byte order mark at the beginning and empty lines at the end.
  const lines = text
    .replace(/^\uFEFF/, "")
    .trimEnd()
    .split("\n");
  if (lines.at(-1) === "") lines.pop();
  return lines.map((line, index) => readEvent(line, index + 1));
}

function readEvent(text: string, line: number): HistoryEvent {
  const fields = readObject(text, line);
  const field = (name: string): unknown => fields.get(name);
  const refuse = (name: string, expected: string): never => {
    throw new HistoryError(line, name, expected, field(name));
  };
  const process = field("process");
  const f = field("f");
  const key = field("key");
  const time = field("time");
  if (typeof process !== "number" || !Number.isSafeInteger(process)) return refuse("process", "a safe integer");
  if (typeof f !== "string" || f === "") return refuse("f", "the name of an operation");
  if (typeof key !== "string") return refuse("key", "a text");
  if (typeof time !== "number") return refuse("time", "a number of microseconds");
  const type = typeOf(field("type")) ?? refuse("type", eventTypes.join(", "));
  return { process, type, f, key, value: field("value") ?? null, time };
}

function readObject(text: string, line: number): ReadonlyMap<string, unknown> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (failure) {
    if (!(failure instanceof SyntaxError)) throw failure;
    throw new HistoryError(line, "line", `a JSON object (${failure.message})`, text);
  }
  if (typeof json === "object" && json !== null && !Array.isArray(json)) return new Map(Object.entries(json));
  throw new HistoryError(line, "line", "a JSON object", json);
}

export const eventTypes: readonly HistoryEvent["type"][] = ["invoke", "ok", "refused", "fail", "info"];

function typeOf(type: unknown): HistoryEvent["type"] | undefined {
  return eventTypes.find((each) => each === type);
}
