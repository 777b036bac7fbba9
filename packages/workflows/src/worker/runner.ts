/** The part of an instance that works on the runs of one workflow. It takes their jobs as any worker does. */
import { pause, run, type Routine, Closed, command, pauseMs, rethrow, until, type Link } from "@synod/calls/internal";
import { decodeData, type TakenJob } from "@synod/jobs/internal";
import { WorkerLoop } from "@synod/jobs/internal/worker";
import type { AnswerOf } from "@synod/machines/internal";
import { cancelledError } from "../machine/cancel.ts";
import type { Lineage } from "../machine/deploys.ts";
import type { RunPage } from "../machine/reads.ts";
import { runQueueOf, type RunJob } from "../machine/run-state.ts";
import { workflows } from "../machine/workflows.ts";
import { Execution, type ExecutionEnd, type HeldJob, type Instance, type LoadedRun } from "./execution.ts";
import type { Finished } from "./give-cancel.ts";
import { loadRun } from "./load.ts";
import { Replay } from "./replay.ts";
import type { Definition } from "./types.ts";
import { WaitingReplays } from "./waiting-replays.ts";

/** Other instances take over this long after the last word of one that has died. */
const leaseMs = 4000;

export class WorkflowRunner {
  readonly #link: Link;
  readonly #definition: Definition;
  /** It begins when the instance has joined. */
  #loop: WorkerLoop | undefined;
  #lineage: Lineage = { earlier: [], predecessors: [] };
  /** With the ids of their runs. */
  readonly #executions = new Map<Execution, string>();
  readonly #waiting: WaitingReplays;
  /** Whether other code may have paused runs that this one has not tried. */
  #mayAdopt = false;
  readonly #closing = new AbortController();
  readonly #closed = new AbortController();

  constructor(link: Link, definition: Definition) {
    this.#link = link;
    this.#definition = definition;
    this.#waiting = new WaitingReplays(link, definition.concurrency);
    run(this.#follow(), () => undefined, rethrow);
  }

  get hasAttempts(): boolean {
    return this.#executions.keys().some(({ hasAttempts }) => hasAttempts);
  }

  /** Takes no more runs, and begins no more steps. It hands each run over when its attempts have ended, or after the deadline. */
  *close(deadlineMs: number): Routine<void> {
    this.#closing.abort();
    if (this.#loop !== undefined) yield* this.#loop.close(deadlineMs);
    this.#closed.abort();
    this.#waiting.clear();
  }

  #newLoop(): WorkerLoop {
    const link = this.#link;
    const { name, concurrency, onError } = this.#definition;
    return new WorkerLoop(link, {
      queue: runQueueOf(name),
      concurrency,
      visibilityTimeoutMs: link.leaseMs ?? leaseMs,
      start: (job, lost, ended, mayStart) => run(this.#work({ ...job, lost: lost.signal, mayStart }), ended, rethrow),
      beforeAsking: (wanted) => run(this.#adopt(wanted), () => undefined, rethrow),
      onError: (error) => void (this.#closing.signal.aborted || link.isClosed() || onError(error)),
    });
  }

  *#adopt(wanted: number): Routine<void> {
    if (!this.#mayAdopt) return;
    const { name: workflow, code } = this.#definition;
    const { signal } = this.#closing;
    this.#mayAdopt = false;
    try {
      const untried = yield* command(this.#link, workflows, "adopt", { workflow, code, wanted }, signal);
      if (untried > wanted) this.#mayAdopt = true;
    } catch (failure) {
      this.#mayAdopt = yield* this.#recover(failure, signal);
    }
    if (this.#mayAdopt) this.#loop?.ask();
  }

  /** Returns why the job is not done, if it is not. */
  *#work(job: HeldJob): Routine<string | undefined> {
    const link = this.#link;
    const { lost } = job;
    // The machine has added the job.
    const data = decodeData(job.data) as RunJob;
    const [id] = data;
    let status: ExecutionEnd | undefined;
    let finished: readonly Finished[] = [];
    // If the run is not as new as its job says, the first report finds that out, before any step begins.
    for (let fresh = newRun(job, data); !lost.aborted; fresh = undefined) {
      try {
        const replay = this.#waiting.take(tokenOf(job)) ?? this.#newReplay(id);
        const generation = link.generation?.();
        const loaded = fresh ?? (yield* this.#load(job, id, replay.position, lost));
        if (replay.position > 0 && generation !== link.generation?.()) continue;
        if (loaded === undefined) return undefined;
        // A cancel needs the whole history.
        if (loaded.isCancelling && !replay.isCancelled && replay.position > 0) continue;
        const known = status === "overshot" ? { ...loaded, arrivals: [], finished: [] } : { ...loaded, finished };
        const execution = new Execution(this.#instanceFor(id), job, known, replay);
        status = yield* this.#perform(execution, id);
        finished = execution.finished;
        if (status === "waiting") this.#waiting.keep(loaded.token, replay);
        if (status === "waiting" || status === "over") return undefined;
        if (status === "lost") break;
      } catch (failure) {
        if (!(yield* this.#recover(failure, lost))) break;
      }
    }
    return "its instance has lost it";
  }

  #newReplay(id: string): Replay {
    const { name: workflow, errors, code: own } = this.#definition;
    return new Replay({
      errors,
      soon: this.#link.soon,
      // Version 1 of the machine has not noted which code took a change.
      follows: (code) => code === "" || this.#lineage.predecessors.includes(code),
      isOlderThan: (code) => code !== own && !this.#lineage.earlier.includes(code),
      cancelled: () => cancelledError({ workflow, id }),
    });
  }

  #instanceFor(id: string): Instance {
    const newReplay = (): Replay => this.#newReplay(id);
    return { link: this.#link, definition: this.#definition, closing: this.#closing.signal, newReplay };
  }

  *#perform(execution: Execution, id: string): Routine<ExecutionEnd> {
    this.#executions.set(execution, id);
    try {
      return yield* execution.perform();
    } finally {
      this.#executions.delete(execution);
    }
  }

  /** Undefined if the run no longer needs this job. @param skipped the number of entries of the history that it leaves out */
  *#load(job: TakenJob, id: string, skipped: number, lost: AbortSignal): Routine<LoadedRun | undefined> {
    const link = this.#link;
    const workflow = this.#definition.name;
    const loaded = yield* loadRun(function* (from): Routine<RunPage | undefined> {
      const query = { machine: workflows, name: "read", input: { workflow, id, from } } as const;
      return (yield* until(link, query, (page) => ({ page }), lost)).page;
    }, skipped);
    return loaded?.job === job.id ? loaded : undefined;
  }

  /** Joins the workflow, and then passes on its alerts. One long poll serves all runs of this instance. */
  *#follow(): Routine<void> {
    const { name: workflow, keepMs, code } = this.#definition;
    const { signal } = this.#closed;
    const query = { machine: workflows, name: "alerts", input: { workflow, code } } as const;
    let known = 0;
    let knownPauses = 0;
    const pass = ({ count, ids, pauses }: AnswerOf<(typeof workflows)["queries"]["alerts"]>): undefined => {
      if (pauses !== knownPauses) {
        knownPauses = pauses;
        this.#mayAdopt = true;
        this.#loop?.ask();
      }
      const news = count - known;
      const alerted = news < 0 || news > ids.length ? undefined : ids.slice(ids.length - news);
      known = count;
      for (const [execution, id] of [...this.#executions]) if (alerted?.includes(id) ?? true) execution.alert();
    };
    while (!signal.aborted) {
      try {
        if (this.#loop === undefined) {
          this.#lineage = yield* command(this.#link, workflows, "join", { workflow, keepMs, code }, signal);
          if (signal.aborted) return;
          this.#loop = this.#newLoop();
        }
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

/** Undefined unless the job is the first of its run, and carries the input. */
function newRun(job: TakenJob, [id, input, schema]: RunJob): LoadedRun | undefined {
  if (input === undefined) return undefined;
  const checked = schema === undefined ? undefined : { schema };
  const nothing = { history: [], open: [], arrivals: [], signals: [], error: undefined, isCancelling: false };
  return { id, token: tokenOf(job), input, checked, revision: 0, ...nothing };
}

function tokenOf({ id }: TakenJob): string {
  return id.slice(0, id.indexOf("."));
}
