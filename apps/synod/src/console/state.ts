/** The view of one level of a machine's state. */
import type { StateRow, StateStep, Views } from "@synod/cli/console-api";
import type { Inspector } from "@synod/client";
import { fromReadableJson, toReadableJson } from "@synod/client/internal";
import type { StateEntry, StateRequest, ValueKind } from "@synod/executor/internal";
import { BadRequest, pageRows, type Asked } from "./request.ts";
import { showKind, showSummary, showWhole } from "./values.ts";

export async function stateView(inspector: Inspector, asked: Asked): Promise<Views["state"]> {
  const page = await inspector.state(asked.text("machine"), {
    ...asked.options,
    path: pathOf(asked),
    from: asked.whole("from"),
    limit: pageRows,
  });
  return {
    kind: page?.kind,
    summary: page && showKind(page),
    value: page !== undefined && "value" in page ? showWhole(page.value) : undefined,
    rows: page?.entries.map((entry) => rowOf(entry, page.kind)) ?? [],
    next: page?.next?.toString(),
  };
}

function pathOf(asked: Asked): StateRequest["path"] {
  const path = asked.optional("path") === undefined ? [] : asked.json("path");
  if (!Array.isArray(path)) throw new BadRequest("path: expected a list");
  // `state` refuses other steps.
  return path.map((step) => (typeof step?.find === "string" ? { anyOf: meaningsOf(step.find) } : step));
}

/** 12 is the number if there is one, and otherwise the text. "12" in quotes is the text. */
function meaningsOf(typed: string): readonly unknown[] {
  try {
    const value = fromReadableJson(JSON.parse(typed));
    // An id such as 12e3, or one with 20 digits, is not the number that JSON makes of it.
    const isMisread = typeof value === "number" && Number.isFinite(value) && String(value) !== typed;
    return isMisread ? [typed] : [value, typed];
  } catch (failure) {
    if (failure instanceof SyntaxError || failure instanceof TypeError) return [typed];
    throw failure;
  }
}

function rowOf(entry: StateEntry, container: ValueKind): StateRow {
  const label = entry.mapKey === undefined ? String(entry.key) : showSummary(entry.mapKey);
  return { step: stepTo(entry, container), label, value: showSummary(entry) };
}

/** Positions shift while a page is open, so a link names the value. That cannot tell equal objects apart, as the keys of a map. */
function stepTo(entry: StateEntry, container: ValueKind): StateStep {
  const named = container === "set" ? entry : entry.mapKey;
  if (named === undefined || !("value" in named)) return entry.key;
  const isAmbiguous = container === "map" && typeof named.value === "object" && named.value !== null;
  return isAmbiguous ? entry.key : { find: JSON.stringify(toReadableJson(named.value)) };
}
