/** Compares the keys of a prefix at two revisions, and lists the writes that lead from the later to the earlier one. */
import type { KeyRecord } from "@synod/store";

/** One write of a restore. */
export interface Step {
  readonly key: Uint8Array;
  /** The earlier value; undefined to delete the key. */
  readonly value: Uint8Array | undefined;
  readonly lease: bigint;
  /** The revision of the key's last write when the plan was made; 0 if the key did not exist. */
  readonly modRevision: number;
}

/** A key that differs from its earlier version, and is left as it is. */
export interface Skipped {
  readonly key: Uint8Array;
  readonly reason: "lock" | "leaseEnded" | "exists" | "writtenSince";
}

export interface RestorePlan {
  /** The revision whose keys are restored. */
  readonly revision: number;
  /** The revision with which they were compared. */
  readonly plannedAt: number;
  readonly steps: readonly Step[];
  readonly skipped: readonly Skipped[];
  /** The number of keys that are as they were. */
  readonly unchanged: number;
}

export interface Records {
  readonly revision: number;
  readonly records: AsyncIterable<KeyRecord> | Iterable<KeyRecord>;
}

export interface PlanRules {
  readonly hasLease: (id: bigint) => Promise<boolean>;
  /** Leaves all keys that exist now as they are. */
  readonly onlyMissing: boolean;
}

export function actionOf({ value, modRevision }: Step): "create" | "overwrite" | "delete" {
  return value === undefined ? "delete" : modRevision === 0 ? "create" : "overwrite";
}

/** A string for each key, for maps. */
export function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}

export function isSame(record: KeyRecord | undefined, wanted: Pick<Step, "value" | "lease"> | undefined): boolean {
  if (record === undefined || wanted?.value === undefined) return record === undefined && wanted?.value === undefined;
  return record.lease === wanted.lease && Buffer.compare(record.value, wanted.value) === 0;
}

export async function makePlan(earlier: Records, present: Records, rules: PlanRules): Promise<RestorePlan> {
  const wanted = new Map<string, KeyRecord>();
  for await (const record of earlier.records) wanted.set(nameOf(record.key), record);
  const steps: Step[] = [];
  const skipped: Skipped[] = [];
  const freeing = new Set<Step>();
  let unchanged = 0;
  const add = (key: Uint8Array, then: KeyRecord | undefined, now: KeyRecord | undefined): void => {
    if (isSame(now, then)) unchanged += 1;
    else if (isLock(then) || isLock(now)) skipped.push({ key, reason: "lock" });
    else if (rules.onlyMissing && now !== undefined) skipped.push({ key, reason: "exists" });
    else {
      const step = { key, value: then?.value, lease: then?.lease ?? 0n, modRevision: now?.modRevision ?? 0 };
      steps.push(step);
      if (then === undefined || then.value.length < (now?.value.length ?? 0)) freeing.add(step);
    }
  };
  for await (const record of present.records) {
    const name = nameOf(record.key);
    add(record.key, wanted.get(name), record);
    wanted.delete(name);
  }
  for (const record of wanted.values()) add(record.key, record, undefined);
  const ended = await endedLeases(steps, rules);
  for (const { key, lease } of steps) if (ended.has(lease)) skipped.push({ key, reason: "leaseEnded" });
  // Deletions and smaller values come first, because the other writes may need their room in the quota.
  const possible = steps
    .filter(({ lease }) => !ended.has(lease))
    .sort((one, other) => Number(freeing.has(other)) - Number(freeing.has(one)));
  return { revision: earlier.revision, plannedAt: present.revision, steps: possible, skipped, unchanged };
}

const leasesAtOnce = 1000;

async function endedLeases(steps: readonly Step[], { hasLease }: PlanRules): Promise<ReadonlySet<bigint>> {
  const leases = [...new Set(steps.map(({ lease }) => lease))].filter((lease) => lease !== 0n);
  const ended = new Set<bigint>();
  for (let at = 0; at < leases.length; at += leasesAtOnce) {
    await Promise.all(leases.slice(at, at + leasesAtOnce).map(async (id) => (await hasLease(id)) || ended.add(id)));
  }
  return ended;
}

/**
 * An earlier version of such a key would make a former holder valid again. The keys of etcd's locks and elections, of barriers and
 * of registrations end with the id of their lease.
 */
function isLock(record: KeyRecord | undefined): boolean {
  if (record === undefined || record.lease === 0n) return false;
  const { key, lease } = record;
  const id = BigInt.asIntN(64, lease).toString(16);
  return nameOf(key).endsWith(`/${id}`) || (key[0] === 0 && nameOf(key).endsWith(`\0 ${id}`));
}
