/**
 * Code that waits for answers without promises, so that the simulator, which cannot use promises, runs the same code as
 * programs. A routine uses `yield*` where an async function uses `await`.
 */
import { promiseForCaller } from "../errors/caller-stack.ts";

/** Something that a routine waits for. */
export class Wait {
  #isOver = false;
  readonly #waiting: (() => void)[] = [];

  /** Continues the waiting routine at once. */
  end(): void {
    this.#isOver = true;
    for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Calls back when it is over, which may be now. */
  whenOver(resume: () => void): void {
    if (this.#isOver) resume();
    else this.#waiting.push(resume);
  }
}

export type Routine<Result> = Generator<Wait, Result, void>;

/** A routine that yields several results, like an async generator. */
export type RoutineStream<Report> = Generator<Wait | Report, void, void>;

/** Waits for a call that ends by calling one of two functions. Errors that it throws at once are thrown here. */
export function* answerTo<Answer>(
  call: (resolve: (answer: Answer) => void, reject: (failure: unknown) => void) => void,
): Routine<Answer> {
  const wait = new Wait();
  const settled: (() => Answer)[] = [];
  const settle = (outcome: () => Answer): void => {
    settled.push(outcome);
    wait.end();
  };
  call(
    (answer) => settle(() => answer),
    (failure) =>
      settle(() => {
        throw failure;
      }),
  );
  for (;;) {
    const [outcome] = settled;
    if (outcome !== undefined) return outcome();
    yield wait;
  }
}

/** Runs a routine to its end. */
export function run<Result>(
  routine: Routine<Result>,
  resolve: (result: Result) => void,
  reject: (failure: unknown) => void,
): void {
  let next: IteratorResult<Wait, Result>;
  try {
    next = routine.next();
  } catch (failure) {
    return reject(failure);
  }
  if (next.done === true) resolve(next.value);
  else next.value.whenOver(() => run(routine, resolve, reject));
}

/** Runs two routines at the same time. */
export function both<One, Other>(one: Routine<One>, other: Routine<Other>): Routine<readonly [One, Other]> {
  return answerTo((resolve, reject) => {
    let first: readonly [One] | undefined;
    let second: readonly [Other] | undefined;
    const settle = (): void => {
      if (first !== undefined && second !== undefined) resolve([...first, ...second]);
    };
    const answered = (answer: One): void => {
      first = [answer];
      settle();
    };
    const otherAnswered = (answer: Other): void => {
      second = [answer];
      settle();
    };
    run(one, answered, reject);
    run(other, otherAnswered, reject);
  });
}

export function promiseOf<Result>(routine: Routine<Result>): Promise<Result> {
  return promiseForCaller((resolve, reject) => run(routine, resolve, reject));
}

/** The next report; undefined when there are no more. */
export function* nextOf<Report>(stream: RoutineStream<Report>): Routine<Report | undefined> {
  for (;;) {
    const next = stream.next();
    if (next.done === true) return undefined;
    if (!(next.value instanceof Wait)) return next.value;
    yield next.value;
  }
}

/** Waits for a promise. Only for routines that never run in the simulator. */
export function resultOf<Result>(promise: Promise<Result>): Routine<Result> {
  return answerTo((resolve, reject) => void promise.then(resolve, reject));
}

function overOf(wait: Wait): Promise<void> {
  return new Promise((resolve) => wait.whenOver(resolve));
}

export function eachOf<Report>(stream: RoutineStream<Report>): AsyncGenerator<Report, void, void> {
  return eachAs(stream, (report) => report);
}

/** Converts each report, and gives none after the signal has fired. Nested async generators would cost several promises for each report. */
export async function* eachAs<Report, Item>(
  stream: RoutineStream<Report>,
  convert: (report: Report) => Item,
  signal?: AbortSignal,
): AsyncGenerator<Item, void, void> {
  try {
    for (;;) {
      const next = stream.next();
      if (next.done === true) return;
      if (next.value instanceof Wait) {
        await overOf(next.value);
        continue;
      }
      // The reader may abort just after it has asked for this report.
      if (signal !== undefined) await Promise.resolve();
      if (signal?.aborted === true) return;
      yield convert(next.value);
    }
  } finally {
    stream.return();
  }
}
