/**
 * The function of the Synod workflow that carries an execution of Effect. Effect replays a body by the names of its activities, and
 * lets it await anything, so the body runs inside a step, once for each wake-up (a pass). The function only keeps what is known:
 *
 *     step "pass":   the body, until it suspends or completes ---+ activities, deferreds, clocks, children
 *     step "record": stores the next of these  <-----------------+
 *     signal "event": deferreds from outside, interrupts and resumes
 */
import type { Run } from "../../workflows/types.ts";
import type { Workflow } from "../../workflows/workflow.ts";
import { Outbox } from "./outbox.ts";

/** Exits and payloads are JSON. */
export type Event =
  | { readonly type: "activity" | "deferred"; readonly name: string; readonly exit: unknown }
  | { readonly type: "clock"; readonly name: string; readonly durationMs: number; readonly exit: unknown }
  | { readonly type: "child"; readonly workflow: string; readonly id: string; readonly payload: unknown }
  | { readonly type: "interrupt" | "interruptUnsafe" | "resume" };

/** After a failure with SuspendOnFailure, only an interrupt or a resume wakes the execution. */
export type PassEnd = { readonly type: "complete"; readonly exit: unknown } | { readonly type: "suspended" | "failed" };

export const eventSignal = "event";

export class History {
  readonly activities = new Map<string, unknown>();
  readonly deferreds = new Map<string, unknown>();
  readonly clocks = new Set<string>();
  /** By their ids; with the settled result of those that have ended. */
  readonly children = new Map<string, Promise<unknown> | undefined>();
  interrupt: "interrupt" | "interruptUnsafe" | undefined;
  /** Tells the pass that is under way. */
  onEvent: ((event: Event) => void) | undefined;
  readonly #run: Run;
  readonly #workflowOf: (name: string) => Workflow;
  /** Resolved by the first news, and the first order, since the last pass was asked for. */
  #news = Promise.withResolvers<void>();
  #order = Promise.withResolvers<void>();

  constructor(run: Run, workflowOf: (name: string) => Workflow) {
    this.#run = run;
    this.#workflowOf = workflowOf;
  }

  /** Resolves with the exit of the execution. */
  follow(pass: (outbox: Outbox<Event>, lost: AbortSignal) => Promise<PassEnd>): Promise<unknown> {
    return Promise.race([this.#listen(), this.#repeat(pass)]);
  }

  async #listen(): Promise<never> {
    for (;;) await this.#apply(await this.#run.waitFor<Event>(eventSignal));
  }

  async #repeat(pass: (outbox: Outbox<Event>, lost: AbortSignal) => Promise<PassEnd>): Promise<unknown> {
    for (;;) {
      const outbox = new Outbox<Event>();
      [this.#news, this.#order] = [Promise.withResolvers(), Promise.withResolvers()];
      // A pass that throws has run its compensations, so it must not be tried again.
      const passing = this.#run.step("pass", ({ signal }) => pass(outbox, signal), { attempts: 1 });
      const [end] = await Promise.all([passing.finally(() => outbox.close()), this.#record(outbox)]);
      if (end.type === "complete") return end.exit;
      await Promise.race(end.type === "failed" ? [this.#order.promise] : [this.#order.promise, this.#news.promise]);
    }
  }

  /** A step begins only when the outcome before it is stored, so each `take` confirms the last event. */
  async #record(outbox: Outbox<Event>): Promise<void> {
    for (;;) {
      const event = await this.#run.step("record", () => outbox.take());
      if (event === undefined) return;
      await this.#apply(event);
    }
  }

  async #apply(event: Event): Promise<void> {
    switch (event.type) {
      case "activity":
        if (!this.activities.has(event.name)) this.activities.set(event.name, event.exit);
        return;
      case "clock":
        if (this.clocks.has(event.name)) return;
        this.clocks.add(event.name);
        return void this.#run.sleep(event.durationMs).then(() => this.#apply({ ...event, type: "deferred" }));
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

  async #startChild({ workflow, id, payload }: Extract<Event, { readonly type: "child" }>): Promise<void> {
    if (this.children.has(id)) return;
    this.children.set(id, undefined);
    const result = (await this.#run.start(this.#workflowOf(workflow), payload, { id })).result();
    const ended = (): void => {
      this.children.set(id, result);
      this.#news.resolve();
    };
    void result.then(ended, ended);
  }
}
