/**
 * The limit for the size of the store and the machines beside it. Each node has all data in memory, so all would run out of it together. The quota
 * is part of the replicated state, so that all replicas refuse the same writes.
 */
import type { DueCommand, DueHost, NodeFacts } from "@synod/replica/internal";
import { encodeSetQuota } from "../format/administration.ts";

export const defaultQuotaBytes = 2 * 1024 ** 3;
/** The arena has room for 16 GiB, of which up to half may be free, and readers may hold half a quota. */
export const maxQuotaBytes = 8 * 1024 ** 3;
export const minQuotaBytes = 1024 ** 2;

/** A node needs memory for unused parts of the arena, for held history, and for a snapshot that it receives. */
const memoryPerByte = 4;

/** The quota that a node can bear, or that an operator has set for it. */
export interface QuotaWish {
  readonly quotaBytes: number;
  readonly isQuotaSet: boolean;
}

/** @param memoryBytes the memory of the node's machine or container */
export function quotaWishOf(setting: number | undefined, memoryBytes: number): QuotaWish {
  if (setting !== undefined) return { quotaBytes: setting, isQuotaSet: true };
  const share = Math.floor(memoryBytes / memoryPerByte / minQuotaBytes) * minQuotaBytes;
  return { quotaBytes: Math.max(minQuotaBytes, Math.min(defaultQuotaBytes, share)), isQuotaSet: false };
}

export class Quota {
  /** The lowest wish of the members. */
  #wish: QuotaWish = { quotaBytes: defaultQuotaBytes, isQuotaSet: false };
  #inheritedBytes = 0;
  /** The limit in force. */
  sizeBytes = defaultQuotaBytes;
  /** How much the last refused write would have added; 0 once there is room for it. */
  refusedBytes = 0;
  /** What machines take of it. Snapshots of the store lack this, because it follows from the machines. */
  machineBytes = 0;

  get wish(): QuotaWish {
    return this.#wish;
  }

  /** The quota is at least this, unless an operator sets it. So a large store of an earlier release keeps working. */
  get inheritedBytes(): number {
    return this.#inheritedBytes;
  }

  set(wish: QuotaWish, inheritedBytes = this.#inheritedBytes): void {
    this.#wish = wish;
    this.#inheritedBytes = inheritedBytes;
    this.sizeBytes = wish.isQuotaSet ? wish.quotaBytes : Math.max(wish.quotaBytes, inheritedBytes);
  }

  /** The machines of earlier releases had no quota, so they get room for twice their size. */
  inheritMachines(storeBytes: number): void {
    if (this.machineBytes > 0) this.set(this.#wish, Math.max(this.#inheritedBytes, storeBytes + 2 * this.machineBytes));
  }

  /** The command that makes the quota the lowest wish of the members, if it is not. */
  *due(members: DueHost["members"]): Generator<DueCommand, undefined> {
    const wishes = members.filter(hasWish);
    const [lowest] = wishes.toSorted(
      (one, other) => one.quotaBytes - other.quotaBytes || +other.isQuotaSet - +one.isQuotaSet,
    );
    if (lowest === undefined) return undefined;
    const { quotaBytes, isQuotaSet } = lowest;
    if (quotaBytes === this.#wish.quotaBytes && isQuotaSet === this.#wish.isQuotaSet) return undefined;
    // A member that is down may have less memory. Only an operator raises the quota without it.
    if (quotaBytes >= this.#wish.quotaBytes && wishes.length < members.length && !isQuotaSet) return undefined;
    yield {
      name: `quota ${quotaBytes} ${isQuotaSet}`,
      afterMs: 0,
      write: (command) => encodeSetQuota(command, quotaBytes, isQuotaSet),
    };
    return undefined;
  }
}

function hasWish(facts: NodeFacts | undefined): facts is NodeFacts & QuotaWish {
  const quotaBytes = facts?.["quotaBytes"];
  const isWithin =
    Number.isSafeInteger(quotaBytes) && Number(quotaBytes) >= minQuotaBytes && Number(quotaBytes) <= maxQuotaBytes;
  return isWithin && typeof facts?.["isQuotaSet"] === "boolean";
}
