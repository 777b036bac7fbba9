/** The jobs or runs whose number a dialog has shown, and the work on them. That goes on if the page is closed. */
import type { BulkAction, BulkProgress, ListFilter, Outcome, Selected } from "@synod/cli/console-api";
import { errorMessage } from "@synod/storage/internal";
import { randomUUID } from "node:crypto";
import { applyToAll, matching, type BulkOutcome, type Filter } from "../inspect/bulk.ts";
import { filterOf } from "./filter.ts";
import { BadRequest, type Asked } from "./request.ts";
import type { Source } from "./source.ts";

const maxSelections = 16;
const actions: readonly BulkAction[] = ["retry", "cancel", "force-cancel", "remove"];

type Cluster = Pick<Source["cluster"], "queue" | "workflow">;

interface Selection {
  readonly filter: Filter;
  readonly ids: readonly string[];
  readonly stop: AbortController;
  /** Undefined until it is confirmed. */
  progress: BulkProgress | undefined;
}

export class Selections {
  readonly #cluster: Cluster;
  readonly #all = new Map<string, Selection>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async select(asked: Asked): Promise<Selected> {
    const filter = filterOf(asked);
    const ids = await matching(this.#cluster, filter, asked.options);
    if (this.#all.size === maxSelections) this.#forgetOldest();
    const selection = randomUUID();
    this.#all.set(selection, { filter, ids, stop: new AbortController(), progress: undefined });
    return { selection, count: ids.length };
  }

  /** A request that is repeated begins nothing. */
  apply(asked: Asked): Outcome {
    const selection = this.#named(asked);
    const action = actions.find((each) => each === asked.text("action"));
    if (action === undefined) throw new BadRequest(`action: expected one of ${actions.join(", ")}`);
    if (selection.progress === undefined) void this.#work(selection, action);
    return { isDone: selection.progress?.action === action };
  }

  stop(asked: Asked): Outcome {
    const { stop, progress } = this.#named(asked);
    if (progress?.state !== "running") return { isDone: false };
    stop.abort();
    return { isDone: true };
  }

  progress(asked: Asked): BulkProgress {
    const { progress } = this.#named(asked);
    if (progress === undefined) throw new BadRequest("no action was confirmed for this selection");
    return progress;
  }

  async #work(selection: Selection, action: BulkAction): Promise<void> {
    const { filter, ids, stop } = selection;
    let progress: BulkProgress = {
      ...{ filter: parametersOf(filter), action, state: "running", error: undefined, count: ids.length },
      ...{ done: 0, skipped: 0, refused: 0, firstRefusal: undefined },
    };
    selection.progress = progress;
    const onProgress = (outcome: BulkOutcome): void => {
      selection.progress = progress = { ...progress, ...outcome };
      // A signal would also end the calls under way, whose outcomes would then be unknown.
      if (outcome.done + outcome.skipped + outcome.refused < ids.length) stop.signal.throwIfAborted();
    };
    try {
      await applyToAll(this.#cluster, filter, ids, action, { onProgress });
      selection.progress = { ...progress, state: "completed" };
    } catch (failure) {
      selection.progress =
        failure === stop.signal.reason
          ? { ...progress, state: "stopped" }
          : { ...progress, state: "failed", error: errorMessage(failure) };
    }
  }

  #named(asked: Asked): Selection {
    const selection = this.#all.get(asked.text("selection"));
    if (selection === undefined)
      throw new BadRequest("the console has forgotten this selection; begin again at the list");
    return selection;
  }

  #forgetOldest(): void {
    const [oldest] = this.#all.entries().find(([, { progress }]) => progress?.state !== "running") ?? [];
    if (oldest === undefined) throw new RangeError(`${maxSelections} actions are under way; wait until one has ended`);
    this.#all.delete(oldest);
  }
}

function parametersOf(filter: Filter): ListFilter {
  if ("queue" in filter) return filter;
  return { workflow: filter.workflow, state: filter.state, tags: filter.tags && JSON.stringify(filter.tags) };
}
