/** The part of `node:perf_hooks` that clients need. */
export const performance = globalThis.performance;
