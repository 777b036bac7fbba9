/**
 * The first state of a cluster that is restored from a backup. The original cluster may have continued after the
 * backup. Its clients remember slots, revisions and lock tokens, and the restored cluster must not use these numbers
 * again.
 */
import { ByteWriter } from "@synod/wire";
import { KeyValueMachine } from "./machine.ts";
import { readSnapshotStart, replicaParts, restOf, Sessions, startParts } from "@synod/replica/internal";

/**
 * The state of a backup without its sessions, changed as if it belonged to a later slot. If the store has revisions,
 * they are increased by the same amount, and earlier ones count as compacted.
 *
 * @param slot the new slot; by default, the slot of the backup
 * @throws SnapshotMismatch when the backup belongs to another machine or format; DecodeError when it is damaged
 */
export function* withoutSessions(
  parts: Iterable<Uint8Array>,
  machineName: string,
  slot?: number,
): Generator<Uint8Array, undefined> {
  const { name, slot: slotOfBackup, reader } = readSnapshotStart(parts, machineName);
  const newSlot = slot ?? slotOfBackup;
  const noSessions = new Sessions().capture();
  const machine = new KeyValueMachine();
  if (name === machineName || machineName !== machine.name) {
    // These parts may be large, so they are passed on without being collected.
    yield* startParts(new ByteWriter(), name, newSlot, noSessions);
    yield* reader.rest();
    return undefined;
  }
  machine.restore(restOf(reader));
  machine.passOverRevisions(newSlot - slotOfBackup);
  yield* replicaParts(machine, newSlot, noSessions, machine.snapshot());
  return undefined;
}
