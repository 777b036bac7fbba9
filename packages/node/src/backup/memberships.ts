/** Whether a cluster chooses its members through its log. Then its snapshots contain the members, before the state. */
import type { Plan } from "@synod/actors/internal";

export function keepsMemberships({ layout }: Plan): boolean {
  const trim = layout.find(({ kind }) => kind === "Trim");
  return trim?.fields.some(([name]) => name === "memberships") === true;
}
