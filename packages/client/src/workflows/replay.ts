/**
 * Gives a workflow's function its outcomes: first those of the journal, and then new ones. It gets one in each turn, and may use
 * `run` only during the microtasks of that turn. So what it does depends only on the order of the journal.
 */
import { encodeValue, failureOf, partsOfKey, stepKeyOf } from "@synod/machines/internal";
import type { Ask, Ending, ErrorClasses, FailedStep, OpenStep, StepEvent, StepOutcome } from "@synod/machines/internal";
import { answerTo, resultOf, type Routine } from "../base/routine.ts";
import type { StepCode } from "./attempt.ts";

/** What the function asks of `run`. */
export interface Question {
  readonly name: string;
  readonly ask: Ask;
  /** Returns what the function gets, or a promise of that. Or it throws what the function gets. */
  readonly read: (outcome: StepOutcome) => unknown;
  readonly code?: StepCode;
}

/** A question whose outcome the function has not got. */
export interface Pending extends Question {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  failures: number;
  /** The machine has the next word: an outcome, or the end of a backoff. */
  isWaiting: boolean;
}

/** What is stored of a run. The journal begins after the entries that the function has got. */
export interface History {
  readonly journal: readonly (StepOutcome & { readonly key: string })[];
  readonly open: readonly OpenStep[];
}

export interface ReplayHost {
  readonly errors: ErrorClasses | undefined;
  readonly soon: (run: () => void) => void;
}

const foreignAwait =
  "the function awaits something that is not of run, or uses run inside a step; " +
  "move I/O and timers into run.step, and use run only outside of steps";

export class Replay {
  readonly pending = new Map<string, Pending>();
  /** What the machine has not stored yet, in the order in which it has happened. */
  readonly events: StepEvent[] = [];
  /** Set when the function gets no further outcome, with what it has thrown. */
  ending: Exclude<Ending, { readonly type: "wait" }> | undefined;
  thrown: unknown;
  /** The number of entries of the journal that the function has got, or has caused. */
  position = 0;
  /** Called when the function has done something outside its turn. */
  onInterrupt: (() => void) | undefined;
  readonly #host: ReplayHost;
  /** The stored steps that the function has not asked for; for entries of the journal, without a value. */
  readonly #unasked = new Map<string, OpenStep | undefined>();
  readonly #counts = new Map<string, number>();
  readonly #changes = new Map<string, boolean>();
  /** The errors that the function has got, with the number of its questions by then. */
  readonly #failures = new Map<unknown, { readonly key: string; readonly questions: number }>();
  #lastFailure: unknown;
  #questions = 0;
  #questionsAtFailure = 0;
  #isInTurn = false;

  constructor(host: ReplayHost) {
    this.#host = host;
  }

  /** Whether the journal keeps all that the function has got. A retry removes a failure that no question has followed. */
  get isSettled(): boolean {
    return this.ending === undefined && this.#questions > this.#questionsAtFailure;
  }

  /**
   * Brings the function to where the last execution has left it. Pauses the run if it goes another way.
   *
   * @param perform starts the function, unless it is already waiting
   */
  *catchUp({ journal, open }: History, perform?: () => Promise<unknown>): Routine<void> {
    this.position += journal.length;
    for (const { key } of journal) if (!this.pending.has(key)) this.#unasked.set(key, undefined);
    for (const step of open) {
      const pending = this.pending.get(step.key);
      if (pending === undefined) this.#unasked.set(step.key, step);
      else this.#reopen(pending, step);
    }
    if (perform !== undefined) yield* this.#turn(() => void perform().then(this.#returned, this.#threw));
    for (const [index, entry] of journal.entries()) {
      const { key } = entry;
      if (!isChange(key)) {
        if (this.ending !== undefined || !this.pending.has(key)) return this.#diverge(key);
        yield* this.#give(key, entry);
      } else if (this.#unasked.delete(key) && index === journal.length - 1 && open.length === 0) {
        // The call of `changed` may have been removed, but here no later step shows that the code is the new one.
        return this.#diverge(key);
      }
    }
    const [unasked] = this.#unasked.keys();
    if (unasked !== undefined) this.#diverge(unasked);
  }

  /** Gives the function a new outcome. @param isStored whether it has arrived from the machine */
  *settle(key: string, outcome: StepOutcome, isStored: boolean): Routine<void> {
    this.events.push(isStored ? { type: "settle", key } : { type: "settle", key, outcome });
    yield* this.#give(key, outcome);
  }

  ask(question: Question, resolve: Pending["resolve"], reject: Pending["reject"]): void {
    if (!this.#mayAct()) return;
    const { name, ask } = question;
    const counted = `${ask.type} ${name}`;
    const count = (this.#counts.get(counted) ?? 0) + 1;
    const key = stepKeyOf(ask.type, name, count);
    const open = this.#unasked.get(key);
    const isNew = !this.#unasked.delete(key);
    const pending = { ...question, resolve, reject, failures: 0, isWaiting: !isNew || ask.type !== "step" };
    this.#counts.set(counted, count);
    this.#questions += 1;
    this.pending.set(key, pending);
    if (isNew) this.events.push({ ...ask, key });
    else if (open !== undefined) this.#reopen(pending, open);
  }

  /** Takes the events that the machine has stored out of `events`. */
  confirm(stored: readonly StepEvent[]): void {
    const all = new Set(stored);
    for (const event of this.events.splice(0)) if (!all.has(event)) this.events.push(event);
    for (const { type } of stored) if (type === "settle" || type === "changed") this.position += 1;
  }

  changed(name: string): boolean {
    const key = stepKeyOf("changed", name, 1);
    let isChanged = this.#changes.get(name) ?? (this.#unasked.delete(key) || undefined);
    if (isChanged === undefined) {
      isChanged = this.#unasked.size === 0;
      if (isChanged && this.#mayAct()) this.events.push({ type: "changed", key });
    }
    this.#changes.set(name, isChanged);
    return isChanged;
  }

  /** Nothing that the function waits for could ever wake it. */
  pauseIfStuck(): void {
    if (this.ending === undefined && this.pending.size === 0) this.pause(foreignAwait);
  }

  /** Keeps the outcomes of steps that have run, but starts nothing more. */
  pause(error: string): void {
    const kept = this.events.filter(({ type }) => type === "settle" || type === "backoff");
    this.events.splice(0, Infinity, ...kept);
    this.ending = { type: "pause", error };
  }

  fail(thrown: unknown): void {
    const failure = this.#failures.get(this.#failures.has(thrown) ? thrown : this.#lastFailure);
    const failedStep: FailedStep | undefined = failure && {
      key: failure.key,
      isHandled: failure.questions < this.#questions,
    };
    this.thrown = thrown;
    this.ending = { type: "end", outcome: failureOf(thrown, this.#host.errors), failedStep };
  }

  readonly #returned = (result: unknown): void => {
    if (!this.#mayAct()) return;
    try {
      this.ending = { type: "end", outcome: { value: encodeValue("the result of a run", result) } };
    } catch (failure) {
      this.#lastFailure = undefined;
      this.fail(failure);
    }
  };

  readonly #threw = (thrown: unknown): void => {
    if (this.#mayAct()) this.fail(thrown);
  };

  /** A step that is open, and not in a backoff, begins again. */
  #reopen(pending: Pending, { key, failures = 0, until }: OpenStep): void {
    [pending.failures, pending.isWaiting] = [failures, pending.ask.type !== "step" || until !== undefined];
    if (!pending.isWaiting) this.events.push({ type: "step", key });
  }

  #mayAct(): boolean {
    if (this.ending === undefined && !this.#isInTurn) {
      this.pause(foreignAwait);
      this.onInterrupt?.();
    }
    return this.ending === undefined;
  }

  *#give(key: string, outcome: StepOutcome): Routine<void> {
    const pending = this.pending.get(key);
    if (pending === undefined) return;
    this.pending.delete(key);
    let act: () => void;
    try {
      const read = pending.read(outcome);
      const value: unknown = read instanceof Promise ? yield* resultOf(read) : read;
      [act, this.#lastFailure] = [() => pending.resolve(value), undefined];
    } catch (error) {
      this.#failures.set(error, { key, questions: this.#questions });
      this.#questionsAtFailure = this.#questions;
      [act, this.#lastFailure] = [() => pending.reject(error), error];
    }
    yield* this.#turn(act);
  }

  /** The two callbacks are neighbours, so only the microtasks of the first run between them. */
  #turn(act: () => void): Routine<void> {
    return answerTo((resolve) => {
      this.#host.soon(() => {
        this.#isInTurn = true;
        act();
      });
      this.#host.soon(() => {
        this.#isInTurn = false;
        resolve();
      });
    });
  }

  #diverge(expected: string): void {
    const { ending } = this;
    if (ending?.type === "pause") return;
    const asked = this.events[0]?.key ?? [...this.pending.keys()].at(-1);
    let found = asked === undefined ? "awaits something that is not of run" : `asks for ${described(asked)}`;
    if (ending !== undefined) found = ending.outcome.error === undefined ? "returns" : `throws ${ending.outcome.error}`;
    const advice = "deploy the code that it began with, and put the change behind run.changed";
    this.pause(`the run has ${described(expected)} next, but the code ${found}; ${advice}`);
  }
}

function isChange(key: string): boolean {
  return partsOfKey(key).kind === "changed";
}

function described(key: string): string {
  const { kind, name, count } = partsOfKey(key);
  const what = kind === "sleep" ? "a sleep" : `the ${kind === "changed" ? "change" : kind} "${name}"`;
  return count === 1 ? what : `${what} (number ${count})`;
}
