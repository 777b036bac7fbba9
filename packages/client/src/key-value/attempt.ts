/**
 * A transaction as a function that reads, decides and writes. Its writes are stored only if nothing that it has read
 * was changed meanwhile; otherwise the function runs again.
 */
import { requireKnown } from "@synod/calls/internal";
import { largeValueData, StoreError } from "@synod/store/internal";
import type {
  Comparison,
  KeyRange,
  KeyRecord,
  Operation,
  RangeReply,
  RangeRequest,
  Transaction,
  TransactionReply,
} from "@synod/store/internal";
import { byteString } from "@synod/wire/internal";
import { encodeKey, sound } from "../base/texts.ts";
import type { WriteOptions } from "./write-options.ts";

type Data = string | Uint8Array;

/** The calls of the store that an attempt needs. */
export interface AttemptStore {
  range(request: RangeRequest, options?: WriteOptions): Promise<RangeReply>;
  transact(transaction: Transaction, options?: WriteOptions): Promise<TransactionReply>;
}

const compactions = new WeakSet<StoreError>();

/** Whether the revision of an attempt was compacted during its reads. A new attempt does not help against other compactions. */
export function isCompactedAttempt(failure: unknown): boolean {
  return failure instanceof StoreError && compactions.has(failure);
}

/** One run of the function. All its reads see the same revision, and not its own writes. */
export class Attempt {
  readonly #store: AttemptStore;
  readonly #options: WriteOptions | undefined;
  #revision: number | undefined;
  readonly #read = new Map<string, Comparison>();
  readonly #writes = new Map<string, Operation>();
  #isOver = false;

  constructor(store: AttemptStore, options: WriteOptions | undefined) {
    this.#store = store;
    this.#options = options;
  }

  /** A key with its value, revisions and lease; undefined when it does not exist. */
  async get(key: Data): Promise<KeyRecord | undefined> {
    const range = { key: encodeKey(key) };
    const [record] = (await this.#range(range)).records;
    this.#read.set(byteString(range.key), {
      ...range,
      target: "modRevision",
      is: "equal",
      operand: record?.modRevision ?? 0,
    });
    return record;
  }

  /** Stores a value, a text or bytes, when the function is done. */
  put(key: Data, value: Data, options: { readonly lease?: bigint } = {}): void {
    requireKnown("put", options, { lease: true });
    this.#requireOpen("put");
    const bytes = encodeKey(key);
    this.#writes.set(byteString(bytes), {
      kind: "put",
      key: bytes,
      value: Uint8Array.from(largeValueData(sound("value", value))),
      lease: options.lease,
    });
  }

  /** Deletes a key when the function is done. */
  delete(key: Data): void {
    this.#requireOpen("delete");
    const bytes = encodeKey(key);
    this.#writes.set(byteString(bytes), { kind: "delete", key: bytes });
  }

  /** Stores the writes. Returns false if a key that was read has changed. */
  async commit(): Promise<boolean> {
    this.#isOver = true;
    if (this.#writes.size === 0) return true;
    const transaction = { compare: [...this.#read.values()], success: [...this.#writes.values()], failure: [] };
    return (await this.#store.transact(transaction, this.#options)).succeeded;
  }

  #requireOpen(call: string): void {
    if (this.#isOver)
      throw new Error(`${call}: the function of atomically has ended; await all its work before it returns`);
  }

  async #range(range: KeyRange): Promise<RangeReply> {
    const revision = this.#revision;
    // A write is never stale, so neither are the reads that decide about it.
    const linearizable = { ...this.#options, staleMs: 0 };
    const reply = await this.#store.range({ ...range, revision }, linearizable).catch((failure: unknown) => {
      if (failure instanceof StoreError && failure.reason === "compacted") compactions.add(failure);
      throw failure;
    });
    this.#revision ??= reply.revision;
    // The first answer chooses the revision. A read that was sent before it may have seen another one.
    return revision === undefined && reply.revision !== this.#revision ? this.#range(range) : reply;
  }
}
