/** Calls of a server that runs beside a replica, and forwards the answers to its own clients at once. */
import type { EncodedRecords } from "@synod/store/internal";
import type { Signal } from "./abort-listeners.ts";
import type { QueryOptions, WithAnySignal } from "./admission.ts";

const forwardedKey = Symbol.for("synod.call.forwarded");
const takerKey = Symbol.for("synod.call.pageTaker");
const minRevisionKey = Symbol.for("synod.call.minRevision");

/** Takes the records of a range page by page. The answer then has none. */
export interface PageTaker {
  /** Cancels the queries for the pages. */
  readonly signal?: Signal;
  /** The range is read from its beginning, possibly again. */
  begin(): void;
  /** The records are valid only during the call. */
  take(records: EncodedRecords): void;
  /** Whether even the first page must wait for `pause`. */
  mustPause?(): boolean;
  /** The next page is read when the promise resolves. */
  pause(): Promise<void>;
}

interface Marked {
  readonly [forwardedKey]?: true;
  readonly [takerKey]?: PageTaker;
  readonly [minRevisionKey]?: number;
}

/**
 * Marks the options of such a range, transaction or renewal. Its request has the complete form, so it is not checked again. Its answer
 * has no `toJSON`, and the records of a range are views of the reply. The client's replica answers even a linearizable read, so that
 * only the read index comes from the leader.
 */
export function forwarded<Options extends WithAnySignal<QueryOptions>>(options: Options, taker?: PageTaker): Options {
  return Object.assign(options, { [forwardedKey]: true }, taker && { [takerKey]: taker });
}

/** Lets the client's replica answer a forwarded transaction that only reads single keys at once, if it has this revision. */
export function withMinRevision<Options extends QueryOptions>(options: Options, revision: number): Options {
  return { ...options, [minRevisionKey]: revision };
}

export function minRevisionOf(options: QueryOptions): number | undefined {
  return (options as Marked)[minRevisionKey];
}

export function isForwarded(options: WithAnySignal<QueryOptions> | undefined): boolean {
  return (options as Marked | undefined)?.[forwardedKey] === true;
}

export function pageTakerOf(options: QueryOptions | undefined): PageTaker | undefined {
  return (options as Marked | undefined)?.[takerKey];
}
