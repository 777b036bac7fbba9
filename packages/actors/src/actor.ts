/** Runs one role in a worker thread: the role itself, its driver and its storage. */
import type { Host, SnapshotRefusal } from "@synod/driver/internal";
import { addressOf } from "@synod/protocol";
import type { AnyMessage, Clock, NodeRole, Random, RoleStatus, Signatures } from "@synod/protocol";
import type { MachineError, StateMachine } from "@synod/replica";
import { SqliteRows } from "@synod/rows/internal/sqlite";
import {
  FileLog,
  FileSnapshots,
  MemoryLog,
  MemorySnapshots,
  nodeFiles,
  requireLog,
  StorageError,
  type BufferChange,
  type Log,
  type SnapshotStore,
} from "@synod/storage";
import { beginLog, errorCode, hasLog, snapshotTime, SyncTimes } from "@synod/storage/internal";
import type { Codec } from "@synod/wire";
import { join } from "node:path";
import type { RoleFolder, RoleRecovery, RoleStorage, WorkerSettings } from "./control.ts";
import type { MemberFacts } from "./member-facts.ts";
import { NodeStarts } from "./node-starts.ts";
import { lacksFiles } from "./passing-failures.ts";
import type { ActorContext as RoleContext, RunnableProtocol } from "./protocols/hosted.ts";
import type { Pulse } from "./pulse.ts";
import { WriterHandle } from "./rows/writer-handle.ts";
import { usageOf } from "./store-usage.ts";

export interface Actor {
  readonly role: NodeRole;
  start(): RoleRecovery;
  status(): RoleStatus;
  /** Begins a snapshot of the current state. Returns false if that must wait. */
  snapshot(withRows: boolean): boolean;
  /** Statistics of the syncs, for a log in files. */
  readonly syncs: SyncTimes | undefined;
  /** The same for its snapshots. */
  readonly snapshotSyncs: SyncTimes;
  /** If an old copy has replaced the folder, keeps it from starting, and returns what to report. Also after `stop`. */
  markOldCopy(): string | undefined;
  stop(): void;
}

export interface ActorContext {
  readonly settings: WorkerSettings;
  /** The protocol that the settings name. */
  readonly protocol: RunnableProtocol;
  readonly host: Host<AnyMessage>;
  readonly pulse: Pick<Pulse, "later" | "expect">;
  readonly codec: Codec<AnyMessage>;
  readonly newMachine: () => StateMachine;
  readonly facts?: MemberFacts | undefined;
  readonly timeSource: RoleContext["timeSource"];
  readonly comparing: RoleContext["comparing"];
  readonly executing?: RoleContext["executing"];
  /** The record of starts that a node on a network shares with its link. */
  readonly starts?: NodeStarts | undefined;
  readonly random: Random;
  readonly clock: Clock;
  /** The signatures of this node, if the protocol uses them. */
  readonly signatures: Signatures | undefined;
  /** Called when the storage failed. The role has stopped. */
  readonly failed: (role: NodeRole, failure: StorageError) => void;
  /** Called when another learner's snapshot was invalid. The role continues. */
  readonly refused: (role: NodeRole, refusal: SnapshotRefusal) => void;
  /** Called when a part of the storage is damaged. The role continues, and gets the missing data from other nodes. */
  readonly damaged: (role: NodeRole, damage: StorageError) => void;
  /** Called when snapshots have stopped fitting on the disk. The role continues. */
  readonly lacksRoom?: (role: NodeRole, failure: StorageError) => void;
  /** Called for each slot that the state machine applies. */
  readonly applied?: ((slot: number, value: Uint8Array) => void) | undefined;
  readonly pushes?: RoleContext["pushes"];
  /** Called when the state machine failed. The role continues as far as it can. */
  readonly machineFailed: (role: NodeRole, failure: MachineError) => void;
  /** Called when the members change: see `ReplicationOptions`. */
  readonly members?: RoleContext["members"];
  /** Called when the node is no longer a member from a slot on, or never was one (slot 0). It may stop. */
  readonly removed: (role: NodeRole, fromSlot: number) => void;
  /** Called when the clock of another node runs faster, relative to this node's clock, than leases allow. */
  readonly clockApart: (role: NodeRole, node: number) => void;
  /** The log of a role in memory refers to other buffers. Returns when the owner of the log will hear of that. */
  readonly buffersChanged: (role: NodeRole, change: BufferChange) => void;
}

export function newActor(role: NodeRole, context: ActorContext): Actor {
  const {
    settings,
    protocol,
    host,
    pulse,
    codec,
    newMachine,
    random,
    clock,
    signatures,
    failed,
    refused,
    damaged,
    applied,
    machineFailed,
    members,
    removed,
    clockApart,
  } = context;
  const { node, segmentBytes, snapshotBytes } = settings;
  const storage = storageOf(role, settings);
  let storageDamages = 0;
  const findsDamage = (damage: StorageError): void => {
    storageDamages += 1;
    damaged(role, damage);
  };
  const syncs = storage.kind === "file" ? new SyncTimes() : undefined;
  const snapshotSyncs = new SyncTimes();
  const remembers = storage.kind === "file" && !protocol.forgetful.includes(role);
  const starts = remembers ? (context.starts ?? new NodeStarts(storage.cluster, node)) : undefined;
  const lost = remembers && starts ? requireMemory(storage, starts, context) : undefined;
  const log = openLog(role, storage, context, syncs);
  const ground = {
    node,
    random,
    clock,
    hasNetwork: settings.separate !== undefined,
    newMachine,
    facts: context.facts,
    timeSource: context.timeSource,
    comparing: context.comparing,
    executing: context.executing,
    openSnapshots: () => openSnapshots(storage, context, snapshotSyncs),
    openRows: storage.kind === "file" ? () => openRows(storage, context, findsDamage) : undefined,
    snapshotBytes,
    signatures,
    later: pulse.later,
    refused: (refusal: SnapshotRefusal) => refused(role, refusal),
    damaged: findsDamage,
    lacksRoom: (failure: StorageError) => context.lacksRoom?.(role, failure),
    ...(applied && { applied }),
    pushes: context.pushes,
    machineFailed: (failure: MachineError) => machineFailed(role, failure),
    ...(members && { members }),
    removed: (fromSlot: number) => removed(role, fromSlot),
    clockApart: (other: number) => clockApart(role, other),
  };
  const actor = protocol.newActor(role, settings.configuration, ground, {
    address: addressOf(role, node),
    host,
    codec,
    log,
    segmentBytes,
    failed: (failure) => failed(role, failure),
    // A lack of file descriptors says nothing about the disk.
    unreadable: (failure) => (lacksFiles(failure) ? damaged(role, failure) : findsDamage(failure)),
  });
  return {
    role,
    start() {
      const recovered = actor.start();
      const { records, sizeBytes, tornBytes, snapshotSlot } = recovered;
      const { damage, lacks = lost } = recovered;
      if (damage !== undefined) findsDamage(damage);
      // A missing log says nothing about the disk, which may be a new one.
      else if (lost !== undefined) damaged(role, lost);
      const recovery = { role, records, logBytes: sizeBytes, tornBytes, snapshotSlot };
      return lacks === undefined ? recovery : { ...recovery, lacks: lacks.message };
    },
    status() {
      // Nodes that share a thread also share the facts.
      const store = role === "learner" && ground.hasNetwork ? context.facts?.store : undefined;
      const status = { ...actor.status(), storageDamages, ...(store && usageOf(store)) };
      const taken = storage.kind === "file" ? timeOfSnapshot(storage, status) : undefined;
      return taken === undefined ? status : { ...status, snapshotTime: taken };
    },
    snapshot: (withRows) => actor.snapshot(withRows),
    syncs,
    snapshotSyncs,
    markOldCopy: () => (remembers && starts && log instanceof FileLog ? markOldCopy(storage, log, starts) : undefined),
    stop: () => actor.stop(),
  };
}

function storageOf(role: NodeRole, { storage }: WorkerSettings): RoleStorage {
  const found = storage[role];
  if (found === undefined) throw new RangeError(`the settings contain no storage for the ${role}`);
  return found;
}

/**
 * Checks that the role still has its log. If it is missing and the protocol allows the node to return as a new member,
 * this begins a new log and reports that.
 *
 * @throws StorageError when the role must not take part
 */
function requireMemory(
  { folder, owner }: RoleFolder,
  starts: NodeStarts,
  { settings, protocol, random, codec }: ActorContext,
): StorageError | undefined {
  const log = join(folder, "log");
  const { node, configuration } = settings;
  const records = hasLog(log) ? undefined : protocol.rejoining(configuration, { node, random }, codec);
  if (records === undefined) {
    requireLog(log);
    if (starts.failure !== undefined) throw starts.failure;
    return undefined;
  }
  beginLog(log, owner, records);
  starts.beginAsNewMember();
  return new StorageError("corrupt", log, "the log was missing, so the node joins again as a new member");
}

function markOldCopy({ cluster }: RoleFolder, log: FileLog, starts: NodeStarts): string | undefined {
  try {
    if (!log.isReplacedByOldCopy() || !starts.markAsOld()) return undefined;
    return `an old copy has replaced ${cluster} while the node ran; it lacks acknowledged writes, and will not start; put the original back`;
  } catch (failure) {
    if (errorCode(failure) === undefined && !(failure instanceof StorageError)) throw failure;
    // The log has reported a disk that fails, or the next start does.
    return undefined;
  }
}

function openLog(
  role: NodeRole,
  storage: RoleStorage,
  { settings, host, pulse, buffersChanged }: ActorContext,
  syncs: SyncTimes | undefined,
): Log {
  if (storage.kind === "memory") return new MemoryLog(storage.log, (change) => buffersChanged(role, change));
  // A role with its own thread may wait for the disk. Roles that share a thread must not make each other wait for a
  // slow one.
  const folder = join(storage.folder, "log");
  const sync = settings.placement === "role" ? "blocking" : "adaptive";
  // Sends waiting messages before a sync, so that the other nodes write to their disks at the same time.
  const blocks = (): void => host.flush();
  const files = nodeFiles({ sync, blocks, defers: pulse.expect, ...(syncs && { syncs }) });
  return new FileLog(folder, storage.owner, files, { roomBytes: 128 * 1024 });
}

function openSnapshots(storage: RoleStorage, { pulse }: ActorContext, syncs: SyncTimes): SnapshotStore {
  if (storage.kind === "memory") return new MemorySnapshots(storage.snapshots);
  return new FileSnapshots(snapshotFolder(storage), nodeFiles({ sync: "later", defers: pulse.expect, syncs }));
}

function openRows(
  { folder }: RoleFolder,
  { settings, pulse }: ActorContext,
  damaged: (damage: StorageError) => void,
): SqliteRows {
  const rows = new SqliteRows(folder, new WriterHandle(`node ${settings.node} rows`, pulse.expect));
  const { damageAtStart, place } = rows;
  if (damageAtStart !== undefined) damaged(new StorageError("corrupt", place, damageAtStart.message));
  return rows;
}

/** The time of the last snapshot, in milliseconds since 1970; undefined when there is none, or it cannot be read. */
function timeOfSnapshot(storage: RoleFolder, { snapshotSlot }: RoleStatus): number | undefined {
  try {
    return Number(snapshotSlot ?? 0) === 0 ? undefined : snapshotTime(snapshotFolder(storage), Number(snapshotSlot));
  } catch (failure) {
    if (errorCode(failure) === undefined) throw failure;
    // Only a metric needs the time. If the disk keeps failing, the next write reports that.
    return undefined;
  }
}

function snapshotFolder({ folder }: RoleFolder): string {
  return join(folder, "snapshots");
}
