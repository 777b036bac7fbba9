/**
 * The key-value client for Effect programs: the same client, with its errors in the types.
 */
import { BarrierMissed, ChangesMissed, type LockLost } from "@synod/calls/internal";
import { StoreError } from "@synod/store";
import * as Context from "effect/Context";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import type { StandardSchemaV1 } from "effect/StandardSchema";
import type * as Stream from "effect/Stream";
import type { BarrierOptions } from "../key-value/barrier.ts";
import type { KeyValueClient } from "../key-value/key-value.ts";
import type { LockHolder } from "../key-value/lock-holder.ts";
import type { Lock, LockOptions, SemaphoreOptions } from "../key-value/lock.ts";
import type { EntryPage, KeyPage, PageOptions } from "../key-value/pages.ts";
import type { Registration, RegistrationOptions } from "../key-value/registration.ts";
import type { Held } from "../key-value/tenure.ts";
import type { Change, WatchOptions } from "../key-value/watching.ts";
import { call, isFailure, type Failure, type Reading } from "./call.ts";
import { collectionEffects, type CollectionEffects, type Putting } from "./collection.ts";
import { heldInScope } from "./held.ts";
import {
  plainWrite,
  refusable,
  storeCall,
  storeEffects,
  write,
  type StoreEffects,
  type StoreFailure,
  type Write,
  type Writing,
} from "./store.ts";
import { streamOf } from "./stream.ts";

type Data = string | Uint8Array;

export interface ElectionEffects {
  /** Succeeds when this client leads. The client resigns when the scope closes. */
  campaign(options?: Omit<LockOptions, "signal">): Effect.Effect<Lock, StoreFailure, Scope.Scope>;
  /** The client that is the leader; undefined when there is none. */
  readonly leader: Effect.Effect<LockHolder | undefined, Failure>;
  /** The present leader, and then each later one; undefined while there is none. */
  readonly leaders: Stream.Stream<LockHolder | undefined, Failure>;
}

/** The key-value store as a service, with effects for the usual calls of `KeyValueClient`: `yield* KeyValue`. */
export class KeyValue extends Context.Service<
  KeyValue,
  StoreEffects & {
    /** Stores a value. With `ttlMs` or `lease`, the key expires. */
    readonly put: Write<[key: Data, value: Data], void, Failure, Putting>;
    /**
     * The value as text; undefined when the key does not exist. Fails with `UnreadableReply` when the value is not
     * text.
     */
    get(key: string | Uint8Array, options?: Reading): Effect.Effect<string | undefined, Failure>;
    /** The value as bytes; undefined when the key does not exist. */
    getBytes(key: string | Uint8Array, options?: Reading): Effect.Effect<Uint8Array<ArrayBuffer> | undefined, Failure>;
    /** Adds to the end of a value. Succeeds with its new length in bytes. */
    readonly append: Write<[key: Data, value: Data], number>;
    /** Removes a key. Succeeds with whether it existed. */
    readonly delete: Write<[key: Data], boolean>;
    /** Removes all keys that begin with `prefix`, one after the other. Succeeds with their number. */
    readonly deletePrefix: Write<[prefix: Data], number>;
    /**
     * Stores `value` if the present value is `expected` (undefined: if the key does not exist). Succeeds with whether
     * it was stored.
     */
    readonly cas: Write<[key: Data, expected: Data | undefined, value: Data], boolean>;
    /**
     * Stores what `change` makes of the present value, and succeeds with it. If `change` returns undefined, the key stays as
     * it is. `change` runs again if another client writes the key meanwhile.
     */
    update<Next extends Data | undefined>(
      key: Data,
      change: (value: string | undefined) => Next,
    ): Effect.Effect<Next, StoreFailure>;
    update<Next extends Data | undefined>(
      key: Data,
      change: (value: string | undefined) => Next,
      options: Writing | undefined,
    ): Effect.Effect<Next, StoreFailure | LockLost>;
    /** The keys that begin with `prefix`, with JSON values that fit a Standard Schema. */
    collection<Value, Input = Value>(
      prefix: string,
      schema: StandardSchemaV1<Input, Value>,
    ): CollectionEffects<Value, Input>;
    /** A page of the keys that begin with `prefix`, in the order of their bytes; `UnreadableReply` when one is no text. */
    keys(prefix?: string | Uint8Array, options?: Omit<PageOptions, "signal">): Effect.Effect<KeyPage, Failure>;
    /** The same with their values; `UnreadableReply` when a key or value is not text. */
    entries(prefix?: string | Uint8Array, options?: Omit<PageOptions, "signal">): Effect.Effect<EntryPage, Failure>;
    /** Reports the keys that begin with `prefix` and their values, and then each change. */
    watch(
      prefix?: string | Uint8Array,
      options?: Omit<WatchOptions, "signal">,
    ): Stream.Stream<Change, Failure | ChangesMissed>;
    /** Takes a lock once it is free, and releases it when the scope closes. */
    lock(key: string, options?: Omit<LockOptions, "signal">): Effect.Effect<Lock, StoreFailure, Scope.Scope>;
    /** Takes a place of a semaphore once one is free, and releases it when the scope closes. */
    semaphore(key: string, options: Omit<SemaphoreOptions, "signal">): Effect.Effect<Held, StoreFailure, Scope.Scope>;
    /** Waits until `size` clients wait at this barrier. Succeeds with the number of this client among them. */
    barrier(key: string, options: Omit<BarrierOptions, "signal">): Effect.Effect<number, StoreFailure | BarrierMissed>;
    /** Stores a value below a name until the scope closes, or for as long as the client is there. */
    register(
      name: string,
      value: string | Uint8Array,
      options?: Omit<RegistrationOptions, "signal">,
    ): Effect.Effect<Registration, StoreFailure, Scope.Scope>;
    /** Takes a lock away from its holder, and returns whether it had one. */
    breakLock(key: string): Effect.Effect<boolean, Failure>;
    /** The current holder of a lock; undefined when it is free. */
    holder(key: string): Effect.Effect<LockHolder | undefined, Failure>;
    /** An election. Its leader is the holder of the lock with this name. */
    election(key: string): ElectionEffects;
    /** Counts the keys that begin with `prefix`. */
    count(prefix?: string | Uint8Array, options?: Reading): Effect.Effect<number, Failure>;
  }
>()("@synod/client/KeyValue") {
  /** The service over a client; interrupting an effect cancels its call. */
  static readonly over = (client: KeyValueClient): KeyValue["Service"] => ({
    put: (key: Data, value: Data, options?: Putting) =>
      plainWrite(options, (signal) => client.put(key, value, { ...options, signal })),
    get: (key, options) => call((signal) => client.get(key, { ...options, signal })),
    getBytes: (key, options) => call((signal) => client.getBytes(key, { ...options, signal })),
    append: (key: Data, value: Data, options?: Writing) =>
      plainWrite(options, (signal) => client.append(key, value, { ...options, signal })),
    delete: (key: Data, options?: Writing) =>
      plainWrite(options, (signal) => client.delete(key, { ...options, signal })),
    deletePrefix: (prefix: Data, options?: Writing) =>
      plainWrite(options, (signal) => client.deletePrefix(prefix, { ...options, signal })),
    cas: (key: Data, expected: Data | undefined, value: Data, options?: Writing) =>
      plainWrite(options, (signal) => client.cas(key, expected, value, { ...options, signal })),
    update: <Next extends Data | undefined>(
      key: Data,
      change: (value: string | undefined) => Next,
      options?: Writing,
    ) => write((signal) => client.update(key, change, { ...options, signal })),
    collection: (prefix, schema) => collectionEffects(client.collection(prefix, schema)),
    keys: (prefix, options) => call((signal) => client.keys(prefix, { ...options, signal })),
    entries: (prefix, options) => call((signal) => client.entries(prefix, { ...options, signal })),
    watch: (prefix, options) => streamOf(() => client.watch(prefix, options), isExpected),
    lock: (key, options) => heldInScope((signal) => client.lock(key, { ...options, signal }), storeCall),
    semaphore: (key, options) => heldInScope((signal) => client.semaphore(key, { ...options, signal }), storeCall),
    barrier: (key, options) =>
      Effect.suspend(() => {
        let passing: Promise<number> | undefined;
        const pass = refusable<number, StoreError | BarrierMissed>(
          (signal) => (passing = client.barrier(key, { ...options, signal })),
          [StoreError, BarrierMissed],
        );
        // The cancelled call must send the removal of its key before a finalizer closes the client.
        return Effect.onInterrupt(pass, () => Effect.promise(() => Promise.allSettled([passing])));
      }),
    register: (name, value, options) =>
      heldInScope((signal) => client.register(name, value, { ...options, signal }), storeCall),
    breakLock: (key) => call((signal) => client.breakLock(key, { signal })),
    holder: (key) => call((signal) => client.holder(key, { signal })),
    election: (key) => ({
      campaign: (options) => heldInScope((signal) => client.lock(key, { ...options, signal }), storeCall),
      leader: call((signal) => client.election(key).leader({ signal })),
      leaders: streamOf(() => client.election(key).leaders(), isFailure),
    }),
    count: (prefix, options) => call((signal) => client.count(prefix, { ...options, signal })),
    ...storeEffects(client),
  });
}

function isExpected(failure: unknown): failure is Failure | ChangesMissed {
  return failure instanceof ChangesMissed || isFailure(failure);
}
