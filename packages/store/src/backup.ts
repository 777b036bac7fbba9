/**
 * The first state of a cluster that is restored from a backup. The original cluster may have continued after the
 * backup. Its clients remember slots, revisions, sessions, lease ids and lock tokens, and the restored cluster must not use these numbers
 * again.
 */
import { ByteReader, ByteWriter } from "@synod/wire";
import { commandKind } from "./format/key-value.ts";
import type { KeyValueMachine } from "./machine.ts";
import {
  readSnapshotStart,
  replicaParts,
  restOf,
  Sessions,
  startParts,
  type StateMachine,
} from "@synod/replica/internal";

interface Restoring {
  readonly machineName: string;
  readonly slot: number | undefined;
  readonly isCurrent: boolean;
  readonly store: KeyValueMachine;
  /** The store, or a machine that contains it. */
  readonly machine: StateMachine;
}

export function* restoredParts(
  parts: Iterable<Uint8Array>,
  { machineName, slot, isCurrent, store, machine }: Restoring,
): Generator<Uint8Array, undefined> {
  const { name, slot: slotOfBackup, reader } = readSnapshotStart(parts, machineName);
  const newSlot = slot ?? slotOfBackup;
  const noSessions = new Sessions(slot).capture();
  if ((name === machineName && !isCurrent) || machineName !== machine.name) {
    // These parts may be large, so they are passed on without being collected.
    yield* startParts(new ByteWriter(), name, newSlot, noSessions);
    yield* reader.rest();
    return undefined;
  }
  machine.restore(restOf(reader));
  if (isCurrent)
    store.apply(new ByteReader(Uint8Array.of(commandKind.upgrade)), new ByteWriter(), Math.max(1, slotOfBackup));
  store.passOverRevisions(newSlot, newSlot - slotOfBackup);
  yield* replicaParts(machine, newSlot, noSessions, machine.snapshot()[Symbol.iterator]());
  return undefined;
}
