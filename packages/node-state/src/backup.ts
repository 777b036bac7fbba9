/** The first state of a cluster that is restored from a backup, with its defined machines. */
import { Machine, readItems, type Journals } from "@synod/executor/internal";
import type { BuiltInMachine } from "@synod/machines/internal";
import { PartsReader, readSnapshotStart, replicaParts, restOf, SnapshotMismatch } from "@synod/replica/internal";
import { restoredParts, KeyValueMachine, storeMachine } from "@synod/store/internal";
import { writeExact } from "@synod/values/internal";
import { ByteWriter, crc32c } from "@synod/wire";
import { EarlierMachines } from "./migrations/earlier-machines.ts";
import { readState } from "./state-snapshot.ts";
import { StoreWithMachines } from "./store-with-machines.ts";

/**
 * The state of a backup without its sessions, changed as if it belonged to a later slot. If the store has revisions,
 * they continue at that slot, and earlier ones count as compacted.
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

/**
 * The state of a backup for a protocol that runs no defined machines. The sections are left out: they are about the old cluster, and these
 * protocols are restored only with a new authority, which has not signed the revoked keys.
 *
 * @throws SnapshotMismatch if the state of a machine would be lost; DecodeError
 */
export function withoutMachines(
  parts: Iterable<Uint8Array>,
  machineName: string,
  builtIn: readonly BuiltInMachine[],
): Iterable<Uint8Array> {
  if (machineName !== storeMachine) return parts;
  const { name, slot, sessions, reader } = readSnapshotStart(parts, machineName);
  const { state, store } = readState(restOf(reader));
  const { journals } = state instanceof EarlierMachines ? state.convert() : state;
  for (const machine of journals.names) {
    if (holdsNothing(journals, machine, builtIn)) continue;
    const found = `the state of ${machine}, which only the protocols multi and cheap can run`;
    throw new SnapshotMismatch("machine", found, "only the store");
  }
  return replicaParts({ name }, slot, sessions.capture(), store[Symbol.iterator]());
}

/** Whether a machine is built in, and has its first state again. */
function holdsNothing(journals: Journals, name: string, builtIn: readonly BuiltInMachine[]): boolean {
  const code = builtIn.find(({ definition }) => definition.name === name)?.definition;
  if (code === undefined) return false;
  let data: Machine | undefined;
  for (const { kind, machine, body } of readItems(new PartsReader(journals.items))) {
    if (machine === name && kind === "base") data = new Machine(name, body);
    if (machine === name && kind === "writes") data?.follow(body);
  }
  return checksumOf(data?.roots[0]) === checksumOf(code.initial());
}

function checksumOf(value: unknown): number {
  const bytes = new ByteWriter();
  writeExact(bytes, value);
  return crc32c(bytes.view());
}
