/** Reads of a server that runs beside a replica, and forwards the records to its own clients at once. */
import type { QueryOptions } from "../base/admission.ts";

const forwardedKey = Symbol.for("synod.range.forwarded");

/**
 * Marks the options of such a read. Its records are views of the reply, without `toJSON`. The client's replica answers a
 * range of many keys, so that only the read index comes from the leader.
 */
export function forwarded<Options extends QueryOptions>(options: Options): Options {
  return Object.assign(options, { [forwardedKey]: true });
}

export function isForwarded(options: QueryOptions | undefined): boolean {
  return options !== undefined && forwardedKey in options;
}
