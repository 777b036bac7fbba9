/** A typed collection for Effect programs. */
import { ChangesMissed, InvalidValue, type LockLost } from "@synod/calls/internal";
import type * as Effect from "effect/Effect";
import type * as Stream from "effect/Stream";
import type { Collection, CollectionChange, CollectionEntry, Defined, ListOptions } from "../key-value/collection.ts";
import type { WatchOptions } from "../key-value/watch-types.ts";
import type { PutOptions } from "../key-value/write-options.ts";
import { isFailure, type Failure, type Reading } from "./call.ts";
import { plainWrite, refusable, write, type StoreFailure, type Write, type Writing } from "./store.ts";
import { streamOf } from "./stream.ts";

/** The options of a put. */
export type Putting = Omit<PutOptions, "signal">;

/** @typeParam Value what the schema returns, and reads give. @typeParam Input what the schema accepts, and writes take. */
export interface CollectionEffects<Value, Input = Value> {
  /** The value; undefined when the key does not exist. */
  get(key: string, options?: Reading): Effect.Effect<Value | undefined, Failure | InvalidValue>;
  /** Stores a value. With `ttlMs` or `lease`, the key expires. */
  readonly put: Write<[key: string, value: Input], void, StoreFailure | InvalidValue, Putting>;
  /**
   * Stores what `change` makes of the present value, and succeeds with the stored value. If `change` returns undefined, the
   * key stays as it is. `change` runs again if another client writes the key meanwhile.
   */
  readonly update: Update<Value, Defined<Input>, Value> & Update<Value, Input | undefined, Value | undefined>;
  /** Removes a key. Succeeds with whether it existed. */
  readonly delete: Write<[key: string], boolean>;
  /** The entries in the order of their keys. */
  list(options?: Omit<ListOptions, "signal">): Stream.Stream<CollectionEntry<Value>, Failure | InvalidValue>;
  /** Reports all entries, and then each change. */
  watch(
    options?: Omit<WatchOptions, "signal">,
  ): Stream.Stream<CollectionChange<Value>, Failure | InvalidValue | ChangesMissed>;
}

interface Update<Value, Next, Answer> {
  (key: string, change: (value: Value | undefined) => Next): Effect.Effect<Answer, StoreFailure | InvalidValue>;
  (
    key: string,
    change: (value: Value | undefined) => Next,
    options: Writing | undefined,
  ): Effect.Effect<Answer, StoreFailure | InvalidValue | LockLost>;
}

export function collectionEffects<Value, Input>(collection: Collection<Value, Input>): CollectionEffects<Value, Input> {
  type Change<Next> = (value: Value | undefined) => Next;
  function update(key: string, change: Change<Defined<Input>>, options?: Writing): Effect.Effect<Value>;
  function update(key: string, change: Change<Input | undefined>, options?: Writing): Effect.Effect<Value | undefined>;
  function update(key: string, change: Change<Input | undefined>, options?: Writing): Effect.Effect<Value | undefined> {
    return write((signal) => collection.update(key, change, { ...options, signal }));
  }
  return {
    get: (key, options) => refusable((signal) => collection.get(key, { ...options, signal }), [InvalidValue]),
    put: (key: string, value: Input, options?: Putting) =>
      write((signal) => collection.put(key, value, { ...options, signal })),
    update,
    delete: (key: string, options?: Writing) =>
      plainWrite(options, (signal) => collection.delete(key, { ...options, signal })),
    list: (options) => streamOf(() => collection.list(options), isReadFailure),
    watch: (options) =>
      streamOf(
        () => collection.watch(options),
        (failure) => failure instanceof ChangesMissed || isReadFailure(failure),
      ),
  };
}

function isReadFailure(failure: unknown): failure is Failure | InvalidValue {
  return failure instanceof InvalidValue || isFailure(failure);
}
