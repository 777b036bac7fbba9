/** The view of one level of a machine's state. */
import type { Views } from "@synod/cli/console-api";
import type { Inspector } from "@synod/client";
import type { StateKey } from "@synod/executor/internal";
import { pageRows, type Asked } from "./request.ts";
import { showKind, showSummary, showWhole } from "./values.ts";

export async function stateView(inspector: Inspector, asked: Asked): Promise<Views["state"]> {
  // `state` refuses other paths.
  const path = asked.optional("path") === undefined ? [] : (asked.json("path") as readonly StateKey[]);
  const page = await inspector.state(asked.text("machine"), {
    ...asked.options,
    path,
    from: asked.whole("from"),
    limit: pageRows,
  });
  return {
    summary: page && showKind(page),
    value: page !== undefined && "value" in page ? showWhole(page.value) : undefined,
    rows: (page?.entries ?? []).map((entry) => ({
      key: entry.key,
      label: entry.mapKey === undefined ? String(entry.key) : showSummary(entry.mapKey),
      value: showSummary(entry),
    })),
    next: page?.next?.toString(),
  };
}
