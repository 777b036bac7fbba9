/**
 * An instance of a service, with the real runner of workflows. Its process may pause, report late, close or end without a message,
 * and the next one may have other code. After the faults, it is deployed with code that fits all runs.
 */
import { run } from "@synod/calls/internal";
import type { Address, ServiceMessage } from "@synod/protocol";
import { defaultKeepMs } from "@synod/workflows/internal";
import type { Definition, Run, StepAttempt, WorkflowRunner } from "@synod/workflows/internal/worker";
import type { Holds } from "../jobs/holds.ts";
import { JobCaller, type JobCallerOptions } from "../jobs/job-caller.ts";
import { Connection } from "./connection.ts";
import type { Deploys, Stamped } from "./deploys.ts";
import { Errand, type Service, type StepCall } from "./errand.ts";
import { emits, type Emitted } from "./event-checker.ts";
import { OwnStarts } from "./own-starts.ts";
import { workflowName, type Input } from "./plan.ts";
import type { Success, WorkflowChecker } from "./workflow-checker.ts";

export interface WorkflowCallerOptions extends Omit<JobCallerOptions, "queue"> {
  readonly checker: WorkflowChecker;
}

interface InstanceOptions extends WorkflowCallerOptions {
  readonly Runner: typeof WorkflowRunner;
  readonly deploys: Deploys;
  readonly holds: Holds;
}

/** Shorter than in real programs, so that many runs are taken over within seconds. */
const shortLeaseMs = 1000;
const longestStepMs = 400;

export class WorkflowInstance extends JobCaller {
  readonly satisfied = true;
  readonly waitsFor = "an instance waits for nothing";
  /** Starts runs in the present process. */
  starts: OwnStarts | undefined;
  readonly #options: InstanceOptions;
  #hasBegun = false;
  /** Begins a pause. It waits for a command, because the answer is then out of date when the process reads it. */
  #pause: (() => void) | undefined;
  /** The messages that have come during the present pause. */
  #unread: (readonly [Address, ServiceMessage])[] | undefined;
  /** Those of the present process. */
  #successes: Success[] = [];
  #isClosing = false;
  /** A misbehaviour that waits for the next step, because it does most harm while one is under way. */
  #atNextStep: (() => void) | undefined;

  constructor(options: InstanceOptions) {
    super(options);
    this.#options = options;
  }

  begin(): void {
    if (!this.#hasBegun) this.#startProcess();
    this.#hasBegun = true;
  }

  override post(from: Address, message: ServiceMessage): void {
    if (this.#unread === undefined) super.post(from, message);
    else this.#unread.push([from, message]);
  }

  override finish(): void {
    super.finish();
    this.#restart();
  }

  readonly #restart = (): void => {
    this.starts?.end();
    this.startAnew();
    this.#startProcess();
  };

  #startProcess(): void {
    const { randomness } = this.surroundings;
    const { checker, reached, now, deploys, Runner } = this.#options;
    const version = this.isFinishing ? "guarded" : deploys.draw(randomness);
    const handle = (call: StepCall, attempt: StepAttempt): Promise<string> => this.#handle(call, attempt, connection);
    const service = { version, isUnderWay: checker.isUnderWay, isRepaired: checker.isRepaired, handle };
    const schema = deploys.schemaOf(version);
    this.#pause = undefined;
    this.#unread = undefined;
    this.#successes = [];
    this.#isClosing = false;
    this.#atNextStep = undefined;
    const link = this.link(() => {
      if (this.#pause !== undefined) this.after(0.05, this.#pause);
      this.#pause = undefined;
      return () => undefined;
    });
    const connection = new Connection(link.session, now, (outcome, heldBackMs) => {
      const status: unknown = Object(outcome).answer?.status;
      if (status === "lost" || (status === "over" && heldBackMs > shortLeaseMs)) reached("workflows-late-reports");
    });
    const connected = { ...link, session: connection.session, leaseMs: this.isFinishing ? undefined : shortLeaseMs };
    const definition: Definition = {
      name: workflowName,
      code: version,
      // The input is the output of the schema.
      perform: (own, input) => this.#perform(own, input as Stamped<Input>, service),
      input: schema,
      signals: { go: schema, yes: schema, no: schema },
      concurrency: this.isFinishing ? 100 : randomness.pick([1, 3, 100]),
      keepMs: defaultKeepMs,
      onError(error, about) {
        if (about === undefined) reached("workflows-disturbed");
        else if (String(error).includes(" is paused: ")) reached("workflows-paused");
      },
    };
    const runner = new Runner(connected, definition);
    this.starts = new OwnStarts({ link: connected, definition, runner, checker, reached });
    if (!this.isFinishing) this.#misbehave(runner, connection);
  }

  #misbehave(runner: WorkflowRunner, connection: Connection): void {
    const { randomness } = this.surroundings;
    const act = (): void => {
      const way = randomness.pick(["ends", "hurries", "closes", "closes", "pauses", "lags"]);
      if (way === "ends") return this.#restart();
      if (way === "hurries") return this.#close(runner, 0, () => undefined);
      if (way === "closes") return this.#closeInOrder(runner, connection);
      const recovered = (): void => {
        connection.troubled();
        this.#misbehave(runner, connection);
      };
      if (way === "pauses") return this.#pauseAtCommand(randomness.integer(0, 3 * shortLeaseMs), recovered);
      const lagMs = randomness.integer(shortLeaseMs, 2 * shortLeaseMs);
      this.after(lagMs, connection.holdBack());
      this.after(lagMs, recovered);
    };
    this.after(randomness.integer(100, 1500), () => {
      if (randomness.chance(0.4)) act();
      else this.#atNextStep = act;
    });
  }

  #pauseAtCommand(pauseMs: number, ended: () => void): void {
    this.#pause = () => {
      const unread: (readonly [Address, ServiceMessage])[] = [];
      this.#unread = unread;
      this.process.pause(pauseMs);
      this.after(pauseMs, () => {
        // It reads its messages before its timers tell it of the pause.
        this.#unread = undefined;
        for (const [from, message] of unread) this.post(from, message);
        ended();
      });
    };
  }

  /** The deadline is long enough for each step. So only one whose lease was in danger may run again. */
  #closeInOrder(runner: WorkflowRunner, connection: Connection): void {
    const { checker, reached, now } = this.#options;
    const closingAt = now();
    this.#close(runner, 5 * longestStepMs, () => {
      const safeFrom = connection.troubledAt + shortLeaseMs;
      for (const { label, value, beganAt, endsAt } of this.#successes) {
        if (beganAt <= safeFrom) continue;
        checker.closedAfter(label, value);
        if (endsAt > closingAt) reached("workflows-closed-in-steps");
      }
    });
  }

  #close(runner: WorkflowRunner, deadlineMs: number, closed: () => void): void {
    this.#isClosing = true;
    run(
      runner.close(deadlineMs),
      () => {
        closed();
        this.after(0, this.#restart);
      },
      (failure) => this.#options.checker.broken(`close fails: ${String(failure)}`),
    );
  }

  async #perform(own: Run, input: Stamped<Input>, service: Service): Promise<unknown> {
    const { checker, limits, now, reached } = this.#options;
    const { functions } = checker;
    const { id } = own;
    const { flow = {}, trail } = input;
    if (trail !== undefined) reached("workflows-continued");
    if (!functions.has(id) && !checker.isCutShort(id)) {
      functions.set(id, true);
      const isUnderWay = (): boolean => functions.get(id) === true && !checker.isCutShort(id);
      limits.begins({ name: id, flow, beganAt: now(), isUnderWay });
    }
    let continues = false;
    try {
      const result = await new Errand(own, input, service).perform();
      continues = !Array.isArray(result);
      return result;
    } finally {
      if (!continues) functions.set(id, false);
    }
  }

  #handle(call: StepCall, { signal, emit }: StepAttempt, connection: Connection): Promise<string> {
    const { randomness } = this.surroundings;
    const { checker, limits, now, reached, deploys, holds } = this.#options;
    const { process, instance } = this;
    const { id, label, flow, fails } = call;
    const beganAt = now();
    const value = checker.begins(call, instance, beganAt);
    const durationMs = randomness.integer(0, randomness.pick([0, 0, 50, 50, longestStepMs]));
    if (this.#isClosing) checker.broken(`the step ${label} begins on an instance that closes`);
    const isTaken = holds.watch(id, instance);
    let hasEnded = false;
    // An instance that is paused or cut off does not know that its run has gone to another, and the permits with it.
    const isUnderWay = (): boolean =>
      !(hasEnded || process.isOver || signal.aborted || isTaken() || checker.isCutShort(id));
    if (!checker.isCutShort(id)) limits.begins({ name: value, flow, beganAt, isUnderWay });
    if (emits(id)) void emit([value, 0] satisfies Emitted);
    if (!fails) {
      const success: Success = {
        label,
        value,
        beganAt,
        endsAt: beganAt + durationMs,
        instance,
        isUndisturbed: () => !process.isOver && !this.#isClosing && connection.troubledAt + shortLeaseMs < beganAt,
        hasLeft: () => isTaken() || connection.failedAt >= beganAt,
      };
      this.#successes.push(success);
      checker.succeeds(success);
    }
    if (this.#atNextStep !== undefined) this.after(0, this.#atNextStep);
    this.#atNextStep = undefined;
    deploys.works();
    reached(label.endsWith("audit") ? "workflows-changed" : "workflows-steps");
    return new Promise((resolve, reject) => {
      this.after(durationMs, () => {
        hasEnded = true;
        if (emits(id)) void emit([value, 1] satisfies Emitted);
        if (fails) reject(new Error(value));
        else resolve(value);
      });
    });
  }
}
