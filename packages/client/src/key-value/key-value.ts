/**
 * A client of the key-value machine. Keys and values are texts, stored as UTF-8, or bytes, stored as they are.
 */
import {
  encodeAppend,
  encodeCas,
  encodeCount,
  encodeDelete,
  encodeEntries,
  encodeGet,
  encodeKeys,
  encodePut,
  LimitError,
  readBytes,
  readEntries,
  readInteger,
  readKeys,
  readOk,
} from "@synod/machines";
import { limits } from "@synod/protocol";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { CallOptions, QueryOptions } from "../base/admission.ts";
import type { Connection } from "../session/connection.ts";
import { leavable } from "../base/leavable.ts";
import { mayBeTooLarge, type MembersKnow } from "../legacy/earlier-store.ts";
import { CoordinationClient } from "./coordination.ts";
import { encodeWhere, readRevision } from "./lock-store.ts";
import { eachOf } from "../base/routine.ts";
import { appendLocked, casByRevision, casLocked, deleteLocked, putLocked } from "./locked-writes.ts";
import { nothingToDo, type WriteOptions } from "./write-options.ts";
import { decodeText, encodeShortKey, readText } from "../base/texts.ts";
import { watch, type Change, type WatchOptions } from "./watching.ts";

/** Selects a part of the keys. */
export interface PageOptions extends QueryOptions {
  /** Only keys after this one: the `next` of the previous page. */
  readonly after?: string | Uint8Array | undefined;
  /** The largest number of keys on the page, at most and by default 1000. A page of long keys has fewer. */
  readonly limit?: number;
}

/** Keys in the order of their bytes, which for texts is that of their code points. */
export interface KeyPage<Key extends string | Uint8Array = string> {
  readonly keys: readonly Key[];
  /** The value for `after` to get the next page; undefined when there are no more keys. */
  readonly next: Key | undefined;
}

/** Keys with their values, in the order of the keys. */
export interface EntryPage<Data extends string | Uint8Array = string> {
  readonly entries: readonly { readonly key: Data; readonly value: Data }[];
  /** The value for `after` to get the next page; undefined when there are no more keys. */
  readonly next: Data | undefined;
}

export class KeyValueClient extends CoordinationClient {
  readonly #connection: Connection;

  /** @param membersKnow see `MembersKnow`; members in one process need none */
  constructor(connection: Connection, membersKnow?: MembersKnow) {
    super(connection, membersKnow);
    this.#connection = connection;
  }

  /**
   * Stores a value: a text, or the bytes of a `Uint8Array`, such as a `Buffer`. Rejects with a ClientError, or a LimitError
   * when key or value is too large.
   */
  put(key: string | Uint8Array, value: string | Uint8Array, options?: WriteOptions): Promise<void> {
    if (options?.lock !== undefined) return putLocked(this, key, value, options);
    if (mayBeTooLarge(key, value))
      return this.#writeLarge(key, (command) => encodePut(command, key, value), readOk, options);
    return this.#connection.session.command((command) => encodePut(command, key, value), readOk, options);
  }

  /** A write that the store of an earlier release may refuse for its size, until it is current. */
  async #writeLarge<Answer>(
    key: string | Uint8Array,
    encode: (command: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options: CallOptions | undefined,
  ): Promise<Answer> {
    if (!this.#connection.hasRevisions) encodeShortKey(key);
    return this.earlier.run((attempt) => this.#connection.session.command(encode, decode, attempt), options, "current");
  }

  /**
   * The value, or undefined if the key does not exist. The read is linearizable, and is not written to the log. Rejects
   * with UnreadableReply if the value is not text; `getBytes` reads any value.
   */
  get(key: string | Uint8Array, options?: QueryOptions): Promise<string | undefined> {
    return this.#connection.session.query((query) => encodeGet(query, key), readText, options);
  }

  /**
   * The value as bytes, or undefined if the key does not exist. The read is linearizable, and is not written to the
   * log.
   */
  getBytes(key: string | Uint8Array, options?: QueryOptions): Promise<Uint8Array<ArrayBuffer> | undefined> {
    return this.#connection.session.query((query) => encodeGet(query, key), readBytes, options);
  }

  /** Appends to a value, or stores it if the key does not exist. Resolves with the new length in bytes. */
  append(key: string | Uint8Array, value: string | Uint8Array, options?: WriteOptions): Promise<number> {
    if (options?.lock !== undefined) return appendLocked(this, key, value, options);
    return this.#writeLarge(key, (command) => encodeAppend(command, key, value), readInteger, options);
  }

  /** Removes a key. Resolves with whether it existed. */
  async delete(key: string | Uint8Array, options?: WriteOptions): Promise<boolean> {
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
    let count = 0;
    let after: Uint8Array | undefined;
    do {
      const page = await this.keysBytes(prefix, { ...options, after });
      const removed = await Promise.all(page.keys.map((key) => this.delete(key, options)));
      count += removed.filter(Boolean).length;
      after = page.next;
    } while (after !== undefined);
    if (count === 0 && options?.lock !== undefined) {
      // Without a key to delete, nothing has compared the lock yet.
      await this.transact(nothingToDo, options);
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
    if (options?.lock !== undefined) return casLocked(this, key, expected, value, options);
    try {
      return (
        (await this.#writeLarge(key, (command) => encodeCas(command, key, expected, value), readInteger, options)) === 1
      );
    } catch (failure) {
      const areTooLargeTogether = failure instanceof LimitError && failure.limit === "valueBytes";
      if (!areTooLargeTogether || !this.#connection.hasRevisions) throw failure;
      return casByRevision(this, key, expected, value, options);
    }
  }

  /**
   * A page of the keys that begin with `prefix`. The result is linearizable, without a write to the log. Rejects with
   * UnreadableReply when one of the keys is not text; `keysBytes` lists any.
   */
  async keys(prefix: string | Uint8Array = "", options?: PageOptions): Promise<KeyPage> {
    const page = await this.keysBytes(prefix, options);
    const keys = page.keys.map((key) => decodeText(key, "keysBytes"));
    return { keys, next: page.next && keys.at(-1) };
  }

  /** Like `keys`, but with bytes. */
  async keysBytes(
    prefix: string | Uint8Array = "",
    { after, limit, ...options }: PageOptions = {},
  ): Promise<KeyPage<Uint8Array<ArrayBuffer>>> {
    const most = mostOf(limit);
    const { keys, more } = await this.#connection.session.query(
      (query) => encodeKeys(query, prefix, after, most),
      readKeys,
      options,
    );
    return { keys, next: more ? keys.at(-1) : undefined };
  }

  /**
   * All keys that begin with `prefix`, page by page: `for await (const key of client.allKeys("user/"))`. A key that
   * exists all the time is reported once; a key that is added or removed meanwhile may be included. The options apply
   * to each page.
   */
  allKeys(prefix: string | Uint8Array = "", options?: PageOptions): AsyncGenerator<string, undefined> {
    return leavable((signal) => this.#eachKey(prefix, { ...options, signal }), options?.signal);
  }

  async *#eachKey(prefix: string | Uint8Array, options: PageOptions): AsyncGenerator<string, void, void> {
    let { after } = options;
    do {
      const page = await this.keys(prefix, { ...options, after });
      yield* page.keys;
      after = page.next;
    } while (after !== undefined);
  }

  /**
   * A page of the keys that begin with `prefix`, with their values: at most 1000, or about 1 MiB. The read is
   * linearizable, and is not written to the log. Rejects with UnreadableReply when a key or value is not text;
   * `entriesBytes` reads any.
   */
  async entries(prefix: string | Uint8Array = "", options?: PageOptions): Promise<EntryPage> {
    const page = await this.entriesBytes(prefix, options);
    const entries = page.entries.map(({ key, value }) => ({
      key: decodeText(key, "entriesBytes"),
      value: decodeText(value, "entriesBytes"),
    }));
    return { entries, next: page.next && entries.at(-1)?.key };
  }

  /** Like `entries`, but with bytes. */
  async entriesBytes(
    prefix: string | Uint8Array = "",
    { after, limit, ...options }: PageOptions = {},
  ): Promise<EntryPage<Uint8Array<ArrayBuffer>>> {
    const most = mostOf(limit);
    const { entries, more } = await this.#connection.session.query(
      (query) => encodeEntries(query, prefix, after, most),
      readEntries,
      options,
    );
    return { entries, next: more ? entries.at(-1)?.key : undefined };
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
    return leavable((signal) => this.#watchTexts(prefix, { ...options, signal }), options?.signal);
  }

  async *#watchTexts(prefix: string | Uint8Array, options: WatchOptions): AsyncGenerator<Change, void, void> {
    this.#connection.requireRevisions();
    for await (const { key, value, revision } of eachOf(watch(this.#connection.session, prefix, options))) {
      yield {
        key: decodeText(key, "watchBytes"),
        value: value && decodeText(value, "watchBytes"),
        revision,
      };
    }
  }

  /** Like `watch`, but with bytes. */
  watchBytes(
    prefix: string | Uint8Array = "",
    options?: WatchOptions,
  ): AsyncGenerator<Change<Uint8Array<ArrayBuffer>>, void, void> {
    this.#connection.requireRevisions();
    const { session } = this.#connection;
    return leavable((signal) => eachOf(watch(session, prefix, { ...options, signal })), options?.signal);
  }

  /**
   * The revision of the next write, which is one higher than that of the store. A `watch` that begins there reports all
   * later writes. The read is linearizable, and is not written to the log.
   */
  async revision(options?: QueryOptions): Promise<number> {
    this.#connection.requireRevisions();
    return this.#connection.session.query(encodeWhere, readRevision, options);
  }

  /** Counts the keys that begin with `prefix`. The read is linearizable, and is not written to the log. */
  count(prefix: string | Uint8Array = "", options?: QueryOptions): Promise<number> {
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

/** @throws RangeError */
function mostOf(limit: number = limits.listedKeys): number {
  if (Number.isInteger(limit) && limit > 0) return Math.min(limit, limits.listedKeys);
  throw new RangeError(`limit: expected an integer from 1, got ${limit}`);
}
