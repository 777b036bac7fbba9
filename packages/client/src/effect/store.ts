/**
 * The calls that need revisions, for Effect programs.
 */
import { InvalidValue, LockLost } from "@synod/calls/internal";
import { StoreError } from "@synod/store";
import type { LeaseRecord, RangeReply, Retention, RevisionChanges, TransactionReply } from "@synod/store";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type * as Stream from "effect/Stream";
import type { ChangesOptions } from "../key-value/changes.ts";
import { endInBackground, endLease } from "../key-value/leased-key.ts";
import type { TransactionRequest, WithKeys } from "../key-value/requests.ts";
import type { LeaseTerms, RangeQuery, StoreClient } from "../key-value/store.ts";
import type { WriteOptions } from "../key-value/write-options.ts";
import { call, isFailure, type Failure, type Reading } from "./call.ts";
import { heldInScope } from "./held.ts";
import { streamOf } from "./stream.ts";

export type StoreFailure = Failure | StoreError;

/** The options of a write. */
export type Writing = Omit<WriteOptions, "signal">;

/** A write. With options, even empty ones, it may also fail because of its lock, its lease or the quota. Without them, a full store is a defect. */
export interface Write<Given extends readonly unknown[], Answer, Always = Failure, Options = Writing> {
  (...given: [...Given, options: Options | undefined]): Effect.Effect<Answer, Always | StoreError | LockLost>;
  (...given: Given): Effect.Effect<Answer, Always>;
}

export interface StoreEffects {
  /** The records of a key or of a range of keys, now or as of an earlier revision. */
  range(request: WithKeys<RangeQuery>, options?: Reading): Effect.Effect<RangeReply, StoreFailure>;
  /** Runs one of two lists of operations, depending on the comparisons. All changes get the same revision. */
  readonly transact: Write<[transaction: TransactionRequest], TransactionReply, StoreFailure>;
  /** Every change of a key or of a range of keys, each once and in order. */
  changes(options: WithKeys<Omit<ChangesOptions, "signal">>): Stream.Stream<RevisionChanges, StoreFailure>;
  /** Forgets all revisions before this one. Succeeds with the current revision. */
  readonly compact: Write<[revision: number], number, StoreFailure>;
  /** Limits the number and the size of earlier changes that the store keeps. */
  retain(retention: Retention, options?: Pick<Writing, "deadlineMs">): Effect.Effect<void, StoreFailure>;
  /**
   * A lease that is renewed until the scope closes. Then it ends, and its keys are deleted. An interruption waits for the grant. If it
   * expires earlier, that is only logged; `register` makes its key again.
   */
  lease(terms: LeaseTerms): Effect.Effect<LeaseRecord, StoreFailure, Scope.Scope>;
}

export function storeEffects(client: StoreClient): StoreEffects {
  return {
    range: (request, options) => storeCall((signal) => client.range(request, { ...options, signal })),
    transact: (transaction: TransactionRequest, options?: Writing) =>
      write((signal) => client.transact(transaction, { ...options, signal })),
    changes: (options) => streamOf(() => client.changes(options), isStoreFailure),
    compact: (revision: number, options?: Writing) =>
      write((signal) => client.compact(revision, { ...options, signal })),
    retain: (retention, options) => storeCall((signal) => client.retain(retention, { ...options, signal })),
    lease: Effect.fnUntraced(function* (terms) {
      // A cancelled grant could still take effect, and its lease would stay.
      const { lease } = yield* heldInScope(async () => {
        const granted = await client.grantLease(terms);
        const release = () => endLease(client, granted.id).catch(() => endInBackground(client, granted.id));
        return { lease: granted, release };
      }, storeCall);
      const keeping = storeCall((signal) => client.keepLease(lease.id, { signal }));
      yield* Effect.forkScoped(
        Effect.catch(keeping, ({ message }) =>
          Effect.logWarning(`the lease ${lease.id} is not renewed any more: ${message}`),
        ),
      );
      return lease;
    }),
  };
}

export function storeCall<Answer>(run: (signal: AbortSignal) => Promise<Answer>): Effect.Effect<Answer, StoreFailure> {
  return refusable(run, [StoreError]);
}

/** A `Write` that has only the errors of `call` unless it has options. */
export function plainWrite<Answer>(
  options: object | undefined,
  run: (signal: AbortSignal) => Promise<Answer>,
): Effect.Effect<Answer, Failure> {
  return options === undefined ? call(run) : write(run);
}

/** The effect of a `Write`. Its overloads say which errors a caller must expect, so the type here names none. */
export function write<Answer>(run: (signal: AbortSignal) => Promise<Answer>): Effect.Effect<Answer> {
  return refusable<Answer, StoreError | LockLost | InvalidValue>(run, [
    StoreError,
    LockLost,
    InvalidValue,
  ]) as Effect.Effect<Answer>;
}

/** A call that may also fail with these errors. */
export function refusable<Answer, Refusal extends Error>(
  run: (signal: AbortSignal) => Promise<Answer>,
  refusals: readonly (new (...given: never) => Refusal)[],
): Effect.Effect<Answer, Failure | Refusal> {
  const settled = async (signal: AbortSignal): Promise<Effect.Effect<Answer, Refusal>> => {
    try {
      return Effect.succeed(await run(signal));
    } catch (failure) {
      for (const refusal of refusals) if (failure instanceof refusal) return Effect.fail(failure);
      throw failure;
    }
  };
  return Effect.flatten(call(settled));
}

function isStoreFailure(failure: unknown): failure is StoreFailure {
  return failure instanceof StoreError || isFailure(failure);
}
