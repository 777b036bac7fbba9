/**
 * Refuses options that a call does not know. Types find them only in an object literal, and only in TypeScript. A call that
 * ignored `{ ttl: 10 }` would store a key that never expires.
 */
import type { QueryOptions } from "./admission.ts";
import { nearest } from "./nearest.ts";

/** The names of all options of a type. The compiler reports a missing one. */
export type Known<Options> = Readonly<Record<keyof Options, true>>;

type Names = Readonly<Record<string, true>>;

/** Calls that never give older answers accept `staleMs`, too, because a fresh answer is always allowed. */
export const queryOptions: Known<QueryOptions> = { deadlineMs: true, signal: true, staleMs: true };
export const signalOption = { signal: true } as const;

/** An option whose value is undefined counts as not given. @throws TypeError */
export function requireKnown(call: string, options: object | undefined, known: Names): void {
  const fault = faultOf(call, options, known);
  if (fault !== undefined) throw fault;
}

/** `requireKnown` for a call that returns a promise, but is not async because that would cost time. */
export function rejectUnknown(call: string, options: object | undefined, known: Names): Promise<never> | undefined {
  const fault = faultOf(call, options, known);
  return fault && Promise.reject(fault);
}

/** For calls that accept objects with further properties. It reports only those that resemble an option. */
export function warnOfMisspelled(call: string, options: object, known: Names): void {
  for (const name of Object.keys(options)) {
    const meant = known[name] === true ? undefined : nearest(name, Object.keys(known));
    if (meant !== undefined) warnOnce(`${call}: there is no option ${name}; did you mean ${meant}?`);
  }
}

function faultOf(call: string, options: object | undefined, known: Names): TypeError | undefined {
  if (options === undefined) return undefined;
  if (typeof options !== "object") {
    return new TypeError(`${call}: expected an object with options, got the ${typeof options} ${String(options)}`);
  }
  // Both have no properties, and would count as no options.
  if (options instanceof Promise)
    return new TypeError(`${call}: expected an object with options, got a promise; await it`);
  if (options instanceof Date) return new TypeError(`${call}: expected an object with options, got a Date`);
  for (const name in options) {
    if (known[name] === true || Reflect.get(options, name) === undefined || isOfRecord(call, options, name)) continue;
    const names = Object.keys(known);
    const meant = nearest(name, names) ?? names.find((each) => isSameButForUnit(each, name));
    const advice = meant === undefined ? `expected one of ${names.join(", ")}` : `did you mean ${meant}?`;
    return new TypeError(`${call}: there is no option ${name}; ${advice}`);
  }
  return undefined;
}

const recordFields = ["key", "value", "createRevision", "modRevision", "version", "lease"];

/**
 * A request may be made from a record that was read: `{ ...record, kind: "put", value }`. Only a whole record counts, because a
 * caller who adds just `version` expects a comparison.
 */
function isOfRecord(call: string, request: object, name: string): boolean {
  const isRequest = call === "range" || call === "compare" || call === "an operation of transact";
  return isRequest && recordFields.includes(name) && recordFields.every((field) => field in request);
}

const warned = new Set<string>();

export function warnOnce(warning: string): void {
  // A web page has no process.
  if (!warned.has(warning)) globalThis.process?.emitWarning(warning, "SynodWarning");
  warned.add(warning);
}

function isSameButForUnit(one: string, other: string): boolean {
  const unit = /(Ms|Seconds|Bytes)$/;
  return one.replace(unit, "") === other.replace(unit, "");
}
