/** The plan and the outcome of a restore, for people and for programs. */
import { textOrBase64 } from "@synod/client/internal/prompt";
import type { Outcome } from "./apply-plan.ts";
import { actionOf, type RestorePlan, type Skipped } from "./restore-plan.ts";
import { counted, shortKey } from "./typed-key.ts";

/** Without `--dry-run`, a list has at most this many keys. */
const listedKeys = 20;

const actions = ["create", "overwrite", "delete"] as const;

const reasons: Readonly<Record<Skipped["reason"], string>> = {
  lock: "of locks, elections or registrations",
  leaseEnded: "whose lease has ended",
  exists: "because of --only-missing",
  writtenSince: "that another client wrote after the plan",
};

function list(heading: string, keys: readonly Uint8Array[], isWhole: boolean): readonly string[] {
  if (keys.length === 0) return [];
  const shown = isWhole ? keys : keys.slice(0, listedKeys);
  const rest =
    shown.length === keys.length ? [] : [`  ... and ${keys.length - shown.length} more; --dry-run lists all`];
  return [`${heading}:`, ...shown.map((key) => `  ${shortKey(key)}`), ...rest];
}

function listSkipped(verb: string, skipped: readonly Skipped[], isWhole: boolean): readonly string[] {
  return Object.entries(reasons).flatMap(([reason, why]) => {
    const keys = skipped.filter((each) => each.reason === reason).map(({ key }) => key);
    return list(`${verb} ${counted(keys.length, "key")} ${why}`, keys, isWhole);
  });
}

function keysTo(action: (typeof actions)[number], { steps }: RestorePlan): readonly Uint8Array[] {
  return steps.filter((step) => actionOf(step) === action).map(({ key }) => key);
}

export function showPlan(prefix: Uint8Array, plan: RestorePlan, isWhole: boolean): string {
  const { revision, plannedAt, skipped, unchanged } = plan;
  return [
    `plan to restore ${shortKey(prefix)} as of revision ${revision}, made at revision ${plannedAt}`,
    ...actions.flatMap((action) => {
      const keys = keysTo(action, plan);
      return list(`${action} ${counted(keys.length, "key")}`, keys, isWhole);
    }),
    ...listSkipped("skip", skipped, isWhole),
    `unchanged: ${counted(unchanged, "key")}`,
  ].join("\n");
}

export function showOutcome({ restored, skipped, undeleted, sawAllChanges }: Outcome): string {
  const unseen = "some changes after the plan were compacted: a key that was deleted in them may be back";
  return [
    `restored ${counted(restored, "key")}`,
    ...listSkipped("skipped", skipped, true),
    ...list("restored although another client had deleted them an instant before", undeleted, true),
    ...(sawAllChanges ? [] : [unseen]),
  ].join("\n");
}

export function dataOf(plan: RestorePlan, outcome: Outcome | undefined): object {
  const { revision, plannedAt, unchanged } = plan;
  const listed = (skipped: readonly Skipped[]): readonly object[] =>
    skipped.map(({ key, reason }) => ({ key: textOrBase64(key), reason }));
  const keys = actions.map((action) => [action, keysTo(action, plan).map((key) => textOrBase64(key))]);
  return {
    plan: { revision, plannedAt, ...Object.fromEntries(keys), skipped: listed(plan.skipped), unchanged },
    outcome:
      outcome === undefined
        ? null
        : {
            ...outcome,
            skipped: listed(outcome.skipped),
            undeleted: outcome.undeleted.map((key) => textOrBase64(key)),
          },
  };
}
