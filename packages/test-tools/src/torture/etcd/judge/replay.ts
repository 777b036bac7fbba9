/**
 * Replays the writes in the model, in the order of their revisions. Each revision needs a cause that makes exactly its
 * changes in the model: a call that was answered with this revision, a call with an unknown outcome, or the end of a lease.
 */
import {
  allSteps,
  contains,
  StoreModel,
  type Change,
  type Command,
  type Operation,
  type Reply,
  type Transaction,
} from "@synod/world/internal";
import { isDeepStrictEqual } from "node:util";
import { lockKey, type Call, type Revision } from "../history.ts";
import type { Leases } from "./leases.ts";
import { requireEqual, Violation } from "./violation.ts";

/** A write whose revision no answer has told. It takes effect at most once. */
interface Candidate {
  readonly operation: Operation;
  readonly began: number;
  /** The highest revision that any client had seen when the call began. */
  readonly after: number;
}

export class Replay {
  readonly model = new StoreModel(true);
  readonly #leases: Leases;
  readonly #answered = new Map<number, Call>();
  #candidates: Candidate[] = [];

  /** @param revision one in which none of the judged keys exists */
  constructor(revision: number, leases: Leases) {
    this.model.revision = revision;
    this.#leases = leases;
  }

  /** Notes what a call has written or may write. @throws Violation */
  add(call: Call, after: number): void {
    const { result, began } = call;
    if (result.kind === "answered" && result.revision !== undefined && hasWritten(result.reply)) {
      const other = this.#answered.get(result.revision);
      if (other !== undefined) throw new Violation(`two writes have revision ${result.revision}`, { call, other });
      this.#answered.set(result.revision, call);
    }
    this.#candidates.push(...possibleWrites(call).map((operation) => ({ operation, began, after })));
  }

  /** Takes the next revision. All calls that began before it was reported must have been added. @throws Violation */
  take(reported: Revision): void {
    const { model } = this;
    const { revision, changes } = reported;
    if (revision !== model.revision + 1) {
      throw new Violation(`the watch of all keys reports revision ${revision} after ${model.revision}`, { reported });
    }
    const call = this.#answered.get(revision);
    this.#answered.delete(revision);
    if (call?.request.kind === "operation") {
      model.apply(alone(call.request.operation), 0);
      const rule = `the watch of all keys reports other changes for revision ${revision} than its call has made`;
      requireEqual(changes, model.changesAfter(revision - 1), rule, { reported, call });
    } else if (changes.length > 0) model.apply(this.#causeOf(reported), 0);
    model.revision = revision;
    for (const { after } of changes) if (after) this.#leases.existed(after.lease, 0, revision);
  }

  /** Assumes that calls which began before this time do not take effect any more. */
  forget(time: number): void {
    this.#candidates = this.#candidates.filter(({ began }) => began >= time);
  }

  #causeOf(reported: Revision): Command {
    const { revision, changes, ended } = reported;
    const explains = (command: Command): boolean => {
      const trial = this.model.at(revision - 1);
      trial.apply(command, 0);
      return isDeepStrictEqual(trial.changesAfter(revision - 1), changes);
    };
    const [candidate, ...others] = this.#candidates.filter(
      ({ operation, began, after }) =>
        began < ended && after < revision && mayMake(operation, changes) && explains(alone(operation)),
    );
    const end = { kind: "revoke", id: changes[0]?.before?.lease ?? 0n } as const;
    const mayBeEnd = explains(end);
    if (candidate !== undefined) {
      // If several causes fit, each of them may still be that of a later revision.
      if (others.length === 0 && !mayBeEnd) this.#candidates = this.#candidates.filter((each) => each !== candidate);
      return alone(candidate.operation);
    }
    if (!mayBeEnd)
      throw new Violation(`no call and no lease explains the changes of revision ${revision}`, { reported });
    this.#leases.ended(end.id, ended, revision);
    return end;
  }
}

export function alone(operation: Operation): Transaction {
  return { kind: "transaction", compare: [], success: [operation], failure: [] };
}

export function hasWritten(reply: Reply | undefined): boolean {
  if (reply?.kind === "transaction") return reply.replies.some(hasWritten);
  return reply?.kind === "put" || (reply?.kind === "delete" && reply.deleted > 0);
}

function possibleWrites({ request, result }: Call): readonly Operation[] {
  if (request.kind === "operation")
    return result.kind === "unknown" && request.operation.kind !== "range" ? [request.operation] : [];
  if (request.kind === "unlock") return result.kind === "failed" ? [] : [{ kind: "delete", key: request.key }];
  if (request.kind !== "lock") return [];
  // The server adds the client to the queue of the lock, and removes it if the call fails later.
  const key = lockKey(request);
  const join = { kind: "put", key, value: "", lease: request.lease, keepValue: false, keepLease: false } as const;
  return result.kind === "answered" ? [join] : [join, { kind: "delete", key }];
}

/** Rules out most candidates much faster than the model does. */
function mayMake(operation: Operation, changes: readonly Change[]): boolean {
  const steps = allSteps(operation);
  return changes.every(({ key, after }) =>
    steps.some((step) =>
      step.kind === "put"
        ? step.key === key && after !== undefined && (step.keepValue || step.value === after.value)
        : step.kind === "delete" && after === undefined && contains(step, key),
    ),
  );
}
