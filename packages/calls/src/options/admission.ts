/**
 * The options of a call, and the checks before it is sent.
 */
import { limits } from "@synod/protocol";
import type { Signal } from "./abort-listeners.ts";
import { Cancelled, Overloaded, Timeout } from "../errors/errors.ts";
import { amountOf, showValue } from "./numbers.ts";

export interface CallOptions {
  /** How long to try, in milliseconds; 5000 by default, and 30,000 for a change of members. */
  readonly deadlineMs?: number;
  /** Cancels the call when it aborts. */
  readonly signal?: AbortSignal;
}

/** The options of a query. */
export interface QueryOptions extends CallOptions {
  /**
   * How old the answer may be, in milliseconds: it includes everything acknowledged that long before the call. Any
   * replica that is recent enough answers itself. 0 by default, which is a linearizable read. Protocols without such
   * reads always read linearizably.
   */
  readonly staleMs?: number;
}

/** Options whose signal need not be a complete `AbortSignal`. */
export type WithAnySignal<Options> = Omit<Options, "signal"> & { readonly signal?: Signal };

export const defaultDeadlineMs = 5000;

const lastingKey = Symbol("synod.call.lasting");

/**
 * The options of a call that a watch, a lock or the like makes by itself. It has no deadline. Such calls have room beyond the limit of
 * waiting calls, because a burst of other calls would otherwise end the watch.
 */
export function lasting(signal: AbortSignal | undefined): CallOptions {
  return { deadlineMs: Infinity, [lastingKey]: true, ...(signal && { signal }) } as CallOptions;
}

/**
 * Admits a call if not too many are waiting, and returns how long to try it, in milliseconds.
 *
 * @throws Cancelled, TypeError, RangeError, Overloaded
 */
export function admit(options: WithAnySignal<CallOptions> | undefined, waiting = 0): number {
  const signal = options?.signal;
  if (signal?.aborted === true) throw new Cancelled({ reason: signal.reason, mayTakeEffect: false });
  // Otherwise the call would fail only after its command was written.
  if (signal !== undefined) requireSignal(signal);
  const given = options?.deadlineMs ?? defaultDeadlineMs;
  const deadlineMs = typeof given === "number" && given >= 0 ? given : amountOf("deadlineMs", given);
  if (waiting >= limits.clientCommands && waiting >= (lastingKey in Object(options) ? 2 : 1) * limits.clientCommands) {
    const message = `overloaded: ${waiting} calls of this client are waiting already`;
    throw new Overloaded({ message, mayTakeEffect: false });
  }
  return deadlineMs;
}

/** The error of a call with several requests, of which an earlier one may have taken effect. */
export function afterEarlierSteps(failure: unknown): unknown {
  if (failure instanceof Cancelled) return new Cancelled({ reason: failure.reason, mayTakeEffect: true });
  if (failure instanceof Overloaded) return new Overloaded({ message: failure.message, mayTakeEffect: true });
  if (!(failure instanceof Timeout) || failure.reason === undefined) return failure;
  return new Timeout({
    afterMs: failure.afterMs,
    reason: `${failure.reason}; a part of the call may have taken effect`,
  });
}

/** Callers without type checks may pass anything. @throws TypeError */
export function requireSignal(signal: Signal): void {
  if (typeof signal?.addEventListener !== "function")
    throw new TypeError(`signal: expected an AbortSignal, got ${showValue(signal)}`);
}
