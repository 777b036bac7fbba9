/**
 * Decides whether a snapshot continues the last import of a store, or starts a new one. A snapshot does not name its
 * cluster, and different clusters can have the same id. So the content decides: an import continues only if the store
 * already has everything that would be skipped.
 */
import type { KeyRecord } from "@synod/store/internal";
import { setImmediate } from "node:timers/promises";
import { crc32 } from "node:zlib";
import type { EtcdSnapshot } from "../snapshot/read-snapshot.ts";
import type { Page } from "../snapshot/read-store.ts";

/** How far an import has come. A store remembers this. */
export interface Position {
  /** A name that differs for each import. */
  readonly source: string;
  /** What is added to the revisions of etcd. */
  readonly offset: number;
  /** The last revision of etcd that is completely copied. */
  readonly through: number;
}

/** What a snapshot contains about one key. */
interface KeyHistory {
  readonly firstRevision: number;
  lastRevision: number;
  /** Of the last version. The size is 0 if the key is deleted. */
  sizeBytes: number;
  lease: bigint;
  /** The fingerprint of the version that the last import has left in the store, if the snapshot has that version. */
  imported: number | undefined;
  /** The fingerprint of the version in the next revision, which the last import may have copied in part. */
  next: number | undefined;
}

export interface Contents {
  readonly revision: number;
  readonly compacted: number;
  /** By `nameOf`, including deleted keys. */
  readonly histories: ReadonlyMap<string, Readonly<KeyHistory>>;
  /** The number, size and leases of the keys that exist at `revision`. */
  readonly keys: number;
  readonly sizeBytes: number;
  readonly usedLeases: ReadonlySet<bigint>;
}

/** After this many changes, other work gets its turn, such as the renewal of leases. */
const changesPerTurn = 1000;

/** Reads all changes once, so that damage is found before anything is written. */
export async function contentsOf(snapshot: EtcdSnapshot, last: Position | undefined): Promise<Contents> {
  const compacted = snapshot.compacted();
  const histories = new Map<string, KeyHistory>();
  let revision = compacted;
  let count = 0;
  for (const { kind, record } of snapshot.changes()) {
    const { key, value, modRevision, lease } = record;
    const name = nameOf(key);
    const before = histories.get(name);
    let imported = before?.imported;
    if (last !== undefined && modRevision <= last.through) {
      imported = kind === "put" ? fingerprintOf(record, last.offset) : undefined;
    }
    const isNext = last !== undefined && modRevision === last.through + 1 && kind === "put";
    histories.set(name, {
      firstRevision: before?.firstRevision ?? modRevision,
      lastRevision: modRevision,
      sizeBytes: kind === "put" ? key.length + value.length : 0,
      lease,
      imported,
      next: isNext ? fingerprintOf(record, last.offset) : before?.next,
    });
    revision = Math.max(revision, modRevision);
    if (++count % changesPerTurn === 0) await setImmediate();
  }
  const existing = [...histories.values()].filter(({ sizeBytes }) => sizeBytes > 0);
  return {
    revision,
    compacted,
    histories,
    keys: existing.length,
    sizeBytes: existing.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    usedLeases: new Set(existing.map(({ lease }) => lease).filter((id) => id !== 0n)),
  };
}

export interface Plan {
  /** Whether the snapshot is from the etcd of the last import. */
  readonly isSameEtcd: boolean;
  /** Whether the last import continues. */
  readonly continues: boolean;
  /** Keys of the store that etcd had, too, but has deleted. Their history is left out, because it would delete them. */
  readonly ownKeys: ReadonlySet<string>;
  /** Keys that the store got during the last import, and whose deletion etcd may have compacted since. */
  readonly staleKeys: readonly string[];
  /** Other keys whose deletion etcd may have compacted. They stay, because either a client or an import has written them. */
  readonly doubtfulKeys: readonly string[];
  /** The leases of keys that the last import has certainly written. Other leases may belong to clients of the store. */
  readonly copiedLeases: ReadonlySet<bigint>;
  /** Whether the last import has written this change, although it was interrupted before the end of its revision. */
  isWritten(record: KeyRecord): boolean;
}

/** @param isKnownEtcd whether the caller knows that the snapshot is from the etcd of the last import */
export async function planOf(
  { histories, revision, compacted }: Contents,
  pages: AsyncIterable<Page>,
  last: Position | undefined,
  isKnownEtcd: boolean,
): Promise<Plan> {
  const { offset, through } = last ?? { offset: Infinity, through: 0 };
  const isSkipped = ({ imported, lastRevision }: KeyHistory): boolean =>
    imported !== undefined && lastRevision <= through;
  let lacking = [...histories.values()].filter(isSkipped).length;
  let hasImportedKeys = false;
  let hasMatch = false;
  const deleted: { readonly name: string; readonly isImported: boolean }[] = [];
  const staleKeys: string[] = [];
  const doubtfulKeys: string[] = [];
  const copiedLeases = new Set<bigint>();
  const unfinished = new Map<string, number>();
  for await (const { records } of pages) {
    for (const record of records) {
      const name = nameOf(record.key);
      const history = histories.get(name);
      const isImported = record.modRevision > offset;
      const isFromLastImport = isImported && record.modRevision <= through + offset;
      hasImportedKeys ||= isFromLastImport;
      if (history?.imported !== undefined && history.imported === fingerprintOf(record, 0)) {
        hasMatch = true;
        if (isSkipped(history)) lacking -= 1;
        if (record.lease !== 0n) copiedLeases.add(record.lease);
      }
      if (record.modRevision === through + offset + 1) unfinished.set(name, fingerprintOf(record, 0));
      if (history?.next !== undefined && history.next === unfinished.get(name)) hasMatch = true;
      if (history?.sizeBytes === 0) deleted.push({ name, isImported });
      const existedAtCompaction = history !== undefined && history.firstRevision <= compacted;
      if (compacted <= through || existedAtCompaction) continue;
      if (isFromLastImport) staleKeys.push(name);
      else if (last !== undefined && history === undefined) doubtfulKeys.push(name);
    }
  }
  const isSameEtcd = last !== undefined && (isKnownEtcd || hasMatch);
  const continues = last !== undefined && revision >= through && lacking === 0 && (isSameEtcd || !hasImportedKeys);
  return {
    isSameEtcd,
    continues,
    ownKeys: new Set(deleted.filter(({ isImported }) => !(isSameEtcd && isImported)).map(({ name }) => name)),
    staleKeys: isSameEtcd ? staleKeys : staleKeys.filter((name) => !histories.has(name)),
    doubtfulKeys,
    copiedLeases,
    isWritten: (record) =>
      continues &&
      record.modRevision === through + 1 &&
      unfinished.get(nameOf(record.key)) === fingerprintOf(record, offset),
  };
}

/** It leaves out the revision of the last change, which is higher in the store if others wrote during the import. */
function fingerprintOf({ createRevision, version, lease, value }: KeyRecord, offset: number): number {
  return crc32(value, crc32(`${createRevision + offset} ${version} ${lease}`));
}

/** A key as text, in which each character stands for a byte. */
export function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}

export function keyOf(name: string): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.from(name, "latin1"));
}
