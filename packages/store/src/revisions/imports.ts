/**
 * Writes the changes of another store with their revisions, versions and leases. They become real history, so a watch
 * that began at the other store continues here.
 */
import { limits } from "@synod/protocol";
import { RefusalError, tooLargeToStore } from "@synod/replica/internal";
import type { ImportBatch, ImportProgress } from "../format/administration.ts";
import type { KeyChange } from "../format/types.ts";
import { absent } from "../memory/key-table.ts";
import { entryBytes } from "../memory/stored-entries.ts";
import { newStamp } from "../memory/versions.ts";
import type { Revisions } from "./revisions.ts";
import { recordBytes } from "./transactions.ts";

export interface Imported extends ImportProgress {
  /** The revision in which the last batch ended early, or 0. The next batch adds to it if nobody has written since. */
  readonly revision: number;
}

/** Revisions must stay exact numbers for ever, also after a restore has added the microseconds since 1970. */
const maxRevision = 2 ** 52;

/**
 * @param before the last import, which this one continues if it has the same source
 * @throws StoreError, LimitError, RefusalError; then nothing has changed
 */
export function importChanges(revisions: Revisions, before: Imported | undefined, batch: ImportBatch): Imported {
  const { source } = batch;
  const isNew = revisions.current === 1 && revisions.state.size === 0;
  const { offset, through, revision } =
    before?.source === source ? before : { offset: isNew ? 0 : revisions.current, through: 0, revision: 0 };
  const changes = batch.changes.filter(({ record }) => record.modRevision > through);
  requireValid(changes, batch.through, offset);
  revisions.requireRoom(changes.reduce((sum, change) => sum + bytesAddedBy(revisions, change), 0));
  let open = 0;
  for (const change of changes) {
    if (!hasEffect(revisions, change)) continue;
    const { modRevision } = change.record;
    if (modRevision !== open) {
      revisions.commit();
      const wanted = modRevision + offset;
      const continues = open === 0 && wanted === revision && revision === revisions.current;
      if (wanted > revisions.current || continues) revisions.continueAt(wanted);
      open = modRevision;
    }
    write(revisions, change, offset);
  }
  revisions.commit();
  if (batch.through + offset > revisions.current) revisions.continueAt(batch.through + offset + 1);
  const unfinished = open > batch.through ? revisions.current : open === 0 && batch.through <= through ? revision : 0;
  return { source, offset, through: Math.max(through, batch.through), revision: unfinished };
}

function requireValid(changes: readonly KeyChange[], through: number, offset: number): void {
  let last = 0;
  for (const { kind, record } of changes) {
    const { key, value, createRevision, modRevision, version } = record;
    const sizeBytes = key.length + value.length;
    if (Math.max(key.length, value.length) > limits.largeStoredBytes || sizeBytes > recordBytes)
      throw tooLargeToStore(sizeBytes);
    if (modRevision < last) throw new RefusalError("the changes of an import must be in the order of their revisions");
    if (
      kind === "put" &&
      (createRevision < 1 || createRevision > modRevision || version < 1 || version > maxRevision)
    ) {
      throw new RefusalError(
        `the key of revision ${modRevision} has an impossible version or revision of its creation`,
      );
    }
    last = modRevision;
  }
  if (Math.max(last, through) + offset > maxRevision)
    throw new RefusalError(`an import may reach revision ${maxRevision} at most`);
}

function bytesAddedBy({ state }: Revisions, { kind, record: { key, value } }: KeyChange): number {
  if (kind === "delete") return 0;
  const found = state.find(key, 0, key.length);
  return Math.max(0, value.length + (found === absent ? entryBytes + key.length : -state.entries.valueBytes(found)));
}

function hasEffect({ state }: Revisions, { kind, record: { key } }: KeyChange): boolean {
  return kind === "put" || state.find(key, 0, key.length) !== absent;
}

const stamp = newStamp();

function write(revisions: Revisions, { kind, record }: KeyChange, offset: number): void {
  const { state } = revisions;
  const { key, value, lease } = record;
  const found = state.find(key, 0, key.length);
  if (kind === "delete") return revisions.delete(found, key, 0, key.length);
  const entry = revisions.put(
    found,
    key,
    0,
    key.length,
    value,
    0,
    value.length,
    Number(lease & 0xffffffffn),
    Number(lease >> 32n),
  );
  revisions.readStamp(state.entries.place(entry), stamp);
  stamp.created = record.createRevision + offset;
  stamp.version = record.version;
  state.entries.stamp(entry, stamp);
}
