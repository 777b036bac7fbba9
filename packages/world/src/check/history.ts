/** Checks that the answers to the clients of a run are linearizable, and that calls succeed when they must. */
import { checkHistory, type HistoryEvent, type Model, type Verdict } from "@synod/linearizability";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import { WorkloadError } from "../workloads/workload.ts";

/**
 * The most configurations that are examined for one key. The known bugs are found with 2,000. In some correct histories,
 * half a million do not suffice, and take longer than a hundred other runs.
 */
const maxConfigurations = 20_000;

/** Checks the history of a run, and counts the operations. */
export function checkRun(
  events: readonly HistoryEvent[],
  model: Model | undefined,
  report: Report,
  reached: Tally,
): void {
  const countOf = (wanted: HistoryEvent["type"]): number => events.filter(({ type }) => type === wanted).length;
  reached.count("operations-answered", countOf("ok"));
  reached.count("operations-refused", countOf("refused"));
  reached.count("operations-unsure", countOf("info"));
  if (model === undefined) return;
  const verdict = verdictOf(events, model);
  if (verdict.outcome === "undecided") reached.count("linearizability-undecided", verdict.keys.length);
  if (verdict.outcome === "violation") report("linearizability", verdict.message, verdict.during);
}

/** Checks that every call has succeeded, for a run whose faults clients must not notice. */
export function checkAvailable(events: readonly HistoryEvent[], report: Report): void {
  const failed = events.find(({ type }) => type === "fail" || type === "info");
  if (failed === undefined) return;
  const during = {
    from:
      events.findLast(
        ({ process, type, time }) => type === "invoke" && process === failed.process && time <= failed.time,
      )?.time ?? 0,
    until: failed.time,
  };
  report(
    "availability",
    `a call of ${failed.f} fails, although a quorum is up and only single frames are lost`,
    during,
  );
}

/** An error in the model of a workload is not a fault of the cluster. */
function verdictOf(events: readonly HistoryEvent[], model: Model): Verdict {
  try {
    return checkHistory(events, model, { maxConfigurations });
  } catch (cause) {
    const what = cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause);
    throw new WorkloadError(`workload: its model throws ${what}`, { cause });
  }
}
