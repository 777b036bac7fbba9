/**
 * What the view of an object inherits: nothing, because a client may choose a key such as `constructor`, and
 * `counts[word] ?? 0` must then be 0.
 *
 * Deep comparisons are the exception. They read `constructor` to see whether two objects are of one class, and would
 * silently call a view and its equal unequal. A trap cannot tell their `a.constructor` from `counts[word]` except by
 * who asks. Only the dozen names of `Object.prototype` come here, so the look at the stack is rare.
 */

interface CallSite {
  getFileName(): string | null | undefined;
  getFunctionName(): string | null;
}

/** The interface of V8 for stack traces. */
const traces: {
  stackTraceLimit: number;
  prepareStackTrace: ((error: unknown, sites: CallSite[]) => unknown) | undefined;
  captureStackTrace(holder: object, below: unknown): void;
} = Object(Error);

/** The value of a key that an object does not have. @param trap the function that was asked for it */
export function inherited(key: string | symbol, trap: unknown): unknown {
  if (key === Symbol.toPrimitive) return asText;
  if (!(key in Object.prototype) || key === "__proto__") return undefined;
  return isComparison(callerOf(trap)) ? Reflect.get(Object.prototype, key) : undefined;
}

const asText = (): string => "[object Object]";

/** That of Node, or of a package such as `fast-deep-equal`. */
function isComparison(site: CallSite | undefined): boolean {
  const file = site?.getFileName() ?? "";
  return file.startsWith("node:") || (file.includes("node_modules") && /equal/i.test(site?.getFunctionName() ?? ""));
}

function callerOf(trap: unknown): CallSite | undefined {
  const { stackTraceLimit, prepareStackTrace } = traces;
  const holder: { stack?: CallSite[] } = {};
  try {
    traces.stackTraceLimit = 1;
    traces.prepareStackTrace = (_error, sites) => sites;
    traces.captureStackTrace(holder, trap);
    return holder.stack?.[0];
  } finally {
    Object.assign(traces, { stackTraceLimit, prepareStackTrace });
  }
}
