/**
 * One stay of a run on an instance: it replays the function, performs steps, and reports to the machine until the run ends or only
 * waits. It has at most one report under way. A step begins when the report that asks for it is stored, and with it all outcomes
 * that it may depend on. The start of a run may have stored its first steps.
 */
import { pause, run, Wait, Cancelled, Closed, CommandRefused, command, pauseMs, rethrow } from "@synod/calls/internal";
import type { Routine, Link } from "@synod/calls/internal";
import { decodeData } from "@synod/jobs/internal";
import { CallAborted } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import { cancelledError } from "../machine/cancel.ts";
import { inputKey } from "../machine/history.ts";
import type { Ending, News, Receipt, RunReport, StepEvent } from "../machine/history.ts";
import { workflows } from "../machine/workflows.ts";
import { beginAttempt, returnMs, type Attempt, type AttemptEnd } from "./attempt.ts";
import type { History } from "./clean-up.ts";
import { Emissions } from "./emissions.ts";
import { firstPageOf } from "./event-page.ts";
import { areSteps, type FirstSteps } from "./first-steps.ts";
import { giveCancel, type Finished } from "./give-cancel.ts";
import type { LoadedRun } from "./load.ts";
import type { StoredSteps, Replay } from "./replay.ts";
import { performRun } from "./run.ts";
import type { Definition } from "./types.ts";
import { outputFor, type Sent } from "./values.ts";

/**
 * `overshot`: an outcome that came with the cancel has ended a cancelled function, so that it could not get its cancel.
 * `misguessed`: the function does not ask for the first steps that other code has expected.
 */
export type ExecutionEnd = Exclude<Receipt["status"], "held" | "cancelled"> | "overshot" | "misguessed";

/** What the executions of one instance share. */
export interface Instance {
  readonly link: Link;
  readonly definition: Definition;
  /** Fires when the instance begins to close. */
  readonly closing: AbortSignal;
  readonly newReplay: () => Replay;
  readonly firstSteps: FirstSteps;
}

/** This instance's hold on a run. */
export interface Hold {
  readonly hold: number;
  readonly lost: AbortSignal;
  readonly mayStart: () => boolean;
  /** The run is paused or has failed, and the hold lasts only for the attempts under way. */
  readonly stayOn: () => void;
}

/** The longest delay of Node's timers. */
const maxDelayMs = 2 ** 31 - 1;
/** After a pause or a failure, attempts without a timeout are aborted after this time. They may wait for nothing else. */
const lateMs = 600_000;

export class Execution {
  /** After a cancel has ended it: the results for the next execution. */
  finished: readonly Finished[] = [];
  readonly #instance: Instance;
  readonly #hold: Hold;
  readonly #run: LoadedRun & { readonly finished: readonly Finished[] };
  readonly #replay: Replay;
  #revision: number;
  /** The outcomes of attempts that the function has not got yet. */
  readonly #ended: Finished[] = [];
  /** The news of the last answer. The machine repeats what the function does not take of it. */
  #news: News = { arrivals: [] };
  #stopDueTimer: (() => void) | undefined;
  readonly #attempts = new Map<string, Attempt>();
  /** The keys of the steps whose `until` has come. */
  #stopped: Set<string> | undefined;
  #emissions: Emissions | undefined;
  /** The run is paused or has failed, and the instance stays only for the attempts under way. */
  #isLate = false;
  #stopLateTimer: (() => void) | undefined;
  #isAlerted = false;
  #changed = new Wait();

  /** @param loaded its history begins at the position of the replay */
  constructor(
    instance: Instance,
    hold: Hold,
    loaded: LoadedRun & { readonly finished: readonly Finished[] },
    replay: Replay,
  ) {
    this.#instance = instance;
    this.#hold = hold;
    this.#run = loaded;
    this.#revision = loaded.revision;
    this.#replay = replay;
  }

  get hasAttempts(): boolean {
    return this.#attempts.size > 0;
  }

  /** The machine may have news for this run. */
  alert(): void {
    this.#isAlerted = true;
    this.#changed.end();
  }

  *perform(): Routine<ExecutionEnd> {
    const { lost } = this.#hold;
    const stop = (): void => {
      this.#abortAttempts(lost.reason);
      this.#changed.end();
    };
    lost.addEventListener("abort", stop);
    this.#replay.onInterrupt = () => this.#changed.end();
    try {
      // A failed run is held only because this instance has stayed on for its attempts.
      this.#isLate = this.#run.outcome !== undefined;
      const obstacle = this.#isLate ? undefined : yield* this.#begin();
      if (obstacle !== undefined) return obstacle;
      for (;;) {
        const status = yield* this.#goOn();
        if (status === "cancelled") return yield* this.#abortForCancel();
        if (status !== "held") return status;
      }
    } finally {
      lost.removeEventListener("abort", stop);
      this.#replay.onInterrupt = undefined;
      this.#stopLateTimer?.();
      this.#stopDueTimer?.();
      if (this.hasAttempts) this.#abortAttempts(notAwaited());
      this.#emissions?.close();
    }
  }

  *#begin(): Routine<"overshot" | "misguessed" | undefined> {
    const replay = this.#replay;
    const { history, open, news = this.#news, isCancelling, finished } = this.#run;
    // Other code first takes these steps as they are stored, because they may have begun.
    const areExpected = this.#run.expectedBy === this.#instance.definition.code;
    const stored = { history, open: areExpected ? [] : open };
    yield* replay.revision === 0 ? this.#start(replay, stored) : replay.catchUp(stored);
    if (!areExpected && this.#run.expectedBy !== undefined && replay.ending?.type === "pause") return "misguessed";
    if (areExpected || (this.#revision === 1 && open.length === 0)) this.#beginFirstSteps(open.map(({ key }) => key));
    if (!isCancelling || replay.isCancelled || replay.ending !== undefined) {
      this.#hear(news);
      return undefined;
    }
    const cancelled = { history, arrivals: news.arrivals, finished };
    return (yield* giveCancel(replay, cancelled, (entries) => this.#trial(entries))) ? undefined : "overshot";
  }

  /** @param expected the keys of those that the start has opened */
  #beginFirstSteps(expected: readonly string[]): void {
    const replay = this.#replay;
    const { firstSteps, closing } = this.#instance;
    if (replay.ending?.type === "pause") return;
    firstSteps.note(replay.events.filter(({ type }) => type !== "output"));
    if (expected.length === 0) return;
    if (!areSteps(replay.events, expected)) return void replay.events.unshift({ type: "retract", key: inputKey });
    if (this.#revision > 1 || this.#run.isCancelling || replay.ending !== undefined || closing.aborted) return;
    replay.events = [];
    for (const key of expected) this.#attempt(key);
  }

  #hear(news: News): void {
    this.#news = news;
    news.stops?.forEach((key) => this.#stop(key));
    this.#stopDueTimer?.();
    this.#stopDueTimer = undefined;
    if (news.dueInMs === undefined) return;
    this.#stopDueTimer = this.#instance.link.time.every(Math.min(news.dueInMs, maxDelayMs), () => this.alert());
  }

  #stop(key: string): void {
    const { ask } = this.#replay.pending.get(key) ?? {};
    if (ask?.type !== "step" || this.#stopped?.has(key) === true) return;
    const { until: signal = "" } = ask;
    const attempt = this.#attempts.get(key);
    (this.#stopped ??= new Set()).add(key);
    if (attempt !== undefined) attempt.stop(signal);
    else if (this.#replay.ending === undefined && !this.#ended.some((each) => each.key === key))
      this.#ended.push({ key, outcome: { value: "", signal } });
  }

  *#trial(history: History): Routine<Replay> {
    const trial = this.#instance.newReplay();
    yield* this.#start(trial, { history, open: [] });
    return trial;
  }

  *#start(replay: Replay, stored: StoredSteps): Routine<void> {
    const { definition, closing } = this.#instance;
    const { id, token, generation } = this.#run;
    const input = yield* this.#input(replay);
    if (input === undefined) return;
    const start = { id, token: generation === 0 ? token : `${token}.${generation}`, input: decodeData(input), closing };
    yield* replay.catchUp(stored, () => performRun(definition, start, replay));
  }

  /** Undefined if the schema refuses it. */
  *#input(replay: Replay): Routine<string | undefined> {
    const { input: schema } = this.#instance.definition;
    const { id, input } = this.#run;
    const { value: output = "", sent: value = output, checked, checkedBy } = input ?? {};
    const check = (sent: Sent): Promise<string> | undefined => schema && outputFor(schema, sent, `the run ${id}`);
    const accepted = yield* replay.accept({ value, checked, checkedBy, output }, check);
    if (accepted?.isNew === true) replay.events.push({ type: "output", key: inputKey, value: accepted.value });
    return accepted?.value;
  }

  *#goOn(): Routine<Receipt["status"]> {
    const replay = this.#replay;
    yield* this.#giveOutcomes();
    if (this.#hold.lost.aborted) return "lost";
    replay.updateListening();
    if (!this.#isLate) replay.pauseIfStuck();
    const events = firstPageOf(replay.events);
    const ending = events.length < replay.events.length ? undefined : this.#ending();
    if (events.length > 0 || ending !== undefined || this.#isAlerted) return yield* this.#report(events, ending);
    yield (this.#changed = new Wait());
    return "held";
  }

  *#giveOutcomes(): Routine<void> {
    const replay = this.#replay;
    const { arrivals, hasSignals = false } = this.#news;
    this.#news = { arrivals: [] };
    for (const arrival of arrivals) {
      // A signal that is stored for a new wait may have come before the rest of this news.
      if (replay.updateListening() && hasSignals) break;
      // The machine offers a signal until it has heard that it is taken.
      if (arrival.offer !== undefined && replay.events.some(({ type }) => type === "take" || type === "refuse")) break;
      yield* replay.receive(arrival);
    }
    for (let next = this.#ended.shift(); next !== undefined; next = this.#ended.shift()) {
      yield* replay.settle(next.key, next.outcome);
    }
  }

  #ending(): Ending | undefined {
    const { ending, pending, events } = this.#replay;
    if (!this.#isLate && ending !== undefined) return ending;
    if (this.hasAttempts) return undefined;
    if (this.#isLate) return { type: "leave" };
    const isIdle = pending.values().every(({ isWaiting }) => isWaiting);
    // The outcome of a call comes at once, so a loop of calls would never wait.
    const isBusy = !isIdle || events.some(({ type }) => type === "call");
    if (isBusy && this.#instance.closing.aborted) return { type: "leave" };
    return isIdle ? { type: "wait" } : undefined;
  }

  *#report(events: readonly StepEvent[], ending: Ending | undefined): Routine<Receipt["status"]> {
    const { link, definition } = this.#instance;
    const { hold, lost } = this.#hold;
    const report: RunReport = {
      workflow: definition.name,
      id: this.#run.id,
      revision: this.#revision,
      hold,
      events,
      ending,
      code: definition.code,
      ...(this.#run.isCancelling && { isCancelling: true }),
      ...(ending !== undefined && this.hasAttempts && { staysOn: true }),
      ...(this.#isLate && { isLate: true }),
    };
    let receipt: Receipt;
    this.#isAlerted = false;
    if (ending?.type === "end") this.#interruptLimited(ending);
    try {
      receipt = yield* command(link, workflows, "advance", report, lost);
    } catch (failure) {
      return yield* this.#recover(failure);
    }
    const { status } = receipt;
    if (status === "over" || status === "held") this.#tell(ending);
    if (status !== "held" && status !== "waiting") return status;
    this.#revision += 1;
    this.#replay.confirm(events, this.#revision);
    if (status !== "held") return status;
    this.#emissions?.confirm(events);
    this.#hear(receipt);
    if (report.staysOn === true) this.#stayOn();
    for (const { type, key } of events) {
      const pending = type === "step" ? this.#replay.pending.get(key) : undefined;
      if (pending === undefined) continue;
      if (receipt.deferred?.includes(key) === true) pending.isWaiting = true;
      else this.#attempt(key, receipt.rated?.includes(key));
    }
    return "held";
  }

  /** Unless the run fails, its end frees the permits of its attempts, and others may begin before the answer is here. */
  #interruptLimited({ outcome, failedSteps = [] }: Extract<Ending, { readonly type: "end" }>): void {
    if (outcome.error !== undefined && !(this.#run.isCancelling && failedSteps.length === 0)) return;
    for (const [key, { interrupt }] of this.#attempts) {
      const { ask } = this.#replay.pending.get(key) ?? {};
      if (ask?.type === "step" && ask.flow !== undefined) interrupt(notAwaited());
    }
  }

  /** The report is sent again. If it was stored after all, its revision is stale then. */
  *#recover(failure: unknown): Routine<Receipt["status"]> {
    const { link, definition } = this.#instance;
    if (this.#hold.lost.aborted || failure instanceof Closed) return "lost";
    this.#isAlerted = true;
    if (isLasting(failure) && this.#replay.ending?.type !== "pause") this.#replay.pause(messageOf(failure));
    else {
      definition.onError(failure, { id: this.#run.id });
      yield* pause(link, pauseMs, this.#hold.lost);
    }
    return "held";
  }

  /** @param isRated whether the machine must hear when it has begun */
  #attempt(key: string, isRated = false): void {
    const { link, definition, closing } = this.#instance;
    const pending = this.#replay.pending.get(key);
    if (pending?.code === undefined || this.#replay.ending !== undefined || this.#hold.lost.aborted) return;
    if (this.#stopped?.has(key) === true) return;
    if (closing.aborted && !(pending.code.isLate && this.hasAttempts)) return;
    const place = {
      workflow: definition.name,
      id: this.#run.id,
      key,
      generation: this.#run.generation,
      attempt: pending.failures + 1,
      trace: this.#run.trace,
      errors: definition.errors,
      time: link.time,
      mayStart: (): boolean => {
        // The step is called after this, so the report must wait for a later turn.
        if (isRated) link.soon(() => this.#attempts.get(key) === attempt && this.#add([{ type: "begun", key }]));
        return this.#hold.mayStart();
      },
      emit: (value: string, isFirst: boolean) =>
        (this.#emissions ??= new Emissions(link, (events) => this.#add(events))).add(key, value, isFirst),
    };
    const ended = (event: AttemptEnd): void => {
      this.#attempts.delete(key);
      if (this.#emissions !== undefined) this.#replay.events = this.#replay.events.concat(this.#emissions.take());
      if (event.type === "settle") this.#ended.push(event);
      else if (event.type === "step") this.#replay.events.push({ ...pending.ask, key });
      else {
        pending.failures = place.attempt;
        pending.isWaiting = true;
        this.#replay.events.push(event);
      }
      this.#changed.end();
    };
    const attempt = beginAttempt(pending.code, place, ended);
    this.#attempts.set(key, attempt);
  }

  #add(events: readonly StepEvent[]): void {
    this.#replay.events = this.#replay.events.concat(events);
    this.#changed.end();
  }

  #stayOn(): void {
    this.#isLate = true;
    this.#hold.stayOn();
    this.#stopLateTimer = this.#instance.link.time.every(lateMs, () => {
      for (const [key, { hasTimeout, abort }] of [...this.#attempts]) {
        if (hasTimeout) continue;
        this.#attempts.delete(key);
        abort(notAwaited());
      }
      this.#changed.end();
    });
  }

  /** The run is then loaded again, with its cancel. */
  *#abortForCancel(): Routine<"stale"> {
    const { link, definition } = this.#instance;
    const { abortMs = returnMs } = link;
    const attempts = [...this.#attempts.values()];
    const reason = cancelledError({ workflow: definition.name, id: this.#run.id });
    for (const { interrupt } of attempts) interrupt(reason);
    if (attempts.length > 0 && abortMs > 0) {
      const returned = new AbortController();
      run(allReturned(attempts), () => returned.abort(), rethrow);
      yield* pause(link, abortMs, AbortSignal.any([returned.signal, this.#hold.lost]));
    }
    const unstored = this.#replay.events.flatMap((event) =>
      event.type === "settle" && event.outcome !== undefined ? { key: event.key, outcome: event.outcome } : [],
    );
    const emitted = this.#replay.events.filter(({ type }) => type === "emit");
    this.finished = [...unstored, ...this.#ended]
      .filter(({ outcome }) => outcome.error === undefined)
      .map((each) => ({ ...each, emitted: emitted.filter(({ key }) => key === each.key) }));
    return "stale";
  }

  #abortAttempts(reason: unknown): void {
    for (const { abort } of this.#attempts.values()) abort(reason);
    this.#attempts.clear();
  }

  #tell(ending: Ending | undefined): void {
    const { onError } = this.#instance.definition;
    const { id, error } = this.#run;
    const { mistake } = this.#replay;
    if (ending?.type === "end" && mistake !== undefined) onError(mistake.error, { id });
    else if (ending?.type === "pause" && (error === undefined || !ending.error.startsWith(error))) {
      onError(new Error(`the run ${id} is paused: ${ending.error}`), { id });
    }
  }
}

function* allReturned(attempts: readonly Attempt[]): Routine<void> {
  for (const { returned } of attempts) yield returned;
}

function notAwaited(): Cancelled {
  return new Cancelled({ reason: "the run no longer waits for this step" });
}

/** Whether the same report would fail again, as with a call of a machine that the nodes lack, or that does not end. */
function isLasting(failure: unknown): boolean {
  if (failure instanceof CommandRefused) return failure.outcome === "refused";
  return failure instanceof CallAborted || failure instanceof TypeError || failure instanceof RangeError;
}
