/**
 * A client of the key-value machine. Keys and values are texts, stored as UTF-8, or bytes, stored as they are.
 */
import { afterEarlierSteps, rejectUnknown, requireKnown, requireWanted, leavable, eachAs } from "@synod/calls/internal";
import type { CallOptions, QueryOptions, RoutineStream } from "@synod/calls/internal";
import { LimitError } from "@synod/replica";
import {
  encodeAppend,
  encodeCas,
  encodeCount,
  encodeDelete,
  encodeGet,
  encodePut,
  readBytes,
  readInteger,
  readOk,
} from "@synod/store";
import { asCopy } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { StandardSchemaV1 } from "effect/StandardSchema";
import { withJson } from "../base/json.ts";
import { copyOf, decodeText, encodeShortKey, readText } from "../base/texts.ts";
import type { Connection } from "../session/connection.ts";
import { Collection } from "./collection.ts";
import { CoordinationClient } from "./coordination.ts";
import { appendLocked, casByRevision, casLocked, deleteLocked, putByTransaction } from "./locked-writes.ts";
import {
  encodeWhere,
  entryPage,
  keyPage,
  pageOptions,
  readRevision,
  type EntryPage,
  type KeyPage,
  type PageOptions,
} from "./pages.ts";
import { Updates } from "./updates.ts";
import { watchOptions } from "./watch-types.ts";
import { watch, type Change, type Told, type WatchOptions } from "./watching.ts";
import {
  ownOptions,
  putOptions,
  requireLock,
  storeOptions,
  type PutOptions,
  type WriteOptions,
} from "./write-options.ts";

export class KeyValueClient extends CoordinationClient {
  readonly #connection: Connection;
  readonly #updates: Updates;

  constructor(connection: Connection) {
    super(connection);
    this.#connection = connection;
    this.#updates = new Updates(this, connection);
  }

  /**
   * Stores a value: a text, or the bytes of a `Uint8Array`, such as a `Buffer`. Rejects with a ClientError, or a LimitError
   * when key or value is too large. Without `ttlMs` or `lease` the key does not expire, even if it did before.
   *
   * @example await store.put("sessions/ada", token, { ttlMs: 60_000 });
   */
  put(key: string | Uint8Array, value: string | Uint8Array, options?: PutOptions): Promise<void> {
    if (options !== undefined) {
      const rejection = rejectUnknown("put", options, putOptions);
      if (rejection !== undefined) return rejection;
    }
    if (options?.ttlMs !== undefined || options?.lease !== undefined) return this.#putExpiring(key, value, options);
    if (options?.lock !== undefined) return putByTransaction(this, key, value, options);
    if (!this.#connection.hasRevisions)
      return this.#write(key, (command) => encodePut(command, key, value), readOk, options);
    return this.#connection.session.command((command) => encodePut(command, key, value), readOk, options);
  }

  async #putExpiring(key: string | Uint8Array, value: string | Uint8Array, options: PutOptions): Promise<void> {
    this.#connection.requireLeases();
    return putByTransaction(this, key, value, options);
  }

  /** A store without revisions has only short keys. */
  async #write<Answer>(
    key: string | Uint8Array,
    encode: (command: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options: CallOptions | undefined,
  ): Promise<Answer> {
    if (!this.#connection.hasRevisions) encodeShortKey(key);
    return this.#connection.session.command(encode, decode, options);
  }

  /**
   * The value, or undefined if the key does not exist. The read is linearizable, and is not written to the log. Rejects
   * with UnreadableReply if the value is not text; `getBytes` reads any value.
   */
  get(key: string | Uint8Array, options?: QueryOptions): Promise<string | undefined> {
    return (
      rejectUnknown("get", options, storeOptions) ??
      this.#connection.session.query((query) => encodeGet(query, key), readText, options)
    );
  }

  /**
   * The value as bytes, or undefined if the key does not exist. The read is linearizable, and is not written to the
   * log.
   */
  getBytes(key: string | Uint8Array, options?: QueryOptions): Promise<Uint8Array<ArrayBuffer> | undefined> {
    return (
      rejectUnknown("getBytes", options, storeOptions) ??
      this.#connection.session.query((query) => encodeGet(query, key), readBytesWithJson, options)
    );
  }

  /** Appends to a value, or stores it if the key does not exist. Resolves with the new length in bytes. */
  async append(key: string | Uint8Array, value: string | Uint8Array, options?: WriteOptions): Promise<number> {
    requireKnown("append", options, storeOptions);
    const own = [copyOf(key), copyOf(value)] as const;
    if (options?.lock !== undefined) return appendLocked(this.#updates, ...own, options);
    return this.#write(key, (command) => encodeAppend(command, ...own), readInteger, options);
  }

  /** Removes a key. Resolves with whether it existed. */
  async delete(key: string | Uint8Array, options?: WriteOptions): Promise<boolean> {
    requireKnown("delete", options, storeOptions);
    if (options?.lock !== undefined) return deleteLocked(this, key, options);
    const removed = await this.#connection.session.command(
      (command) => encodeDelete(command, key),
      readInteger,
      options,
    );
    return removed === 1;
  }

  /**
   * Removes all keys that begin with `prefix`. Resolves with their number. The keys are removed one after the other, so
   * other clients may see some of them, and a key that is written meanwhile may stay. The options apply to each key.
   * When one fails, others may already be removed.
   */
  async deletePrefix(prefix: string | Uint8Array, options?: WriteOptions): Promise<number> {
    requireKnown("deletePrefix", options, storeOptions);
    // Listing without a prefix would give all keys.
    if (prefix === undefined)
      throw new TypeError('prefix: expected a string or bytes, got undefined; "" means all keys');
    const ownPrefix = copyOf(prefix);
    const own = ownOptions(options);
    let count = 0;
    let after: Uint8Array | undefined;
    let hasBegun = false;
    try {
      do {
        const page = await this.keysBytes(ownPrefix, { ...own, after, staleMs: 0 });
        hasBegun = true;
        const removed = await Promise.all(page.keys.map((key) => this.delete(key, own)));
        count += removed.filter(Boolean).length;
        after = page.next;
      } while (after !== undefined);
    } catch (failure) {
      throw hasBegun ? afterEarlierSteps(failure) : failure;
    }
    if (count === 0 && own.lock !== undefined) {
      // Without a key to delete, nothing has compared the lock yet.
      await requireLock(this, own);
    }
    return count;
  }

  /**
   * Stores `value` if the present value is `expected` (undefined: if the key does not exist). Resolves with whether it
   * was stored.
   */
  async cas(
    key: string | Uint8Array,
    expected: string | Uint8Array | undefined,
    value: string | Uint8Array,
    options?: WriteOptions,
  ): Promise<boolean> {
    requireKnown("cas", options, storeOptions);
    const own = [copyOf(key), copyOf(expected), copyOf(value)] as const;
    if (options?.lock !== undefined) return casLocked(this, ...own, options);
    try {
      return (await this.#write(key, (command) => encodeCas(command, ...own), readInteger, options)) === 1;
    } catch (failure) {
      const areTooLargeTogether = failure instanceof LimitError && failure.limit === "valueBytes";
      if (!areTooLargeTogether || !this.#connection.hasRevisions) throw failure;
      return casByRevision(this, ...own, options);
    }
  }

  /**
   * Stores what `change` makes of the present value, which is undefined if the key does not exist, and resolves with it. If
   * `change` returns undefined or throws, the key stays as it is. The key keeps its lease or deadline.
   *
   * If another client writes the key meanwhile, `change` runs again, so it should have no other effects. `deadlineMs` applies
   * to each read and write; use a `signal` to limit the whole call.
   *
   * @example await store.update("visits", (visits = "0") => String(Number(visits) + 1));
   */
  async update<Next extends string | Uint8Array | undefined>(
    key: string | Uint8Array,
    change: (value: string | undefined) => Next | Promise<Next>,
    options?: WriteOptions,
  ): Promise<Next> {
    requireKnown("update", options, storeOptions);
    return this.#updates.run(
      key,
      async (bytes) => {
        const next = await change(bytes && decodeText(bytes, "getBytes"));
        return { stored: next, value: next };
      },
      options,
    );
  }

  /**
   * The keys that begin with `prefix`, with JSON values that fit a Standard Schema, such as one of zod or valibot.
   *
   * @example
   * const users = store.collection("users/", z.object({ name: z.string() }));
   * await users.put("ada", { name: "Ada" });
   */
  collection<Value, Input = Value>(prefix: string, schema: StandardSchemaV1<Input, Value>): Collection<Value, Input> {
    return new Collection(this, this.#updates, prefix, schema);
  }

  /**
   * A page of the keys that begin with `prefix`. The result is linearizable, without a write to the log. Rejects with
   * UnreadableReply when one of the keys is not text; `keysBytes` lists any.
   */
  async keys(prefix: string | Uint8Array = "", options?: PageOptions): Promise<KeyPage> {
    requireKnown("keys", options, pageOptions);
    return keyPage(this.#connection.session, prefix, options, (key) => decodeText(key, "keysBytes"));
  }

  /** Like `keys`, but with bytes. */
  async keysBytes(
    prefix: string | Uint8Array = "",
    asked: PageOptions = {},
  ): Promise<KeyPage<Uint8Array<ArrayBuffer>>> {
    requireKnown("keysBytes", asked, pageOptions);
    const { keys, next } = await keyPage(this.#connection.session, prefix, asked, asCopy);
    return withJson({ keys: withJson(keys), next });
  }

  /**
   * All keys that begin with `prefix`, page by page: `for await (const key of client.allKeys("user/"))`. A key that
   * exists all the time is reported once; a key that is added or removed meanwhile may be included. The options apply
   * to each page.
   */
  allKeys(prefix: string | Uint8Array = "", options?: PageOptions): AsyncGenerator<string, undefined> {
    requireKnown("allKeys", options, pageOptions);
    return leavable(
      (signal) => this.#eachKey(copyOf(prefix), { ...options, after: copyOf(options?.after), signal }),
      options?.signal,
    );
  }

  async *#eachKey(prefix: string | Uint8Array, options: PageOptions): AsyncGenerator<string, void, void> {
    let { after } = options;
    do {
      const page = await this.keys(prefix, { ...options, after });
      // `yield*` would create further promises for each key.
      for (const key of page.keys) {
        requireWanted(options.signal);
        yield key;
      }
      after = page.next;
    } while (after !== undefined);
  }

  /**
   * A page of the keys that begin with `prefix`, with their values: at most 1000, or about 1 MiB. The read is
   * linearizable, and is not written to the log. Rejects with UnreadableReply when a key or value is not text;
   * `entriesBytes` reads any.
   */
  async entries(prefix: string | Uint8Array = "", options?: PageOptions): Promise<EntryPage> {
    requireKnown("entries", options, pageOptions);
    return entryPage(this.#connection.session, prefix, options, (data) => decodeText(data, "entriesBytes"));
  }

  /** Like `entries`, but with bytes. */
  async entriesBytes(
    prefix: string | Uint8Array = "",
    asked: PageOptions = {},
  ): Promise<EntryPage<Uint8Array<ArrayBuffer>>> {
    requireKnown("entriesBytes", asked, pageOptions);
    const { entries, next } = await entryPage(this.#connection.session, prefix, asked, asCopy);
    return withJson({ entries: entries.map(withJson), next });
  }

  /**
   * Reports the keys that begin with `prefix` and their values, and then each change, by any client, as soon as it is
   * applied. A reader that falls far behind gets the present values instead of the changes that it has missed.
   * It continues when nodes fail, and ends when the client closes.
   *
   * Throws ChangesMissed when `from` is too old or ahead of the store, and UnreadableReply when a key or value is not
   * text; `watchBytes` reads any.
   *
   * @example
   * for await (const { key, value } of store.watch("config/")) {
   *   if (value === undefined) config.delete(key);
   *   else config.set(key, value);
   * }
   */
  watch(prefix: string | Uint8Array = "", options?: WatchOptions): AsyncGenerator<Change, void, void> {
    requireKnown("watch", options, watchOptions);
    return this.#watchAs(prefix, options, ({ key, value, revision }) => ({
      key: decodeText(key, "watchBytes"),
      value: value && decodeText(value, "watchBytes"),
      revision,
    }));
  }

  /** Like `watch`, but with bytes. */
  watchBytes(
    prefix: string | Uint8Array = "",
    options?: WatchOptions,
  ): AsyncGenerator<Change<Uint8Array<ArrayBuffer>>, void, void> {
    requireKnown("watchBytes", options, watchOptions);
    this.#connection.requireRevisions();
    return this.#watchAs(prefix, options, withJson);
  }

  #watchAs<Item>(prefix: string | Uint8Array, options: WatchOptions | undefined, convert: (change: Told) => Item) {
    return leavable(
      (signal) => eachAs(this.#tellChanges(copyOf(prefix), { ...options, signal }), convert, signal),
      options?.signal,
    );
  }

  *#tellChanges(prefix: string | Uint8Array, options: WatchOptions): RoutineStream<Told> {
    this.#connection.requireRevisions();
    yield* watch(this.#connection.session, prefix, options);
  }

  /**
   * The revision of the next write, which is one higher than that of the store. A `watch` that begins there reports all
   * later writes. The read is linearizable, and is not written to the log.
   */
  async revision(options?: QueryOptions): Promise<number> {
    requireKnown("revision", options, storeOptions);
    this.#connection.requireRevisions();
    return this.#connection.session.query(encodeWhere, readRevision, options);
  }

  /** Counts the keys that begin with `prefix`. The read is linearizable, and is not written to the log. */
  async count(prefix: string | Uint8Array = "", options?: QueryOptions): Promise<number> {
    requireKnown("count", options, storeOptions);
    return this.#connection.session.query((query) => encodeCount(query, prefix), readInteger, options);
  }

  get isClosed(): boolean {
    return this.#connection.isClosed;
  }

  /** Fails unanswered calls with `Closed`, ends the session, and leaves the cluster. You need not wait for anything. */
  close(): void {
    this.#connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function readBytesWithJson(reply: ByteReader): Uint8Array<ArrayBuffer> | undefined {
  const bytes = readBytes(reply);
  return bytes && withJson(bytes);
}
