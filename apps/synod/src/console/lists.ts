/** The views of lists that the inspector gives whole. */
import type { Page, Views } from "@synod/cli/console-api";
import type { Inspector } from "@synod/client";
import { pageRows, type Asked } from "./request.ts";

const shownClients = 20;

/** @param all in the order of their names */
export function pageByName<Row extends { readonly name: string }>(all: readonly Row[], asked: Asked): Page<Row> {
  const from = asked.optional("from") ?? "";
  const rest = all.filter(({ name }) => name >= from);
  return { rows: rest.slice(0, pageRows), next: rest[pageRows]?.name };
}

export async function locksView(inspector: Inspector, asked: Asked): Promise<Views["locks"]> {
  const { rows, next } = pageByName(await inspector.locks(asked.options), asked);
  return {
    rows: rows.map(({ holders, waiters, ...lock }) => ({
      ...lock,
      holders: { first: holders.slice(0, shownClients), count: holders.length },
      waiters: { first: waiters.slice(0, shownClients), count: waiters.length },
    })),
    next,
  };
}
