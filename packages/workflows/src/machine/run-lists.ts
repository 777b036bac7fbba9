/** Lists the runs of a workflow by state and tags. Each state of each tag has its own part of an index, in the order of the starts. */
import type { RunState } from "./history.ts";
import { isUnservedWorkflow, summaryOf, type RunSummary } from "./reads.ts";
import type { StoredRun, Tags, WorkflowTables } from "./tables.ts";
import { requireTags, retryingTag, tagsOf, type Tag } from "./tags.ts";

/** The start and the number of a run, by which lists are sorted. */
export type RunPosition = readonly [startedAt: number, number: number];

export interface RunList {
  readonly runs: readonly RunSummary[];
  readonly next: RunPosition | undefined;
}

export interface ListRequest {
  readonly workflow: string;
  readonly states: readonly RunState[];
  readonly tags?: Tags | undefined;
  /** Only the runs that have a `backoff`, or only those that are unserved. */
  readonly trouble?: "retrying" | "unserved" | undefined;
  /** The `next` of the page before; undefined for the first one. */
  readonly from?: RunPosition | undefined;
  readonly isNewestFirst?: boolean | undefined;
  readonly startedUntil?: number | undefined;
}

type Entry = Pick<StoredRun, "id" | "startedAt" | "number">;

const listedRuns = 250;
/** A list ends earlier when it has read results of this size, or when it has passed this many runs that lack a tag. */
const listedBytes = 4 * 1024 * 1024;
const passedRuns = 1000;

export function list(tables: WorkflowTables, request: ListRequest, { now }: { readonly now: number }): RunList {
  const { workflow, trouble } = request;
  const tags: Tag[] = Object.entries(requireTags(request.tags ?? {}));
  if (trouble === "retrying") tags.push(retryingTag);
  if (trouble === "unserved" && !isUnservedWorkflow(tables, workflow, now)) return { runs: [], next: undefined };
  const matches = (run: Readonly<StoredRun>): boolean =>
    (trouble !== "unserved" || run.stage === "waiting") &&
    tags.every(([name, value]) => tagsOf(run).some((own) => own[0] === name && own[1] === value));
  const listed: RunSummary[] = [];
  let sizeBytes = 0;
  let passed = 0;
  for (const entry of entriesOf(tables, request, rarestOf(tables, request, tags))) {
    if (listed.length === listedRuns || sizeBytes >= listedBytes || passed === passedRuns)
      return { runs: listed, next: positionOf(entry) };
    const run = tables.runs.get([workflow, entry.id]);
    sizeBytes += run?.outcome?.length ?? 0;
    if (run !== undefined && matches(run)) listed.push(summaryOf(tables, run, now));
    else passed += 1;
  }
  return { runs: listed, next: undefined };
}

export function positionOf({ startedAt, number }: Readonly<Entry>): RunPosition {
  return [startedAt, number];
}

/** The tag whose next runs reach furthest. */
function rarestOf(tables: WorkflowTables, request: ListRequest, tags: readonly Tag[]): Tag | undefined {
  if (tags.length < 2) return tags[0];
  const direction = request.isNewestFirst === true ? -1 : 1;
  const reaches = tags.map((tag) => {
    const last = entriesOf(tables, request, tag).drop(listedRuns).next().value;
    return last === undefined ? Infinity : direction * last.number;
  });
  return tags[reaches.indexOf(Math.max(...reaches))];
}

/** Merges the runs of the states. */
function* entriesOf(
  { runs, tagged }: WorkflowTables,
  { workflow, states, from, isNewestFirst = false, startedUntil = Infinity }: ListRequest,
  tag: Tag | undefined,
): Generator<Entry, undefined> {
  const end = [startedUntil + 1] as const;
  const range = isNewestFirst
    ? { to: from === undefined ? end : ([from[0], from[1] + 1] as const), reverse: true }
    : { from, to: end };
  const sources = [...new Set(states)].map((state): Iterator<Entry, undefined> =>
    tag === undefined ? runs.byState.rows([workflow, state], range) : tagged.rows([workflow, ...tag, state], range),
  );
  const heads = sources.map((source) => source.next().value);
  for (;;) {
    const [entry] = heads
      .filter((head) => head !== undefined)
      .toSorted((one, other) => (isNewestFirst ? -1 : 1) * (one.number - other.number));
    if (entry === undefined) return undefined;
    yield entry;
    const at = heads.indexOf(entry);
    heads[at] = sources[at]?.next().value;
  }
}
