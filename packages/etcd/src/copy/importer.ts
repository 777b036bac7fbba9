/** Writes the history of an etcd into a store, with etcd's revisions: first from a snapshot, then change by change. */
import type { CallOptions } from "@synod/calls/internal";
import { internalsOf, type StoreInternals } from "@synod/client/internal";
import { LimitError } from "@synod/replica";
import type { KeyChange } from "@synod/store/internal";
import { randomUUID } from "node:crypto";
import { open, type FileHandle } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { merge, type Accounts, type User } from "../auth/accounts.ts";
import { KnownAccounts } from "../auth/known-accounts.ts";
import { requireAllWrites } from "./data-folder/require-all-writes.ts";
import { verifyChecksum } from "../snapshot/checksum.ts";
import { EtcdSnapshot } from "../snapshot/read-snapshot.ts";
import { endedLease, pagesOf } from "../snapshot/read-store.ts";
import { isRefusal, storeOf, type EtcdStore } from "../store.ts";
import { contentsOf, keyOf, nameOf, planOf, type Contents, type Plan, type Position } from "./import-plan.ts";
import { ImportRefused } from "./import-refused.ts";
import { ImportedLeases } from "./imported-leases.ts";

export interface Imported {
  readonly keys: number;
  readonly leases: number;
  readonly users: number;
  /** The revision of the etcd that was copied. */
  readonly revision: number;
}

export interface ImportOptions extends CallOptions {
  /** Gets what the operator must know, for example that clients will see other revisions than in etcd. */
  readonly onNotice?: ((text: string) => void) | undefined;
}

/** The path of a file, or a function that downloads a snapshot and checks its SHA-256. */
export type SnapshotSource = string | (() => Promise<FileHandle>);

/** How long each call of the store may take, in milliseconds. */
const defaultDeadlineMs = 60_000;
/** A batch ends with the first revision that takes it above this size. Only a very large revision is split. */
const batchBytes = 256 * 1024;
const maxBatchBytes = 1280 * 1024;
/** At most what a change needs besides its key and value. */
const changeBytes = 48;
const maxShownKeys = 5;
const maxShownAccounts = 50;

export class Importer implements Disposable {
  readonly leases: ImportedLeases;
  readonly #store: EtcdStore;
  readonly #internals: StoreInternals;
  readonly #options: CallOptions;
  readonly #notice: (text: string) => void;
  #position: Position = { source: "", offset: 0, through: 0 };
  /** The revision of the store after the last batch. */
  #revision = 0;
  #hasOtherWriters = false;

  constructor(store: EtcdStore, { onNotice = () => undefined, ...options }: ImportOptions = {}) {
    this.#store = store;
    this.#internals = internalsOf(store);
    this.#options = { deadlineMs: defaultDeadlineMs, ...options };
    this.#notice = onNotice;
    this.leases = new ImportedLeases(store, this.#options);
  }

  [Symbol.dispose](): void {
    this.leases[Symbol.dispose]();
  }

  /** The last revision of etcd that is completely copied. */
  get through(): number {
    return this.#position.through;
  }

  /**
   * Copies what the store lacks of a snapshot. Nothing is written if the snapshot is damaged or lacks writes. The download
   * comes second, because another import that advances meanwhile would make the snapshot look like an old one.
   */
  async copySnapshot(source: SnapshotSource, tell: (copied: number, keys: number) => void): Promise<Imported> {
    const { imported: last, quotaBytes, revision: revisionBefore } = await this.#status();
    await using file = await (typeof source === "string" ? open(source) : source());
    if ((await file.stat()).isDirectory()) throw new ImportRefused("it is a folder: name its file member/snap/db");
    const snapshot = new EtcdSnapshot(file.fd);
    const hasChecksum = await verifyChecksum(file);
    const contents = await contentsOf(snapshot, last);
    const { keys, revision, histories, usedLeases } = contents;
    const accounts = snapshot.accounts();
    const leases = [...snapshot.leases()];
    if (!hasChecksum && typeof source === "string") requireAllWrites(snapshot, source);
    if (!hasChecksum) this.#notice(noChecksum);
    if (contents.sizeBytes > quotaBytes) {
      const sizes = `etcd has ${contents.sizeBytes} bytes of keys and values, but the quota of the cluster is ${quotaBytes}`;
      throw new ImportRefused(`${sizes}: raise the quota`);
    }
    const isKnownEtcd = last?.source === this.#position.source;
    let plan = await planOf(contents, pagesOf(this.#store, this.#options), last, isKnownEtcd);
    if (!plan.isSameEtcd) {
      await this.leases.requireNoCollision(leases, (id, key) => histories.get(nameOf(key))?.lease === id);
    }

    await this.#begin(plan, last);
    // Accounts come first, so that the keys are never readable without a login.
    await this.#addAccounts(accounts);
    await this.leases.add(leases);
    await this.leases.add(Array.from(usedLeases, endedLease));
    // A lease that expired before its first renewal has deleted keys that the plan counts as copied.
    if (plan.continues && (await this.#status()).revision !== revisionBefore) {
      plan = await planOf(contents, pagesOf(this.#store, this.#options), last, plan.isSameEtcd);
      if (!plan.continues) await this.#begin(plan, last);
    }
    const counted = new Counted(contents, this.through);
    await this.write(this.#missing(snapshot, plan, counted), revision, () => tell(counted.keys, keys));
    // The owner of a lease that has ended in etcd could renew its copy, and would not learn that its keys are gone.
    await this.leases.remove([...plan.copiedLeases].filter((id) => !this.leases.has(id)));
    if (this.#position.offset === 0) await this.#compact(contents.compacted);
    return { keys, leases: leases.length, users: Object.keys(accounts.users).length, revision };
  }

  /** Writes changes, which must be all that etcd made after the copied ones, up to the revision `through`. */
  async write(changes: Iterable<KeyChange>, through: number, onBatch: () => void = () => undefined): Promise<void> {
    let batch: KeyChange[] = [];
    let sizeBytes = 0;
    for (const change of changes) {
      const { modRevision } = change.record;
      const isNewRevision = modRevision !== batch.at(-1)?.record.modRevision;
      const isFull = sizeBytes + bytesOf(change) > maxBatchBytes || (isNewRevision && sizeBytes >= batchBytes);
      if (isFull && batch.length > 0) {
        await this.#writeBatch(batch, modRevision - 1);
        onBatch();
        batch = [];
        sizeBytes = 0;
      }
      batch.push(change);
      sizeBytes += bytesOf(change);
    }
    await this.#writeBatch(batch, through);
    onBatch();
  }

  /** Rejects if the store lacks copied changes, as after a recovery. A later batch would move its position past them. */
  async requireKept(): Promise<void> {
    const { imported } = await this.#status();
    if (imported !== undefined && imported.source !== this.#position.source) throw new ImportRefused(anotherImport);
    if ((imported?.through ?? 0) < this.through) throw new ImportRefused(lostChanges);
  }

  #status() {
    return this.#internals.status(this.#options);
  }

  async #begin({ continues, isSameEtcd }: Plan, last: Position | undefined): Promise<void> {
    const { imported, revision } = await this.#status();
    if (!isDeepStrictEqual(imported, last)) throw new ImportRefused(anotherImport);
    if (continues && last !== undefined) {
      this.#position = last;
      this.#revision = revision;
    } else {
      const source = `etcd ${randomUUID()}`;
      const { offset } = await this.#internals.importChanges({ source, changes: [], through: 0 }, this.#options);
      this.#position = { source, offset, through: 0 };
      if (isSameEtcd) this.#notice(startsAgain);
    }
    if (this.#position.offset > 0) this.#notice(higherRevisions(this.#position.offset));
  }

  async #addAccounts(accounts: Accounts): Promise<void> {
    const known = new KnownAccounts(storeOf(this.#store));
    const differing = differencesOf(await known.refresh(), accounts);
    if (differing.length > 0) this.#notice(keptAccounts(differing));
    await known.change((there) => merge(there, accounts));
  }

  /** The changes that make the store equal to the snapshot. */
  *#missing(
    snapshot: EtcdSnapshot,
    { isSameEtcd, staleKeys, doubtfulKeys, ownKeys, isWritten }: Plan,
    counted: Counted,
  ): Generator<KeyChange, void> {
    const { offset, through } = this.#position;
    // In a store with data, a stale key cannot be told from one that its own clients wrote during the import.
    const deletes = isSameEtcd && offset === 0;
    if (staleKeys.length > 0)
      this.#notice((deletes ? deletedKeys : isSameEtcd ? remainingKeys : unknownKeys)(staleKeys));
    if (doubtfulKeys.length > 0) this.#notice(remainingKeys(doubtfulKeys));
    if (ownKeys.size > 0) this.#notice(keptKeys([...ownKeys]));
    if (deletes) for (const name of staleKeys) yield deletionOf(name, through + 1);
    for (const change of snapshot.changes()) {
      if (change.record.modRevision <= through) continue;
      const name = nameOf(change.record.key);
      if (!ownKeys.has(name) && !isWritten(change.record)) yield change;
      counted.add(name, change);
    }
  }

  async #writeBatch(changes: readonly KeyChange[], through: number): Promise<void> {
    await this.requireKept();
    this.leases.requireAlive();
    const { source, offset } = this.#position;
    const written = await this.#internals
      .importChanges({ source, changes, through }, this.#options)
      .catch((failure: unknown) => Promise.reject(explained(failure, changes)));
    if (written.offset !== offset) throw new ImportRefused(anotherImport);
    this.#position = { source, offset, through: written.through };
    const expected = Math.max(written.through, changes.at(-1)?.record.modRevision ?? 0) + offset;
    // A gap in etcd's history lets later changes have their own revisions again, so the end of the batch does not show all.
    const beganLate = (changes[0]?.record.modRevision ?? Infinity) + offset < this.#revision;
    this.#revision = written.revision;
    if (changes.length === 0 || (written.revision <= expected && !beganLate) || this.#hasOtherWriters) return;
    this.#hasOtherWriters = true;
    this.#notice(otherWriters);
  }

  /** Without this, a watch from an earlier revision would silently miss the changes that etcd has compacted. */
  async #compact(revision: number): Promise<void> {
    if (revision === 1) return;
    try {
      await this.#store.compact(revision, this.#options);
    } catch (failure) {
      if (!isRefusal(failure, "compacted")) throw failure;
    }
  }
}

/** Counts the keys whose last version is copied. */
class Counted {
  readonly #histories: Contents["histories"];
  keys = 0;

  constructor({ histories }: Contents, through: number) {
    this.#histories = histories;
    for (const { sizeBytes, lastRevision } of histories.values()) {
      if (sizeBytes > 0 && lastRevision <= through) this.keys += 1;
    }
  }

  add(name: string, { kind, record }: KeyChange): void {
    if (kind === "put" && this.#histories.get(name)?.lastRevision === record.modRevision) this.keys += 1;
  }
}

/** The users and roles of the cluster that etcd has in another form, or does not have. */
function differencesOf(own: Accounts, ofEtcd: Accounts): readonly string[] {
  const essentials = (user: User | undefined) => user && [user.password, user.roles.toSorted()];
  const users = Object.keys(own.users).filter(
    (name) => !isDeepStrictEqual(essentials(own.users[name]), essentials(ofEtcd.users[name])),
  );
  const roles = Object.keys(own.roles).filter((name) => !isDeepStrictEqual(own.roles[name], ofEtcd.roles[name]));
  return [
    ...users.map((name) => `user ${JSON.stringify(name)}`),
    ...roles.map((name) => `role ${JSON.stringify(name)}`),
  ];
}

function bytesOf({ record: { key, value } }: KeyChange): number {
  return key.length + value.length + changeBytes;
}

function deletionOf(name: string, modRevision: number): KeyChange {
  const record = { key: keyOf(name), value: new Uint8Array(0), createRevision: 0, modRevision, version: 0, lease: 0n };
  return { kind: "delete", record, previous: undefined };
}

function explained(failure: unknown, [first]: readonly KeyChange[]): unknown {
  if (isRefusal(failure, "noSpace")) {
    const advice = "raise the quota or delete keys, and then run the import again to continue";
    return new ImportRefused(`the cluster has reached its quota: ${advice}`, { cause: failure });
  }
  if (!(failure instanceof LimitError) || first === undefined) return failure;
  // A change that is too large has a batch of its own.
  const key = shown([nameOf(first.record.key)]);
  const advice = "delete it in etcd or make it smaller, and compact etcd";
  return new ImportRefused(`the key ${key} is too large (${failure.message}): ${advice}`, { cause: failure });
}

function shown(names: readonly string[]): string {
  const first = names.slice(0, maxShownKeys).map((name) => Buffer.from(name.slice(0, 200), "latin1").toString());
  return first.map((text) => JSON.stringify(text)).join(", ") + (names.length > maxShownKeys ? ", ..." : "");
}

const anotherImport = "another import runs in this cluster: stop it first";
const lostChanges = "the cluster has lost copied changes in a recovery or restore: run the import again";
const noChecksum = "the database of a data folder has no SHA-256, so damaged values cannot be detected";
const startsAgain =
  "the keys of the last import have changed in the cluster, or the snapshot is older, so everything is copied again";
const otherWriters =
  "the cluster has got other writes during the import, so some changes have later revisions than planned; clients that come from etcd must read their keys again";

const higherRevisions = (offset: number): string =>
  `the cluster already had data, so each revision is ${offset} higher than in etcd; keys keep their order of creation. Restart the clients that come from etcd: a resumed watch would repeat changes, and comparisons and locks would use the old revisions`;
const keptAccounts = (names: readonly string[]): string =>
  `the cluster keeps its own version of ${names.length} accounts that differ from etcd's or that etcd lacks; change or delete them with etcdctl: ${names.slice(0, maxShownAccounts).join(", ")}`;
const unknownKeys = (names: readonly string[]): string =>
  `${names.length} keys of the last import remain in the cluster, although this etcd does not have them: ${shown(names)}`;
const keptKeys = (names: readonly string[]): string =>
  `${names.length} keys that etcd has deleted remain in the cluster, because other clients may have written them: ${shown(names)}`;
const deletedKeys = (names: readonly string[]): string =>
  `etcd has compacted changes that were not copied yet; deleting ${names.length} keys that it no longer has: ${shown(names)}`;
const remainingKeys = (names: readonly string[]): string =>
  `etcd has compacted changes that were not copied yet; ${names.length} keys that it does not have remain in the cluster, because other clients may have written them: ${shown(names)}`;
