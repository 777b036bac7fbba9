/** The history of a run as rows. Its last entries are in the run's own row, and become a page when they have grown. */
import { decodeEntries, encodeEntry, type HistoryEntry } from "./history.ts";
import type { HistoryPage, StoredRun, WorkflowTables } from "./tables.ts";

/** Each report writes the tail again. */
const maxTailLength = 1024;

export function append(tables: WorkflowTables, run: StoredRun, entry: HistoryEntry): void {
  run.tail += encodeEntry(entry);
  run.entries += 1;
  if (run.tail.length <= maxTailLength) return;
  tables.pages.insert(tailOf(run));
  run.paged = run.entries;
  run.tail = "";
}

/** The pages from the one with this position on. The tail is the last. */
export function* pagesFrom(
  tables: WorkflowTables,
  run: Readonly<StoredRun>,
  position: number,
): Generator<HistoryPage, undefined> {
  if (position < (run.paged ?? 0)) yield* tables.pages.rows([run.token], { from: position + 1 });
  if (position < run.entries && run.tail !== "") yield tailOf(run);
  return undefined;
}

export function entriesOf(tables: WorkflowTables, run: Readonly<StoredRun>): HistoryEntry[] {
  return [...pagesFrom(tables, run, 0)].flatMap(({ text }) => decodeEntries(text));
}

/** Replaces the last entry with this key. Returns false if there is none. */
export function changeEntry(
  tables: WorkflowTables,
  run: StoredRun,
  key: string,
  change: (entry: HistoryEntry) => HistoryEntry,
): boolean {
  const changed = (text: string): string | undefined => {
    const entries = decodeEntries(text);
    const found = entries.findLast((entry) => entry.key === key);
    return found && entries.map((entry) => encodeEntry(entry === found ? change(entry) : entry)).join("");
  };
  const tail = changed(run.tail);
  if (tail !== undefined) {
    run.tail = tail;
    return true;
  }
  for (const page of tables.pages.rows([run.token], { reverse: true })) {
    const text = changed(page.text);
    if (text === undefined) continue;
    tables.pages.put({ ...page, text });
    return true;
  }
  return false;
}

/** Returns the size of the pages that it has deleted. */
export function replaceHistory(tables: WorkflowTables, run: StoredRun, entries: readonly HistoryEntry[]): number {
  let deleted = 0;
  if (run.paged !== undefined) {
    for (const { token, end, text } of tables.pages.rows([run.token])) {
      tables.pages.delete([token, end]);
      deleted += text.length;
    }
    run.paged = undefined;
  }
  run.tail = "";
  run.entries = 0;
  for (const entry of entries) append(tables, run, entry);
  return deleted;
}

function tailOf({ token, paged = 0, entries, tail }: Readonly<StoredRun>): HistoryPage {
  return { token, first: paged, end: entries, text: tail };
}
