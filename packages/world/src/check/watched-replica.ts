/**
 * Observes a replica, and reports what it applies, the snapshots from which it is restored, and the snapshots that it
 * writes.
 */
import type { Replica } from "@synod/replica";
import { crc32c } from "@synod/wire";

export interface ReplicaWatch {
  applied(slot: number): void;
  restored(slot: number): void;
  /** Whether the states after this slot are compared on all nodes. */
  isCompared(slot: number): boolean;
  /** Whether the state of any replica after this slot is known. */
  isKnown(slot: number): boolean;
  /** Receives the checksum of the state after a slot. */
  holds(slot: number, checksum: number): void;
  /** Receives the checksum of a snapshot of the state after a slot, calculated from its parts. */
  snapshotted(slot: number, checksum: number): void;
}

/** Observes a replica from now on. Returns a function that compares its state immediately. */
export function watchReplica(replica: Replica, watch: ReplicaWatch): () => void {
  const apply = replica.apply.bind(replica);
  const restore = replica.restore.bind(replica);
  const snapshot = replica.snapshot.bind(replica);
  const compare = (): void => watch.holds(replica.appliedSlot, checksumOf(snapshot()));
  replica.apply = (slot, value, respond) => {
    apply(slot, value, respond);
    watch.applied(slot);
    if (watch.isCompared(slot)) compare();
  };
  replica.restore = (parts, expectedSlot) => {
    restore(parts, expectedSlot);
    watch.restored(replica.appliedSlot);
    compare();
  };
  replica.snapshot = () => {
    const slot = replica.appliedSlot;
    if (!watch.isKnown(slot)) compare();
    return observed(snapshot(), (checksum) => watch.snapshotted(slot, checksum));
  };
  return compare;
}

function checksumOf(parts: Iterable<Uint8Array>): number {
  let checksum = 0;
  for (const part of parts) checksum = crc32c(part, 0, part.length, checksum);
  return checksum;
}

/** Passes the parts on, and calls `done` with their checksum at the end. */
function observed(parts: IterableIterator<Uint8Array>, done: (checksum: number) => void): IterableIterator<Uint8Array> {
  let checksum = 0;
  const iterator: IterableIterator<Uint8Array> = {
    next() {
      const part = parts.next();
      if (part.done === true) done(checksum);
      else checksum = crc32c(part.value, 0, part.value.length, checksum);
      return part;
    },
    return(value?: unknown) {
      return parts.return?.(value) ?? { done: true, value };
    },
    [Symbol.iterator]: () => iterator,
  };
  return iterator;
}
