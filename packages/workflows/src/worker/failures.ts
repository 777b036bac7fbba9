/** Remembers the errors that a function has got, to say which of them have led to the failure of its run. */
import { partsOfKey, type FailedStep } from "../machine/history.ts";

interface Failure extends Omit<FailedStep, "isHandled"> {
  readonly error: unknown;
  /** The number of the function's questions by then. */
  readonly questions: number;
}

export class Failures {
  readonly #all: Failure[] = [];

  get count(): number {
    return this.#all.length;
  }

  /** The number of the function's questions at its last failure. */
  get lastQuestions(): number {
    return this.#all.at(-1)?.questions ?? 0;
  }

  add(failure: Failure): void {
    this.#all.push(failure);
  }

  /** The failures that the thrown error contains, and those that no question has followed. It leaves out the first `skipped`. */
  behind(thrown: unknown, questions: number, skipped: number): FailedStep[] {
    const contained = new Set([...partsOf(thrown)].map((part) => this.#all.findLast(({ error }) => error === part)));
    return this.#all
      .slice(skipped)
      .filter((failure) => contained.has(failure) || failure.questions === questions)
      .map(({ key, child, questions: before }) => ({ key, child, isHandled: before < questions }));
  }

  has(thrown: unknown): boolean {
    return this.#all.some(({ error }) => error === thrown);
  }

  /** The error of one of the failures from this count on, if there is one. */
  since(count: number): { readonly error: unknown } | undefined {
    return this.#all[count];
  }
}

/** The error, its causes, and the members of an AggregateError. */
export function partsOf(thrown: unknown): Set<unknown> {
  const parts = new Set([thrown]);
  for (const part of parts) {
    if (!(part instanceof Error)) continue;
    if (part.cause !== undefined) parts.add(part.cause);
    if (part instanceof AggregateError && Array.isArray(part.errors)) for (const each of part.errors) parts.add(each);
  }
  return parts;
}

/** Goes before the text of a run's error. */
export function failedChildrenIn(steps: readonly FailedStep[]): string {
  const [first, ...others] = steps.filter(({ child }) => child !== undefined);
  if (first === undefined) return "";
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  return `in the child ${first.child} of the workflow ${partsOfKey(first.key).name}${more}: `;
}
