/** The first state of a cluster that is restored from a backup, with its defined machines. */
import { restoredParts, KeyValueMachine } from "@synod/store/internal";
import { StoreWithMachines } from "./defined/store-with-machines.ts";

/**
 * The state of a backup without its sessions, changed as if it belonged to a later slot. If the store has revisions,
 * they are increased by the same amount, and earlier ones count as compacted.
 *
 * @param slot the new slot; by default, the slot of the backup
 * @param isCurrent whether the store of an earlier release becomes current, as it does in a new cluster
 * @throws SnapshotMismatch when the backup belongs to another machine or format; DecodeError when it is damaged
 */
export function withoutSessions(
  parts: Iterable<Uint8Array>,
  machineName: string,
  slot?: number,
  isCurrent = false,
): Generator<Uint8Array, undefined> {
  const store = new KeyValueMachine();
  return restoredParts(parts, { machineName, slot, isCurrent, store, machine: new StoreWithMachines(store) });
}
