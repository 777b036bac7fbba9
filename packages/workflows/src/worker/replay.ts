/**
 * Gives a workflow's function its outcomes: first those of the history, and then new ones. It gets one in each turn, and may use
 * `run` only during the microtasks of that turn. So what it does depends only on the order of the history.
 */
import { withoutContext, answerTo, resultOf, type Routine } from "@synod/calls/internal";
import type { ErrorClasses } from "@synod/machines/internal";
import { messageOf } from "@synod/replica/internal";
import { failureOf } from "../machine/failure.ts";
import { cancelKey, partsOfKey, startKeyOf, stepKeyOf } from "../machine/history.ts";
import type { Arrival, Ask, Ending, OpenStep, StepEvent, StepOutcome } from "../machine/history.ts";
import { encodeValue, longRun } from "../machine/limits.ts";
import { divergence, missingChange } from "./divergence.ts";
import { failedChildrenIn, Failures, partsOf } from "./failures.ts";
import { PromiseGraph } from "./promise-graph.ts";
import { Continuation, type Pending, type Question } from "./question.ts";
import { SignalWaits } from "./signal-waits.ts";
import { valueOf, type Sent } from "./values.ts";

/** What is stored of a run. The history begins after the entries that the function has got. */
export interface StoredSteps {
  readonly history: readonly (StepOutcome & { readonly key: string })[];
  readonly open: readonly OpenStep[];
}

export interface ReplayHost {
  readonly errors: ErrorClasses | undefined;
  readonly soon: (run: () => void) => void;
  /** Whether this code has followed the one that has taken a change, and so may have deleted its condition. */
  readonly follows: (code: string) => boolean;
  readonly isOlderThan: (code: string) => boolean;
  readonly cancelled: () => Error;
}

type Conclusion = { readonly result: unknown } | { readonly thrown: unknown };

const foreignAwait =
  "the function awaits something that is not of run, or uses run inside a step; " +
  "move I/O and timers into run.step, and use run only outside of steps";

/** The events that record what has happened, and start nothing. */
const facts: ReadonlySet<StepEvent["type"]> = new Set([
  "settle",
  "take",
  "refuse",
  "output",
  "backoff",
  "changed",
  "cancel",
  "retract",
  "emit",
  "begun",
]);
/** The events that add an entry to the history. */
const entries: ReadonlySet<StepEvent["type"]> = new Set(["settle", "take", "changed", "cancel"]);

export class Replay {
  readonly pending = new Map<string, Pending>();
  readonly promises = new PromiseGraph();
  /** What the machine has not stored yet, in the order in which it has happened. */
  events: StepEvent[] = [];
  /** Set when the function gets no further outcome. */
  ending: Extract<Ending, { readonly type: "pause" | "end" }> | undefined;
  /** What the function has thrown, unless that is its cancel. */
  mistake: { readonly error: unknown } | undefined;
  /** The number of entries of the history that the function has got, or has caused. */
  position = 0;
  /** That of the run after the last report of this function. */
  revision = 0;
  /** Called when the function has done something outside its turn. */
  onInterrupt: (() => void) | undefined;
  readonly #host: ReplayHost;
  /** The stored steps that the function has not asked for; for entries of the history, without a value. */
  readonly #unasked = new Map<string, OpenStep | undefined>();
  readonly #counts = new Map<string, number>();
  readonly #changes = new Map<string, boolean>();
  readonly #waits = new SignalWaits(this.promises);
  readonly #failures = new Failures();
  #questions = 0;
  /** The size of the outcomes that the function has got. */
  #givenBytes = 0;
  #isInTurn = false;
  /** The error that the function has got for its cancel. */
  #cancel: Error | undefined;
  #failuresAtCancel = 0;
  /** How a cancelled function has ended, with the number of its failures by then. Other branches may still clean up. */
  #concluded: (Conclusion & { readonly failures: number }) | undefined;

  constructor(host: ReplayHost) {
    this.#host = host;
  }

  /** Whether the history keeps all that the function has got. A retry removes the failures that no question has followed. */
  get isSettled(): boolean {
    return this.ending === undefined && this.#questions > this.#failures.lastQuestions;
  }

  get isLong(): boolean {
    return this.#questions >= longRun.steps || this.#givenBytes >= longRun.sizeBytes;
  }

  get isCancelled(): boolean {
    return this.#cancel !== undefined;
  }

  /** Whether the function has ended by throwing its cancel; or, if it has none, the error of a step or an error with that cause. */
  get hasRethrown(): boolean {
    const concluded = this.#concluded;
    if (concluded !== undefined) return "thrown" in concluded && partsOf(concluded.thrown).has(this.#cancel);
    if (this.mistake === undefined) return false;
    const { error } = this.mistake;
    return this.#failures.has(error) || (error instanceof Error && this.#failures.has(error.cause ?? error));
  }

  /**
   * Brings the function to where the last execution has left it. Pauses the run if it goes another way.
   *
   * @param perform starts the function, unless it is already waiting
   */
  *catchUp({ history, open }: StoredSteps, perform?: () => Promise<unknown>): Routine<void> {
    this.position += history.length;
    for (const { key } of history) if (!this.pending.has(key)) this.#unasked.set(key, undefined);
    for (const step of open) {
      const pending = this.pending.get(step.key);
      if (pending === undefined) this.#unasked.set(step.key, step);
      else this.#reopen(pending, step);
    }
    if (perform !== undefined) yield* this.#turn(() => void withoutContext(() => this.#follow(perform)));
    for (const entry of history) {
      const { key } = entry;
      const { kind } = partsOfKey(key);
      if (kind === "changed") {
        if (this.#unasked.delete(key) && !this.#host.follows(entry.value)) return this.#lack(key);
      } else if (this.ending !== undefined) return this.#diverge(key);
      else if (kind === "cancel") yield* this.#throwCancel(valueOf(entry) as string[]);
      else if (this.pending.has(key)) yield* this.#give(key, entry);
      else return this.#diverge(key);
    }
    const [unasked] = this.#unasked.keys();
    if (unasked !== undefined) this.#diverge(unasked);
  }

  /**
   * What the function gets for an input or signal. `isNew` says that a schema has just made it, so that it must be stored. A stored
   * output stays, but code from before it must still accept what was sent. Otherwise it calls `refuse`, and returns undefined.
   */
  *accept(
    { checkedBy, output, ...sent }: Sent & Partial<Readonly<Record<"checkedBy" | "output", string | undefined>>>,
    check: (sent: Sent) => Promise<string> | undefined,
    refuse = (error: string): void => this.pause(`${error}; deploy code whose schema accepts it`),
  ): Routine<{ readonly value: string; readonly isNew: boolean } | undefined> {
    const stored = { value: output ?? sent.value, isNew: false };
    const checking = checkedBy === undefined || this.#host.isOlderThan(checkedBy) ? check(sent) : undefined;
    if (checking === undefined) return stored;
    try {
      const value = yield* resultOf(checking);
      return checkedBy === undefined ? { value, isNew: true } : stored;
    } catch (failure) {
      refuse(messageOf(failure));
      return undefined;
    }
  }

  /** Gives the function the outcome of an attempt. One that has stopped does not get it, but its run keeps it. */
  *settle(key: string, outcome: StepOutcome): Routine<void> {
    // A retry repeats the failed siblings anyway.
    if (this.ending?.type === "end" && outcome.error !== undefined) return;
    const event = { type: "settle", key, outcome } as const;
    if (this.ending === undefined) yield* this.#give(key, outcome, event);
    else this.events.push(event);
  }

  /** Acts on news of the machine, unless the function no longer waits for it. */
  *receive({ key, outcome, offer }: Arrival): Routine<void> {
    const pending = this.pending.get(key);
    if (this.ending !== undefined || pending?.isWaiting !== true) return;
    if (this.#waits.has(key) && !pending.isListening) return;
    if (outcome === undefined) {
      pending.isWaiting = false;
      this.events.push({ ...pending.ask, key });
    } else if (offer === undefined) yield* this.#give(key, outcome, { type: "settle", key });
    else yield* this.#give(key, outcome, { type: "take", key, name: offer.name, order: offer.order }, offer);
  }

  /** Throws RunCancelled wherever the function waits, except at the spared steps. */
  *cancel(spared: readonly string[]): Routine<void> {
    this.events.push({ type: "cancel", key: cancelKey, spared });
    yield* this.#throwCancel(spared);
  }

  ask(question: Question): Promise<unknown> {
    if (!this.#mayAct()) return new Promise(() => undefined);
    return this.#open(this.#nextKey(question), question, question.ask);
  }

  /** Asks for a child whose id may be in use. The second promise says whether it was. */
  askWithStart(question: Question & { readonly ask: { readonly type: "child" } }): [Promise<unknown>, unknown] {
    if (!this.#mayAct()) return [this.ask(question), new Promise(() => undefined)];
    const key = this.#nextKey(question);
    const startKey = startKeyOf(key);
    const hasStart = this.#unasked.has(startKey);
    const opensStart = !hasStart && !this.#unasked.has(key);
    const result = this.#open(key, question, { ...question.ask, opensStart });
    // Version 1 of the machine has stored children without a start.
    if (!hasStart && !opensStart) return [result, false];
    return [result, this.#open(startKey, { ...question, read: valueOf }, undefined)];
  }

  /** Takes the events that the machine has stored out of `events`. */
  confirm(stored: readonly StepEvent[], revision: number): void {
    this.revision = revision;
    const all = new Set(stored);
    this.events = this.events.filter((event) => !all.has(event));
    for (const { type } of stored) if (entries.has(type)) this.position += 1;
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

  /** Tells the machine which waits may take a signal. Returns whether one has begun to. */
  updateListening(): boolean {
    return this.ending === undefined && this.#waits.update(this.pending, this.events);
  }

  /** Nothing that the function waits for could ever wake it. */
  pauseIfStuck(): void {
    const mayWake = ({ ask, isListening }: Pending): boolean => ask.type !== "signal" || isListening;
    if (this.ending === undefined && !this.pending.values().some(mayWake)) this.pause(foreignAwait);
  }

  /** Keeps the outcomes of steps that have run, but starts nothing more. */
  pause(error: string): void {
    // Code that does not fit the run must not leave its changes in it.
    this.events = this.events.filter(({ type }) => facts.has(type) && type !== "changed");
    this.ending = { type: "pause", error };
  }

  #nextKey({ name, ask: { type } }: Question): string {
    const counted = `${type} ${name}`;
    const count = (this.#counts.get(counted) ?? 0) + 1;
    this.#counts.set(counted, count);
    return stepKeyOf(type, name, count);
  }

  /** @param ask is sent if the step is new */
  #open(key: string, question: Question, ask: Ask | undefined): Promise<unknown> {
    const stored = this.#unasked.get(key);
    const isNew = !this.#unasked.delete(key);
    const isWaiting = !isNew || question.ask.type !== "step";
    const pending = { ...question, ...Promise.withResolvers(), failures: 0, isWaiting, isListening: false };
    this.promises.excuse(pending.promise);
    this.#questions += 1;
    this.pending.set(key, pending);
    if (question.ask.type === "signal") this.#waits.add(key, pending);
    if (isNew && ask !== undefined) this.events.push({ ...ask, key });
    if (stored !== undefined) this.#reopen(pending, stored);
    return pending.promise;
  }

  /** A step that is open, and waits for neither a backoff nor a permit, begins again. */
  #reopen(pending: Pending, { key, failures = 0, until, limit, isListening = false, lacksId }: OpenStep): void {
    pending.failures = failures;
    pending.isListening = isListening;
    pending.isWaiting = pending.ask.type !== "step" || until !== undefined || limit !== undefined;
    if (!pending.isWaiting || lacksId === true) this.events.push({ ...pending.ask, key });
  }

  #mayAct(): boolean {
    if (this.ending === undefined && !this.#isInTurn) {
      this.pause(foreignAwait);
      this.onInterrupt?.();
    }
    return this.ending === undefined;
  }

  /** @param event stores the outcome, if it is new */
  *#give(key: string, given: StepOutcome, event?: StepEvent, offer?: Arrival["offer"]): Routine<void> {
    const pending = this.pending.get(key);
    if (pending === undefined) return;
    const stored = {
      value: given.sent ?? given.value,
      checked: offer?.checked,
      checkedBy: given.checkedBy,
      output: given.value,
    };
    const isTimeout = given.value === "";
    const check = (sent: Sent): Promise<string> | undefined =>
      isTimeout ? undefined : pending.check?.(sent, given.signal);
    const refuse = (error: string): void => void this.events.push({ type: "refuse", key, error });
    const accepted = yield* this.accept(stored, check, offer?.isAnswer === true ? refuse : undefined);
    if (accepted === undefined) return;
    const { value } = accepted;
    if (event !== undefined) this.events.push(event);
    if (accepted.isNew) this.events.push({ type: "output", key, value });
    this.#givenBytes += value.length;
    this.pending.delete(key);
    this.#waits.delete(key);
    let act: () => void;
    try {
      const read = pending.read({ ...given, value });
      act = () => pending.resolve(read);
    } catch (error) {
      const child = pending.ask.type === "child" ? pending.ask.id : undefined;
      this.#failures.add({ error, key, child, questions: this.#questions });
      act = () => pending.reject(error);
    }
    yield* this.#turn(act);
  }

  /** The machine has dropped the open steps, so what the function has asked for until now never happens. */
  *#throwCancel(spared: readonly string[]): Routine<void> {
    const error = (this.#cancel = this.#host.cancelled());
    const dropped = [...this.pending].filter(([key]) => !spared.includes(key));
    this.#failuresAtCancel = this.#failures.count;
    this.#unasked.delete(cancelKey);
    for (const [key] of dropped) this.pending.delete(key);
    this.#waits.clear();
    this.events = this.events.filter(({ type, key }) => facts.has(type) || spared.includes(key));
    yield* this.#turn(() => dropped.forEach(([, { reject }]) => reject(error)));
  }

  /** The two callbacks are neighbours, so only the microtasks of the first run between them. */
  #turn(act: () => void): Routine<void> {
    return answerTo((resolve) => {
      let stopWatching: (() => void) | undefined;
      this.#host.soon(() => {
        stopWatching = this.promises.beginTurn();
        this.#isInTurn = true;
        act();
      });
      this.#host.soon(() => {
        this.#isInTurn = false;
        stopWatching?.();
        this.#endIfCleanedUp();
        resolve();
      });
    });
  }

  #follow(perform: () => Promise<unknown>): void {
    const conclude = (conclusion: Conclusion): void => {
      if (!this.#mayAct()) return;
      if (this.isCancelled) this.#concluded = { ...conclusion, failures: this.#failures.count };
      else this.#end(conclusion);
    };
    perform().then(
      (result) => conclude({ result }),
      (thrown: unknown) => conclude({ thrown }),
    );
  }

  /** In a `Promise.all`, the first branch that has cleaned up ends the function. The others must still finish. */
  #endIfCleanedUp(): void {
    const concluded = this.#concluded;
    if (concluded === undefined || this.ending !== undefined) return;
    const isCleaning = ({ ask: { type }, promise }: Pending): boolean =>
      type === "step" || type === "call" || (type === "child" && this.promises.isAwaited(promise));
    if (this.pending.values().some(isCleaning)) return;
    const late = this.#failures.since(concluded.failures);
    if (late !== undefined) this.#fail(late.error);
    else if ("thrown" in concluded && !partsOf(concluded.thrown).has(this.#cancel)) this.#fail(concluded.thrown);
    else this.ending = { type: "end", outcome: { value: "" } };
  }

  #end(conclusion: Conclusion): void {
    if ("thrown" in conclusion) return this.#fail(conclusion.thrown);
    // A helper has failed, and the function has forgotten to await it.
    for (const error of this.promises.unhandled) return this.#fail(error);
    if (conclusion.result instanceof Continuation) {
      this.ending = { type: "end", outcome: { value: conclusion.result.input }, continues: true };
      return;
    }
    try {
      this.ending = { type: "end", outcome: { value: encodeValue("the result of a run", conclusion.result) } };
    } catch (error) {
      this.mistake = { error };
      this.ending = { type: "end", outcome: failureOf(error) };
    }
  }

  #fail(error: unknown): void {
    const failedSteps = this.#failures.behind(error, this.#questions, this.#failuresAtCancel);
    const failure = failureOf(error, this.#host.errors);
    const outcome = { ...failure, error: failedChildrenIn(failedSteps) + failure.error };
    this.mistake = { error };
    this.ending = { type: "end", outcome, failedSteps };
  }

  #lack(change: string): void {
    if (this.ending?.type !== "pause") this.pause(missingChange(change));
  }

  #diverge(expected: string): void {
    const { ending } = this;
    if (ending?.type === "pause") return;
    const asked =
      this.events.find(({ type }) => type !== "output" && type !== "retract")?.key ?? [...this.pending.keys()].at(-1);
    this.pause(divergence(expected, asked, ending?.outcome));
  }
}
