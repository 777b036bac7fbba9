/**
 * The calls between a supervisor and its worker threads, which comlink carries. Messages of the protocol take another
 * path.
 */
import type { Limits } from "./member-facts.ts";
import type { NodeRole, RoleReport } from "@synod/protocol";
import type { BufferChange, MemoryArea, MemoryLogArea, SyncReport } from "@synod/storage/internal";
import type { Endpoint } from "@synod/transports";
import type { PathEnd } from "@synod/transports/message-port";
import type { Placement } from "./placement.ts";
import type { Signing } from "./signing.ts";
import type { ExecutorReport } from "./executor/reports.ts";

/** The folder of a role on a node. */
export interface RoleFolder {
  readonly kind: "file";
  readonly folder: string;
  /** The data folder of the cluster, which contains the folders of its nodes. */
  readonly cluster: string;
  /** The owner's name in the log. */
  readonly owner: string;
}

/** Storage that survives the end of a thread: a folder, or memory that belongs to the process. */
export type RoleStorage =
  | RoleFolder
  | { readonly kind: "memory"; readonly log: MemoryLogArea; readonly snapshots: MemoryArea };

/** A module with a state machine, which worker threads import. A named export creates the machine. */
export interface MachineModule {
  /** The URL of the module. */
  readonly url: string;
  /** The name of the exported function `() => StateMachine`. */
  readonly factory: string;
}

/** A module with defined machines, which worker threads import. */
export interface DefinitionsModule {
  readonly url: string;
  /** The machines that it defines; by default, all that it exports. */
  readonly machines?:
    | readonly { readonly name: string; readonly version: number; readonly variant?: number }[]
    | undefined;
  /** Whether the module is the program itself, as in a bundle. */
  readonly isProgram?: boolean | undefined;
  /** The `process.uptime()` at which the program had imported it. */
  readonly importedAt?: number | undefined;
}

/** Roles of a node that a thread is to run. */
export interface WorkerSettings {
  readonly node: number;
  readonly roles: readonly NodeRole[];
  readonly placement: Placement;
  readonly endpoint: Endpoint;
  /** The memory of the bell that wakes the thread. */
  readonly bell: SharedArrayBuffer;
  /** The memory of the node's `NodeClock`. */
  readonly clock: SharedArrayBuffer;
  /** The name of the protocol. */
  readonly protocol: string;
  /** The configuration for the roles, from the protocol's plan. */
  readonly configuration: unknown;
  readonly machine: MachineModule;
  /** The machines that run beside the store. */
  readonly machines?: readonly DefinitionsModule[] | undefined;
  /** How long a command or query of a machine may run. */
  readonly callLimitMs?: number | undefined;
  /** For a node that runs alone in its process: what its operator must do when it has lost its promises. */
  readonly separate?: { readonly remedy: string } | undefined;
  /** The keys or the pool for signatures, if the protocol uses them. */
  readonly signing: Signing | undefined;
  /** The storage of each role of the node. */
  readonly storage: Readonly<Partial<Record<NodeRole, RoleStorage>>>;
  /** A learner takes a snapshot after it has applied values with this many bytes. */
  readonly snapshotBytes: number;
  /** The size of a log segment in bytes. */
  readonly segmentBytes: number;
  /** The quota of the store that this node wishes. */
  readonly quota?: Limits | undefined;
}

/** What a thread needs to know before it runs any role. */
export interface ThreadSettings extends Pick<
  WorkerSettings,
  "node" | "placement" | "bell" | "clock" | "protocol" | "quota"
> {
  /** Whether the protocol uses signatures. */
  readonly signs: boolean;
}

/** What a role found in its storage when it started. */
export interface RoleRecovery {
  readonly role: NodeRole;
  readonly records: number;
  readonly logBytes: number;
  readonly tornBytes: number;
  /** The slot of the snapshot that a learner started from, or 0. */
  readonly snapshotSlot: number;
  /** Describes damaged data that must come from other nodes. */
  readonly lacks?: string;
}

export type { RoleReport };

/** The report of a thread about one of its nodes. Except for `roles`, `syncs` and `executor`, the figures are those of the whole thread. */
export interface ThreadReport {
  readonly roles: readonly RoleReport[];
  /** How busy the thread's event loop was since the last report, from 0 to 1. */
  readonly utilization: number;
  /** How long the event loop has been busy since the thread started, in seconds. */
  readonly busySeconds: number;
  /** The number of messages that the thread's roles have sent. */
  readonly sentMessages: number;
  /** The used part of the thread's heap in bytes, and the size of its buffers outside the heap. */
  readonly heapBytes: number;
  readonly bufferBytes: number;
  /** The thread ends if the objects that it keeps outgrow this. */
  readonly heapLimitBytes: number;
  readonly executor?: ExecutorReport | undefined;
  /** Statistics of the syncs, for each role with a log in files. */
  readonly syncs: Readonly<Partial<Record<NodeRole, SyncReport>>>;
  readonly snapshotSyncs?: SyncReport | undefined;
}

/** The calls of a supervisor to a worker thread. */
export interface WorkerControl {
  /** Opens the storage of a node and restores its roles. They take part when this has returned. */
  start(settings: WorkerSettings): Promise<readonly RoleRecovery[]>;
  /** Opens, or replaces, the path to another thread or client. */
  connect(endpoint: Endpoint, path: PathEnd): void;
  disconnect(endpoint: Endpoint): void;
  /** A report for each node in the thread. */
  report(): readonly ThreadReport[];
  /** Makes each learner write a snapshot of everything applied so far. Rejects with the reason if that fails. */
  snapshot(withRows: boolean): Promise<void>;
  /** Stops the roles of a node, and closes their storage. The other nodes in the thread continue. */
  stop(node: number): Promise<void>;
  /** Stops all roles, and closes their storage and the connections. */
  close(): void | Promise<void>;
}

/** The thread of a separate node also has the connections of clients, so it stays when the disk of a role fails. */
export interface Retrying {
  /** Starts roles again whose storage has failed. Resolves with false if only a new thread may do that. */
  retry(node: number, roles: readonly NodeRole[]): Promise<boolean>;
}

/** Events that a worker reports to its supervisor. */
export interface WorkerNotice {
  /**
   * What has happened:
   * - `failed`: the storage failed, and the role has stopped.
   * - `machine`: the state machine failed. The role continues as far as it can.
   * - `refused`: another learner's snapshot was invalid.
   * - `outdated`: an old copy has replaced the folder, and was marked so that it does not start.
   * - `damaged`: a part of the storage is damaged. Other nodes have the data.
   * - `full`: a snapshot did not fit on the disk. The role continues.
   * - `removed`: the node is not a member and may stop.
   * - `clock`: the clock of another node runs faster than leases allow.
   */
  readonly kind: "failed" | "machine" | "refused" | "outdated" | "damaged" | "full" | "removed" | "clock";
  readonly role: NodeRole;
  readonly message: string;
  /** For a failure: see `failureCode` of `RoleState`. */
  readonly code?: string | undefined;
  /** For a failure: the cause may disappear, as when the disk is full, so the storage is worth trying again. */
  readonly mayPass?: boolean;
  /** For a failure: the role has lost its promises, so the node must be replaced. */
  readonly isLost?: boolean;
  /** For a failure: other nodes have found out that the role must never run again. */
  readonly isExcluded?: boolean;
}

/** The kind of an event that the supervisor reports. */
export type NoticeEvent =
  | "started"
  | "waiting"
  | "members"
  | "election"
  | "snapshot"
  | "catchingUp"
  | "ended"
  | "connected"
  | "disconnected"
  | "refused"
  | "snapshotRefused"
  | "certificate"
  | "observe"
  | "backup"
  | "backupFailed"
  | "stopped"
  | "removed"
  | "clock"
  | "threadEnded"
  | "machineFailed"
  | "different"
  | "storageDamaged"
  | "storageFailed";

/** The event of each kind of notice. */
export const eventOf: Readonly<Record<WorkerNotice["kind"], NoticeEvent>> = {
  failed: "storageFailed",
  machine: "machineFailed",
  refused: "snapshotRefused",
  damaged: "storageDamaged",
  full: "storageFailed",
  outdated: "storageFailed",
  removed: "removed",
  clock: "clock",
};

/** The log of a role in memory refers to other buffers now, which must outlive the thread. */
export interface LogBufferChange extends BufferChange {
  readonly kind: "buffers";
  readonly role: NodeRole;
}

export type WorkerMessage = WorkerNotice | LogBufferChange;

/** A message of a thread about one of its nodes. */
export interface NodeMessage {
  readonly node: number;
  readonly message: WorkerMessage;
}
