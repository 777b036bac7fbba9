/**
 * The function of the Synod workflow that carries an execution of Effect. Effect replays a body by the names of its activities, and
 * lets it await anything, so the body runs inside a step, once for each wake-up (a pass). The function only keeps what is known:
 *
 *     step "pass":   the body, until it suspends or completes ---+ activities, deferreds, clocks, children
 *     step "record": stores the next of these  <-----------------+
 *     signal "event": deferreds from outside, interrupts, resumes, and the events of fibers that outlive their pass
 */
import { RunCancelled } from "@synod/machines/internal";
import type { EngineRun } from "../worker/types.ts";
import type { Workflow } from "../worker/workflow.ts";
import { Outbox } from "./outbox.ts";

/** Exits and payloads are JSON. */
export type Event =
  | { readonly type: "activity"; readonly name: string; readonly exit: unknown; readonly isCleanUp?: boolean }
  | { readonly type: "deferred"; readonly name: string; readonly exit: unknown }
  | { readonly type: "detached"; readonly id: string }
  | { readonly type: "clock"; readonly name: string; readonly durationMs: number; readonly exit: unknown }
  | { readonly type: "child"; readonly workflow: string; readonly id: string; readonly payload: unknown }
  | { readonly type: "interrupt" | "interruptUnsafe" | "resume" };

/** After a failure with SuspendOnFailure, only an interrupt or a resume wakes the execution. */
export type PassEnd =
  | { readonly type: "complete"; readonly exit: unknown }
  | { readonly type: "suspended" }
  | { readonly type: "failed"; readonly cause?: unknown };

type PerformPass = (outbox: Outbox<Event>, lost: AbortSignal) => Promise<PassEnd>;

export const passStep = "pass";
export const eventSignal = "event";

export class History {
  readonly activities = new Map<string, unknown>();
  readonly deferreds = new Map<string, unknown>();
  readonly clocks = new Set<string>();
  /** By their ids; with the settled result of those that have ended. */
  readonly children = new Map<string, Promise<unknown> | undefined>();
  /** The ids of the detached children that have been started. */
  readonly detached = new Set<string>();
  interrupt: "interrupt" | "interruptUnsafe" | undefined;
  /** Tells the pass that is under way. */
  onEvent: ((event: Event) => void) | undefined;
  readonly #run: EngineRun;
  readonly #workflowOf: (name: string) => Workflow;
  /** Resolved by the first news, and the first order, since the last pass was asked for. */
  #news = Promise.withResolvers<void>();
  #order = Promise.withResolvers<void>();
  #hasCleanedUp = false;

  constructor(run: EngineRun, workflowOf: (name: string) => Workflow) {
    this.#run = run;
    this.#workflowOf = workflowOf;
  }

  /** Resolves with the exit of the execution. */
  follow(pass: PerformPass): Promise<unknown> {
    return Promise.race([this.#listen(), this.#repeat(pass)]);
  }

  async #listen(): Promise<never> {
    for (;;) {
      try {
        this.#apply(await this.#run.waitFor<Event>(eventSignal));
      } catch (failure) {
        this.#interruptAfter(failure);
      }
    }
  }

  async #repeat(pass: PerformPass): Promise<unknown> {
    for (;;) {
      this.#news = Promise.withResolvers();
      this.#order = Promise.withResolvers();
      const end = await this.#pass(pass);
      if (end.type === "complete") return end.exit;
      await Promise.race(end.type === "failed" ? [this.#order.promise] : [this.#order.promise, this.#news.promise]);
    }
  }

  async #pass(perform: PerformPass): Promise<PassEnd> {
    const outbox = new Outbox<Event>();
    // A pass that throws has run its compensations, so it must not be tried again.
    const passing = this.#run.step(passStep, ({ signal }) => perform(outbox, signal), { attempts: 1 });
    const [passed, recorded] = await Promise.allSettled([passing.finally(() => outbox.close()), this.#record(outbox)]);
    if (recorded.status === "rejected") {
      this.#interruptAfter(recorded.reason);
      return { type: "suspended" };
    }
    if (passed.status === "fulfilled") return passed.value;
    // A step after the failure makes `retry` refuse the run, which would go on as if nothing were undone.
    if (this.#hasCleanedUp) await this.#run.step("compensated", () => undefined);
    throw passed.reason;
  }

  /** A cancel interrupts the execution even if its body could end, so that it is always compensated. */
  #interruptAfter(failure: unknown): void {
    if (!(failure instanceof RunCancelled)) throw failure;
    this.#apply({ type: "interruptUnsafe" });
  }

  /** A step begins only when the outcome before it is stored, so each `take` confirms the last event. */
  async #record(outbox: Outbox<Event>): Promise<void> {
    for (;;) {
      const event = await this.#run.lateStep("record", () => outbox.take());
      if (event !== undefined) this.#apply(event);
      // After a retry, the history still has the last step of the pass that has failed.
      else if (outbox.isClosed) return;
    }
  }

  #apply(event: Event): void {
    switch (event.type) {
      case "activity":
        if (!this.activities.has(event.name)) this.activities.set(event.name, event.exit);
        this.#hasCleanedUp ||= event.isCleanUp === true;
        return;
      case "detached":
        return void this.detached.add(event.id);
      case "clock":
        if (this.clocks.has(event.name)) return;
        this.clocks.add(event.name);
        return void this.#run.sleep(event.durationMs).then(
          () => this.#apply({ ...event, type: "deferred" }),
          // A cancel has ended the sleep. A compensation that waits for it sets the clock again.
          () => this.clocks.delete(event.name),
        );
      case "child":
        return this.#startChild(event);
      case "deferred":
        if (this.deferreds.has(event.name)) return;
        this.deferreds.set(event.name, event.exit);
        this.#news.resolve();
        return this.onEvent?.(event);
      case "interrupt":
      case "interruptUnsafe":
        if (this.interrupt !== "interruptUnsafe") this.interrupt = event.type;
        this.#order.resolve();
        return this.onEvent?.(event);
      case "resume":
        return this.#order.resolve();
    }
  }

  #startChild({ workflow, id, payload }: Extract<Event, { readonly type: "child" }>): void {
    if (this.children.has(id)) return;
    this.children.set(id, undefined);
    const result = this.#run.start(this.#workflowOf(workflow), payload, { id }).then((child) => child.result());
    const ended = (): void => {
      this.children.set(id, result);
      this.#news.resolve();
    };
    void result.then(ended, ended);
  }
}
