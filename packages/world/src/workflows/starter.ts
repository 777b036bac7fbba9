/** A client that starts runs, signals them early or late, cancels some, retries those that fail, and waits for the end of each. */
import { answerTo, both, command, pause, run, until, type Routine } from "@synod/calls/internal";
import { decodeData, encodeRule, schedules } from "@synod/jobs/internal";
import { encodeValue, workflows, type RunName, type RunSummary, type StepOutcome } from "@synod/workflows/internal";
import { JobCaller } from "../jobs/job-caller.ts";
import { emits, mistakeInEvents } from "./event-checker.ts";
import { ledger } from "./ledger.ts";
import { childPlan, drawPlan, drawSignals, workflowName as workflow } from "./plan.ts";
import type { Input, Plan, Signal, Trail } from "./plan.ts";
import { mistakeInSignals, type EndedSignals, type Sent } from "./signal-checker.ts";
import type { WorkflowCallerOptions, WorkflowInstance } from "./workflow-instance.ts";

type Ending = "completed" | "failed" | "cancelled";

interface Cancel {
  /** How the run may end, after the answer to its cancel or without one. */
  readonly endings: readonly Ending[];
  readonly force: boolean;
}

const never = new AbortController().signal;
/** Few runs are under way at a time, so that they can end soon after the faults. */
const maxOpen = 8;
/** The share of inputs and signals that the first version refuses. */
const newChance = 0.1;
const everyMs = 1000;

export class Starter extends JobCaller {
  satisfied = false;
  readonly #options: WorkflowCallerOptions;
  readonly #instances: readonly WorkflowInstance[];
  readonly #open = new Set<string>();
  #started = 0;

  constructor(options: WorkflowCallerOptions, instances: readonly WorkflowInstance[]) {
    super(options);
    this.#instances = instances;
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
    if (this.surroundings.randomness.chance(0.3)) this.#launch(this.#schedule());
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

  /** The schedule outlives all instances. It is removed when one of its runs has completed after the faults. */
  *#schedule(): Routine<void> {
    const { checker, reached, now } = this.#options;
    const name = "regular";
    const link = this.link();
    const input = encodeValue("a plan", { plan: childPlan, isNew: false } satisfies Input);
    const definition = { name, rule: encodeRule({ everyMs }), workflow, input };
    this.#open.add(name);
    yield* this.#insist(() => command(link, schedules, "define", definition, never));
    while (!this.isFinishing) yield* this.#idle(300);
    const calmAt = now();
    const isNew = ({ id, startedAt }: RunSummary): boolean => id.startsWith(name) && startedAt > calmAt;
    const request = { workflow, states: ["completed"], isNewestFirst: true } as const;
    const query = { machine: workflows, name: "list", input: request } as const;
    const runs = yield* this.#insist(() =>
      until(link, query, (list) => (list.runs.some(isNew) ? list.runs : undefined), never),
    );
    yield* this.#insist(() => command(link, schedules, "remove", name, never));
    for (const { id, startedAt } of runs.filter((each) => each.id.startsWith(name))) {
      const scheduledAt = Date.parse(id.slice(name.length + 1));
      if (scheduledAt % everyMs !== 0 || startedAt < scheduledAt) checker.broken(`the run ${id} starts out of time`);
    }
    reached("workflows-scheduled");
    this.#open.delete(name);
  }

  *#follow(id: string): Routine<void> {
    const { randomness } = this.surroundings;
    const { checker, limits } = this.#options;
    const name = { workflow, id };
    const plan = drawPlan(randomness);
    const stepFlows = plan.map(() => limits.draw("step"));
    const input: Input = { plan, flow: limits.draw("run"), stepFlows, isNew: randomness.chance(newChance) };
    const start = (): Routine<boolean> => this.#startRun(id, input);
    this.#open.add(id);
    if (!(yield* this.#insist((isRepeated) => orTrue(start(), isRepeated))))
      checker.broken(`the new id ${id} is taken`);
    const [sent, cancel] = yield* both(this.#signal(name, drawSignals(plan, randomness)), this.#cancel(name));
    let outcome = yield* this.#outcomeOf(name);
    if (endingOf(outcome) === "failed" && stumbles(plan)) outcome = yield* this.#retry(name);
    if (yield* this.#insist(start)) checker.broken(`the id ${id} starts a second run`);
    const trail = this.#judge(id, plan, outcome, cancel);
    if (trail !== undefined) yield* this.#judgeSignals(name, { plan, trail, sent });
    if (emits(id)) yield* this.#judgeEvents(name, trail ?? []);
    this.#open.delete(id);
  }

  /** Returns all that the function has got, if that is known. */
  #judge(id: string, plan: Plan, outcome: StepOutcome, { endings, force }: Cancel): Trail | undefined {
    const { checker, reached } = this.#options;
    const ending = endingOf(outcome);
    if (!endings.includes(ending)) {
      checker.broken(
        `the run ${id} should end as ${endings.join(" or ")}, but ends with ${outcome.error ?? "a result"}`,
      );
      return undefined;
    }
    reached(`workflows-${ending}`);
    if (ending === "completed") {
      // The function returns a trail.
      const trail = decodeData(outcome.value) as Trail;
      checker.completed(id, plan, trail);
      return trail;
    }
    const trail = checker.trailAtRefund(id);
    if (trail !== undefined) reached("workflows-refunded");
    // A function that stumbles may throw before it learns of the cancel.
    else if (!force && !stumbles(plan) && checker.hasBegun(id))
      checker.broken(`the cancelled run ${id} has not cleaned up`);
    return trail;
  }

  /** Most runs are started by an instance, as a service does for a request. Its schema may refuse what is new. */
  *#startRun(id: string, value: Input): Routine<boolean> {
    const { randomness } = this.surroundings;
    const { starts } = randomness.pick(this.#instances);
    if (starts !== undefined && !value.isNew && randomness.chance(0.7))
      return yield* starts.start(id, value, !this.isFinishing && randomness.chance(0.15));
    const input = encodeValue("a plan", value);
    return (
      (yield* command(this.link(), workflows, "startRun", { workflow, id, input, ...value.flow }, never)) !== false
    );
  }

  *#judgeSignals(name: RunName, known: Omit<EndedSignals, "stored">): Routine<void> {
    const { checker, reached } = this.#options;
    const query = { machine: workflows, name: "read", input: { ...name, position: 0 } } as const;
    const token = yield* this.#insist(() => until(this.link(), query, (page) => page?.token ?? "", never));
    const inbox = { machine: workflows, name: "signals", input: { token } } as const;
    const signals = yield* this.#insist(() => until(this.link(), inbox, (page) => page, never));
    const stored = signals.toSorted((one, other) => one.order - other.order).map((signal) => signal.name);
    const mistake = mistakeInSignals({ ...known, stored });
    if (mistake !== undefined) checker.broken(`the run ${name.id} ${mistake}`);
    if (stored.length > 0) reached("workflows-signals-left");
  }

  *#judgeEvents(name: RunName, trail: Trail): Routine<void> {
    const events = { machine: workflows, name: "events", input: name } as const;
    const page = yield* this.#insist(() => until(this.link(), events, (answer) => answer, never));
    const mistake = mistakeInEvents(name.id, page, trail);
    if (mistake !== undefined) this.#options.checker.broken(`the run ${name.id} ${mistake}`);
  }

  #outcomeOf(name: RunName): Routine<StepOutcome> {
    const query = { machine: workflows, name: "outcome", input: name } as const;
    return this.#insist(() => until(this.link(), query, (outcome) => outcome, never));
  }

  /** One retry must be enough. */
  *#retry(name: RunName): Routine<StepOutcome> {
    const { checker, reached } = this.#options;
    const retry = (): Routine<boolean> => command(this.link(), workflows, "retry", name, never);
    checker.repair(name.id);
    if (yield* this.#insist((isRepeated) => orTrue(retry(), isRepeated))) reached("workflows-retried");
    else checker.broken(`the failed run ${name.id} is not retried`);
    return yield* this.#outcomeOf(name);
  }

  *#signal(to: RunName, names: readonly string[]): Routine<readonly Sent[]> {
    const { randomness } = this.surroundings;
    const link = this.link();
    const sent: Sent[] = [];
    for (const name of names) {
      yield* this.#idle(randomness.pick([0, 0, 1200]));
      yield* this.#insist(function* () {
        const signal: Signal = { name, number: sent.length, isNew: randomness.chance(newChance) };
        const call: Sent = { name, answer: "unknown" };
        sent.push(call);
        const value = encodeValue("a signal", signal);
        call.answer = (yield* command(link, workflows, "signal", { ...to, name, value }, never))
          ? "accepted"
          : "refused";
      });
    }
    return sent;
  }

  *#cancel(name: RunName): Routine<Cancel> {
    const { randomness } = this.surroundings;
    if (!randomness.chance(0.2)) return { endings: ["completed"], force: false };
    const force = randomness.chance(0.25);
    const link = this.link();
    yield* this.#idle(1000);
    // A run without steps has nothing to clean up, and ends at once.
    if (force || !this.#options.checker.hasBegun(name.id)) this.#options.checker.cutShort(name.id);
    return yield* this.#insist(function* (isRepeated): Routine<Cancel> {
      if (yield* command(link, workflows, "cancel", { ...name, force }, never))
        return { endings: ["cancelled"], force };
      return { endings: isRepeated ? ["completed", "cancelled"] : ["completed"], force };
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

function endingOf({ error }: StepOutcome): Ending {
  if (error === undefined) return "completed";
  return error.startsWith("RunCancelled:") ? "cancelled" : "failed";
}

function stumbles(plan: Plan): boolean {
  return plan.some(({ kind }) => kind === "stumble");
}
