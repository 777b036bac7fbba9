/** The view of a table: its indexes, and a page of its rows. */
import type { Views } from "@synod/cli/console-api";
import type { Inspector } from "@synod/client";
import { fromReadableJson, toReadableJson } from "@synod/client/internal";
import { pageRows, type Asked } from "./request.ts";
import { showLine, showWhole } from "./values.ts";

export async function tableView(inspector: Inspector, asked: Asked): Promise<Views["table"]> {
  const machine = asked.text("machine");
  const table = asked.text("table");
  const prefix = asked.optional("key") === undefined ? [] : [fromReadableJson(asked.json("key"))].flat();
  const [machines, page] = await Promise.all([
    inspector.machines(asked.options),
    inspector.rows(machine, table, { ...asked.options, prefix, after: asked.optional("from"), limit: pageRows }),
  ]);
  const summary = machines.find(({ name }) => name === machine)?.tables.find(({ name }) => name === table);
  const { key = [] } = summary ?? {};
  const { rows = [], next } = page ?? {};
  return {
    summary,
    value: prefix.length === key.length && rows.length === 1 ? showWhole(rows[0]) : undefined,
    rows: rows.map((row) => ({ key: showKey(key.map((field) => Object(row)[field])), value: showLine(row) })),
    next,
  };
}

function showKey(values: readonly unknown[]): string {
  return JSON.stringify(toReadableJson(values.length === 1 ? values[0] : values));
}
