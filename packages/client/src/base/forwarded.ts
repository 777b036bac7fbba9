/** Calls of a server that runs beside a replica, and forwards the answers to its own clients at once. */
import type { QueryOptions } from "./admission.ts";

const forwardedKey = Symbol.for("synod.call.forwarded");

/**
 * Marks the options of such a range, transaction or renewal. Its request has the complete form, so it is not checked again. Its answer
 * has no `toJSON`, and the records of a range are views of the reply. The client's replica answers even a linearizable read, so that
 * only the read index comes from the leader.
 */
export function forwarded<Options extends QueryOptions>(options: Options): Options {
  return Object.assign(options, { [forwardedKey]: true });
}

export function isForwarded(options: QueryOptions | undefined): boolean {
  return (options as { readonly [forwardedKey]?: true } | undefined)?.[forwardedKey] === true;
}
