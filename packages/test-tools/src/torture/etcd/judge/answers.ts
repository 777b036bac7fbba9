/** What the model says that a call or a watch must have received. */
import { allSteps, contains, type Change, type Keys, type StoreModel } from "@synod/world/internal";
import { isDeepStrictEqual } from "node:util";
import { judgedKeys, lockKey, type Answer, type Call, type Delivery, type Request, type Result } from "../history.ts";
import { alone } from "./replay.ts";

/** The lease that a request needs. The clients name at most one in each. */
export function leaseOf(request: Request): bigint | undefined {
  if (request.kind !== "operation") return "lease" in request ? request.lease : undefined;
  return allSteps(request.operation).flatMap((step) => (step.kind === "put" && step.lease !== 0n ? step.lease : []))[0];
}

/**
 * The result that a call has if it happens in this store. Whether its lease still exists is taken from its real result,
 * and judged by the rules of leases.
 *
 * @param store a copy, which is changed
 * @returns a text if the call cannot have its result in this store at all
 */
export function expectedResult(store: StoreModel, { request, result }: Call): Result | string {
  const { revision } = store;
  const id = leaseOf(request) ?? 0n;
  const keysOfLease =
    id === 0n
      ? []
      : store
          .range(judgedKeys)
          .filter(({ lease }) => lease === id)
          .map(({ key }) => key);
  const isMissing = result.kind === "refused" && result.refusal === "noLease";
  if ((isMissing || request.kind === "revoke") && keysOfLease.length > 0)
    return `the lease still has ${keysOfLease.join(", ")}`;
  if (id !== 0n) store.apply(isMissing ? { kind: "revoke", id } : { kind: "grant", id, ttlSeconds: 1 }, 0);
  if (isMissing && request.kind !== "operation") return result;
  const answered = (content: Omit<Answer, "kind">): Answer => ({ kind: "answered", ...content });
  switch (request.kind) {
    case "operation": {
      const { refusal, replies: [reply] = [] } = store.apply(alone(request.operation), 0);
      return refusal ? { kind: "refused", refusal } : answered({ revision: store.revision, ...(reply && { reply }) });
    }
    case "compact": {
      const { refusal } = store.apply(request, 0);
      return refusal ? { kind: "refused", refusal } : answered({});
    }
    case "grant":
    case "renew":
      return answered({});
    case "timeToLive":
      return answered({ keys: keysOfLease });
    case "revoke":
    case "watch":
      return answered({ revision });
    case "lock": {
      const queue: Keys = { key: `${request.name}/`, end: `${request.name}0` };
      const [oldest] = store.range(queue).toSorted((one, other) => one.createRevision - other.createRevision);
      return oldest?.key === lockKey(request)
        ? answered({ revision, keys: [oldest.key] })
        : `the lock belongs to ${oldest?.key ?? "nobody"}`;
    }
    case "unlock":
      return store.get(request.key) === undefined ? answered({ revision }) : "the key of the lock still exists";
    case "snapshot": {
      // A snapshot may have further leases, because these are not part of a revision.
      const records = store.range(judgedKeys);
      const leases = (result.kind === "answered" && result.leases) || [];
      const lost = records.find(({ lease }) => lease !== 0n && !leases.includes(lease));
      return lost ? `the lease of ${lost.key} is missing` : answered({ revision, records, leases });
    }
  }
}

/** @param compacted the highest revision that may be compacted. Up to it, etcd may leave out what a change has replaced. */
export function expectedChanges(
  model: StoreModel,
  { watch, from, through, changes }: Delivery,
  compacted: number,
): readonly Change[] {
  return model
    .changesAfter(from - 1)
    .filter(({ revision, key }) => revision <= through && contains(watch, key))
    .filter(({ after }) => watch.only === undefined || watch.only === (after ? "put" : "delete"))
    .map((change, index) => {
      const bare = { ...change, before: undefined };
      return !watch.previous || (change.revision <= compacted && isDeepStrictEqual(changes[index], bare))
        ? bare
        : change;
    });
}
