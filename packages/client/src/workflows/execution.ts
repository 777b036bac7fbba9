/**
 * One stay of a run on an instance: it replays the function, performs steps, and reports to the machine until the run ends or only
 * waits. It has at most one report under way. A step begins when the report that asks for it is stored, and with it all outcomes
 * that it may depend on.
 */
import {
  CallAborted,
  decodeData,
  decodeEntry,
  makesRoom,
  messageOf,
  sizeOfStep,
  workflowLimits,
  workflows,
} from "@synod/machines/internal";
import type { Arrival, Ending, Receipt, RunPage, RunReport, StepEvent, StepOutcome } from "@synod/machines/internal";
import type { TakenJob } from "@synod/machines/internal";
import { pause } from "../base/pause.ts";
import { resultOf, Wait, type Routine } from "../base/routine.ts";
import { Cancelled, Closed, CommandRefused } from "../errors.ts";
import { command, pauseMs, type Link } from "../jobs/link.ts";
import { beginAttempt, type AttemptEnd } from "./attempt.ts";
import type { History, Replay } from "./replay.ts";
import { performRun } from "./run.ts";
import type { Definition } from "./types.ts";
import { validated } from "./values.ts";

export type LoadedRun = Pick<
  RunPage,
  "id" | "token" | "revision" | "input" | "journal" | "open" | "arrivals" | "error"
>;

const never = new AbortController().signal;

/** The job of a run, while this instance has it. */
export interface HeldJob extends TakenJob {
  readonly mayStart: () => boolean;
}

export class Execution {
  readonly #link: Link;
  readonly #definition: Definition;
  readonly #job: HeldJob;
  readonly #lost: AbortSignal;
  readonly #run: LoadedRun;
  readonly #replay: Replay;
  #revision: number;
  /** Outcomes that the function has not got yet. */
  readonly #ready: { readonly key: string; readonly outcome: StepOutcome; readonly isStored: boolean }[] = [];
  /** Aborts each attempt that is under way. */
  readonly #attempts = new Map<string, (reason: unknown) => void>();
  #isAlerted = false;
  #changed = new Wait();

  /** @param run its journal begins at the position of the replay */
  constructor(link: Link, definition: Definition, job: HeldJob, lost: AbortSignal, run: LoadedRun, replay: Replay) {
    this.#link = link;
    this.#definition = definition;
    this.#job = job;
    this.#lost = lost;
    this.#run = run;
    this.#revision = run.revision;
    this.#replay = replay;
  }

  /** The machine may have news for this run. */
  alert(): void {
    this.#isAlerted = true;
    this.#changed.end();
  }

  *perform(): Routine<Exclude<Receipt["status"], "held">> {
    const stop = (): void => {
      this.#abortAttempts(this.#lost.reason);
      this.#changed.end();
    };
    this.#lost.addEventListener("abort", stop);
    this.#replay.onInterrupt = () => this.#changed.end();
    try {
      yield* this.#begin();
      for (;;) {
        const status = yield* this.#goOn();
        if (status !== "held") return status;
      }
    } finally {
      this.#lost.removeEventListener("abort", stop);
      this.#replay.onInterrupt = undefined;
      if (this.#attempts.size > 0)
        this.#abortAttempts(new Cancelled({ reason: "the run no longer waits for this step" }));
    }
  }

  *#begin(): Routine<void> {
    const { journal, open, arrivals } = this.#run;
    const history = { journal: journal.map(decodeEntry), open };
    yield* this.#replay.position === 0 ? this.#start(history) : this.#replay.catchUp(history);
    this.#receive(arrivals);
  }

  *#start(history: History): Routine<void> {
    const [definition, replay, { id, token, journal, open }] = [this.#definition, this.#replay, this.#run];
    let input: unknown;
    try {
      input = validated(definition.input, decodeData(this.#run.input), `the run ${id}`);
      if (input instanceof Promise) input = yield* resultOf(input);
    } catch (failure) {
      // An earlier schema has accepted the input of a run that has steps.
      return journal.length + open.length === 0 ? replay.fail(failure) : replay.pause(messageOf(failure));
    }
    yield* replay.catchUp(history, () => performRun(definition, { id, token, input }, replay));
  }

  *#goOn(): Routine<Receipt["status"]> {
    const replay = this.#replay;
    for (let next = this.#ready.shift(); next !== undefined; next = this.#ready.shift()) {
      // A paused run keeps the results of its steps.
      if (replay.ending?.type !== "end") yield* replay.settle(next.key, next.outcome, next.isStored);
    }
    if (this.#lost.aborted) return "lost";
    replay.pauseIfStuck();
    const events = firstPageOf(replay.events);
    const ending = events.length < replay.events.length ? undefined : (replay.ending ?? this.#waiting());
    if (events.length > 0 || ending !== undefined || this.#isAlerted) return yield* this.#report(events, ending);
    yield (this.#changed = new Wait());
    return "held";
  }

  #waiting(): Ending | undefined {
    for (const { isWaiting } of this.#replay.pending.values()) if (!isWaiting) return undefined;
    return { type: "wait" };
  }

  *#report(events: readonly StepEvent[], ending: Ending | undefined): Routine<Receipt["status"]> {
    const [{ name: workflow }, { id }, { id: job, hold }] = [this.#definition, this.#run, this.#job];
    const report: RunReport = { workflow, id, job, hold, revision: this.#revision, events, ending };
    // The instance must learn that a call was aborted, even if it has lost the run by then.
    const signal = events.some(({ type }) => type === "call") ? never : this.#lost;
    let receipt: Receipt;
    this.#isAlerted = false;
    try {
      receipt = yield* command(this.#link, workflows, makesRoom(report) ? "finish" : "advance", report, signal);
    } catch (failure) {
      if (failure instanceof CallAborted && this.#lost.aborted) {
        const aborted = { workflow, id, job, revision: report.revision, error: failure.message };
        yield* command(this.#link, workflows, "pauseAborted", aborted, never);
        this.#tell({ type: "pause", error: failure.message });
      }
      return yield* this.#recover(failure);
    }
    if (receipt.status === "over") this.#tell(ending);
    if (receipt.status === "held" || receipt.status === "waiting") this.#replay.confirm(events);
    if (receipt.status !== "held") return receipt.status;
    this.#revision += 1;
    for (const { type, key } of events) if (type === "step") this.#attempt(key);
    this.#receive(receipt.arrivals);
    return "held";
  }

  /** The report is sent again. If it was stored after all, its revision is stale then. */
  *#recover(failure: unknown): Routine<Receipt["status"]> {
    if (this.#lost.aborted || failure instanceof Closed) return "lost";
    this.#isAlerted = true;
    if (isLasting(failure) && this.#replay.ending?.type !== "pause") this.#replay.pause(messageOf(failure));
    else {
      this.#definition.onError(failure, { id: this.#run.id });
      yield* pause(this.#link, pauseMs, this.#lost);
    }
    return "held";
  }

  #receive(arrivals: readonly Arrival[]): void {
    if (this.#replay.ending !== undefined) return;
    for (const { key, outcome } of arrivals) {
      const pending = this.#replay.pending.get(key);
      if (pending?.isWaiting !== true) continue;
      pending.isWaiting = false;
      if (outcome === undefined) this.#replay.events.push({ type: "step", key });
      else this.#ready.push({ key, outcome, isStored: true });
    }
  }

  #attempt(key: string): void {
    const pending = this.#replay.pending.get(key);
    if (pending?.code === undefined || this.#replay.ending !== undefined || this.#lost.aborted) return;
    const { name: workflow, errors } = this.#definition;
    const place = {
      workflow,
      id: this.#run.id,
      key,
      attempt: pending.failures + 1,
      errors,
      time: this.#link.time,
      mayStart: this.#job.mayStart,
    };
    const ended = (event: AttemptEnd): void => {
      this.#attempts.delete(key);
      if (event.type === "settle") this.#ready.push({ key, outcome: event.outcome, isStored: false });
      else {
        [pending.failures, pending.isWaiting] = [place.attempt, true];
        this.#replay.events.push(event);
      }
      this.#changed.end();
    };
    this.#attempts.set(key, beginAttempt(pending.code, place, ended));
  }

  #abortAttempts(reason: unknown): void {
    for (const abort of this.#attempts.values()) abort(reason);
    this.#attempts.clear();
  }

  #tell(ending: Ending | undefined): void {
    const [{ onError }, { id, error }] = [this.#definition, this.#run];
    if (ending?.type === "end" && ending.outcome.error !== undefined) onError(this.#replay.thrown, { id });
    else if (ending?.type === "pause" && (error === undefined || !ending.error.startsWith(error))) {
      onError(new Error(`the run ${id} is paused: ${ending.error}`), { id });
    }
  }
}

/** Whether the same report would fail again, as with a call of a machine that the nodes lack, or that does not end. */
function isLasting(failure: unknown): boolean {
  if (failure instanceof CommandRefused) return failure.outcome === "refused";
  return failure instanceof CallAborted || failure instanceof TypeError || failure instanceof RangeError;
}

function firstPageOf(events: readonly StepEvent[]): StepEvent[] {
  const page: StepEvent[] = [];
  let sizeBytes = 0;
  for (const event of events) {
    page.push(event);
    sizeBytes += sizeOfStep(event.key, "input" in event ? event.input : "outcome" in event ? event.outcome?.value : "");
    if (sizeBytes >= workflowLimits.pageBytes) break;
  }
  return page;
}
