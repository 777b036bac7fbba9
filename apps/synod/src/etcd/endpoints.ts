import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";

/** A URL, a host of the usual kinds alone, or a name with a port. The time of day in the name of a file is no port. */
const addressPattern = /:\/\/|^\s*(localhost|\d+(\.\d+){3})\s*(,|$)|:\d{4,5}($|[,;\s])|:\d+\s*,|:\s*(,|$)/i;

/**
 * Reads endpoints as `etcdctl` accepts them: `HOST:PORT` or URLs, separated by commas. Succeeds with undefined if the
 * text names a file. Mistyped endpoints are refused, because an export would otherwise write a file of that name.
 */
export function endpointsOf(where: string): Effect.Effect<readonly string[] | undefined, ProgramError> {
  const parts = where.split(/[,\s]+/).filter((part) => part !== "");
  const endpoints = parts.filter((part) => /^(https?:\/\/)?[^/]+:\d+\/?$/i.test(part));
  if (endpoints.length > 0 && endpoints.length === parts.length) return Effect.succeed(endpoints);
  if (/^\.{0,2}\//.test(where) || !addressPattern.test(where)) return Effect.undefined;
  const message = `expected endpoints with ports, such as 127.0.0.1:2379, got "${where}"; write a file of that name as ./NAME`;
  return Effect.fail(new ProgramError({ message }));
}
