/**
 * A queue of clients in the store. Each client has an entry: a key that consists of the queue's prefix and the id of the
 * client's lease, and that is deleted when this lease ends. The entries are in the order of their creation.
 *
 * Barriers and registries are such queues, and so are etcd's locks and elections.
 */
import type { CallOptions } from "@synod/calls/internal";
import { StoreError } from "@synod/store";
import type { KeyRange, RevisionChanges, Transaction, RangeReply, RangeRequest, TransactionReply } from "@synod/store";
import type { Operation } from "@synod/store/internal";
import { encodeKey } from "../base/texts.ts";
import type { ChangesOptions } from "./changes.ts";

export interface QueueStore {
  range(request: RangeRequest, options?: CallOptions): Promise<RangeReply>;
  transact(transaction: Transaction, options?: CallOptions): Promise<TransactionReply>;
  changes(options: KeyRange & Watched): AsyncIterable<RevisionChanges>;
}

/** `join` does not count the entries of a longer prefix, because its request could become too large. */
const maxCountedBytes = 64 * 1024;

export interface QueueEntry {
  readonly key: Uint8Array;
  /** The revision in which the key was created. It tells the entry from a later one with the same key. */
  readonly token: number;
}

export interface JoinedEntry extends QueueEntry {
  readonly earlierValue: Uint8Array | undefined;
  /** The revision that wrote the entry, if it is known to have been the only one then. */
  readonly aloneAt: number | undefined;
}

/** The result of a call that has an effect only while an entry exists. */
export interface EntryReply {
  readonly exists: boolean;
  readonly revision: number;
}

export class LeaseQueue {
  readonly #store: QueueStore;
  readonly #range: KeyRange;

  /** @param prefix its last byte must be below 255 */
  constructor(store: QueueStore, prefix: Uint8Array) {
    this.#store = store;
    const end = Uint8Array.from(prefix, (byte, index) => (index === prefix.length - 1 ? byte + 1 : byte));
    this.#range = { key: prefix, end };
  }

  /**
   * Adds an entry at the end. If the lease has an entry already, that one is left as it is, and its value is returned.
   * Rejects with a StoreError if the lease does not exist.
   *
   * @param id the id of the lease as it appears in the key
   */
  async join(
    { lease, id, value }: { readonly lease: bigint; readonly id: string; readonly value: Uint8Array },
    options?: CallOptions,
  ): Promise<JoinedEntry> {
    const prefix = this.#range.key;
    const suffix = encodeKey(id);
    const key = new Uint8Array(prefix.length + suffix.length);
    key.set(prefix);
    key.set(suffix, prefix.length);
    const { succeeded, replies, revision } = await this.#store.transact(
      {
        compare: [{ key, target: "lease", is: "equal", operand: lease }],
        success: [{ kind: "range", key }],
        failure: [
          { kind: "put", key, value, lease },
          ...(prefix.length > maxCountedBytes ? [] : [{ kind: "range", ...this.#range, countOnly: true } as const]),
          { kind: "range", key, keysOnly: true },
        ],
      },
      options,
    );
    const reply = replies.at(-1);
    const record = reply?.kind === "range" ? reply.records[0] : undefined;
    const all = replies.at(-2);
    return {
      key,
      token: record?.createRevision ?? revision,
      earlierValue: succeeded ? record?.value : undefined,
      aloneAt: all?.kind === "range" && all.count === 1 ? revision : undefined,
    };
  }

  /** The entries, the oldest first. @param through the token of the last one to list */
  list(
    { limit, through }: { readonly limit?: number; readonly through?: number },
    options?: CallOptions,
  ): ReturnType<QueueStore["range"]> {
    return this.#store.range(
      {
        ...this.#range,
        order: { by: "createRevision" },
        ...(limit && { limit }),
        ...(through && { maxCreateRevision: through }),
      },
      options,
    );
  }

  /**
   * Resolves when no entry is older. The entry itself may have ended meanwhile, so the client has its turn only if `confirm` or
   * `write` then finds it.
   */
  async waitForTurn({ token }: QueueEntry, options: CallOptions): Promise<void> {
    const order = { by: "createRevision", descending: true } as const;
    const older = { ...this.#range, maxCreateRevision: token - 1, order, limit: 1, keysOnly: true };
    for (;;) {
      const { records, revision } = await this.#store.range(older, options);
      const [last] = records;
      if (last === undefined) return;
      // Each client watches only the entry before its own, so that a change wakes one of them.
      const deletions = this.changes({ key: last.key, only: "delete", from: revision + 1, signal: options.signal });
      for await (const { changes } of deletions) if (changes.length > 0) break;
    }
  }

  /** Whether the entry still exists. */
  confirm(entry: QueueEntry, options?: CallOptions): Promise<EntryReply> {
    return this.#ifExists(entry, [], options);
  }

  /** Replaces the value of the entry. It keeps its lease. */
  write(entry: QueueEntry, value: Uint8Array, options?: CallOptions): Promise<EntryReply> {
    return this.#ifExists(entry, [{ kind: "put", key: entry.key, value, keepLease: true }], options);
  }

  /** Deletes the entry. Its lease remains. */
  leave(entry: QueueEntry, options?: CallOptions): Promise<EntryReply> {
    return this.#ifExists(entry, [{ kind: "delete", key: entry.key }], options);
  }

  /** Deletes the entry only if an older one exists. */
  async leaveUnlessFirst(entry: QueueEntry, options?: CallOptions): Promise<void> {
    const compare = [{ ...this.#range, target: "createRevision", is: "greater", operand: entry.token - 1 }] as const;
    const transaction = whileExists(entry, [{ kind: "delete", key: entry.key }]);
    await this.#store.transact({ compare, success: [], failure: [{ kind: "transaction", transaction }] }, options);
  }

  /**
   * The changes of one key, or of the whole queue. They end with the signal, with the client, and when the next ones are
   * compacted. The caller then reads the queue again, which fails in the first two cases.
   */
  async *changes({ key, ...options }: Watched): AsyncGenerator<RevisionChanges, void> {
    try {
      yield* this.#store.changes({ ...(key === undefined ? this.#range : { key }), ...options });
    } catch (failure) {
      if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
    }
  }

  async #ifExists(entry: QueueEntry, success: Operation[], options?: CallOptions): Promise<EntryReply> {
    const { succeeded, revision } = await this.#store.transact(whileExists(entry, success), options);
    return { exists: succeeded, revision };
  }
}

function whileExists({ key, token }: QueueEntry, success: Operation[]): Transaction {
  // Tokens of etcd's clients may be any number, and a missing key would match the token 0.
  const compare = [
    { key, target: "createRevision", is: "equal", operand: Math.max(token, 0) },
    { key, target: "version", is: "greater", operand: 0 },
  ] as const;
  return { compare, success, failure: [] };
}

type Watched = Pick<ChangesOptions, "only" | "signal"> & { readonly key?: Uint8Array; readonly from: number };
