/** The first state of a cluster that is restored from a backup, with its defined machines. */
import { Catalog, Journal, keySpace, Machine, Rows, tableSummaries } from "@synod/executor/internal";
import type { BuiltInMachine } from "@synod/machines/internal";
import { readSnapshotStart, replicaParts, restOf, SnapshotMismatch } from "@synod/replica/internal";
import {
  BlockWriter,
  MemoryRows,
  readWrites,
  ReplicaRows,
  splitRows,
  withChangedRest,
  type RowSource,
} from "@synod/rows/internal";
import { restoredParts, KeyValueMachine, storeMachine } from "@synod/store/internal";
import { EarlierMachines } from "./migrations/earlier-machines.ts";
import { Journals } from "./migrations/journals/journals.ts";
import { toRows } from "./migrations/journals/to-rows.ts";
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
  const restoring = { machineName, slot, isCurrent, store, machine: new StoreWithMachines(store) };
  return withChangedRest(parts, (rest) => restoredParts(rest, restoring));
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
  const { blocks, rest } = splitRows(parts);
  const rows = new ReplicaRows(outlineOf(builtIn, blocks));
  const { name, slot, sessions, reader } = readSnapshotStart(rest, machineName);
  const { state, store } = readState(restOf(reader), rows);
  const { machines } = state instanceof EarlierMachines ? state.convert() : state;
  if (machines instanceof Journals) toRows(machines, rows);
  rows.sync(() => undefined);
  for (const machine of machines.names) {
    if (holdsNothing(rows.store, machine, builtIn)) continue;
    const found = `the state of ${machine}, which only the protocols multi and cheap can run`;
    throw new SnapshotMismatch("machine", found, "only the store");
  }
  return replicaParts({ name }, slot, sessions.capture(), store[Symbol.iterator]());
}

/** Keeps only the rows with the objects of these machines, and those that name and count the tables. */
function outlineOf(builtIn: readonly BuiltInMachine[], blocks: Iterable<Uint8Array>): MemoryRows {
  const prefixes = builtIn.flatMap(({ definition: { name } }) => [keySpace.head + name, keySpace.journal + name]);
  prefixes.push(keySpace.catalog, keySpace.count);
  const store = new MemoryRows();
  const kept = new BlockWriter();
  for (const block of blocks) {
    readWrites(block, (key, row) => {
      if (!prefixes.some((prefix) => key.startsWith(prefix))) return;
      if (row === undefined) kept.delete(key);
      else kept.set(key, row.value);
    });
    store.commit([kept.take(store.position)]);
  }
  return store;
}

/** Whether a machine is built in, and has no rows, nor objects of an earlier release that would become some. */
function holdsNothing(store: RowSource, name: string, builtIn: readonly BuiltInMachine[]): boolean {
  const machine = builtIn.find(({ definition }) => definition.name === name);
  if (machine === undefined) return false;
  const { conversion, dispensableTables = [] } = machine;
  const rows = new Rows(() => store);
  const catalog = new Catalog(rows, () => undefined);
  rows.begin("backup");
  catalog.load();
  const tables = tableSummaries(catalog, name);
  const { version, roots } = new Machine(new Journal(rows, name, rows.get(keySpace.head + name)));
  rows.end();
  if (conversion === undefined || version > conversion.lastVersion)
    return tables.every((table) => table.rows === 0 || dispensableTables.includes(table.name));
  // Only the conversion knows the type of the state.
  const [step] = conversion.steps({ version, state: roots[0] as never, timers: new Map() });
  return step === undefined;
}
