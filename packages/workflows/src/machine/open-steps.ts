/**
 * The steps of one run that are not in its history yet. Those that have news or a due time are in its agenda. So a sleep needs no
 * timer: it is over when its time in the agenda has passed.
 */
import type { Limiters } from "@synod/jobs/internal";
import { partsOfKey, type StepOutcome } from "./history.ts";
import { removeSignal } from "./stored-signals.ts";
import type { StoredRun, StoredStep, WorkflowTables } from "./tables.ts";

/** The outcome of a step that has news; undefined if its next attempt may begin. */
export function outcomeOf({ key, value, error }: StoredStep): StepOutcome | undefined {
  if (value !== undefined) return error === undefined ? { value } : { value, error };
  return key.startsWith("step ") ? undefined : { value: "" };
}

export function nextOrder(run: StoredRun): number {
  return (run.news = (run.news ?? 0) + 1);
}

/** The open step that is in the run's own row. */
export function ownStepOf({
  token,
  stepKey: key,
  stepNumber = 0,
  stepStartedAt = 0,
}: Readonly<StoredRun>): StoredStep | undefined {
  return key === undefined ? undefined : { token, key, number: stepNumber, startedAt: stepStartedAt, revision: 0 };
}

/** The number of its other open steps. */
export function stepRowsOf({ steps = 0, stepKey }: Readonly<StoredRun>): number {
  return steps - Number(stepKey !== undefined);
}

export class OpenSteps {
  readonly #tables: WorkflowTables;
  readonly #run: StoredRun;
  readonly #limiters: Limiters | undefined;

  /** @param limiters needed to close steps */
  constructor(tables: WorkflowTables, run: StoredRun, limiters?: Limiters) {
    this.#limiters = limiters;
    this.#tables = tables;
    this.#run = run;
  }

  /** The earliest time in the agenda. */
  get dueAt(): number | undefined {
    const { token, agenda = 0 } = this.#run;
    return agenda === 0 ? undefined : this.#tables.agenda.rows([token]).next().value?.at;
  }

  get(key: string): StoredStep | undefined {
    const run = this.#run;
    if (key === run.stepKey) return ownStepOf(run);
    return stepRowsOf(run) === 0 ? undefined : this.#tables.steps.get([run.token, key]);
  }

  /** @throws RangeError */
  require(key: string): StoredStep {
    const step = this.get(key);
    if (step === undefined) throw new RangeError(`the run ${this.#run.id} has not asked for ${key}`);
    return step;
  }

  all(): StoredStep[] {
    const run = this.#run;
    const own = ownStepOf(run);
    const others = stepRowsOf(run) === 0 ? [] : [...this.#tables.steps.rows([run.token])];
    return own === undefined ? others : [own, ...others];
  }

  /** @throws RangeError */
  open(key: string, startedAt: number, fields?: Partial<StoredStep>): StoredStep {
    const run = this.#run;
    if (this.get(key) !== undefined) throw new RangeError(`the run ${run.id} has asked twice for ${key}`);
    run.steps = (run.steps ?? 0) + 1;
    const step = { token: run.token, key, startedAt, revision: run.revision, number: nextOrder(run), ...fields };
    if (run.stepKey !== undefined || fields !== undefined || !key.startsWith("step "))
      return this.#tables.steps.put(step);
    run.stepKey = key;
    run.stepNumber = step.number;
    run.stepStartedAt = startedAt;
    return step;
  }

  /** Gives the step news from this time on, in place of those that it had. Without a time, it has none. */
  schedule(step: StoredStep, at: number | undefined, fields?: Partial<StoredStep>): void {
    this.#replace(step, { ...step, ...fields, at, order: at === undefined ? undefined : nextOrder(this.#run) });
  }

  /** Stores what `change` does to a copy of the step, which keeps its news. */
  update(step: StoredStep, change: (copy: StoredStep) => void): StoredStep {
    const copy = { ...step };
    change(copy);
    if (step.key === this.#run.stepKey) this.#dropOwn();
    return this.#tables.steps.put(copy);
  }

  listen(step: StoredStep, isListening: boolean): void {
    const { token, key, revision, names = [partsOfKey(key).name] } = step;
    if (isListening === (step.isListening ?? false)) return;
    if (isListening) this.#tables.listeners.put({ token, key, revision, names, order: nextOrder(this.#run) });
    else this.#tables.listeners.delete([token, key]);
    this.#run.listeners = (this.#run.listeners ?? 0) + (isListening ? 1 : -1);
    this.#replace(step, { ...this.#withoutAnswer(step), isListening });
  }

  close(step: StoredStep): void {
    const run = this.#run;
    const { token, key } = step;
    this.#setAgenda(step, false);
    this.#withoutAnswer(step);
    if (step.limits !== undefined) this.#limiters?.release({ ...step });
    if (step.isListening === true) {
      this.#tables.listeners.delete([token, key]);
      run.listeners = (run.listeners ?? 0) - 1;
    }
    if (key === run.stepKey) this.#dropOwn();
    else this.#tables.steps.delete([token, key]);
    run.steps = (run.steps ?? 0) - 1;
  }

  closeAll(spared: readonly string[] = []): void {
    for (const step of this.all()) if (!spared.includes(step.key)) this.close(step);
  }

  /** The schema of the wait has refused its answer. */
  refuseAnswer(step: StoredStep, lastError: string): void {
    this.#replace(step, { ...this.#withoutAnswer(step), lastError });
  }

  /** An answer that the wait has not taken must not reach a later one. */
  #withoutAnswer(step: StoredStep): StoredStep {
    if (step.answer === undefined) return step;
    const stored = this.#tables.signals.get([step.token, step.answer.name, step.answer.order]);
    if (stored !== undefined) removeSignal(this.#tables, this.#run, stored);
    return { ...step, answer: undefined };
  }

  #replace(old: StoredStep, step: StoredStep): void {
    if (old.key === this.#run.stepKey) this.#dropOwn();
    this.#setAgenda(old, false);
    this.#tables.steps.put(step);
    this.#setAgenda(step, true);
  }

  #dropOwn(): void {
    this.#run.stepKey = undefined;
    this.#run.stepNumber = undefined;
    this.#run.stepStartedAt = undefined;
  }

  #setAgenda({ token, key, at, order = 0, failures, isListening = false }: StoredStep, isListed: boolean): void {
    if (at === undefined || (key.startsWith("signal ") && !isListening)) return;
    if (isListed) this.#tables.agenda.put({ token, at, order, key });
    else this.#tables.agenda.delete([token, at, order]);
    this.#run.agenda = (this.#run.agenda ?? 0) + (isListed ? 1 : -1);
    if (failures !== undefined) this.#run.backoffs = (this.#run.backoffs ?? 0) + (isListed ? 1 : -1);
  }
}
