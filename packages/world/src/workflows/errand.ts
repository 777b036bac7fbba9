/** The function of the simulated workflow, in each of its versions. */
import type { FlowOptions } from "@synod/machines/internal";
import type { Run, StepAttempt, Workflow } from "@synod/workflows/internal/worker";
import type { Stamped, Version } from "./deploys.ts";
import { ledger } from "./ledger.ts";
import { answers, attempts, childPlan, stumblingChildPlan, workflowName } from "./plan.ts";
import type { Input, Part, Plan, Signal, Trail } from "./plan.ts";

export interface StepCall {
  readonly id: string;
  /** Tells the step from all others of all runs. */
  readonly label: string;
  readonly key: string;
  readonly flow: FlowOptions;
  /** What the function had got when it asked for the step. */
  readonly trail: Trail;
  readonly fails: boolean;
}

export interface Service {
  readonly version: Version;
  /** A careless change is applied only to runs that are under way. Others would need that code to their end. */
  readonly isUnderWay: (id: string) => boolean;
  readonly isRepaired: (id: string) => boolean;
  readonly handle: (call: StepCall, attempt: StepAttempt) => Promise<string>;
}

type Wait = Promise<Stamped<Signal>>;

export const carelessLabel = "careless";
export const refundLabelOf = (id: string): string => `${id}/refund`;
const guardedPlace = 5;
const timeoutMs = 300;
// A run needs only the name of its child's workflow.
const itself = { name: workflowName } as Workflow<Input, Trail>;

export class Errand {
  readonly #run: Run;
  readonly #input: Stamped<Input>;
  readonly #service: Service;
  #trail: Trail;
  #loser: Wait | undefined;

  constructor(run: Run, input: Stamped<Input>, service: Service) {
    this.#run = run;
    this.#input = input;
    this.#service = service;
    this.#trail = input.trail ?? [];
  }

  async perform(): Promise<unknown> {
    const { id } = this.#run;
    const { version, isUnderWay } = this.#service;
    // A run that has continued may have an empty history, which any code fits.
    const mayBeCareless = this.#trail.length === 0 && isUnderWay(id);
    if (version === "shorter" && mayBeCareless) return [];
    if (version === "longer" && mayBeCareless) await this.#step("careless", carelessLabel);
    try {
      for (const [place, part] of this.#input.plan.entries()) {
        if (place < this.#trail.length) continue;
        if (place === guardedPlace && (await this.#changed("audit"))) await this.#step("audit", `${id}/audit`);
        const entry = await this.#performPart(part, `${id}/${place}`);
        this.#trail = [...this.#trail, entry];
        if (part.kind === "continue") return await this.#run.continueWith({ ...this.#input, trail: this.#trail });
      }
      return this.#trail;
    } catch (error) {
      if (isCancellation(error)) await this.#step("refund", refundLabelOf(id));
      throw error;
    }
  }

  async #performPart(part: Part, label: string): Promise<string> {
    const run = this.#run;
    const work = (suffix = "", failures = 0): Promise<string> => this.#step("work", label + suffix, failures);
    switch (part.kind) {
      case "step":
        return work("", part.failures).catch((error: Error) => {
          if (isCancellation(error)) throw error;
          return `${error.message} failed`;
        });
      case "all":
        return (await Promise.all([work("a", 1), work("b")])).join(" ");
      case "race":
        return Promise.race([work("a"), work("b")]);
      case "hurry":
        return Promise.race([work(), run.sleep(part.durationMs).then(() => "late")]);
      case "sleep": {
        const before = await work("a");
        await run.sleep(part.durationMs);
        return `${before} ${await work("b")}`;
      }
      case "call":
        return `booked ${await run.call(ledger).book(label)}`;
      case "child":
        return this.#child(childPlan, label);
      case "continue":
        return part.kind;
      case "stamp":
        return `stamp#${this.#input.stamp}`;
      case "price":
        return (await this.#changed("price")) ? "price 120" : "price 100";
      case "signal":
        return entryOf(await this.#nextSignal(part.timeout));
      case "choice":
        return entryOf(await (part.way === "list" ? this.#firstOfList() : this.#firstOfRace()));
      case "loser":
        if (this.#loser === undefined) throw new RangeError(`the plan has no choice before ${label}`);
        return entryOf(await this.#loser);
      case "stumble":
        if (part.way === "alone") return this.#stumble(label);
        if (part.way === "child") return this.#child(stumblingChildPlan, label);
        if (part.way === "any") return Promise.any([this.#stumble(`${label}a`), this.#stumble(`${label}b`)]);
        return (await Promise.all([this.#stumble(`${label}a`), work("b")])).join(" ");
    }
  }

  async #changed(name: string): Promise<boolean> {
    return this.#service.version !== "first" && this.#run.changed(name);
  }

  #step(name: string, label: string, failures = 0): Promise<string> {
    return this.#ask(name, label, attempts, (attempt) => attempt <= failures);
  }

  #stumble(label: string): Promise<string> {
    return this.#ask("stumble", label, 1, () => !this.#service.isRepaired(this.#run.id));
  }

  #ask(name: string, label: string, most: number, fails: (attempt: number) => boolean): Promise<string> {
    const flow = this.#input.stepFlows?.[this.#trail.length] ?? {};
    const call = { id: this.#run.id, label, flow, trail: this.#trail };
    const perform = (given: StepAttempt): Promise<string> =>
      this.#service.handle({ ...call, key: given.key, fails: fails(given.attempt) }, given);
    return this.#run.step(name, perform, { attempts: most, backoffMs: 30, ...flow });
  }

  async #child(plan: Plan, id: string): Promise<string> {
    const child = await this.#run.start(itself, { plan, isNew: false }, { id });
    return (await child.result()).join(" ");
  }

  async #nextSignal(timeout: "none" | "option" | "sleep"): Wait {
    const run = this.#run;
    for (;;) {
      const wait = run.waitFor<Stamped<Signal>>("go", { timeoutMs: timeout === "option" ? timeoutMs : undefined });
      const signal = await (timeout === "sleep" ? Promise.race([wait, run.sleep(timeoutMs)]) : wait);
      if (signal !== undefined) return signal;
    }
  }

  async #firstOfList(): Wait {
    const { value } = await this.#run.waitFor<Stamped<Signal>>(answers);
    return value;
  }

  async #firstOfRace(): Wait {
    const yes = this.#run.waitFor<Stamped<Signal>>("yes");
    const no = this.#run.waitFor<Stamped<Signal>>("no");
    const signal = await Promise.race([yes, no]);
    this.#loser = signal.name === "yes" ? no : yes;
    return signal;
  }
}

function entryOf({ name, number, stamp }: Stamped<Signal>): string {
  return `${name}:${number}#${stamp}`;
}

function isCancellation(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isCancellation);
  return error instanceof Error && error.name === "RunCancelled";
}
