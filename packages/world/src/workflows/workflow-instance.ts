/**
 * An instance of a service, with the real runner of workflows. Its process may pause, close or end without a message, and the next
 * one may have other code. After the faults, it is deployed with code that fits all runs.
 */
import { WorkflowRunner } from "@synod/client/internal";
import { run } from "@synod/client/internal/routines";
import { defaultKeepMs } from "@synod/machines/internal";
import type { Address, ServiceMessage } from "@synod/protocol";
import { JobCaller, type JobCallerOptions } from "../jobs/job-caller.ts";
import { errand, type StepCall, type Version } from "./errand.ts";
import { workflowName, type Plan } from "./plan.ts";
import type { WorkflowChecker } from "./workflow-checker.ts";

export interface WorkflowCallerOptions extends Omit<JobCallerOptions, "queue"> {
  readonly checker: WorkflowChecker;
}

const versions: readonly Version[] = ["first", "first", "guarded", "guarded", "longer", "shorter"];
/** Shorter than in real programs, so that many runs are taken over within seconds. */
const shortLeaseMs = 1000;

export class WorkflowInstance extends JobCaller {
  readonly satisfied = true;
  readonly waitsFor = "an instance waits for nothing";
  readonly #options: WorkflowCallerOptions;
  #hasBegun = false;
  /** Begins a pause. It waits for a command, because the answer is then out of date when the process reads it. */
  #pause: (() => void) | undefined;
  /** The messages that have come during the present pause. */
  #unread: (readonly [Address, ServiceMessage])[] | undefined;

  constructor(options: WorkflowCallerOptions) {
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
    this.startAnew();
    this.#startProcess();
  };

  #startProcess(): void {
    const [{ randomness }, { checker, reached }] = [this.surroundings, this.#options];
    const version = this.isFinishing ? "guarded" : randomness.pick(versions);
    const service = { version, isUnderWay: checker.isUnderWay, handle: this.#handle };
    [this.#pause, this.#unread] = [undefined, undefined];
    const link = this.link(() => {
      if (this.#pause !== undefined) this.after(0.05, this.#pause);
      this.#pause = undefined;
      return () => undefined;
    });
    const runner = new WorkflowRunner(
      { ...link, leaseMs: this.isFinishing ? undefined : shortLeaseMs },
      {
        name: workflowName,
        code: version,
        // Only starters and runs give the inputs.
        perform: (own, plan) => errand(own, plan as Plan, service),
        concurrency: this.isFinishing ? 100 : randomness.pick([1, 3, 100]),
        keepMs: defaultKeepMs,
        onError: (_, about) => reached(about === undefined ? "workflows-disturbed" : "workflows-paused"),
      },
    );
    if (!this.isFinishing) this.#misbehave(runner);
  }

  #misbehave(runner: WorkflowRunner): void {
    const { randomness } = this.surroundings;
    this.after(randomness.integer(100, 2000), () => {
      const way = randomness.pick(["ends", "closes", "pauses"]);
      if (way === "ends") return this.#restart();
      if (way === "closes") {
        const closed = (): void => this.after(0, this.#restart);
        return run(runner.close(0), closed, (failure) =>
          this.#options.checker.broken(`close fails: ${String(failure)}`),
        );
      }
      const pauseMs = randomness.integer(0, 3 * shortLeaseMs);
      this.#pause = () => {
        const unread: (readonly [Address, ServiceMessage])[] = [];
        this.#unread = unread;
        this.process.pause(pauseMs);
        this.after(pauseMs, () => {
          // It reads its messages before its timers tell it of the pause.
          this.#unread = undefined;
          for (const [from, message] of unread) this.post(from, message);
          this.#misbehave(runner);
        });
      };
    });
  }

  readonly #handle = (call: StepCall): Promise<string> => {
    const [{ randomness }, { checker, now, reached }] = [this.surroundings, this.#options];
    const value = checker.begins(call, now());
    reached(call.label.endsWith("audit") ? "workflows-changed" : "workflows-steps");
    return new Promise((resolve, reject) => {
      const durationMs = randomness.integer(0, randomness.pick([0, 0, 50, 50, 400]));
      this.after(durationMs, () => (call.fails ? reject(new Error(value)) : resolve(value)));
    });
  };
}
