/** The part of an instance that works on the runs of one workflow. It takes them as any worker takes its tasks. */
import { pause, run, type Routine, Closed, command, pauseMs, rethrow, until, type Link } from "@synod/calls/internal";
import { hasNotRun, WorkerLoop } from "@synod/jobs/internal/worker";
import { QuotaExceeded, type AnswerOf } from "@synod/machines/internal";
import { cancelledError } from "../machine/cancel.ts";
import type { Lineage } from "../machine/deploys.ts";
import { encodeEntry, inputEntry, type StepOutcome } from "../machine/history.ts";
import type { RunPage, TakenRun } from "../machine/reads.ts";
import type { RunPosition } from "../machine/run-lists.ts";
import type { NewRun } from "../machine/runs.ts";
import { workflows, type Started, type StartRequest } from "../machine/workflows.ts";
import { Execution, type ExecutionEnd, type Hold, type Instance } from "./execution.ts";
import { FirstSteps } from "./first-steps.ts";
import type { Finished } from "./give-cancel.ts";
import { loadRun, type LoadedRun } from "./load.ts";
import { Replay } from "./replay.ts";
import type { Definition } from "./types.ts";
import { WaitingReplays } from "./waiting-replays.ts";

/** Other instances take over this long after the last word of one that has died. */
const leaseMs = 4000;
/** An instance cannot tell an outage from being cut off. Steps may be repeated anyway, so it lets them go on for this long. */
const patienceMs = 30_000;

/** A start that takes its run for this instance. Exactly one of the two functions must be called. */
export interface OwnStart {
  readonly request: StartRequest;
  readonly answered: (answer: Started) => void;
  readonly failed: (failure: unknown) => void;
}

export class WorkflowRunner {
  readonly #link: Link;
  readonly #definition: Definition;
  /** It begins when the instance has joined. */
  #loop: WorkerLoop<TakenRun> | undefined;
  #lineage: Lineage = { earlier: [], predecessors: [] };
  /** With the ids of their runs. */
  readonly #executions = new Map<Execution, string>();
  readonly #waiting: WaitingReplays;
  readonly #firstSteps = new FirstSteps();
  /** By the ids of the runs that it holds: those who wait for their results. */
  readonly #awaiting = new Map<string, ((result: StepOutcome | undefined) => void)[]>();
  /** Whether other code has paused runs since this one began to look for them, and where that search goes on. */
  #mayAdopt = false;
  #adoptFrom: RunPosition | undefined;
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

  /** Undefined if this instance has no room for the run. */
  claim(run: NewRun): OwnStart | undefined {
    const claim = this.#loop?.claim();
    if (claim === undefined) return undefined;
    // A rate must hear when the first steps begin.
    const firstSteps = run.rate === undefined ? this.#firstSteps.expected : [];
    const taker = { ...claim.worker, code: this.#definition.code, firstSteps };
    return {
      request: { ...run, taker },
      answered(answer) {
        if (typeof answer === "boolean") return claim.answered(undefined);
        const [token, hold, term] = answer;
        claim.answered({ task: { id: run.id, hold, token, page: firstPage(run, token, hold, taker) }, term });
      },
      failed(failure) {
        if (hasNotRun(failure) || failure instanceof QuotaExceeded || isBadOption(failure)) claim.answered(undefined);
        else claim.unanswered();
      },
    };
  }

  /** Undefined unless this instance has the run. Resolves with undefined if the run does not complete here. */
  resultOf(id: string): Promise<StepOutcome | undefined> | undefined {
    const awaiting = this.#awaiting.get(id);
    return awaiting && new Promise((resolve) => awaiting.push(resolve));
  }

  #newLoop(): WorkerLoop<TakenRun> {
    const link = this.#link;
    const { name, concurrency, onError } = this.#definition;
    return new WorkerLoop<TakenRun>(link, {
      machine: workflows,
      queue: name,
      concurrency,
      visibilityTimeoutMs: link.leaseMs ?? leaseMs,
      patienceMs,
      leavesEnds: true,
      start: (task, lost, ended, mayStart) => run(this.#hold(task, lost.signal, mayStart), () => ended(), rethrow),
      beforeAsking: (wanted) => run(this.#adopt(wanted), () => undefined, rethrow),
      onError: (error) => void (this.#closing.signal.aborted || link.isClosed() || onError(error)),
    });
  }

  *#adopt(wanted: number): Routine<void> {
    const from = this.#adoptFrom;
    if (!this.#mayAdopt && from === undefined) return;
    const { name: workflow, code } = this.#definition;
    const { signal } = this.#closing;
    if (from === undefined) this.#mayAdopt = false;
    try {
      this.#adoptFrom = yield* command(this.#link, workflows, "adopt", { workflow, code, wanted, from }, signal);
    } catch (failure) {
      this.#mayAdopt = yield* this.#recover(failure, signal);
    }
    if (this.#mayAdopt || this.#adoptFrom !== undefined) this.#loop?.ask();
  }

  *#hold(task: TakenRun, lost: AbortSignal, mayStart: Hold["mayStart"]): Routine<void> {
    const awaiting: ((result: StepOutcome | undefined) => void)[] = [];
    const answer = (result?: StepOutcome): void => {
      if (this.#awaiting.get(task.id) === awaiting) this.#awaiting.delete(task.id);
      for (const resolve of awaiting.splice(0)) resolve(result);
    };
    this.#awaiting.set(task.id, awaiting);
    answer(yield* this.#work(task, { hold: task.hold, lost, mayStart, stayOn: answer }));
  }

  /** Returns the result, if the run completes. */
  *#work({ id, token, generation: continuations = 0, page }: TakenRun, hold: Hold): Routine<StepOutcome | undefined> {
    const link = this.#link;
    const { lost } = hold;
    const history = `${token} ${continuations}`;
    let status: ExecutionEnd | undefined;
    let finished: readonly Finished[] = [];
    let isMisguessed = false;
    for (let given = page; !lost.aborted; given = undefined) {
      try {
        const replay = this.#waiting.take(history) ?? this.#newReplay(id);
        const isKept = replay.revision > 0;
        const generation = link.generation?.();
        const loaded = yield* this.#load(id, replay, given, lost);
        if (isKept && generation !== link.generation?.()) continue;
        if (loaded?.hold !== hold.hold) return undefined;
        // A cancel needs the whole history.
        if (loaded.isCancelling && !replay.isCancelled && isKept) continue;
        const known = status === "overshot" ? { ...loaded, news: undefined, finished: [] } : { ...loaded, finished };
        if (isMisguessed && known.expectedBy !== undefined) known.expectedBy = this.#definition.code;
        const execution = new Execution(this.#instanceFor(id), hold, known, replay);
        status = yield* this.#perform(execution, id);
        finished = execution.finished;
        isMisguessed ||= status === "misguessed";
        if (status === "waiting") this.#waiting.keep(history, replay);
        if (status === "completed" && replay.ending?.type === "end") return replay.ending.outcome;
        if (status !== "stale" && status !== "overshot" && status !== "misguessed") return undefined;
      } catch (failure) {
        if (!(yield* this.#recover(failure, lost))) break;
      }
    }
    return undefined;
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
    return {
      link: this.#link,
      definition: this.#definition,
      closing: this.#closing.signal,
      newReplay,
      firstSteps: this.#firstSteps,
    };
  }

  *#perform(execution: Execution, id: string): Routine<ExecutionEnd> {
    this.#executions.set(execution, id);
    try {
      return yield* execution.perform();
    } finally {
      this.#executions.delete(execution);
    }
  }

  /** Reads what the replay lacks. @param given the run as it came with its task */
  #load(
    id: string,
    { position, revision }: Replay,
    given: RunPage | undefined,
    lost: AbortSignal,
  ): Routine<LoadedRun | undefined> {
    const link = this.#link;
    const workflow = this.#definition.name;
    const start = { position: revision === 0 ? 0 : position + 1, knownRevision: revision };
    return loadRun(function* (cursor): Routine<RunPage | undefined> {
      if (cursor === start && given !== undefined && given.next === undefined) return given;
      const query = { machine: workflows, name: "read", input: { workflow, id, ...cursor } } as const;
      return (yield* until(link, query, (page) => ({ page }), lost)).page;
    }, start);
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

function isBadOption(failure: unknown): boolean {
  return failure instanceof TypeError || failure instanceof RangeError;
}

/** What the machine has stored of a run that this instance has started and taken. */
function firstPage(
  { id, input, checked, tags = {}, trace }: NewRun,
  token: string,
  hold: number,
  { code, firstSteps }: NonNullable<StartRequest["taker"]>,
): RunPage {
  const open = firstSteps.map((key, number) => ({ key, number, startedAt: 0 }));
  const history = encodeEntry(inputEntry(input, checked, code));
  const summary = { id, state: "running", startedAt: 0, endedAt: undefined, error: undefined } as const;
  const nothing = { outcome: undefined, isCancelling: false, news: undefined, signals: 0, next: undefined };
  const family = {
    backoff: undefined,
    isUnserved: false,
    tags,
    trace,
    generation: 0,
    parent: undefined,
    limit: undefined,
  };
  return { ...summary, token, hold, revision: 1, expectedBy: code, open, history, first: 0, ...family, ...nothing };
}
