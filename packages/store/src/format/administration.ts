/** The commands and queries that concern the store as a whole: its status, quota, history and accounts, and imports. */
import { hasCallOfKind, utf8 } from "@synod/replica/internal";
import { byteString, type ByteReader, type ByteWriter } from "@synod/wire/internal";
import { keyData, largeValueData } from "./data.ts";
import { commandKind, queryKind, replyKind } from "./key-value.ts";
import { expectReply, readRecord } from "./replies.ts";
import { writeNumber } from "./transactions.ts";
import type { KeyChange } from "./types.ts";
import { whole } from "./whole.ts";

const administrativeKinds: ReadonlySet<number> = new Set([
  queryKind.accounts,
  commandKind.writeAccounts,
  commandKind.setQuota,
]);

/** Whether a client's message contains a call that needs the permission `administer`. */
export function needsAdministration({
  command,
  query,
}: {
  readonly command?: unknown;
  readonly query?: unknown;
}): boolean {
  if (command instanceof Uint8Array) return hasCallOfKind(command, true, administrativeKinds);
  return query instanceof Uint8Array && hasCallOfKind(query, false, administrativeKinds);
}

/** How far an import has come. */
export interface ImportProgress {
  /** Identifies what is imported, in ASCII. */
  readonly source: string;
  /** This number is added to the revisions of the source. */
  readonly offset: number;
  /** The revision of the source up to which all changes are imported. */
  readonly through: number;
}

export interface StoreStatus {
  /** False for the store of an earlier release. Its revision is 0 if it has no revisions. */
  readonly isCurrent: boolean;
  readonly revision: number;
  readonly compacted: number;
  /** The size of the present keys, leases and locks, and that of the history. */
  readonly sizeBytes: number;
  readonly historyBytes: number;
  /** 0 for none. */
  readonly quotaBytes: number;
  /** Whether the store has refused a write for lack of space, and would still do so. */
  readonly isFull: boolean;
  readonly imported: ImportProgress | undefined;
}

/** A query. Answered by `readStatus`. */
export function encodeStatus(query: ByteWriter): void {
  query.u8(queryKind.status);
}

export function writeStatus(reply: ByteWriter, status: StoreStatus): void {
  const { isCurrent, revision, compacted, sizeBytes, historyBytes, quotaBytes, isFull, imported } = status;
  reply.u8(replyKind.status);
  for (const flag of [isCurrent, isFull, imported !== undefined]) reply.u8(flag ? 1 : 0);
  for (const number of [revision, compacted, sizeBytes, historyBytes, quotaBytes]) reply.integer(number);
  if (imported === undefined) return;
  reply.text(imported.source);
  reply.integer(imported.offset);
  reply.integer(imported.through);
}

/** @throws DecodeError */
export function readStatus(reply: ByteReader): StoreStatus {
  expectReply(reply, "status");
  const isCurrent = reply.flag("is current");
  const isFull = reply.flag("is full");
  const hasImport = reply.flag("has an import");
  return {
    isCurrent,
    isFull,
    revision: reply.integer("revision"),
    compacted: reply.integer("compacted"),
    sizeBytes: reply.integer("size"),
    historyBytes: reply.integer("size of the history"),
    quotaBytes: reply.integer("quota"),
    imported: hasImport
      ? { source: reply.text("source"), offset: reply.integer("offset"), through: reply.integer("through") }
      : undefined,
  };
}

/** @param isSet whether an operator has chosen the number */
export function encodeSetQuota(command: ByteWriter, quotaBytes: number, isSet: boolean): void {
  command.u8(commandKind.setQuota);
  command.integer(quotaBytes);
  command.u8(isSet ? 1 : 0);
}

/** The history for clients of etcd. A size of 0 means a quarter of the quota. */
export interface HistorySettings {
  readonly seconds: number;
  readonly sizeBytes: number;
}

/** Sets the history, which counts unless `retain` has changed the default. Answered by `readStoreRevision`. */
export function encodeKeepHistory(command: ByteWriter, { seconds, sizeBytes }: HistorySettings): void {
  command.u8(commandKind.keepHistory);
  command.integer(seconds);
  command.integer(sizeBytes);
}

/** The users and roles of etcd's clients. The store does not read these bytes, and no key leads to them. */
export interface StoredAccounts {
  /** The number of writes. */
  readonly version: number;
  readonly bytes: Uint8Array;
}

/** A query. With `after`, a long poll until the version is higher. Answered by `readAccounts`. */
export function encodeAccounts(query: ByteWriter, after: number | undefined): void {
  query.u8(queryKind.accounts);
  query.integer(after === undefined ? 0 : after + 1);
}

/** The bytes are left out if the version is not above `after`. @throws StoreError, DecodeError */
export function readAccounts(reply: ByteReader): StoredAccounts & { readonly revision: number } {
  expectReply(reply, "accounts");
  const revision = reply.integer("revision");
  const version = reply.integer("version");
  return { revision, version, bytes: new Uint8Array(reply.bytes("accounts")) };
}

/** Replaces the accounts if they have this version. Answered by `readAccountsWritten`. @throws LimitError */
export function encodeWriteAccounts(command: ByteWriter, { version, bytes }: StoredAccounts): void {
  const checked = largeValueData(bytes, "accounts");
  command.u8(commandKind.writeAccounts);
  command.integer(version);
  command.bytes(checked);
}

export interface AccountsWritten {
  readonly isWritten: boolean;
  readonly version: number;
  readonly revision: number;
}

/** @throws StoreError, DecodeError */
export function readAccountsWritten(reply: ByteReader): AccountsWritten {
  expectReply(reply, "accountsWritten");
  return { revision: reply.integer("revision"), version: reply.integer("version"), isWritten: reply.flag("written") };
}

/** Changes of another store, in the order of their revisions there. */
export interface ImportBatch extends Omit<ImportProgress, "offset"> {
  readonly changes: readonly KeyChange[];
}

/** Answered by `readImported`. @throws LimitError, RangeError */
export function encodeImport(command: ByteWriter, { source, through, changes }: ImportBatch): void {
  whole(command, () => {
    command.u8(commandKind.import);
    command.text(byteString(utf8(source)));
    command.integer(through);
    command.u32(changes.length);
    for (const { kind, record } of changes) {
      command.u8(kind === "delete" ? 1 : 0);
      command.bytes(keyData(record.key));
      command.bytes(largeValueData(record.value));
      for (const number of [record.createRevision, record.modRevision, record.version]) command.integer(number);
      writeNumber(command, record.lease, "lease");
    }
  });
}

/** Reads the command after its kind. @throws DecodeError */
export function readImport(command: ByteReader): ImportBatch {
  const source = command.text("source");
  const through = command.integer("through");
  const changes: KeyChange[] = [];
  for (let left = command.u32("count of changes"); left > 0; left--) {
    changes.push({ kind: command.flag("deleted") ? "delete" : "put", record: readRecord(command) });
  }
  command.end("import");
  return { source, through, changes };
}

/** @throws StoreError, DecodeError */
export function readImported(reply: ByteReader): Omit<ImportProgress, "source"> & { readonly revision: number } {
  expectReply(reply, "imported");
  return { revision: reply.integer("revision"), offset: reply.integer("offset"), through: reply.integer("through") };
}
