/** The calls of a store with revisions, through the session of a simulated client. */
import { answerTo, type Routine } from "@synod/calls/internal";
import type { Session } from "@synod/client";
import { readOk, StoreError, type Transaction } from "@synod/store";
import {
  encodeCompact,
  encodeGrant,
  encodeRange,
  encodeRenew,
  encodeRevoke,
  readLease,
  readRangePage,
  readStoreRevision,
  encodePagedTransaction,
  encodeUpgrade,
  readPagedReply,
} from "@synod/store/internal";
import type { PageRequest, RangePage, PagedReply } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";

const untilAnswered = { deadlineMs: Infinity };

export class StoreCalls {
  readonly #session: Pick<Session, "submitCommand" | "submitQuery">;

  constructor(session: Pick<Session, "submitCommand" | "submitQuery">) {
    this.#session = session;
  }

  /** Makes the store current, if it is not. */
  begin(): Routine<void> {
    return this.#command(encodeUpgrade, readOk);
  }

  transact(transaction: Transaction): Routine<PagedReply> {
    return this.#command((writer) => encodePagedTransaction(writer, transaction), readPagedReply);
  }

  *grant(ttlSeconds: number): Routine<bigint> {
    return (yield* this.#command((writer) => encodeGrant(writer, 0n, ttlSeconds), readLease)).id;
  }

  *renew(lease: bigint): Routine<void> {
    yield* this.#command((writer) => encodeRenew(writer, lease), readLease);
  }

  *revoke(lease: bigint): Routine<void> {
    yield* this.#command((writer) => encodeRevoke(writer, lease), readStoreRevision);
  }

  /** Does nothing if the revision is already compacted. */
  *compact(revision: number): Routine<void> {
    try {
      yield* this.#command((writer) => encodeCompact(writer, revision), readStoreRevision);
    } catch (failure) {
      if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
    }
  }

  page(request: PageRequest): Routine<RangePage> {
    return answerTo((resolve, reject) =>
      this.#session.submitQuery((query) => encodeRange(query, request), readRangePage, resolve, reject, untilAnswered),
    );
  }

  /** The revision of the store now. */
  *revision(): Routine<number> {
    return (yield* this.page({ key: new Uint8Array(0), countOnly: true })).revision;
  }

  #command<Answer>(encode: (command: ByteWriter) => void, decode: (reply: ByteReader) => Answer): Routine<Answer> {
    return answerTo((resolve, reject) => this.#session.submitCommand(encode, decode, resolve, reject, untilAnswered));
  }
}

/** Whether a call has failed for a reason that clients must expect. Anything else is a mistake in the client's code. */
export function isExpected(failure: unknown): boolean {
  return failure instanceof StoreError || (failure instanceof Error && "_tag" in failure);
}
