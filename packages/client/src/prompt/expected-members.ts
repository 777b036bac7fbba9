/** The members of a cluster, with those that are expected back: `cheap` and `derecho` continue without a node that fails. */
import type { RoleState } from "../status.ts";
import { membersOf } from "./status.ts";

/** @param known all nodes that the client knows */
export function expectedMembers(roles: readonly RoleState[], known: readonly number[]): readonly number[] {
  const statuses = roles.flatMap(({ report }) => (report === undefined ? [] : [report.status]));
  const present = (reportsViews(roles) ? undefined : membersOf(roles)) ?? known;
  const latest = Math.max(...statuses.map(({ membership }) => Number(membership ?? 0)));
  const absent = statuses
    .filter(({ membership }) => membership === latest)
    .flatMap((status) =>
      String(status["absent"] ?? "")
        .split(",")
        .filter(Boolean)
        .map(Number),
    );
  return [...new Set([...present, ...absent])].sort((one, other) => one - other);
}

/** With `derecho`, there is a view in place of a leader. */
export function reportsViews(roles: readonly RoleState[]): boolean {
  return roles.some(({ report }) => report?.status["lives"] !== undefined);
}
