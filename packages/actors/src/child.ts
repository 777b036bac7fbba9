/** The supervisor's record of roles that start and stop together, whether they run or not. */
import type { NodeRole } from "@synod/protocol";
import { changeBuffers, newMemoryLogArea, newMemorySnapshotArea } from "@synod/storage/internal";
import * as Semaphore from "effect/Semaphore";
import type * as Scope from "effect/Scope";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import type { LogBufferChange, RoleFolder, RoleStorage } from "./control.ts";
import type { ThreadPlan } from "./placement.ts";
import type { ActorThread } from "./thread.ts";

export type NodeStorage = Readonly<Partial<Record<NodeRole, RoleStorage>>>;

/** Why a role does not take part. */
export interface RoleFailure {
  readonly message: string;
  /** See `failureCode` of `RoleState`. */
  readonly code?: string | undefined;
}

/** The state of one worker thread. */
export interface ActorState {
  readonly plan: ThreadPlan;
  /** Whether the thread runs. */
  readonly running: boolean;
  /** The roles that do not take part, with the reason: their storage failed or is lost, or they ended too often. */
  readonly failed: ReadonlyMap<NodeRole, RoleFailure>;
}

/** A running thread, with the scope that stops it. */
export interface Running {
  readonly thread: ActorThread;
  readonly scope: Scope.Closeable;
}

/** One thread of the plan. The supervisor starts the thread again when it has ended. */
export interface Child {
  readonly plan: ThreadPlan;
  readonly storage: NodeStorage;
  /** Makes sure that the thread is not started and stopped at the same time. */
  readonly lock: Semaphore.Semaphore;
  /** Whether the thread should run. False after it was killed on request. */
  wanted: boolean;
  running: Running | undefined;
  /** Roles that do not take part because their storage failed, with the reason. */
  failed: Map<NodeRole, RoleFailure>;
  /** Why the node must never take part again. Its disk may not have recorded that, so it gets no new thread. */
  exclusion: RoleFailure | undefined;
  /** When the thread ended unexpectedly, in milliseconds of `performance.now()`. */
  ends: number[];
  /** How often the thread was started. */
  starts: number;
  /** The value of `starts` when the thread was last scheduled for another start because its storage had failed. */
  retriedStart: number;
  /** When the storage was or will be tried again after a failure, the length of that pause, and the roles that have failed since it worked. */
  retry: { readonly delayMs: number; readonly at: number; readonly roles: Set<NodeRole> };
}

export function newChild(plan: ThreadPlan, storage: NodeStorage): Child {
  return {
    plan,
    storage,
    lock: Semaphore.makeUnsafe(1),
    wanted: false,
    running: undefined,
    failed: new Map(),
    exclusion: undefined,
    ends: [],
    starts: 0,
    retriedStart: 0,
    retry: { delayMs: 0, at: -Infinity, roles: new Set() },
  };
}

export function failAllRoles(child: Child, why: RoleFailure): void {
  child.failed = new Map(child.plan.roles.map((role) => [role, why]));
}

/** The data folder of a cluster. */
export interface ClusterFolder {
  readonly path: string;
  /** The unique name of the cluster. */
  readonly cluster: string;
}

export function roleFolder({ path, cluster }: ClusterFolder, node: number, role: NodeRole): RoleFolder {
  const folder = join(path, `node-${node}`, role);
  return { kind: "file", folder, cluster: path, owner: `${cluster} node ${node} ${role}` };
}

/**
 * The storage of a node. Without a folder, the data is in memory that belongs to the process, so a thread that was
 * killed still has its promises after a restart.
 */
export function newStorage(folder: ClusterFolder | undefined, node: number, roles: readonly NodeRole[]): NodeStorage {
  const ofRole = (role: NodeRole): RoleStorage =>
    folder === undefined
      ? { kind: "memory", log: newMemoryLogArea(), snapshots: newMemorySnapshotArea() }
      : roleFolder(folder, node, role);
  return Object.fromEntries(roles.map((role) => [role, ofRole(role)]));
}

/** Keeps the buffers that the log of a role refers to, for the next thread. */
export function keepBuffers({ storage }: Child, { role, ...change }: LogBufferChange): void {
  const ofRole = storage[role];
  if (ofRole?.kind === "memory") changeBuffers(ofRole.log.buffers, change);
}

/** An actor that ends is started again after these pauses. If it still ends, it stays down. */
const restartDelaysMs = [0, 50, 100, 200, 400];
/** After running this long, a thread counts as healthy, and earlier ends are forgotten. */
const wellMs = 10_000;

/**
 * Records that a thread has ended unexpectedly. Returns how long to wait before a restart, in milliseconds, or
 * undefined to leave it down.
 */
export function restartDelayMs(child: Child, now = performance.now()): number | undefined {
  const last = child.ends.at(-1) ?? -Infinity;
  child.ends = [...(now - last < wellMs ? child.ends : []), now];
  return restartDelaysMs[child.ends.length - 1];
}

/**
 * Storage that failed is tried again after a pause. The pause begins with the first value, doubles each time up to the
 * second, and the attempts never end.
 */
const firstRetryMs = 250;
const longestRetryMs = 8000;

/** Records that the storage of a role has failed. Returns whether this is its first failure since it last worked. */
export function recordFailure({ retry }: Child, role: NodeRole): boolean {
  const isFirst = !retry.roles.has(role);
  retry.roles.add(role);
  return isFirst;
}

/** Records a failure of the storage. Returns how many milliseconds to wait before the next attempt. */
export function retryDelayMs(child: Child, now = performance.now()): number {
  const { delayMs: before, at, roles } = child.retry;
  const isRepeated = now - at < wellMs;
  const delayMs = isRepeated ? Math.min(before * 2, longestRetryMs) : firstRetryMs;
  child.retry = { delayMs, at: now + delayMs, roles: isRepeated ? roles : new Set() };
  return delayMs;
}
