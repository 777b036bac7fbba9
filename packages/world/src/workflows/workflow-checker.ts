/** Judges workflows by what programs see: the calls of their steps, and the answers to starts, cancellations and results. */
import type { Report } from "../base/violation.ts";
import { carelessLabel, refundLabelOf, type StepCall } from "./errand.ts";
import { entriesFor, type Plan, type Trail } from "./plan.ts";

/** A call of a step that succeeds. */
export interface Success {
  readonly label: string;
  readonly value: string;
  readonly beganAt: number;
  readonly endsAt: number;
  readonly instance: number;
  /** Whether its process lives, has not been closed, and has had prompt answers. */
  readonly isUndisturbed: () => boolean;
  /** Whether another instance has taken the run, or this one has given it back or has lost its session. */
  readonly hasLeft: () => boolean;
}

export class WorkflowChecker {
  readonly #report: Report;
  readonly #skewMs: number;
  /** The longest trail of each run that a step or a caller has got. */
  readonly #trails = new Map<string, Trail>();
  /** The labels of the steps in those trails. */
  readonly #passedOn = new Set<string>();
  readonly #keys = new Map<string, string>();
  readonly #labels = new Map<string, string>();
  /** When each call of a step began, by its value. */
  readonly #times = new Map<string, number>();
  /** The value of the last call of each step, by its label. */
  readonly #lastCalls = new Map<string, string>();
  /** The labels of the steps that have succeeded on an instance which then closed in order. */
  readonly #handedOver = new Set<string>();
  readonly #successes = new Map<string, Success>();
  /** Whether the function of each run is between its first call and its first end. */
  readonly functions = new Map<string, boolean>();
  readonly #cutShort = new Set<string>();
  readonly #repaired = new Set<string>();

  constructor(report: Report, skewMs: number) {
    this.#report = report;
    this.#skewMs = skewMs;
  }

  /** Whether the result of a step of the run is stored. */
  readonly isUnderWay = (id: string): boolean => this.#trails.get(id)?.some((entry) => this.#times.has(entry)) ?? false;

  /** Whether a step of the run was called. */
  hasBegun(id: string): boolean {
    return this.#trails.has(id);
  }

  /** The id of a child begins with that of its parent. */
  readonly isRepaired = (id: string): boolean => this.#repaired.has(id.replace(/\/.*/, ""));

  /** From now on, no step fails the run or its children. */
  repair(id: string): void {
    this.#repaired.add(id);
  }

  /** A cancel may end the run without waiting for its instance. That frees the permits of work that goes on, or is about to begin. */
  cutShort(id: string): void {
    this.#cutShort.add(id);
  }

  isCutShort(id: string): boolean {
    return this.#cutShort.has(id);
  }

  /** A step is called. Returns a value that no other call has. */
  begins({ id, label, key, trail }: StepCall, instance: number, now: number): string {
    const before = this.#successes.get(label);
    this.#successes.delete(label);
    if (label === carelessLabel) this.broken(`changed code takes a step of the run ${id}, which should be paused`);
    if (this.#passedOn.has(label)) this.broken(`the step ${label} runs again after its result was passed on`);
    if (this.#handedOver.has(label)) this.#repeatedByClose(label);
    if (before?.isUndisturbed() === true) this.broken(`the step ${label} runs again, although its instance lives`);
    if (before?.instance === instance && !before.hasLeft())
      this.broken(`the step ${label} runs again on its instance, although no other has taken the run`);
    if ((this.#keys.get(label) ?? key) !== key) this.broken(`the step ${label} has got another key: ${key}`);
    if ((this.#labels.get(key) ?? label) !== label) this.broken(`the step ${label} has the key of another: ${key}`);
    this.#keys.set(label, key);
    this.#labels.set(key, label);
    this.#passOn(id, trail);
    const value = `${label}#${this.#times.size}`;
    this.#times.set(value, now);
    this.#lastCalls.set(label, value);
    return value;
  }

  succeeds(success: Success): void {
    this.#successes.set(success.label, success);
  }

  /** An instance has closed in order, after this call of a step had succeeded on it. */
  closedAfter(label: string, value: string): void {
    if (this.#lastCalls.get(label) !== value) this.#repeatedByClose(label);
    this.#handedOver.add(label);
  }

  /** All that a cancelled run has got; undefined if it has not cleaned up. */
  trailAtRefund(id: string): Trail | undefined {
    return this.#lastCalls.has(refundLabelOf(id)) ? (this.#trails.get(id) ?? []) : undefined;
  }

  completed(id: string, plan: Plan, trail: Trail): void {
    this.#passOn(id, trail);
    for (const [place, part] of plan.entries()) {
      const entry = trail[place] ?? "nothing";
      const allowed = entriesFor(id, plan, place);
      if (!allowed.includes(entry.replaceAll(/[#:]\d+/g, ""))) {
        this.broken(`the result of the run ${id} has "${entry}" in place of "${allowed.join('" or "')}"`);
      }
      if (part.kind !== "sleep") continue;
      const [before = 0, after = 0] = entry.split(" ").map((value) => this.#times.get(value));
      if (after - before < part.durationMs - this.#skewMs) {
        this.broken(`a sleep of ${part.durationMs} ms in the run ${id} ends after ${Math.round(after - before)} ms`);
      }
    }
  }

  broken(message: string): void {
    this.#report("workflows", message);
  }

  #repeatedByClose(label: string): void {
    this.broken(`the step ${label} runs again, although its instance has closed in order`);
  }

  /** All executions of a run must agree on results and on the winners of races, once anything has depended on them. */
  #passOn(id: string, trail: Trail): void {
    const known = this.#trails.get(id) ?? [];
    for (const [place, entry] of trail.entries()) {
      const earlier = known[place] ?? entry;
      if (earlier !== entry) this.broken(`the run ${id} passes on "${entry}", but has passed on "${earlier}" before`);
      for (const value of entry.split(" ")) if (this.#times.has(value)) this.#passedOn.add(value.replace(/#\d+/, ""));
    }
    if (trail.length >= known.length) this.#trails.set(id, trail);
  }
}
