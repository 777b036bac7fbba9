/**
 * Adds the caller to the stack of an error that a timer or a reply has caused. To record the stack of each call would cost more than
 * the call. But while a promise's callback runs, V8 knows the async functions that await its result.
 */

/** Like `new Promise`, but an error gets the functions that await the promise at the end of its stack. */
export function promiseForCaller<Answer>(
  start: (resolve: (answer: Answer | PromiseLike<Answer>) => void, reject: (failure: unknown) => void) => void,
): Promise<Answer> {
  return new Promise((resolve) => start(resolve, (failure) => resolve(lazyRejection(failure))));
}

/** A promise that is already settled never follows it, so a late failure is no unhandled rejection. */
function lazyRejection(failure: unknown): PromiseLike<never> {
  return { then: (resolve, reject) => rejection(failure).then(resolve, reject) };
}

async function rejection(failure: unknown): Promise<never> {
  // After this, the caller's promise follows this one.
  await Promise.resolve();
  if (failure instanceof Error) addCallers(failure);
  throw failure;
}

/** An error may pass through several calls, of which the last is the user's. */
const ownStacks = new WeakMap<Error, string>();

function addCallers(error: Error): void {
  const here: { stack?: unknown } = {};
  Error.captureStackTrace(here, rejection);
  const callers = String(here.stack).match(/\n +at async .*/g);
  if (callers === null) return;
  const own = ownStacks.get(error) ?? error.stack;
  if (typeof own !== "string") return;
  ownStacks.set(error, own);
  Reflect.set(error, "stack", own + callers.filter((caller) => !own.includes(caller)).join(""));
}
