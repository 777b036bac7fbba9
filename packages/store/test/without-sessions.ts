import { restoredParts } from "../src/backup.ts";
import { KeyValueMachine } from "../src/machine.ts";

/** The first state of a cluster that is restored at this slot from a backup without defined machines. */
export function withoutSessions(parts: Iterable<Uint8Array>, machineName: string, slot: number): Iterable<Uint8Array> {
  const store = new KeyValueMachine();
  return restoredParts(parts, { machineName, slot, isCurrent: false, store, machine: store });
}
