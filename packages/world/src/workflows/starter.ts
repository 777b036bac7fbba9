/** A client that starts runs, signals them early or late, cancels some, and waits for the end of each. */
import { answerTo, both, command, pause, run, until, type Routine } from "@synod/client/internal/routines";
import { decodeData, encodeValue, workflows, type RunName } from "@synod/machines/internal";
import { JobCaller } from "../jobs/job-caller.ts";
import { ledger } from "./ledger.ts";
import { childPlan, drawPlan, signalsOf, workflowName as workflow, type Signal, type Trail } from "./plan.ts";
import type { WorkflowCallerOptions } from "./workflow-instance.ts";

const never = new AbortController().signal;
/** Few runs are under way at a time, so that they can end soon after the faults. */
const maxOpen = 8;

export class Starter extends JobCaller {
  satisfied = false;
  readonly #options: WorkflowCallerOptions;
  readonly #open = new Set<string>();
  #started = 0;

  constructor(options: WorkflowCallerOptions) {
    super(options);
    this.#options = options;
  }

  get waitsFor(): string {
    return `${this.name} waits for the end of all runs (${[...this.#open].join(", ")})`;
  }

  begin(): void {
    if (this.#started === 0) this.#launch(this.#work());
  }

  #launch(routine: Routine<void>): void {
    const failed = (failure: unknown): void => this.#options.checker.broken(`a starter fails: ${String(failure)}`);
    run(routine, () => undefined, failed);
  }

  *#work(): Routine<void> {
    while (!this.isFinishing || this.#open.size > 0) {
      if (!this.isFinishing && this.#open.size < maxOpen) this.#launch(this.#follow(`run-${++this.#started}`));
      yield* this.#idle(300);
    }
    const link = this.link();
    const counts = { machine: workflows, name: "counts", input: workflow } as const;
    // This includes the children of cancelled runs.
    yield* this.#insist(() =>
      until(link, counts, (now) => now.running + now.waiting + now.paused === 0 || undefined, never),
    );
    const query = { machine: ledger, name: "repeated", input: undefined } as const;
    const repeated = yield* this.#insist(() => until(link, query, (entries) => entries, never));
    if (repeated.length > 0) this.#options.checker.broken(`the call ${repeated[0]} has run more than once`);
    this.satisfied = true;
  }

  *#follow(id: string): Routine<void> {
    const [{ randomness }, { checker, reached }, link] = [this.surroundings, this.#options, this.link()];
    const [name, plan] = [{ workflow, id }, drawPlan(randomness)];
    const start = (input: unknown): Routine<boolean> =>
      command(link, workflows, "startRun", { ...name, input: encodeValue("a plan", input) }, never);
    this.#open.add(id);
    if (!(yield* this.#insist((isRepeated) => orTrue(start(plan), isRepeated))))
      checker.broken(`the new id ${id} is taken`);
    const [, mayBeCancelled] = yield* both(this.#signal(name, signalsOf(plan)), this.#cancel(name));
    const query = { machine: workflows, name: "outcome", input: name } as const;
    const { value, error } = yield* this.#insist(() => until(link, query, (outcome) => outcome, never));
    if (yield* this.#insist(() => start(childPlan))) checker.broken(`the id ${id} starts a second run`);
    const ending = error === undefined ? "completed" : error.split(":")[0];
    if (!mayBeCancelled.some((is) => ending === (is ? "RunCancelled" : "completed"))) {
      checker.broken(`the run ${id} ends with ${error ?? "a result, although it was cancelled"}`);
    }
    // The function returns a trail.
    if (error === undefined) checker.completed(id, plan, decodeData(value) as Trail);
    reached(error === undefined ? "workflows-completed" : "workflows-cancelled");
    this.#open.delete(id);
  }

  *#signal(name: RunName, count: number): Routine<void> {
    for (let number = 1; number <= count; number++) {
      yield* this.#idle(this.surroundings.randomness.pick([0, 1500]));
      yield* this.#insist((isRepeated) => {
        const value = encodeValue("a signal", { number, isRepeated } satisfies Signal);
        return command(this.link(), workflows, "signal", { ...name, name: "go", value }, never);
      });
    }
  }

  /** Returns the possible answers to whether the run is cancelled. */
  *#cancel(name: RunName): Routine<readonly boolean[]> {
    if (!this.surroundings.randomness.chance(0.15)) return [false];
    yield* this.#idle(1000);
    const link = this.link();
    return yield* this.#insist(function* (isRepeated) {
      const isCancelled = yield* command(link, workflows, "cancel", name, never);
      return [isCancelled, isCancelled || isRepeated];
    });
  }

  /** Calls fail if their session expires. A lasting failure shows as a lack of progress. */
  *#insist<Answer>(call: (isRepeated: boolean) => Routine<Answer>): Routine<Answer> {
    for (let isRepeated = false; ; isRepeated = true) {
      const answers = yield* answerTo<readonly [Answer] | undefined>((resolve) =>
        run(
          call(isRepeated),
          (answer) => resolve([answer]),
          () => resolve(undefined),
        ),
      );
      if (answers !== undefined) return answers[0];
      this.#options.reached("workflows-calls-repeated");
      yield* this.#idle(100);
    }
  }

  #idle(mostMs: number): Routine<void> {
    return pause(this.process, this.surroundings.randomness.integer(0, mostMs), undefined);
  }
}

/** A repeated call may find what the first one has done. */
function* orTrue(call: Routine<boolean>, isRepeated: boolean): Routine<boolean> {
  return (yield* call) || isRepeated;
}
