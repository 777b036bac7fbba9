/** The part of an instance that works on the runs of one workflow. It takes their jobs as any worker does. */
import { decodeData, runQueueOf, workflows } from "@synod/machines/internal";
import type { RunJob, RunPage, TakenJob } from "@synod/machines/internal";
import { pause } from "../base/pause.ts";
import { run, type Routine } from "../base/routine.ts";
import { Closed } from "../errors.ts";
import { command, pauseMs, rethrow, until, type Link } from "../jobs/link.ts";
import { WorkerLoop } from "../jobs/worker-loop.ts";
import { Execution, type HeldJob, type LoadedRun } from "./execution.ts";
import { loadRun } from "./load.ts";
import { Replay } from "./replay.ts";
import type { Definition } from "./types.ts";
import { WaitingReplays } from "./waiting-replays.ts";

/** Other instances take over this long after the last word of one that has died. */
const leaseMs = 4000;

export class WorkflowRunner {
  readonly #link: Link;
  readonly #definition: Definition;
  readonly #loop: WorkerLoop;
  /** With the ids of their runs. */
  readonly #executions = new Map<Execution, string>();
  readonly #waiting: WaitingReplays;
  readonly #closing = new AbortController();

  constructor(link: Link, definition: Definition) {
    this.#link = link;
    this.#definition = definition;
    this.#waiting = new WaitingReplays(link, definition.concurrency);
    run(this.#follow(), () => undefined, rethrow);
    this.#loop = new WorkerLoop(link, {
      queue: runQueueOf(definition.name),
      concurrency: definition.concurrency,
      visibilityTimeoutMs: link.leaseMs ?? leaseMs,
      start: (job, lost, ended, mayStart) => run(this.#work({ ...job, mayStart }, lost.signal), ended, rethrow),
      onError: (error) => void (this.#closing.signal.aborted || link.isClosed() || definition.onError(error)),
    });
  }

  /** Takes no more runs, and hands over those that it still has after the deadline. */
  *close(deadlineMs: number): Routine<void> {
    this.#closing.abort();
    yield* this.#loop.close(deadlineMs);
    this.#waiting.clear();
  }

  /** Returns why the job is not done, if it is not. */
  *#work(job: HeldJob, lost: AbortSignal): Routine<string | undefined> {
    const [link, definition] = [this.#link, this.#definition];
    // The machine has added the job.
    const [id, input] = decodeData(job.data) as RunJob;
    // If the run is not as new as its job says, the first report finds that out, before any step begins.
    let isNew = input !== undefined;
    for (; !lost.aborted; isNew = false) {
      try {
        const replay = this.#waiting.take(tokenOf(job)) ?? new Replay({ errors: definition.errors, soon: link.soon });
        const generation = link.generation?.();
        const loaded = isNew ? newRun(job, id, input ?? "") : yield* this.#load(job, id, replay.position, lost);
        if (replay.position > 0 && generation !== link.generation?.()) continue;
        if (loaded === undefined) return undefined;
        const status = yield* this.#perform(new Execution(link, definition, job, lost, loaded, replay), id);
        if (status === "waiting") this.#waiting.keep(loaded.token, replay);
        if (status === "waiting" || status === "over") return undefined;
        if (status === "lost") break;
      } catch (failure) {
        if (!(yield* this.#recover(failure, lost))) break;
      }
    }
    return "its instance has lost it";
  }

  *#perform(execution: Execution, id: string): ReturnType<Execution["perform"]> {
    this.#executions.set(execution, id);
    try {
      return yield* execution.perform();
    } finally {
      this.#executions.delete(execution);
    }
  }

  /** Undefined if the run no longer needs this job. @param skipped the number of entries of the journal that it leaves out */
  *#load(job: TakenJob, id: string, skipped: number, lost: AbortSignal): Routine<LoadedRun | undefined> {
    const [link, workflow] = [this.#link, this.#definition.name];
    const loaded = yield* loadRun(function* (from): Routine<RunPage | undefined> {
      const query = { machine: workflows, name: "read", input: { workflow, id, from } } as const;
      return (yield* until(link, query, (page) => ({ page }), lost)).page;
    }, skipped);
    return loaded?.job === job.id ? loaded : undefined;
  }

  /** Joins the workflow, and then passes on its alerts. One long poll serves all runs of this instance. */
  *#follow(): Routine<void> {
    const [{ name: workflow, keepMs }, { signal }] = [this.#definition, this.#closing];
    const query = { machine: workflows, name: "alerts", input: workflow } as const;
    let [hasJoined, known] = [false, 0];
    const pass = ({ count, ids }: { readonly count: number; readonly ids: readonly string[] }): undefined => {
      const news = count - known;
      const alerted = news < 0 || news > ids.length ? undefined : ids.slice(ids.length - news);
      known = count;
      for (const [execution, id] of [...this.#executions]) if (alerted?.includes(id) ?? true) execution.alert();
    };
    while (!signal.aborted) {
      try {
        if (!hasJoined) yield* command(this.#link, workflows, "join", { workflow, keepMs }, signal);
        hasJoined = true;
        yield* until(this.#link, query, pass, signal);
      } catch (failure) {
        if (!(yield* this.#recover(failure, signal))) return;
      }
    }
  }

  /** Returns whether to try again. */
  *#recover(failure: unknown, signal: AbortSignal): Routine<boolean> {
    if (failure instanceof Closed || signal.aborted) return false;
    this.#definition.onError(failure);
    yield* pause(this.#link, pauseMs, signal);
    return true;
  }
}

function newRun(job: TakenJob, id: string, input: string): LoadedRun {
  return { id, token: tokenOf(job), input, revision: 0, journal: [], open: [], arrivals: [], error: undefined };
}

function tokenOf({ id }: TakenJob): string {
  return id.slice(0, id.indexOf("."));
}
