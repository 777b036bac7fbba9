/**
 * Writes the first state of a restored cluster to the folder of a node: a snapshot for its learner, and logs that say
 * that the slots before it were dropped. So the cluster continues as if it had been stopped, and nodes that join later
 * receive the snapshot.
 */
import { loadProtocol, type AnyMessage } from "@synod/actors";
import { keyValueModule, roleFolder, type ClusterFolder, type Plan } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { storeModuleOf } from "@synod/cluster/internal";
import { withMemberships } from "@synod/driver/internal";
import { withoutMachines, withoutSessions } from "@synod/node-state/internal";
import { unchanged, type NodeRole } from "@synod/protocol/internal";
import { SnapshotMismatch } from "@synod/replica/internal";
import { RowsDamaged, withChangedRest } from "@synod/rows/internal";
import { FileLog, FileSnapshots, nodeFiles, SnapshotFile, StorageError } from "@synod/storage/internal";
import { ByteWriter, DecodeError, newCodec } from "@synod/wire";
import { builtInMachines } from "@synod/workflows/internal";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import type { Backup } from "./backup-file.ts";
import { partsOf } from "./backups.ts";
import { keepsMemberships } from "./memberships.ts";

export interface FirstState {
  readonly backup: Backup;
  /** The new folder of the node, with empty logs. */
  readonly folder: ClusterFolder;
  readonly node: number;
  readonly plan: Plan;
  /** The name of the state machine. */
  readonly machine: string;
  /** The history of memberships, unless the first nodes are the members. */
  readonly memberships?: Uint8Array;
  /** The folder with the snapshot of another node of the new cluster. Copying it is faster than converting the backup again. */
  readonly sameAs?: string | undefined;
  /** Called with the number of bytes that have been written so far. */
  readonly onProgress?: (sizeBytes: number) => void;
}

/** Returns the folder of the snapshot; undefined for a witness. */
export const writeFirstState = Effect.fnUntraced(function* (
  first: FirstState,
): Effect.fn.Return<string | undefined, ConfigurationError | StorageError> {
  const { backup, folder, node, plan, machine, memberships = unchanged, sameAs } = first;
  const { machine: found } = backup.about;
  if (plan.service !== "store") {
    return yield* refuse(`${plan.protocol} does not replicate a state machine, so it cannot start from a backup`);
  }
  if (found !== machine) {
    return yield* refuse(
      `it contains the state of ${found}, but the cluster would run ${machine}; name the module of the right state machine`,
    );
  }
  const slot = backup.restoredSlot;
  if (!Number.isSafeInteger(2 * slot)) return yield* refuse("it was restored so often that no slot numbers are left");
  const protocol = yield* Effect.promise(() => loadProtocol(plan.protocol));
  const dropped = { kind: "Trim", slot, memberships };
  const entries = protocol.beginning(plan.configuration, slot) ?? [dropped];
  const roles = plan.nodes.find((each) => each.node === node)?.roles ?? plan.joiners?.roles ?? [];
  const placeOf = (role: NodeRole) => roleFolder(folder, node, role);
  return yield* Effect.try({
    try: () => {
      const snapshots = roles.includes("learner") ? join(placeOf("learner").folder, "snapshots") : undefined;
      if (snapshots !== undefined)
        writeSnapshot(snapshots, slot, sameAs === undefined ? stateOf(first, slot) : copyOf(sameAs, slot), first);
      const keeper = placeOf(roles.includes("acceptor") ? "acceptor" : "learner");
      writeEntries(join(keeper.folder, "log"), keeper.owner, plan, entries);
      return snapshots;
    },
    catch: (cause) => cause,
  }).pipe(
    Effect.catch((cause) => {
      if (cause instanceof ConfigurationError || cause instanceof StorageError) return Effect.fail(cause);
      if (cause instanceof SnapshotMismatch || cause instanceof DecodeError || cause instanceof RowsDamaged)
        return refuse(cause.message);
      return Effect.die(cause);
    }),
  );
});

function refuse(why: string): Effect.Effect<never, ConfigurationError> {
  return Effect.fail(new ConfigurationError({ message: `snapshot: ${why}` }));
}

/** The state in the form in which a learner of the new cluster would write it. */
function stateOf(
  { backup, folder, plan, machine, memberships = unchanged }: FirstState,
  slot: number,
): Iterable<Uint8Array> {
  const isCurrent = storeModuleOf(plan, folder.cluster) !== keyValueModule;
  const runsMachines = plan.joiners !== undefined;
  const kept = runsMachines ? backup.state() : withoutMachines(backup.state(), machine, builtInMachines);
  const state = withoutSessions(kept, machine, slot, isCurrent);
  if (!keepsMemberships(plan)) return state;
  return withChangedRest(state, (rest) => withMemberships(memberships, rest[Symbol.iterator]()));
}

function* copyOf(folder: string, slot: number): Generator<Uint8Array, undefined> {
  const file = new SnapshotFile(folder, slot, nodeFiles());
  try {
    return yield* partsOf(file);
  } finally {
    file.close();
  }
}

/** @throws StorageError, or an error of the state */
function writeSnapshot(folder: string, slot: number, state: Iterable<Uint8Array>, { onProgress }: FirstState): void {
  const snapshots = new FileSnapshots(folder, nodeFiles());
  try {
    const writer = snapshots.begin(slot);
    let sizeBytes = 0;
    for (const part of state) {
      writer.append(part);
      sizeBytes += part.length;
      onProgress?.(sizeBytes);
    }
    writer.commit(throwFailure);
  } finally {
    snapshots.close();
  }
}

/** Writes the entries in the form in which the role itself would. @throws StorageError */
function writeEntries(folder: string, owner: string, { layout }: Plan, entries: readonly AnyMessage[]): void {
  const codec = newCodec<AnyMessage>(layout);
  const log = new FileLog(folder, owner);
  try {
    log.recover(() => undefined);
    for (const entry of entries) {
      const writer = new ByteWriter();
      codec.encode(writer, entry);
      log.append(writer.view(), 0);
    }
    log.sync(throwFailure);
  } finally {
    log.close();
  }
}

/** Throws the result of a sync. These files sync immediately, so the result is known at once. */
function throwFailure(failure: StorageError | undefined): void {
  if (failure !== undefined) throw failure;
}
