/** Reads the folders of the nodes that have survived, without changing their data. */
import { hasCode, mayPass, NodeStarts, roleFolder, type AnyMessage, type Plan } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { attempt } from "@synod/cluster/internal";
import { SurvivingLog } from "@synod/protocol/internal";
import { asEntry, type Message } from "@synod/protocol/multi";
import { isDamage, lockFolder, salvageLog, StorageError } from "@synod/storage/internal";
import { ByteReader, newCodec } from "@synod/wire";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { finishInterruptedSwap } from "../data-folder/folder-swap.ts";
import { hasStarted, nodeFoldersIn, readNodeFolder, type NodeFolder } from "../data-folder/node-folders.ts";

export interface Survivor extends NodeFolder {
  readonly log: SurvivingLog;
  readonly isDamaged: boolean;
  /** False for a folder as `synod init` or a recovery wrote it. Its node may have run on a copy. */
  readonly hasRun: boolean;
  /** The folders of its snapshots, and of its rows. */
  readonly snapshots: string;
  readonly rows: string;
}

/**
 * The folders of the latest generation, locked until the scope closes.
 *
 * @param mustHaveData whether each data folder must have a node
 */
export const findSurvivors = Effect.fnUntraced(function* (
  folders: readonly string[],
  mustHaveData: boolean,
  warn: (warning: string) => void,
) {
  const found: NodeFolder[] = [];
  for (const data of new Set(folders)) {
    const paths = yield* attempt(data, () => (finishInterruptedSwap(data), nodeFoldersIn(data)));
    if (paths.length === 0 && mustHaveData) return yield* refuse(`${data}: expected the data folder of a node or peer`);
    if (paths.length > 0) yield* lock(data);
    for (const path of paths) {
      const folder = yield* Effect.catch(readNodeFolder(path), (failure) =>
        isUnreadable(failure) ? Effect.fail(failure) : Effect.succeed(failure.message),
      );
      if (typeof folder === "object") found.push(folder);
      else warn(`${path} is left out: ${folder ?? "it is not the complete folder of a single node"}`);
    }
  }
  const [first, ...others] = found.toSorted((one, other) => other.generation - one.generation);
  if (first === undefined)
    return yield* refuse(
      `no node has usable data in ${folders.join(" or ")}; name the folder of a survivor with --from, or restore a backup`,
    );
  const stranger = others.find(({ marker }) => marker.cluster !== first.marker.cluster);
  if (stranger !== undefined) return yield* refuse(`${stranger.path} belongs to another cluster than ${first.path}`);
  for (const { path } of others.filter(({ generation }) => generation < first.generation))
    warn(`${path} is left out: it is from before the recovery that made ${first.path}`);
  return [first, ...others.filter(({ generation }) => generation === first.generation)] as const;
});

/** Such an error says nothing about the contents of a file, which may have the only copy of a write. */
export function isUnreadable(failure: Error): boolean {
  return mayPass(failure) || hasCode(failure, "EACCES");
}

/** A failing disk is often mounted read-only. No node runs on it then, so it needs no lock. */
function lock(data: string) {
  const take = () => {
    try {
      return lockFolder(data);
    } catch (failure) {
      if (failure instanceof StorageError && failure.reason !== "in-use") return undefined;
      throw failure;
    }
  };
  return Effect.acquireRelease(attempt(data, take), (held) => Effect.sync(() => held?.release()));
}

/** @throws StorageError */
export function readSurvivor(folder: NodeFolder, { layout }: Plan, warn: (warning: string) => void): Survivor {
  const cluster = { path: folder.path, cluster: folder.marker.cluster };
  const acceptor = roleFolder(cluster, folder.node, "acceptor");
  const codec = newCodec<AnyMessage>(layout);
  const log = new SurvivingLog();
  let isDamaged = false;
  // Earlier releases record no starts.
  let hasRun = hasStarted(folder.path, folder.node);
  salvageLog(
    join(acceptor.folder, "log"),
    acceptor.owner,
    (record) => {
      const entry = asEntry(codec.decode(new ByteReader(record)) as Message);
      hasRun ||= entry.kind !== "Trim";
      log.restore(entry);
    },
    (failure) => {
      if (isUnreadable(failure)) throw failure;
      isDamaged = true;
      log.lose();
      warn(`a part of a log is lost: ${failure.message}`);
    },
  );
  const outdated = whyOutdated(folder);
  if (outdated !== undefined) warn(outdated);
  if (!hasRun) warn(`no node has run in ${folder.path}; if node ${folder.node} ran on a copy, name that with --from`);
  return {
    ...folder,
    hasRun,
    log,
    isDamaged: isDamaged || outdated !== undefined,
    snapshots: join(roleFolder(cluster, folder.node, "learner").folder, "snapshots"),
    rows: roleFolder(cluster, folder.node, "learner").folder,
  };
}

/** An old copy lacks votes, as a damaged log does. Without readable starts, a folder may be one. */
function whyOutdated({ path, node }: NodeFolder): string | undefined {
  try {
    return new NodeStarts(path, node).failure?.message;
  } catch (failure) {
    if (!isDamage(failure)) throw failure;
    return failure.message;
  }
}

function refuse(message: string): ConfigurationError {
  return new ConfigurationError({ message });
}
