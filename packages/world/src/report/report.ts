/**
 * Describes a run for people: its faults as a table, and its messages as data.
 */
import { showAddress, type Address } from "@synod/protocol";
import { showFields, type Shown, type TracedMessage } from "@synod/stage/internal";
import { microsecondsPerSecond } from "../base/clock.ts";
import { digestOf } from "../check/values.ts";
import { isRows, slotOf } from "./concern.ts";
import type { Fault } from "../faults/fault.ts";
import type { RunOptions } from "../run/options.ts";

/** The number of rows of a message that are shown in full. */
const mostRows = 3;

/**
 * The options of a run that pass each message to `take` when a role or a client sends it. Times are in microseconds.
 *
 * @param slots of a message about several slots, only the rows of these are shown; the first rows if there are none
 */
export function watchMessages(
  take: (message: TracedMessage) => void,
  slots: readonly number[] = [],
): Required<Pick<RunOptions, "sent">> {
  return {
    sent: (at, from, to, message) => take(traced(at, from, to, message, slots)),
  };
}

function traced(
  at: number,
  from: Address,
  to: Address,
  message: { readonly kind: string },
  slots: readonly number[],
): TracedMessage {
  const fields = Object.entries(showFields(message, showDigest)).map(([name, field]) => [name, shorten(field, slots)]);
  return {
    ...Object.fromEntries(fields),
    at,
    from: showAddress(from),
    to: showAddress(to),
    kind: message.kind,
  };
}

/** Values are long, but the reader only needs to distinguish them. So a digest and the length are shown. */
function showDigest(name: string, bytes: Uint8Array): string {
  if (bytes.length === 0) return name === "value" ? "no-op" : "";
  return digestOf(bytes);
}

function shorten(field: Shown, slots: readonly number[]): Shown {
  if (!isRows(field)) return field;
  const wanted = field.filter((row) => slots.some((slot) => slotOf(row) === slot));
  const rows = wanted.length > 0 ? wanted : field.slice(0, mostRows);
  return rows.length === field.length ? field : [...rows, `and ${field.length - rows.length} more`];
}

/** One line for each fault: its index, its beginning and duration in seconds, its name and nodes. */
export function showFaults(faults: readonly Fault[]): string {
  const rows = faults.map((fault) => [
    String(fault.index),
    showBeginning(fault),
    showLength(fault),
    fault.name,
    fault.nodes.length === 0 ? "all" : fault.nodes.join(" "),
    fault.amount === 0 ? "" : String(Math.round(fault.amount * 1000) / 1000),
  ]);
  const table = [["fault", "begins", "lasts", "name", "nodes", "amount"], ...rows];
  const widths = [0, 1, 2, 3, 4].map((column) => Math.max(...table.map((row) => (row[column] ?? "").length)));
  const isNumber = (column: number): boolean => column < 3;
  return table
    .map((row) =>
      row
        .map((cell, column) =>
          isNumber(column) ? cell.padStart(widths[column] ?? 0) : cell.padEnd(widths[column] ?? 0),
        )
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

/** For a fault that waited for a situation, the situation is shown, too. */
function showBeginning({ at, trigger, began }: Fault): string {
  if (trigger === undefined) return showSeconds(at);
  return began === undefined ? `never: no ${trigger.reached}` : `${showSeconds(began)}, at ${trigger.reached}`;
}

function showLength({ microseconds, lasting }: Fault): string {
  if (lasting === true) return "stays";
  return microseconds === 0 ? "-" : showSeconds(microseconds);
}

/** Microseconds as seconds: `0.040125 s`. */
export function showSeconds(microseconds: number): string {
  return `${(microseconds / microsecondsPerSecond).toFixed(6)} s`;
}
