/**
 * Turns a backup into the data folders of a new cluster that takes the place of the old one. Its name, configuration and
 * certificates stay, so clients need no change. It is a later generation, which the old nodes cannot join.
 */
import { type Plan } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import { attempt } from "@synod/cluster/internal";
import { checkOptions, keyValueModule, loadMachineName, openFolder } from "@synod/cluster/internal/parts";
import { encodeMembership, majority, membershipOf, unchanged } from "@synod/protocol/internal";
import { firstMemberships, type Configuration } from "@synod/protocol/internal/multi";
import { lockFolder, writeWholeFile } from "@synod/storage/internal";
import { showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { restoredSlotOf, type Backup } from "../backup/backup-file.ts";
import { writeFirstState } from "../backup/first-state.ts";
import { keepsMemberships } from "../backup/memberships.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { optionsOf, type NodeError } from "../node.ts";
import { writeRecoveredPeer } from "../peers/peer-folder.ts";
import { lineageOf } from "../data-folder/peer-state.ts";
import { askAll } from "../peers/questions.ts";
import { writeGeneration } from "../network/generation.ts";
import { writeRevokedFile } from "../network/revoked-file.ts";
import { abandonSwap, beginSwap, commitSwap, finishSwap } from "../data-folder/folder-swap.ts";
import { formerAddresses, lacksMajority, nodeAt } from "../data-folder/former-nodes.ts";
import { readNodeFoldersIn } from "../data-folder/node-folders.ts";
import { foldersOf, keysOf, settingsOf, type PeerTarget, type Target } from "./target.ts";

export interface NewClusterOptions {
  /** Further addresses of old nodes. The new cluster stops nodes that reappear there. */
  readonly former?: readonly string[];
  /** The latest generation that is known from elsewhere than the data folders, which may be lost. */
  readonly latestGeneration?: number;
  /** The highest revision of the old cluster, if that is later than the backup. An import may have taken it past the clock. */
  readonly highestRevision?: number;
  /** Whether the operator has chosen this state of a backup. Otherwise the new cluster does not serve if its backup has later writes. */
  readonly isRestore?: boolean;
  /** By default, nothing is written while a node of the old cluster runs. A majority, and nodes of a later recovery, must always be stopped. */
  readonly mayReplaceRunning?: boolean | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
}

export interface NewGeneration {
  readonly cluster: string;
  readonly generation: number;
  /** For each new data folder, where its earlier contents are now; undefined if it had none. */
  readonly folders: readonly { readonly node: number; readonly data: string; readonly kept: string | undefined }[];
}

/** Deletes nothing, and can be repeated after an interruption. A data folder may be missing, but must not be in use. */
export const writeNewCluster = Effect.fnUntraced(function* (
  backup: Backup,
  target: Target,
  {
    former: told = [],
    latestGeneration = 0,
    highestRevision = 0,
    isRestore = false,
    mayReplaceRunning = false,
    onProgress,
  }: NewClusterOptions = {},
) {
  const isPeer = "peer" in target;
  const nodes = isPeer ? [{ node: 1, data: target.peer.data }] : target.nodes;
  const { machine } = settingsOf(target);
  const { plan } = yield* checkOptions(isPeer ? { nodes: 1, ...(machine && { machine }) } : optionsOf(target.nodes[0]));
  const machineName = yield* loadMachineName(machine ?? keyValueModule);
  const memberships = yield* membershipsOf(
    plan,
    nodes.map(({ node }) => node),
    target.highest,
  );
  const old = (yield* Effect.forEach(foldersOf(target), lockAndRead)).flat();
  const cluster = isPeer ? (old[0]?.marker.cluster ?? backup.about.cluster) : target.nodes[0].cluster;
  const known = [...addressesOf(target), ...told, ...old.flatMap(({ addresses }) => addresses)];
  const former = formerAddresses(known);
  const latest = Math.max(latestGeneration, ...old.map((each) => each.generation));
  yield* requireStopped(target, cluster, former, mayReplaceRunning ? latest : undefined);
  if (isPeer && !mayReplaceRunning) yield* requireNoOtherCluster(target, cluster);
  // The slot comes from the clock, which may be behind that of an earlier recovery.
  const used = Math.max(latest, highestRevision);
  const generation = backup.restoredSlot > used ? backup.restoredSlot : restoredSlotOf(used, Date.now());
  const revoked = new Map([target, ...old].flatMap((each) => each.revoked ?? []).map((each) => [each.key, each]));

  let snapshots: string | undefined;
  for (const { node, data } of nodes) {
    const unfinished = yield* attempt(data, () => beginSwap(data));
    // If this fails too, the next attempt removes the files.
    yield* Effect.addFinalizer(() => Effect.ignore(attempt(data, () => abandonSwap(data))));
    const path = isPeer ? join(unfinished, "node-1") : unfinished;
    const { folder } = yield* Effect.scoped(openFolder(path, plan, machineName, { cluster, node, isNew: true }));
    const written = yield* writeFirstState({
      ...{ backup: { ...backup, restoredSlot: generation }, folder, node, plan, machine: machineName, memberships },
      sameAs: snapshots,
      onProgress: (sizeBytes) => onProgress?.(`writing ${data}: ${Math.round(sizeBytes / 2 ** 20)} MiB`),
    });
    snapshots ??= written;
    yield* attempt(data, () => {
      writeGeneration(path, { generation, former, recoveredThrough: isRestore ? undefined : backup.about.slot });
      if (revoked.size > 0) writeRevokedFile(path, [...revoked.values()]);
      if (isPeer) writeRecoveredPeer(data, unfinished, { cluster, generation }, latest);
      else writePlaces(path, target.nodes);
    });
    // An interruption is noticed here.
    yield* Effect.yieldNow;
  }
  const swap = ({ node, data }: (typeof nodes)[number]) =>
    attempt(data, () => ({ node, data, kept: commitSwap(data) })).pipe(
      Effect.mapError(
        (cause) =>
          new ConfigurationError({ message: `${cause.message}; run the command again before you start a node`, cause }),
      ),
    );
  // A witness has no state. If only its folder were new, another attempt would find nothing to recover from.
  const { witnesses = [] } = plan.access;
  const mainsFirst = nodes.toSorted((one, other) => +witnesses.includes(one.node) - +witnesses.includes(other.node));
  const swapped = yield* Effect.uninterruptible(Effect.forEach(mainsFirst, swap));
  return { cluster, generation, folders: nodes.flatMap(({ node }) => swapped.filter((each) => each.node === node)) };
}, Effect.scoped) satisfies (...all: never) => Effect.Effect<NewGeneration, NodeError>;

/** A damaged folder is set aside like any other, so it is left out here. */
const lockAndRead = Effect.fnUntraced(function* (data: string) {
  yield* Effect.acquireRelease(
    attempt(data, () => lockFolder(data)),
    (lock) => Effect.sync(() => lock.release()),
  );
  yield* attempt(data, () => finishSwap(data));
  return yield* readNodeFoldersIn(data);
});

/** Clients learn the addresses from the nodes, and the configuration of a node that joined later lacks its own. */
function writePlaces(folder: string, members: readonly NodeConfig[]): void {
  const places = Object.fromEntries(members.map(({ node, advertise }) => [node, showPlace(advertise)]));
  writeWholeFile(join(folder, "places"), `${JSON.stringify(places)}\n`);
}

function addressesOf(target: Target): readonly string[] {
  if ("peer" in target) return (target.peer.peers ?? []).map(showPlace);
  return target.nodes
    .flatMap(({ nodes, joined = {}, advertise }) => [advertise, ...Object.values(nodes), ...Object.values(joined)])
    .map(showPlace);
}

/**
 * Otherwise, a trial with a copy of a folder would stop the real cluster.
 *
 * @param replaceable the latest generation whose nodes may run; undefined if none may
 */
const requireStopped = Effect.fnUntraced(function* (
  target: Target,
  cluster: string,
  addresses: readonly string[],
  replaceable: number | undefined,
) {
  const tls = yield* attempt(settingsOf(target).data, () => keysOf(target));
  const found = yield* Effect.promise(() => Promise.all(addresses.map((each) => nodeAt(each, { cluster, tls }))));
  const mayRun = (generation: unknown): boolean =>
    replaceable !== undefined && (generation === "open" || Number(generation) <= replaceable);
  const running = found.flatMap((each, index) =>
    each && !(lacksMajority(each) && mayRun(each.generation)) ? [`node ${each.node} at ${addresses[index]}`] : [],
  );
  if (running.length === 0) return;
  const message =
    replaceable === undefined || found.every((each) => each === undefined || mayRun(each.generation))
      ? `the old cluster still runs ${running.join(" and ")}; stop all its nodes first, because they may have newer writes`
      : `the cluster was already recovered without this folder, and runs ${running.join(" and ")}; join it, or stop it first if its writes may be lost`;
  return yield* new ConfigurationError({ message });
});

/** Peers that restart with empty disks form a new cluster. They would never leave it, and two clusters would serve the clients. */
const requireNoOtherCluster = Effect.fnUntraced(function* (target: { readonly peer: PeerTarget }, cluster: string) {
  const { data, peers = [] } = target.peer;
  const tls = yield* attempt(data, () => keysOf(target));
  const asked = yield* Effect.promise(() => askAll(peers, tls, () => ({ isSettled: true })));
  const others = asked.filter(
    ({ answer }) =>
      typeof answer !== "string" && answer.founders !== undefined && lineageOf(answer.founders).cluster !== cluster,
  );
  if (others.length === 0) return;
  const message = `another cluster runs at ${others.map(({ place }) => showPlace(place)).join(" and ")}, whose peers would not join this one; stop them, and empty their data folders`;
  return yield* new ConfigurationError({ message });
});

/** The history of memberships that makes exactly these nodes the members. */
function membershipsOf(
  plan: Plan,
  members: readonly number[],
  highestBefore = 0,
): Effect.Effect<Uint8Array, ConfigurationError> {
  const firstNodes = plan.nodes.map(({ node }) => node);
  const areFirst = members.length === firstNodes.length && firstNodes.every((node) => members.includes(node));
  if (areFirst && highestBefore <= Math.max(...firstNodes)) return Effect.succeed(unchanged);
  const refuse = (why: string) =>
    Effect.fail(
      new ConfigurationError({ message: `a cluster of ${plan.protocol} needs ${why}; got ${members.join(", ")}` }),
    );
  if (!keepsMemberships(plan)) return refuse(`all its nodes ${firstNodes.join(", ")}`);
  const first = firstMemberships(plan.configuration as Configuration);
  const { quorums, auxiliaries, highest } = first.latest.membership;
  const isSameSize = members.length === firstNodes.length;
  if (auxiliaries.length > 0 && !(isSameSize && auxiliaries.every((node) => members.includes(node))))
    return refuse(`${firstNodes.length} nodes, among them the witness ${auxiliaries.join(" and ")}`);
  const ordered = [...members.filter((node) => !auxiliaries.includes(node)), ...auxiliaries];
  const next = membershipOf(ordered, isSameSize ? quorums : majority(members.length), {
    number: 1,
    auxiliaries,
    highest: Math.max(highest, highestBefore),
  });
  return Effect.succeed(first.chosen(1, encodeMembership(next)).bytes);
}
