/** JSON values of one schema, under the keys that begin with one prefix. */
import { requireKnown, requireWanted, leavable, promiseOf, resultOf } from "@synod/calls/internal";
import type { QueryOptions, Known, Routine } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import type { StandardSchemaV1 } from "effect/StandardSchema";
import { decodeText } from "../base/texts.ts";
import { readValue, writeValue } from "./json-values.ts";
import type { EntryPage, PageOptions } from "./pages.ts";
import type { Changed, UpdatedStore, Updates } from "./updates.ts";
import { watchOptions, type Change, type WatchOptions } from "./watch-types.ts";
import { putOptions, storeOptions, type PutOptions, type WriteOptions } from "./write-options.ts";

type Bytes = Uint8Array<ArrayBuffer>;

/** The calls of the store that a collection needs. */
interface CollectionStore extends Pick<UpdatedStore, "getBytes"> {
  put(key: string, value: string, options?: PutOptions): Promise<void>;
  delete(key: string, options?: WriteOptions): Promise<boolean>;
  entriesBytes(prefix: string, options?: PageOptions): Promise<EntryPage<Bytes>>;
  watchBytes(prefix: string, options?: WatchOptions): AsyncIterable<Change<Bytes>>;
}

/** Selects a part of a collection. Its keys are written without the prefix of the collection. */
export interface ListOptions extends QueryOptions {
  /** Only keys that begin with this. */
  readonly prefix?: string | undefined;
  /** Only keys after this one. */
  readonly after?: string | undefined;
  /** The largest number of entries; by default there is no limit. */
  readonly limit?: number | undefined;
}

export interface CollectionEntry<Value> {
  /** The key without the prefix of the collection. */
  readonly key: string;
  readonly value: Value;
}

/** Its value is undefined if the key is gone. */
export type CollectionChange<Value> = CollectionEntry<Value | undefined> & Pick<Change, "revision">;

const listOptions: Known<ListOptions> = { prefix: true, after: true, limit: true, ...storeOptions };

/**
 * Calls that read fail with InvalidValue if a stored value does not fit the schema, and calls that write if the new one
 * does not.
 *
 * @typeParam Value what the schema returns, and reads give. @typeParam Input what the schema accepts, and writes take.
 */
export class Collection<Value, Input = Value> {
  readonly prefix: string;
  readonly #schema: StandardSchemaV1<Input, Value>;
  readonly #store: CollectionStore;
  readonly #updates: Updates;

  constructor(store: CollectionStore, updates: Updates, prefix: string, schema: StandardSchemaV1<Input, Value>) {
    if (typeof schema?.["~standard"]?.validate !== "function") {
      throw new TypeError(
        "schema: expected a Standard Schema, such as one of zod or valibot; convert one of Effect with Schema.toStandardSchemaV1",
      );
    }
    this.prefix = requireText("prefix", prefix);
    this.#schema = schema;
    this.#store = store;
    this.#updates = updates;
  }

  /** The value, or undefined if the key does not exist. */
  async get(key: string, options?: QueryOptions): Promise<Value | undefined> {
    requireKnown("get", options, storeOptions);
    const whole = this.#wholeKey(key);
    const bytes = await this.#store.getBytes(whole, options);
    return bytes && this.#read(whole, bytes);
  }

  /** Stores a value, like `put` of the client. */
  put(key: string, value: Input, options?: PutOptions): Promise<void> {
    return promiseOf(this.#put(key, value, options));
  }

  *#put(key: string, value: Input, options: PutOptions | undefined): Routine<void> {
    requireKnown("put", options, putOptions);
    const whole = this.#wholeKey(key);
    const { stored } = yield* writeValue(this.#schema, whole, value);
    yield* resultOf(this.#store.put(whole, stored, options));
  }

  /**
   * Stores what `change` makes of the present value, like `update` of the client. Resolves with the stored value, or with
   * undefined if `change` returned undefined to leave the key as it is.
   */
  update(
    key: string,
    change: (value: Value | undefined) => Defined<Input> | Promise<Defined<Input>>,
    options?: WriteOptions,
  ): Promise<Value>;
  update(
    key: string,
    change: (value: Value | undefined) => Input | undefined | Promise<Input | undefined>,
    options?: WriteOptions,
  ): Promise<Value | undefined>;
  async update(
    key: string,
    change: (value: Value | undefined) => unknown,
    options?: WriteOptions,
  ): Promise<Value | undefined> {
    requireKnown("update", options, storeOptions);
    const whole = this.#wholeKey(key);
    const changeBytes = async (bytes: Bytes | undefined): Promise<Changed<Value | undefined>> => {
      const next = await change(bytes && (await this.#read(whole, bytes)));
      if (next === undefined) return { stored: undefined, value: undefined };
      return promiseOf(writeValue(this.#schema, whole, next));
    };
    return this.#updates.run(whole, changeBytes, options);
  }

  /** Removes a key, also if its value does not fit the schema. Resolves with whether it existed. */
  async delete(key: string, options?: WriteOptions): Promise<boolean> {
    return this.#store.delete(this.#wholeKey(key), options);
  }

  /**
   * The entries in the order of their keys, read page by page. An entry that exists all the time is reported once; one
   * that is added or removed meanwhile may be included.
   */
  list(options?: ListOptions): AsyncGenerator<CollectionEntry<Value>, undefined> {
    requireKnown("list", options, listOptions);
    return leavable((signal) => this.#list({ ...options, signal }), options?.signal);
  }

  async *#list(options: ListOptions): AsyncGenerator<CollectionEntry<Value>, void, void> {
    const { prefix = "", after: first, limit = Infinity, ...reading } = options;
    let after: string | Bytes | undefined = first === undefined ? undefined : this.#wholeKey(first, "after");
    let left = limit;
    do {
      const asked: PageOptions = { ...reading, after, limit: Math.min(left, limits.listedKeys) };
      const page = await this.#store.entriesBytes(this.#wholeKey(prefix, "prefix"), asked);
      for (const { key, value } of page.entries) {
        requireWanted(options.signal);
        const whole = decodeText(key, "entriesBytes");
        yield { key: whole.slice(this.prefix.length), value: await this.#read(whole, value) };
      }
      left -= page.entries.length;
      after = page.next;
    } while (after !== undefined && left > 0);
  }

  /** Reports all entries and then each change, like `watch` of the client. */
  watch(options?: WatchOptions): AsyncGenerator<CollectionChange<Value>, undefined> {
    requireKnown("watch", options, watchOptions);
    return leavable((signal) => this.#watch({ ...options, signal }), options?.signal);
  }

  async *#watch(options: WatchOptions): AsyncGenerator<CollectionChange<Value>, void, void> {
    for await (const { key, value, revision } of this.#store.watchBytes(this.prefix, options)) {
      const whole = decodeText(key, "watchBytes");
      yield { key: whole.slice(this.prefix.length), value: value && (await this.#read(whole, value)), revision };
    }
  }

  #read(key: string, bytes: Uint8Array): Promise<Value> {
    return promiseOf(readValue(this.#schema, key, bytes));
  }

  #wholeKey(key: string, field = "key"): string {
    return this.prefix + requireText(field, key);
  }
}

export type Defined<Value> = Value & (NonNullable<unknown> | null);

/** A missing id would otherwise become the key `users/undefined`. @throws TypeError */
function requireText(field: string, given: unknown): string {
  if (typeof given === "string") return given;
  throw new TypeError(`${field}: expected a string, got ${given === null ? "null" : typeof given}`);
}
