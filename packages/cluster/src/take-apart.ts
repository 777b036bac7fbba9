/**
 * Splits the folder of a cluster in one process into a folder for each node, with which the nodes continue on separate
 * machines. It remains the same cluster, with all promises of its nodes.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { isThere, lockFolder, nodeFiles, StorageError } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { attempt, readMarker, takenApartFormat, writeMarker } from "./folder.ts";
import { versionFile } from "./machine-version.ts";
import type { Marker } from "./marker.ts";
import { nodesOf } from "./roster.ts";
import { syncCopiedFile, syncCopiedFolder } from "./sync-copy.ts";

/** The folder of a cluster, locked against other users. */
export interface WholeFolder {
  readonly cluster: string;
  readonly protocol: string;
  /** The name of the state machine. */
  readonly machine: string;
  readonly quorums: Readonly<Record<string, number>>;
  /** The number of nodes with which the cluster began. */
  readonly firstNodes: number;
  /** The present nodes. */
  readonly nodes: readonly number[];
  /**
   * Copies the data of each node into a new folder, by node number. Marks the old folder, so that no cluster starts
   * from it again and each node exists only once.
   *
   * @param where the new location, for the message that a start from the old folder gets
   */
  takeApart(folders: ReadonlyMap<number, string>, where: string): Effect.Effect<void, StorageError>;
}

/** Locks the folder until the scope closes. */
export const openWhole = Effect.fnUntraced(function* (
  folder: string,
): Effect.fn.Return<WholeFolder, StorageError | ConfigurationError, Scope.Scope> {
  const path = join(folder, "cluster.json");
  if ((yield* readMarker(folder)) === undefined) {
    return yield* new ConfigurationError({
      message: `${path}: there is no such file; expected the folder of a cluster`,
    });
  }
  yield* Effect.acquireRelease(
    attempt(folder, () => lockFolder(folder)),
    (lock) => Effect.sync(() => lock.release()),
  );
  const marker = yield* readMarker(folder);
  if (marker === undefined || marker.unfinished === true || marker.node !== undefined) {
    const holds = marker?.node === undefined ? "a cluster that was never started" : `only node ${marker.node}`;
    return yield* new ConfigurationError({
      message: `${path}: expected the folder of a cluster; it contains ${holds}`,
    });
  }
  const { cluster, protocol, machine, quorums, nodes: firstNodes, joined = [], left = [] } = marker;
  const first = Array.from({ length: firstNodes }, (_, index) => index + 1);
  return {
    cluster,
    protocol,
    machine,
    quorums,
    firstNodes,
    nodes: nodesOf(first, { joined, left }),
    takeApart: (folders, where) =>
      Effect.tryPromise({
        try: () => takeApart(folder, marker, folders, where),
        catch: (cause) =>
          cause instanceof StorageError
            ? cause
            : new StorageError("io", folder, `cannot be split into nodes: ${String(cause)}`, { cause }),
      }),
  };
});

async function takeApart(
  folder: string,
  marker: Marker,
  folders: ReadonlyMap<number, string>,
  where: string,
): Promise<void> {
  for (const [node, target] of folders) {
    const name = `node-${node}`;
    nodeFiles().createFolder(target);
    // The folder of a node or a role may be a link to another disk.
    await cp(join(folder, name), join(target, name), {
      recursive: true,
      dereference: true,
      force: false,
      errorOnExist: true,
    });
    for (const file of [versionFile, `${name}.start`])
      if (isThere(join(folder, file))) await cp(join(folder, file), join(target, file));
    syncCopiedFolder(target);
  }
  // The log knows the members, so the folder of a single node names no others.
  const { joined: _joined, left: _left, ...ofOne } = marker;
  // A full disk has no room to write the old marker again, but a copy can still be renamed.
  const path = join(folder, "cluster.json");
  const earlier = join(folder, "cluster.json.whole");
  await cp(path, earlier);
  syncCopiedFile(earlier);
  nodeFiles().syncFolder(folder);
  try {
    // The old folder is marked first, so that the nodes can never be started from both places.
    writeMarker(folder, { ...marker, format: takenApartFormat, takenApart: where });
    for (const [node, target] of folders) writeMarker(target, { ...ofOne, node });
    await rm(earlier);
  } catch (cause) {
    for (const target of folders.values()) await rm(join(target, "cluster.json"), { force: true });
    nodeFiles().rename(earlier, path);
    nodeFiles().syncFolder(folder);
    throw cause;
  }
}
