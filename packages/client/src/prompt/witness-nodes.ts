import type { RoleState } from "../status.ts";

/** The members of `cheap` that only vote, and have no copy of the state. */
export function witnessesOf(roles: readonly RoleState[]): readonly number[] {
  const named = roles.flatMap(({ report }) => report?.status["witnesses"]?.toString().split(",").map(Number) ?? []);
  return [...new Set(named)];
}
