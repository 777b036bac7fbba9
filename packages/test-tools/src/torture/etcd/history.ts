/** What the clients of etcd's protocol have asked and received. Times are in microseconds since the run began. */
import type { Change, Keys, Operation, Outcome, Reply, Version } from "@synod/world/internal";

/** The keys that these clients use. Other clients may write other keys at the same time. */
export const judgedKeys = { key: "etcd/", end: "etcd0" } as const;

export type Request =
  | { readonly kind: "operation"; readonly operation: Operation; readonly serializable?: boolean }
  | { readonly kind: "compact"; readonly revision: number }
  /** No id is granted twice, and a lease is used only after its grant was answered. */
  | { readonly kind: "grant"; readonly lease: bigint; readonly ttlSeconds: number }
  | { readonly kind: "renew" | "revoke" | "timeToLive"; readonly lease: bigint }
  | { readonly kind: "lock"; readonly name: string; readonly lease: bigint }
  | { readonly kind: "unlock"; readonly key: string }
  /** `watch` is the creation of a watch that has no start revision. */
  | { readonly kind: "snapshot" | "watch" };

export interface Answer {
  readonly kind: "answered";
  /** Missing where etcd does not promise that the call happened at the revision in its header. */
  readonly revision?: number;
  readonly reply?: Reply;
  /** The keys of a lease, or the key of a lock. */
  readonly keys?: readonly string[];
  /** The content of a snapshot. */
  readonly records?: readonly Version[];
  readonly leases?: readonly bigint[];
}

export type Result =
  | Answer
  | { readonly kind: "refused"; readonly refusal: NonNullable<Outcome["refusal"]> }
  /** A call that has `failed` has no effect. An `unknown` one may take effect, even later. */
  | { readonly kind: "failed" | "unknown"; readonly error: string };

export interface Call {
  readonly kind: "call";
  /** The client and its node. */
  readonly who: string;
  readonly began: number;
  readonly ended: number;
  readonly request: Request;
  readonly result: Result;
}

export interface Watch extends Keys {
  readonly previous: boolean;
  readonly only?: "put" | "delete" | undefined;
}

/** A response of a watch, which claims that these are all its changes in the revisions `from` to `through`. */
export interface Delivery {
  readonly kind: "delivery";
  readonly who: string;
  readonly ended: number;
  readonly watch: Watch;
  readonly from: number;
  readonly through: number;
  readonly changes: readonly Change[];
}

/** A watch has ended, because the revisions before `compacted` are gone. */
export interface Cancellation {
  readonly kind: "cancellation";
  readonly who: string;
  readonly ended: number;
  readonly from: number;
  readonly compacted: number;
}

/** A revision as the one watch of all keys has reported it, with the changes of the judged keys. */
export interface Revision {
  readonly kind: "revision";
  readonly who: string;
  readonly ended: number;
  readonly revision: number;
  readonly changes: readonly Change[];
}

export type Entry = Call | Delivery | Cancellation | Revision;

/** One line of JSON. Lease ids are texts in it. */
export function show(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each));
}

/** The key that a client has in the queue of a lock. */
export function lockKey({ name, lease }: { readonly name: string; readonly lease: bigint }): string {
  return `${name}/${lease.toString(16)}`;
}
