/**
 * The first state of a cluster that is restored from a backup. The original cluster may have continued after the
 * backup. Its clients remember slots, revisions, sessions, lease ids and lock tokens, and the restored cluster must not use these numbers
 * again.
 */
import { ByteReader, ByteWriter } from "@synod/wire";
import { commandKind } from "./format/key-value.ts";
import { KeyValueMachine } from "./machine.ts";
import { readSnapshotStart, replicaParts, restOf, Sessions, startParts } from "@synod/replica/internal";

/**
 * The state of a backup without its sessions, changed as if it belonged to a later slot. If the store has revisions,
 * they are increased by the same amount, and earlier ones count as compacted.
 *
 * @param slot the new slot; by default, the slot of the backup
 * @param isCurrent whether the store of an earlier release becomes current, as it does in a new cluster
 * @throws SnapshotMismatch when the backup belongs to another machine or format; DecodeError when it is damaged
 */
export function* withoutSessions(
  parts: Iterable<Uint8Array>,
  machineName: string,
  slot?: number,
  isCurrent = false,
): Generator<Uint8Array, undefined> {
  const { name, slot: slotOfBackup, reader } = readSnapshotStart(parts, machineName);
  const newSlot = slot ?? slotOfBackup;
  const noSessions = new Sessions(slot).capture();
  const machine = new KeyValueMachine();
  if ((name === machineName && !isCurrent) || machineName !== machine.name) {
    // These parts may be large, so they are passed on without being collected.
    yield* startParts(new ByteWriter(), name, newSlot, noSessions);
    yield* reader.rest();
    return undefined;
  }
  machine.restore(restOf(reader));
  if (isCurrent)
    machine.apply(new ByteReader(Uint8Array.of(commandKind.upgrade)), new ByteWriter(), Math.max(1, slotOfBackup));
  machine.passOverRevisions(newSlot - slotOfBackup);
  yield* replicaParts(machine, newSlot, noSessions, machine.snapshot());
  return undefined;
}
