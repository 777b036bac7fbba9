/** Retries, cancels or removes many runs or jobs. An operator first sees their number, and then acts on no others. */
import type { RemoteCluster } from "@synod/client";
import type { JobListOptions } from "@synod/jobs/internal/worker";
import type { RunListOptions } from "@synod/workflows/internal/worker";

export type Filter =
  | ({ readonly workflow: string } & Pick<RunListOptions, "state" | "tags">)
  | ({ readonly queue: string } & Pick<JobListOptions, "state">);

/** Jobs are only retried or removed. */
export type BulkAction = "retry" | "cancel" | "force-cancel" | "remove";

export interface BulkOutcome {
  readonly done: number;
  /** Those that no longer match, or were not in a state for the action. */
  readonly skipped: number;
  readonly refused: number;
  readonly firstRefusal: string | undefined;
}

interface BulkOptions {
  readonly signal?: AbortSignal;
  readonly onProgress?: (outcome: BulkOutcome) => void;
}

type Cluster = Pick<RemoteCluster, "workflow" | "queue">;

/** Enough to share syncs, and few enough to leave room for the service's own calls. */
const callsAtOnce = 200;

export async function matching(
  cluster: Cluster,
  filter: Filter,
  options: Pick<BulkOptions, "signal"> = {},
): Promise<readonly string[]> {
  const items =
    "queue" in filter
      ? cluster.queue(filter.queue).list({ state: filter.state, ...options })
      : cluster.workflow(filter.workflow).list({ state: filter.state, tags: filter.tags, ...options });
  const ids = new Set<string>();
  for await (const { id } of items) ids.add(id);
  return [...ids];
}

/** Rejects at the first call that fails, as in an outage. `onProgress` has said by then how far it came. */
export async function applyToAll(
  cluster: Cluster,
  filter: Filter,
  ids: readonly string[],
  action: BulkAction,
  { onProgress, ...call }: BulkOptions = {},
): Promise<BulkOutcome> {
  const perform = actionOf(cluster, filter, action, call);
  // The confirmation may have taken long. A dead letter that was retried meanwhile must not be removed, nor a recovered run cancelled.
  const present = action === "retry" ? undefined : new Set(await matching(cluster, filter, call));
  const act = async (id: string): Promise<boolean> => present?.has(id) !== false && perform(id);
  let outcome: BulkOutcome = { done: 0, skipped: 0, refused: 0, firstRefusal: undefined };
  for (let from = 0; from < ids.length; from += callsAtOnce) {
    const results = await Promise.allSettled(ids.slice(from, from + callsAtOnce).map(act));
    const failures = results.flatMap((result): unknown[] => (result.status === "rejected" ? [result.reason] : []));
    const refusals = failures.filter((failure) => failure instanceof RangeError);
    const done = results.filter((result) => result.status === "fulfilled" && result.value).length;
    outcome = {
      done: outcome.done + done,
      skipped: outcome.skipped + results.length - done - failures.length,
      refused: outcome.refused + refusals.length,
      firstRefusal: outcome.firstRefusal ?? refusals[0]?.message,
    };
    onProgress?.(outcome);
    for (const failure of failures) if (!(failure instanceof RangeError)) throw failure;
  }
  return outcome;
}

function actionOf(
  cluster: Cluster,
  filter: Filter,
  action: BulkAction,
  call: Pick<BulkOptions, "signal">,
): (id: string) => Promise<boolean> {
  const target = "queue" in filter ? cluster.queue(filter.queue) : cluster.workflow(filter.workflow);
  if (action === "retry" || action === "remove") return (id) => target[action](id, call);
  if (!("cancel" in target)) throw new TypeError("a job cannot be cancelled; remove it");
  return (id) => target.cancel(id, { force: action === "force-cancel", ...call });
}
