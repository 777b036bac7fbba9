/**
 * Reads the write-ahead log of etcd. Its files are named SEQUENCE-INDEX.wal, with the index of their first entry in hexadecimal.
 *
 *     file    frames, and then zeros
 *     frame   length u56 | padding u8, in its lowest 3 bits | record | padding
 */
import { crc32c } from "@synod/wire";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { decode, MalformedMessage } from "../../protobuf/decode.ts";
import { bytes, int64, message, uint32 } from "../../protobuf/message.ts";

/** `crc` covers the data of all records so far. A file begins with a record that has the last value of the file before. */
const WalRecord = message({ type: int64(1), crc: uint32(2), data: bytes(3) });
const recordType = { entry: 2, crc: 4, snapshot: 5 } as const;
/** An entry of the type 0 is a request. The others change the members. */
const Entry = message({ type: int64(1), index: int64(3), data: bytes(4) });
const Snapshot = message({ index: int64(1) });

export interface WalFile {
  readonly path: string;
  readonly firstIndex: number;
}

/** The files in their order; none if there is no such folder. */
export function walFilesIn(folder: string): readonly WalFile[] {
  const names = statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(folder) : [];
  return names
    .filter((name) => /^[\da-f]{16}-[\da-f]{16}\.wal$/.test(name))
    .sort()
    .map((name) => ({ path: join(folder, name), firstIndex: Number.parseInt(name.slice(17), 16) }));
}

/**
 * The data of the entries after an index, which is empty unless it is a request. Undefined if the log no longer has all of them. It includes
 * entries that are not marked as committed, because etcd does not sync that mark before it answers.
 *
 * @throws MalformedMessage if a record is torn or damaged
 */
export function entriesAfter(index: number, files: readonly WalFile[]): readonly Buffer[] | undefined {
  const first = files.findLastIndex(({ firstIndex }) => firstIndex <= index + 1);
  if (first < 0) return undefined;
  const entries: Buffer[] = [];
  for (const { path } of files.slice(first)) {
    for (const { type, data } of recordsOf(readFileSync(path))) {
      if (type === recordType.snapshot && decode(Snapshot, data).index > index + entries.length) return undefined;
      if (type !== recordType.entry) continue;
      const entry = decode(Entry, data);
      if (entry.index > index + entries.length + 1) return undefined;
      // A new leader overwrites the entries from this one on.
      entries.length = Math.max(0, entry.index - index - 1);
      if (entry.index > index) entries.push(Buffer.from(entry.type === 0 ? entry.data : []));
    }
  }
  return entries;
}

function* recordsOf(file: Buffer): Generator<{ readonly type: number; readonly data: Buffer }, void> {
  for (let at = 0, crc = 0; at + 8 <= file.length;) {
    const head = file.readBigUInt64LE(at);
    if (head === 0n) return;
    const end = at + 8 + Number(BigInt.asUintN(56, head));
    if (end > file.length) throw new MalformedMessage("a record is cut short");
    const record = decode(WalRecord, file.subarray(at + 8, end));
    const data = Buffer.from(record.data.buffer, record.data.byteOffset, record.data.length);
    crc = record.type === recordType.crc ? record.crc : crc32c(data, 0, data.length, crc);
    if (crc !== record.crc) throw new MalformedMessage("a record has a wrong checksum");
    yield { type: record.type, data };
    at = end + Number((head >> 56n) & 7n);
  }
}
