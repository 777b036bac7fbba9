/** The calls of the store that only Synod's own packages use, such as the server for clients of etcd. */
import type { HistoryRequest, RangePage, RangeRequest } from "@synod/machines/internal";
import { encodeAccounts, encodeImport, encodeKeepHistory, encodeWriteAccounts } from "@synod/store/internal";
import { readAccounts, readAccountsWritten, readImported, readStoreRevision } from "@synod/store/internal";
import { encodeStatus, readStatus } from "@synod/store/internal";
import type { AccountsWritten, HistorySettings, ImportBatch, StoreStatus } from "@synod/store/internal";
import type { EncodedRecords, PageOf } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { CallOptions, QueryOptions } from "../base/admission.ts";
import { eachOf } from "../base/routine.ts";
import type { Connection } from "../session/connection.ts";
import { readRevisionsNow, type ReplicaChanges } from "./replica-history.ts";
import { presentRevisionOf } from "./replica-pages.ts";
import { convertPages, tellPages, type EncodedPage, type ReadPage } from "./whole-range.ts";

/** The property of a client that has its internals. It is the same in all copies of this module. */
export const internalsKey = Symbol.for("synod.store.internals");

/** Undefined for an object that only has some methods of a client. */
export function internalsOf(client: object): StoreInternals | undefined {
  return Reflect.get(client, internalsKey);
}

interface PageReaders {
  decoded(options: QueryOptions | undefined): ReadPage;
  encoded(options: QueryOptions | undefined): ReadPage<EncodedPage>;
}

export class StoreInternals {
  readonly #connection: Connection;
  readonly #readers: PageReaders;

  constructor(connection: Connection, readers: PageReaders) {
    this.#connection = connection;
    this.#readers = readers;
  }

  status(options?: QueryOptions): Promise<StoreStatus> {
    return this.#connection.session.query(encodeStatus, readStatus, options);
  }

  /** With `after`, this is a long poll until the version is higher, without a deadline unless one is given. */
  async accounts({ after, ...options }: QueryOptions & { readonly after?: number } = {}): Promise<
    ReturnType<typeof readAccounts>
  > {
    this.#connection.requireAdministration();
    const asking = after === undefined ? options : { deadlineMs: Infinity, ...options, isPatient: true };
    for (;;) {
      const accounts = await this.#connection.session.query(
        (query) => encodeAccounts(query, after),
        readAccounts,
        asking,
      );
      if (after === undefined || accounts.version > after) return accounts;
    }
  }

  /** Replaces the accounts if they have this version. */
  async writeAccounts(version: number, bytes: Uint8Array, options?: CallOptions): Promise<AccountsWritten> {
    this.#connection.requireAdministration();
    return this.#command((command) => encodeWriteAccounts(command, { version, bytes }), readAccountsWritten, options);
  }

  /** Sets the history for clients of etcd. It counts unless a program has called `retain`. */
  async keepHistory(history: HistorySettings, options?: CallOptions): Promise<void> {
    await this.#command((command) => encodeKeepHistory(command, history), readStoreRevision, options);
  }

  /** Writes changes of another store with their revisions. See `imports.ts` of @synod/store. */
  importChanges(batch: ImportBatch, options?: CallOptions): Promise<ReturnType<typeof readImported>> {
    return this.#command((command) => encodeImport(command, batch), readImported, options);
  }

  /** The pages of a range, all as of one revision. The options apply to each page. */
  pages(request: RangeRequest, options?: QueryOptions): AsyncIterable<RangePage> {
    return eachOf(tellPages(request, this.#readers.decoded(options)));
  }

  /** The same without an object for each record, and from the replica in this thread if there is one. */
  convertedPages<Records>(
    request: RangeRequest,
    convert: (records: EncodedRecords) => Records,
    options?: QueryOptions,
  ): AsyncIterable<PageOf<Records>> {
    return eachOf(convertPages(tellPages(request, this.#readers.encoded(options)), convert));
  }

  get hasLocalReplica(): boolean {
    return this.#connection.localReplica !== undefined;
  }

  /** The revision of the replica in this thread, if there is one that answers. */
  localRevision(): number | undefined {
    const { localReplica } = this.#connection;
    return localReplica && presentRevisionOf(localReplica);
  }

  /** Calls back after each slot of the replica in this thread, until the returned function is called. */
  followSlots(applied: () => void): (() => void) | undefined {
    return this.#connection.localReplica?.follow(() => (applied(), true));
  }

  /** The next changes, at once; undefined if no replica in this thread can give them. */
  localChanges(request: HistoryRequest): ReplicaChanges | undefined {
    const { localReplica } = this.#connection;
    return localReplica && readRevisionsNow(localReplica, request);
  }

  async #command<Answer>(
    encode: (command: ByteWriter) => void,
    decode: (reply: ByteReader) => Answer,
    options: CallOptions | undefined,
  ): Promise<Answer> {
    this.#connection.requireRevisions();
    return this.#connection.session.command(encode, decode, options);
  }
}
