/**
 * The data folder of a cluster. Only one process can use it at a time, and a marker file says which cluster it holds.
 */
import { generationFile, newDisk, NodeStarts, roleFolder, type ClusterFolder, type Plan } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { FileLog, lockFolder, nodeFiles, StorageError } from "@synod/storage";
import { isThere, readIfThere, writeWholeFile } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { join, resolve } from "node:path";
import { keptIdentity, makeKeys, type Identity } from "./identity.ts";
import { newClusterName } from "./cluster-name.ts";
import type { AnyMarker, Marker } from "./marker.ts";
import { nobody, nodesOf, planOf, type Comings } from "./roster.ts";
import { syncCopiedFolder } from "./sync-copy.ts";
import { unfinishedRecovery } from "./unfinished-recovery.ts";

/** What the folder of a node contains before its first start. */
const ownFiles = /^(node-\d+|machine-version|places|(cluster|generation|places|revoked)\.json)$/;

/** The version of the folder that this release writes, and those that it reads. */
const format = 6;
const formats = [3, 4, 5, format];

/** The version of a folder whose nodes have moved to folders of their own. No release starts from such a folder. */
export const takenApartFormat = 0;

/** The nodes that joined and left. */
export interface Kept {
  readonly folder: ClusterFolder;
  /** The unique name of the node's disk; empty for the folder of a whole cluster. */
  readonly disk: string;
  /** The keys, for protocols with signatures. */
  readonly identity: Identity | undefined;
  readonly comings: Comings;
  /** Makes the change durable, after the logs of the joining node. @throws StorageError */
  readonly keep: (comings: Comings) => void;
}

/** The node of a folder with a single node, for nodes on separate machines. */
export interface OwnNode {
  readonly cluster: string;
  readonly node: number;
  /**
   * Creates the folder without starting from it. A start never creates a folder, because a missing folder is a lost
   * one.
   */
  readonly isNew: boolean;
  /** Creates a lost log again, for protocols whose nodes can join again as new members. */
  readonly mayJoinAnew?: boolean;
}

/** Locks the folder until the scope closes, and compares it with the options. Creates a folder that does not exist. */
export const openFolder = Effect.fnUntraced(function* (
  given: string,
  plan: Plan,
  machine: string,
  own?: OwnNode,
): Effect.fn.Return<Kept, StorageError | ConfigurationError, Scope.Scope> {
  // The program may change its working directory while the cluster runs.
  const folder = resolve(given);
  const where = join(folder, "cluster.json");
  const joinsAnew = plan.rejoins && own?.mayJoinAnew === true;
  const mustExist = own?.isNew === false && !joinsAnew;
  if (mustExist) {
    const marker = yield* readMarker(folder);
    // A node that has run has named its disk, and a restore or recovery that has finished has written a generation.
    const unfinished = yield* attempt(folder, () =>
      marker?.disk !== undefined || isThere(join(folder, generationFile)) ? undefined : unfinishedRecovery(folder),
    );
    if (unfinished !== undefined) return yield* unfinished;
    // Taking the lock would create the folder, which would then look like a damaged one.
    if (marker === undefined) return yield* Effect.fail(lost(where, plan, own));
  }
  yield* Effect.acquireRelease(
    attempt(folder, () => lockFolder(folder)),
    (lock) => Effect.sync(() => lock.release()),
  );
  const { protocol, quorums } = plan;
  const nodes = plan.nodes.length;
  const found = yield* readMarker(folder);
  if (found === undefined || found.unfinished === true) {
    if (mustExist) return yield* Effect.fail(lost(where, plan, own));
    if (yield* attempt(folder, () => ["peer.json", "recovery.ready"].some((name) => isThere(join(folder, name))))) {
      const message = `${folder} has the data of a peer or of a recovered node; start it as before, or use another folder`;
      return yield* new ConfigurationError({ message });
    }
    return yield* attempt(folder, () => begun(makeFolder(folder, plan, machine, found?.cluster, own), plan, own));
  }
  if (found.node !== own?.node || (own !== undefined && found.cluster !== own.cluster)) {
    const holds = found.node === undefined ? "a whole cluster" : `node ${found.node} of the cluster ${found.cluster}`;
    const got = own === undefined ? "a whole cluster" : `node ${own.node} of the cluster ${own.cluster}`;
    return yield* new ConfigurationError({
      message: `${where}: the folder holds ${holds}, got ${got}; use another folder`,
    });
  }
  if (found.protocol !== protocol) {
    // A protocol cannot read the logs of another one.
    const message = `${where}: the folder holds a cluster of the protocol ${found.protocol}, got ${protocol}; use --protocol ${found.protocol} or another folder`;
    return yield* new ConfigurationError({ message });
  }
  if (found.nodes !== nodes) {
    const message = `${where}: the folder holds a cluster of ${found.nodes} nodes, got nodes ${nodes}; use --nodes ${found.nodes} or another folder`;
    return yield* new ConfigurationError({ message });
  }
  if (showQuorums(found.quorums) !== showQuorums(quorums)) {
    // With other quorum sizes, a phase 1 quorum might not include any acceptor that accepted an earlier value.
    const message = `${where}: the folder holds a cluster with quorums ${showQuorums(found.quorums)}, got ${showQuorums(quorums)}; use those or another folder`;
    return yield* new ConfigurationError({ message });
  }
  if (found.machine !== machine) {
    const message = `${where}: the folder holds the state machine ${found.machine}, got ${machine}; use another folder`;
    return yield* new ConfigurationError({ message });
  }
  return yield* attempt(folder, () => {
    // The disk gets its name at the first start. So if an unused folder was copied, the other nodes notice the second copy.
    const isNameless = own?.isNew === false && found.disk === undefined;
    const named = { ...found, format, ...(isNameless && { disk: newDisk() }) };
    // The folder may just have been copied here. It may also have files of others, and closing those of the lock would release it.
    if (isNameless) syncCopiedFolder(folder, (name) => ownFiles.test(name));
    // An earlier release would misread what this one logs, so the format changes before any role starts.
    if (isNameless || found.format !== format) writeMarker(folder, named);
    return begun(keeper(folder, partOf(plan, own), named, false), plan, own);
  });
});

function lost(marker: string, { rejoins }: Plan, { node }: OwnNode): StorageError | ConfigurationError {
  const detail = `missing: node ${node} has lost its promises`;
  if (!rejoins) return new StorageError("corrupt", marker, `${detail}, and must not take part under this number`);
  const remedy =
    "if the folder is in another place, mount it here; if it is lost, start the node with --joining true, and it copies the state from the others";
  return new ConfigurationError({ message: `${marker}: ${detail}; ${remedy}` });
}

/** @param begun the cluster's name from an earlier start that did not finish, because existing logs contain it */
function makeFolder(path: string, whole: Plan, machine: string, begun: string | undefined, own?: OwnNode): Kept {
  const { protocol, quorums } = whole;
  const plan = partOf(whole, own);
  const cluster = begun ?? own?.cluster ?? newClusterName();
  for (const { node } of plan.nodes) nodeFiles().createFolder(join(path, `node-${node}`));
  const logs = logsOf({ path, cluster }, plan, nobody);
  // The node is not a member yet, and may create its log.
  const beginsAnew = own?.isNew === false;
  if ((begun === undefined || beginsAnew) && [...logs.keys()].some(isThere)) {
    throw new StorageError(
      "corrupt",
      join(path, "cluster.json"),
      "missing, although the folder contains logs of a cluster",
    );
  }
  const marker = {
    format,
    protocol,
    cluster,
    ...(own === undefined ? {} : { node: own.node }),
    ...(beginsAnew ? { disk: newDisk(beginsAnew) } : {}),
    nodes: whole.nodes.length,
    quorums,
    machine,
  };
  writeMarker(path, { ...marker, unfinished: true });
  if (!beginsAnew) newLogs(logs);
  makeKeys(path, plan);
  return keeper(path, plan, marker, true);
}

/** The plan of a cluster as its folder describes it. */
function partOf(plan: Plan, own: OwnNode | undefined): Plan {
  return own === undefined ? plan : planOf(plan, [own.node]);
}

/** Records the start of the nodes of a whole cluster. A separate node does so itself, once it has its port. */
function begun(kept: Kept, plan: Plan, own: OwnNode | undefined): Kept {
  if (own !== undefined) return kept;
  const { folder, comings } = kept;
  for (const node of presentIn(plan, comings)) new NodeStarts(folder.path, node).begin();
  return kept;
}

function presentIn({ nodes }: Plan, comings: Comings): readonly number[] {
  return nodesOf(
    nodes.map(({ node }) => node),
    comings,
  );
}

function comingsOf({ joined = [], left = [] }: Marker): Comings {
  return { joined, left };
}

/** Writes the marker of a new folder. From then on, a missing log or key counts as lost. */
function keeper(path: string, plan: Plan, found: Marker, isNew: boolean): Kept {
  const folder = { path, cluster: found.cluster };
  const identity = keptIdentity(folder, plan, found.keys);
  const marker = identity === undefined ? found : { ...found, keys: identity.keys.known };
  if (isNew) writeMarker(path, marker);
  let made = comingsOf(found);
  return {
    folder,
    disk: found.disk ?? "",
    identity,
    comings: made,
    keep(comings) {
      try {
        const before = logsOf(folder, plan, made);
        newLogs([...logsOf(folder, plan, comings)].filter(([log]) => !before.has(log)));
        writeMarker(path, { ...marker, ...comings });
        made = comings;
      } catch (cause) {
        throw storageError(path, cause);
      }
    },
  };
}

function showQuorums(quorums: Marker["quorums"]): string {
  const sizes = Object.entries(quorums).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return `{ ${sizes.map(([name, size]) => `${name}: ${size}`).join(", ")} }`;
}

export function attempt<Result>(folder: string, work: () => Result): Effect.Effect<Result, StorageError> {
  return Effect.try({
    try: work,
    catch: (cause) => storageError(folder, cause),
  });
}

function storageError(folder: string, cause: unknown): StorageError {
  if (cause instanceof StorageError) return cause;
  return new StorageError("io", folder, `cannot use the folder: ${String(cause)}`, { cause });
}

/**
 * The logs that a node must have to take part, with their owners. A learner does not need its snapshots, because it can
 * get one from another node.
 */
function logsOf(folder: ClusterFolder, plan: Plan, comings: Comings): ReadonlyMap<string, string> {
  const { nodes, remembering, joiners } = plan;
  const folders = presentIn(plan, comings).flatMap((node) => {
    const roles = nodes.find((each) => each.node === node)?.roles ?? joiners?.roles ?? [];
    return roles.filter((role) => remembering.includes(role)).map((role) => roleFolder(folder, node, role));
  });
  return new Map(folders.map((each) => [join(each.folder, "log"), each.owner]));
}

/** Creates new logs, before the marker file mentions them. After that, a missing log counts as lost. */
function newLogs(logs: Iterable<readonly [path: string, owner: string]>): void {
  for (const [path, owner] of logs) {
    const log = new FileLog(path, owner);
    log.recover(() => undefined);
    log.close();
  }
}

export const readMarker = Effect.fnUntraced(function* (
  folder: string,
): Effect.fn.Return<Marker | undefined, StorageError | ConfigurationError> {
  const where = join(folder, "cluster.json");
  const text = yield* Effect.try({
    try: () => readIfThere(where),
    catch: (cause) => new StorageError("io", where, `cannot be read: ${String(cause)}`, { cause }),
  });
  if (text === undefined) return undefined;
  // Its schema takes 13 MB of memory, which a new cluster does not need.
  const { parseMarker } = yield* Effect.promise(() => import("./marker.ts"));
  return yield* parseMarker(where, text, formats);
});

export function writeMarker(folder: string, marker: Marker & AnyMarker): void {
  writeWholeFile(join(folder, "cluster.json"), `${JSON.stringify(marker)}\n`);
}
