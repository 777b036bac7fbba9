/** Lists of queues, schedules and workflows come in pages, in the order of their names. */
import type { RowPage, RowPageOptions } from "./table-types.ts";

export interface NamePage<Summary> {
  readonly summaries: readonly Summary[];
  /** The `after` of the next page; undefined after the last one. */
  readonly next: string | undefined;
}

const pageNames = 250;

/** @param after empty for the first page */
export function pageByName<Row, Summary>(
  table: { page(options: RowPageOptions<string>): RowPage<Row> },
  after: string,
  summarize: (row: Row) => Summary,
): NamePage<Summary> {
  const { rows, next } = table.page({ limit: pageNames, after: after === "" ? undefined : after });
  return { summaries: rows.map(summarize), next };
}
