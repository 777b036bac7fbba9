/** Lets the seed determine the clock and the random numbers that users' code reads without its context. */

export interface Globals {
  /** In place of `Date.now`. */
  readonly now: () => number;
  /** In place of `Math.random`. */
  readonly random: () => number;
}

const RealDate = Date;
const SimulatedDate = new Proxy(RealDate, {
  apply: () => String(new RealDate(RealDate.now())),
  construct: (_, given, Class) => Reflect.construct(RealDate, given.length === 0 ? [RealDate.now()] : given, Class),
});

export function withGlobals<Result>(globals: Globals, work: () => Result): Result {
  const before = { now: Date.now, random: Math.random };
  const Class = Date;
  const { stackTraceLimit } = Object(Error);
  set(globals, SimulatedDate);
  // The reply to a failed call has its stack, which depends on paths and on the version of Node.
  Object.assign(Error, { stackTraceLimit: 0 });
  try {
    return work();
  } finally {
    set(before, Class);
    Object.assign(Error, { stackTraceLimit });
  }
}

function set({ now, random }: Globals, Class: DateConstructor): void {
  Math.random = random;
  RealDate.now = now;
  globalThis.Date = RealDate.prototype.constructor = Class;
}
