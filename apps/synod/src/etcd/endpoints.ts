import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";

/**
 * Reads endpoints as `etcdctl` accepts them: `HOST:PORT` or URLs, separated by commas. Succeeds with undefined if the
 * text names a file. Mistyped endpoints are refused, because an export would otherwise write a file of that name.
 */
export function endpointsOf(where: string): Effect.Effect<readonly string[] | undefined, ProgramError> {
  const parts = where.split(/[,\s]+/).filter((part) => part !== "");
  const endpoints = parts.filter((part) => /^(https?:\/\/)?[^/]+:\d+\/?$/i.test(part));
  if (endpoints.length > 0 && endpoints.length === parts.length) return Effect.succeed(endpoints);
  const isAddress = /^\s*(https?:\/\/|(localhost|\d+(\.\d+){3})\s*(,|$)|[^/,]+:\d+\s*,)/i.test(where);
  if (!isAddress) return Effect.undefined;
  const message = `expected endpoints with ports, such as 127.0.0.1:2379, got "${where}"; write a file of that name as ./NAME`;
  return Effect.fail(new ProgramError({ message }));
}
