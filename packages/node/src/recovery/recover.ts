/** Finds out what a new cluster can take from the folders of survivors, and what may be lost. */
import { isDiskError, keyValueModule } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { attempt, requireVersion, storeModuleOf } from "@synod/cluster/internal";
import { checkOptions, loadMachineIdentity } from "@synod/cluster/internal/parts";
import { isPhase1Quorum, membersAmong } from "@synod/protocol/internal";
import type { Replica } from "@synod/replica/internal";
import { errorMessage } from "@synod/storage/internal";
import { encodeHistory, readHistory, StoreError } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import * as Effect from "effect/Effect";
import * as Scope from "effect/Scope";
import { resolve } from "node:path";
import { restoredSlotOf, type Backup } from "../backup/backup-file.ts";
import type { NodeError } from "../node.ts";
import { loadReplayed, type Replayer } from "../replay/replayer.ts";
import { systemTemporary } from "../replay/temporary-folder.ts";
import { readNodeFoldersIn } from "../data-folder/node-folders.ts";
import { replay, type Replayed } from "./replay.ts";
import { findSurvivors, readSurvivor } from "./survivors.ts";
import { clusterOfTarget, foldersOf, settingsOf, withoutRemoved, type Target } from "./target.ts";

export interface RecoveryOptions {
  /** The data folders of the survivors; by default those of the target. */
  readonly from?: readonly string[];
  /** Whether to leave out the nodes of the target that had been removed from the cluster. */
  readonly dropsRemoved?: boolean;
  /** Whether nothing will be written. The temporary file with the rows is then not in a data folder. */
  readonly isDryRun?: boolean;
  readonly onProgress?: (text: string) => void;
}

export interface Findings extends Pick<Replayed, "confirmed" | "gaps" | "skippedRequests"> {
  readonly cluster: string;
  readonly survivors: readonly { readonly node: number; readonly folder: string; readonly lastSlot: number }[];
  /** The members whose data is not among the survivors. */
  readonly lostNodes: readonly number[];
  /** Whether every acknowledged write had reached one of the survivors. */
  readonly isComplete: boolean;
  /** Whether the cluster was recovered or restored after the survivors last ran. */
  readonly isOutdated: boolean;
  /** The end of the recovered state, with the time of its last write that has one, in milliseconds since 1970. */
  readonly last: { readonly slot: number; readonly revision: number | undefined; readonly atMs: number | undefined };
  /** The changes of keys after `confirmed`; undefined if the store has no history of them. */
  readonly unconfirmed: readonly Change[] | undefined;
  readonly warnings: readonly string[];
}

interface Change {
  readonly revision: number;
  readonly kind: "put" | "delete";
  readonly key: string;
}

/** The arguments of `writeNewCluster`, and what to tell the operator first. */
export interface Recovery {
  readonly findings: Findings;
  readonly backup: Backup;
  readonly target: Target;
  readonly former: readonly string[];
  readonly latestGeneration: number;
}

const diskRemedy = "try again; if a file stays unreadable, name a copy of the folder without it with --from";

/** The state of the backup can be read until the scope closes. */
export function planRecovery(
  target: Target,
  options: RecoveryOptions = {},
): Effect.Effect<Recovery, NodeError, Scope.Scope> {
  const warnings: string[] = [];
  const examined = Effect.flatMap(Effect.scope, (scope) => examine(target, options, warnings, scope));
  // Damaged files are often the reason why nothing can be recovered.
  return Effect.mapError(examined, (failure) => {
    const parts = [...warnings, failure.message, ...(isDiskError(failure) ? [diskRemedy] : [])];
    return parts.length === 1 ? failure : refuse(parts.join("; "));
  });
}

const examine = Effect.fnUntraced(function* (
  target: Target,
  { from = [], dropsRemoved = false, isDryRun = false, onProgress = () => undefined }: RecoveryOptions,
  warnings: string[],
  ofCaller: Scope.Scope,
): Effect.fn.Return<Recovery, NodeError, Scope.Scope> {
  const warn = (warning: string): void => void warnings.push(warning);
  const named = from.map((folder) => resolve(folder));
  const folders = yield* findSurvivors(named.length > 0 ? named : foldersOf(target), named.length > 0, warn);
  const [{ path, marker, generation }] = folders;
  const { cluster, protocol, nodes } = marker;
  const { machine: own, machines } = settingsOf(target);
  const { name, version } = yield* loadMachineIdentity(own ?? keyValueModule);
  if (!["multi", "cheap"].includes(protocol))
    return yield* refuse(
      `${path}: only multi and cheap can be recovered from a survivor, not ${protocol}; restore a backup`,
    );
  // Lost nodes that reappear would not stop for a cluster with another name.
  const ofTarget = (yield* clusterOfTarget(target)) ?? cluster;
  if (ofTarget !== cluster) {
    const other =
      "peer" in target
        ? `${target.peer.data} to ${ofTarget}; empty the data folders of that cluster's peers`
        : `the configuration to ${ofTarget}`;
    return yield* refuse(`${path} belongs to the cluster ${cluster}, and ${other}`);
  }
  if (name !== marker.machine)
    return yield* refuse(`${path} has the state of ${marker.machine}, not of ${name}; name it with --machine-module`);
  if (own !== undefined) for (const each of folders) yield* requireVersion(each.path, version);

  const plan = yield* planOf(protocol, nodes, marker.quorums);
  const witnesses = plan.nodes.filter(({ roles }) => !roles.includes("learner")).map(({ node }) => node);
  if (folders.every(({ node }) => witnesses.includes(node)))
    return yield* refuse(
      `${path} belongs to a witness, which has no state; name another survivor, or restore a backup`,
    );
  const survivors = yield* Effect.forEach(folders, (folder) =>
    attempt(folder.path, () => (onProgress(`reading the log in ${folder.path}`), readSurvivor(folder, plan, warn))),
  );
  const { replayer, memberships, ...losses } = yield* Effect.tryPromise({
    async try(signal) {
      const newMachine = await loadReplayed({ machine: own ?? storeModuleOf(plan, cluster), machines });
      const temporary = (isDryRun ? undefined : foldersOf(target)[0]) ?? systemTemporary();
      return replay(survivors, { plan, newMachine, temporary, signal, warn, onProgress });
    },
    catch: (cause) => new ConfigurationError({ message: `${path}: ${errorMessage(cause)}`, cause }),
  });
  yield* Scope.addFinalizer(
    ofCaller,
    Effect.sync(() => replayer.close()),
  );
  const { membership } = memberships.latest;
  const voters = survivors.filter(({ hasRun }) => hasRun);
  const whole = voters.filter(({ isDamaged }) => !isDamaged).map(({ node }) => node);
  const replaced = (yield* Effect.forEach(foldersOf(target), readNodeFoldersIn)).flat();
  const isOutdated =
    folders.some(({ isReplaced }) => isReplaced) ||
    replaced.some((each) => each.marker.cluster === cluster && each.generation > generation);
  const periods = memberships.periodsFrom(losses.confirmed.slot + 1).map((period) => period.membership);
  const { replica, revision } = replayer;
  const slot = replica.appliedSlot;
  return {
    findings: {
      ...{ cluster, ...losses, isOutdated, warnings },
      survivors: survivors.map((each) => ({ node: each.node, folder: each.path, lastSlot: each.log.log.highest })),
      lostNodes: membership.members.filter((member) => !voters.some(({ node }) => node === member)),
      isComplete:
        !isOutdated &&
        losses.gaps.length === 0 &&
        periods.every((each) => isPhase1Quorum(each.quorums, membersAmong(each, whole))),
      last: { slot, revision, atMs: timeOfLastWrite(replayer) },
      unconfirmed: changesAfter(replica, losses.confirmed.revision),
    },
    backup: {
      about: { cluster, machine: name, slot, ...(version !== undefined && { version }) },
      restoredSlot: restoredSlotOf(slot, Date.now()),
      state: () => replayer.state(),
    },
    target: {
      ...(dropsRemoved ? withoutRemoved(target, membership) : target),
      revoked: [target, ...folders].flatMap(({ revoked = [] }) => revoked),
    },
    former: survivors.flatMap(({ addresses }) => addresses),
    latestGeneration: generation,
  };
}, Effect.scoped);

/** Only quorums that are not the default are passed on, because those of `cheap` may have weights. */
const planOf = Effect.fnUntraced(function* (
  protocol: string,
  nodes: number,
  quorums: Readonly<Record<string, number>>,
) {
  const { plan } = yield* checkOptions({ protocol, nodes });
  const isDefault = Object.entries(quorums).every(([name, size]) => plan.quorums[name] === size);
  return isDefault ? plan : (yield* checkOptions({ protocol, nodes, quorums })).plan;
});

/** Writes of keys have marks, and the commands of machines have times of their own. */
function timeOfLastWrite({ store }: Replayer): number | undefined {
  return store && (Math.max(store.marks.at(-1)?.atMs ?? 0, store.nowMs, store.machines?.nowMs ?? 0) || undefined);
}

function changesAfter({ machine }: Replica, revision: number | undefined): readonly Change[] | undefined {
  if (revision === undefined) return undefined;
  const changes: Change[] = [];
  try {
    for (let from = { slot: revision + 1, index: 0 }; ;) {
      const query = new ByteWriter();
      const reply = new ByteWriter();
      encodeHistory(query, { key: new Uint8Array(0), end: Uint8Array.of(0), from, isContinued: true });
      machine.query(new ByteReader(query.view()), reply);
      const page = readHistory(new ByteReader(reply.view()));
      if (page.changes.length === 0) return changes;
      for (const { revision: at, kind, record } of page.changes)
        changes.push({ revision: at, kind, key: Buffer.from(record.key).toString() });
      from = page.next;
    }
  } catch (failure) {
    if (failure instanceof StoreError) return undefined;
    throw failure;
  }
}

function refuse(message: string): ConfigurationError {
  return new ConfigurationError({ message });
}
