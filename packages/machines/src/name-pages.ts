/** Lists of queues, schedules and workflows come in pages, in the order of their names. */

export interface NamePage<Summary> {
  readonly summaries: readonly Summary[];
  /** The `after` of the next page; undefined after the last one. */
  readonly next: string | undefined;
}

const pageNames = 250;

/** @param after empty for the first page. @param summarize returns undefined to leave a name out */
export function pageByName<Value, Summary>(
  byName: ReadonlyMap<string, Value>,
  after: string,
  summarize: (name: string, value: Value) => Summary | undefined,
): NamePage<Summary> {
  const left = [...byName.keys()].filter((name) => name > after).toSorted();
  const names = left.slice(0, pageNames);
  const summaries = names.flatMap((name) => {
    const value = byName.get(name);
    return (value === undefined ? undefined : summarize(name, value)) ?? [];
  });
  return { summaries, next: left.length > pageNames ? names.at(-1) : undefined };
}
