/**
 * Snapshots of the store. Until it has revisions:
 *
 *     (key bytes | value bytes) for each key | 0xffffffff u32
 *
 * With revisions:
 *
 *     0xfffffffe u32 | 3 u32 | first, current and compacted revision, changes, bytes and seconds to keep, last renewal: an integer each
 *     quota, 1 if it is set, inherited quota, refused bytes, 1 if there is a history for etcd, its seconds and bytes: an integer each
 *     version of the accounts integer | accounts bytes
 *     1 integer if there was an import | its source text | its offset, through, revision: an integer each
 *     last slot with a time, clock of the locks: an integer each | count u32 | (name text | count u32 | places, as in `locks.ts`) for each lock
 *     count u32 | (lease number | seconds to live, renewal: an integer each) for each lease
 *     count u32 of the changes that are remembered
 *     version for each key | 0xffffffff u32
 *     (revision integer | 1 u32 if it deleted the key | 1 u32 if the key was there before | that version, if so) for each change
 *
 *     version    key bytes | value bytes | created, modified, version: an integer each | lease number
 *                | which of the changes has written it, from 1 u32; 0 for none
 *
 * Version 2 lacks the locks, and version 1 also the lines from the quota to the import.
 * Keys are sorted by shard, and within a shard by their bytes. Changes are sorted by revision.
 */
import { limits } from "@synod/protocol";
import { ByteWriter, setIntegerAt } from "@synod/wire/internal";
import { newContents, type Contents } from "./contents.ts";
import { none, type ChangesLog } from "./revisions/changes-log.ts";
import { absent } from "./memory/key-table.ts";
import { KeyValueState } from "./memory/key-value-state.ts";
import { partBytes, PartsReader, partsOf, withSpareWriter, type NextPart } from "@synod/replica/internal";
import { Revisions } from "./revisions/revisions.ts";
import { recordBytes } from "./revisions/transactions.ts";
import { SnapshotOrder, type Captured } from "./memory/snapshot-order.ts";
import { numberOf } from "./format/transactions.ts";
import { WrittenEntries } from "./format/written-entries.ts";
import {
  completeStamp,
  newStamp,
  readStampAt,
  writeEntry,
  type Stamp,
  type VersionElsewhere,
} from "./memory/versions.ts";

/** Replaces the length of a key after the last entry. */
const lastEntry = 0xffffffff;
/** Replaces the length of a key at the beginning of a snapshot with revisions. */
const revisionsMark = 0xfffffffe;

/** How many entries are sorted at a time for a snapshot. */
const stepKeys = 16 * 1024;

/** A snapshot of the present entries, without revisions. */
export function plainParts(state: KeyValueState, nextPart: NextPart): IterableIterator<Uint8Array> {
  const captured = state.capture();
  return partsOf(
    withSpareWriter((writer) => entryParts(writer, captured, nextPart)),
    () => state.release(captured),
  );
}

/** A snapshot of the present store, with its revisions. */
export function revisedParts(contents: Contents, nextPart: NextPart): IterableIterator<Uint8Array> {
  const { revisions } = contents;
  const { state } = revisions;
  const captured = state.capture();
  // The revisions and leases at the start of the snapshot are copied now, because the store goes on changing.
  const start = new ByteWriter();
  writeStart(contents, start);
  const leases = revisions.leases.records.copy();
  const versions = new Versions(revisions, captured);
  const parts = withSpareWriter(function* (writer) {
    writer.raw(start.view());
    for (const records of leases) {
      writer.raw(records);
      if (writer.length >= partBytes) yield* nextPart(writer);
    }
    return yield* versionParts(writer, captured, versions, nextPart);
  });
  return partsOf(parts, () => state.release(captured));
}

/** Reads a snapshot. `contents` is undefined when it has no revisions. @throws DecodeError */
export function readSnapshot(parts: Iterable<Uint8Array>): { state: KeyValueState; contents: Contents | undefined } {
  const reader = new PartsReader(parts);
  const start = reader.u32("key length");
  const state = new KeyValueState();
  try {
    const contents = start === revisionsMark ? readContents(reader, state) : undefined;
    if (contents === undefined) readEntries(reader, start, state);
    reader.end("key-value snapshot");
    state.sort();
    return { state, contents };
  } catch (failure) {
    state.entries.close();
    throw failure;
  }
}

/** While the entries are being sorted, the parts are empty, so that commands can run in between. */
function* entryParts(writer: ByteWriter, captured: Captured, nextPart: NextPart): Generator<Uint8Array, undefined> {
  const order = new SnapshotOrder(captured);
  while (!order.advance(stepKeys)) yield new Uint8Array(0);
  for (const place of order.places) {
    writeEntry(captured.chunks, place, writer);
    if (writer.length >= partBytes) yield* nextPart(writer);
  }
  writer.u32(lastEntry);
  yield* nextPart(writer);
  return undefined;
}

function writeStart(contents: Contents, writer: ByteWriter): void {
  const { first, current, compacted, retained, leases } = contents.revisions;
  const { changes, sizeBytes, seconds = 0 } = retained;
  writer.u32(revisionsMark);
  writer.u32(contents.version);
  for (const number of [first, current, compacted, changes, sizeBytes, seconds, leases.renewals])
    writer.integer(number);
  if (contents.version >= 2) writeSettings(contents, writer);
  if (contents.version >= 3) {
    writer.integer(contents.timedSlot);
    contents.revisions.locks.write(writer);
  }
  writer.u32(leases.size);
}

function writeSettings({ revisions: { quota, history }, accounts, imported }: Contents, writer: ByteWriter): void {
  const { wish, inheritedBytes, refusedBytes } = quota;
  for (const number of [wish.quotaBytes, +wish.isQuotaSet, inheritedBytes, refusedBytes]) writer.integer(number);
  for (const number of [history ? 1 : 0, history?.seconds ?? 0, history?.sizeBytes ?? 0]) writer.integer(number);
  writer.integer(accounts.version);
  writer.bytes(accounts.bytes);
  writer.integer(imported ? 1 : 0);
  if (imported === undefined) return;
  writer.text(imported.source);
  for (const number of [imported.offset, imported.through, imported.revision]) writer.integer(number);
}

function readSettings(reader: PartsReader, contents: Contents): void {
  const { revisions } = contents;
  const wish = { quotaBytes: reader.integer("quota"), isQuotaSet: reader.integer("quota is set") === 1 };
  revisions.quota.set(wish, reader.integer("inherited quota"));
  revisions.quota.refusedBytes = reader.integer("refused bytes");
  const hasHistory = reader.integer("has a history") === 1;
  const history = { seconds: reader.integer("seconds of history"), sizeBytes: reader.integer("bytes of history") };
  if (hasHistory) revisions.keep(revisions.retained, history);
  contents.accounts = {
    version: reader.integer("version of the accounts"),
    bytes: new Uint8Array(reader.bytes("accounts")),
  };
  if (reader.integer("has an import") === 0) return;
  const source = reader.text("source");
  const offset = reader.integer("offset");
  contents.imported = { source, offset, through: reader.integer("through"), revision: reader.integer("revision") };
}

/** Writes versions of the captured state. */
class Versions {
  readonly log: ChangesLog;
  readonly #captured: Captured;
  readonly #first: number;
  /** The first revision whose changes are remembered. */
  readonly #oldest: number;
  readonly #stamp = newStamp();

  constructor({ log, first, compacted }: Revisions, captured: Captured) {
    this.log = log.capture(captured.chunks);
    this.#captured = captured;
    this.#first = first;
    this.#oldest = Math.max(compacted, first + 1);
  }

  write(place: number, writer: ByteWriter): void {
    const stamp = this.#stamp;
    writeEntry(this.#captured.chunks, place, writer);
    readStampAt(this.#captured.chunks, place, stamp);
    const writtenBy = stamp.modified >= this.#oldest ? this.log.numberOf(stamp.change) - this.log.kept + 1 : 0;
    completeStamp(stamp, this.#first);
    const at = writer.reserve(36);
    const { numbers } = writer;
    setIntegerAt(numbers, at, stamp.created);
    setIntegerAt(numbers, at + 8, stamp.modified);
    setIntegerAt(numbers, at + 16, stamp.version);
    numbers.setUint32(at + 24, stamp.leaseLow, true);
    numbers.setUint32(at + 28, stamp.leaseHigh, true);
    numbers.setUint32(at + 32, writtenBy, true);
  }
}

function* versionParts(
  writer: ByteWriter,
  captured: Captured,
  versions: Versions,
  nextPart: NextPart,
): Generator<Uint8Array, undefined> {
  const { log } = versions;
  writer.u32(log.next - log.kept);
  const order = new SnapshotOrder(captured);
  while (!order.advance(stepKeys)) yield new Uint8Array(0);
  for (const place of order.places) {
    versions.write(place, writer);
    if (writer.length >= partBytes) yield* nextPart(writer);
  }
  writer.u32(lastEntry);
  for (let change = log.kept; change < log.next; change++) {
    const before = log.before(change);
    writer.integer(log.revision(change));
    writer.u32(log.isDeletion(change) ? 1 : 0);
    writer.u32(before === none ? 0 : 1);
    if (before !== none) versions.write(before, writer);
    if (writer.length >= partBytes) yield* nextPart(writer);
  }
  yield* nextPart(writer);
  return undefined;
}

function readEntries(reader: PartsReader, firstKeyBytes: number, state: KeyValueState): void {
  const entry = new ByteWriter();
  for (let keyBytes = firstKeyBytes; keyBytes !== lastEntry; keyBytes = reader.u32("key length")) {
    readEntry(reader, keyBytes, entry);
    const bytes = entry.view();
    const found = state.find(bytes, 0, keyBytes);
    if (found === absent) state.addUnsorted(bytes, keyBytes);
    else state.entries.replace(found, bytes, keyBytes, bytes.length);
  }
}

/** Reads a key, whose length is already known, and a value. */
function readEntry(reader: PartsReader, keyBytes: number, entry: ByteWriter): void {
  // Our clients send no key that long, but a transaction accepts it.
  if (keyBytes > recordBytes) throw reader.error("key", `at most ${recordBytes} bytes, got ${keyBytes}`);
  entry.clear();
  entry.raw(reader.raw(keyBytes, "key"));
  const valueBytes = reader.u32("value length");
  if (valueBytes > limits.largeStoredBytes) {
    throw reader.error("value", `at most ${limits.largeStoredBytes} bytes, got ${valueBytes}`);
  }
  entry.raw(reader.raw(valueBytes, "value"));
}

function readContents(reader: PartsReader, state: KeyValueState): Contents {
  const version = reader.u32("version of the revisions");
  if (version !== 1 && version !== 2 && version !== 3)
    throw reader.error("version of the revisions", `1 to 3, got ${version}`);
  const first = reader.integer("first");
  const current = reader.integer("current");
  const compacted = reader.integer("compacted");
  const revisions = new Revisions(state, first, current, compacted);
  const contents = newContents(revisions, version);
  revisions.keep({
    changes: reader.integer("changes to keep"),
    sizeBytes: reader.integer("bytes to keep"),
    seconds: reader.integer("seconds to keep"),
  });
  const { leases } = revisions;
  leases.renewals = reader.integer("last renewal");
  if (version >= 2) readSettings(reader, contents);
  if (version >= 3) {
    contents.timedSlot = reader.integer("slot of the time");
    revisions.locks.read(reader);
  }
  for (let left = reader.u32("count of leases"); left > 0; left--) {
    const low = reader.u32("lease");
    const high = reader.u32("lease");
    leases.add(numberOf(low, high), reader.integer("seconds to live"), reader.integer("renewal"));
  }
  new VersionsReader(reader, revisions, reader.u32("count of changes")).read();
  return contents;
}

class VersionsReader {
  readonly #reader: PartsReader;
  readonly #revisions: Revisions;
  readonly #changes: number;
  readonly #written = new WrittenEntries();
  readonly #entry = new ByteWriter();
  readonly #stamp = newStamp();
  /** The change that wrote the last version; -1 for none. */
  #writtenBy = -1;

  constructor(reader: PartsReader, revisions: Revisions, changes: number) {
    this.#reader = reader;
    this.#revisions = revisions;
    this.#changes = changes;
  }

  read(): void {
    const reader = this.#reader;
    for (let keyBytes = reader.u32("key length"); keyBytes !== lastEntry; keyBytes = reader.u32("key length")) {
      this.#readKey(keyBytes);
    }
    for (let change = 0; change < this.#changes; change++) {
      this.#readChange(change);
    }
    if (!this.#revisions.log.isWhole) throw reader.error("change", "one whose version is there");
  }

  #readKey(keyBytes: number): void {
    const { state, leases } = this.#revisions;
    const { leaseLow, leaseHigh } = this.#readVersion(keyBytes, this.#changes);
    const bytes = this.#entry.view();
    if (state.find(bytes, 0, keyBytes) !== absent) throw this.#reader.error("key", "each key once");
    const entry = state.addUnsorted(bytes, keyBytes);
    state.entries.stamp(entry, this.#stamp);
    this.#written.add(this.#writtenBy);
    if (leaseLow !== 0 || leaseHigh !== 0) leases.attach(numberOf(leaseLow, leaseHigh), entry);
  }

  #readChange(change: number): void {
    const reader = this.#reader;
    const revision = reader.integer("revision");
    const isDeletion = reader.u32("deleted the key") === 1;
    const isThere = reader.u32("was there before") === 1;
    const written = { isDeletion, entry: this.#written.entryOf(change) };
    this.#revisions.log.addRead(revision, written, isThere ? this.#readBefore(change) : undefined);
  }

  #readBefore(change: number): VersionElsewhere {
    const keyBytes = this.#reader.u32("key length");
    const stamp = this.#readVersion(keyBytes, change);
    return { bytes: this.#entry.view(), keyBytes, stamp };
  }

  /**
   * Reads a version with a key of this length into `#entry` and `#stamp`. A change below `changes` must have written
   * it.
   */
  #readVersion(keyBytes: number, changes: number): Stamp {
    const reader = this.#reader;
    const stamp = this.#stamp;
    readEntry(reader, keyBytes, this.#entry);
    stamp.created = reader.integer("created");
    stamp.modified = reader.integer("modified");
    stamp.version = reader.integer("version");
    stamp.leaseLow = reader.u32("lease");
    stamp.leaseHigh = reader.u32("lease");
    const writtenBy = reader.u32("written by");
    if (writtenBy > changes) throw reader.error("written by", `at most ${changes}, got ${writtenBy}`);
    stamp.change = writtenBy === 0 ? 0 : writtenBy - 1;
    this.#writtenBy = writtenBy - 1;
    return stamp;
  }
}
