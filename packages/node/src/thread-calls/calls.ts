/**
 * The calls between the threads of a node, which comlink carries. Messages of the protocol take another path.
 *
 *     main thread  <->  consensus thread  <->  state thread
 *     supervisor        proposer, acceptor     learner, store
 *     backup, HTTP      log, sockets           server for etcd's clients
 *
 * The consensus thread starts the state thread, and ends with it. It waits for it only at the start.
 */
import type { NoticeEvent, RoleRecovery, ThreadReport } from "@synod/actors";
import type { Facts, ThreadSettings, WorkerControl, WorkerMessage, WorkerSettings } from "@synod/actors/internal";
import type { BackupState, BackupReport, RevokedKey } from "@synod/node-state/internal";
import type { NodeRole, RoleStatus } from "@synod/protocol";
import type { LogRecords } from "@synod/replica/internal";
import type { PathEnd } from "@synod/transports/message-port";
import type { TlsKeys } from "@synod/transports/network";
import type { MessagePort } from "node:worker_threads";
import type { Agreement } from "../network/agreement.ts";
import type { NodeNetwork } from "../network/settings.ts";
import type { NetworkReport } from "../network/traffic.ts";
import type { Question } from "../network/waiting-questions.ts";

export interface ConsensusSettings extends ThreadSettings {
  readonly network: NodeNetwork;
}

export interface StateSettings extends ConsensusSettings {
  /** Carries the messages of the protocol to the consensus thread, and back. */
  readonly path: PathEnd;
  /** One number in shared memory. While it is 1, everybody may use a peer port without TLS. */
  readonly admitsStrangers: Int32Array;
}

/** The calls of the consensus thread to the main thread. */
export interface MainCalls {
  notice(message: string, event: NoticeEvent): void;
  /** Answers a question of a client that is not part of the protocol; undefined for no answer. */
  answer(question: Question): Promise<string | undefined>;
  /** All keys that the node refuses, each as the SHA-256 of the public key. */
  revoked(keys: readonly string[]): void;
}

export interface NodeReport extends ThreadReport {
  /** Only in the report of the consensus thread. */
  readonly network?: NetworkReport | undefined;
  /** Only in that of the state thread: for how long it has not answered. Its last report stands in meanwhile. */
  readonly silentSeconds?: number;
}

/** The calls of the main thread to the consensus thread, which passes some of them on. */
export interface ConsensusControl extends Pick<WorkerControl, "start" | "snapshot" | "close"> {
  retry(node: number, roles: readonly NodeRole[]): Promise<boolean>;
  report(): Promise<readonly NodeReport[]>;
  /** Includes the applied values after a slot, if they have at least `minBytes`. A leader proposes the report until the next call. */
  tail(after: number, minBytes: number, report: BackupReport | undefined): Promise<TailReport>;
  /** Starts the server for clients of etcd, which the main thread controls through this port. */
  serveEtcd(port: MessagePort): Promise<void>;
  /** Uses these keys for new connections. */
  renew(tls: TlsKeys): void;
  /** Makes another member the leader, if this node leads. */
  handOver(): Promise<void>;
  /** Reports the present addresses of other nodes. */
  locate(addresses: Readonly<Record<number, string>>): void;
}

/** What a continuous backup needs from the threads of its node. */
export interface TailReport {
  /** The node that leads, or 0. */
  readonly leader: number;
  /** The last applied slot, and the revision after it. */
  readonly slot: number;
  readonly revision: number;
  /** The highest slot that the node has voted for. It may be acknowledged although the node has not applied it. */
  readonly votedSlot?: number;
  /** The slot of the node's newest snapshot, and its size with all rows. */
  readonly snapshotSlot: number;
  readonly snapshotBytes: number;
  /** The replicas have differed, or a machine has migrated, up to this slot. So the log before it may not give their state. */
  readonly settledSlot?: number;
  /** Undefined if the state knows nothing about a backup. */
  readonly backupState?: BackupState | undefined;
  readonly records: LogRecords | undefined;
}

/** What the consensus thread knows. It sends this once a second, and whenever a node connects or leaves. */
export interface LinkView {
  readonly facts: ReadonlyMap<number, Facts>;
  readonly connected: readonly number[];
  readonly clientUrls: Readonly<Record<number, string>>;
  /** The keys that were revoked since the previous view. */
  readonly revoked: readonly RevokedKey[];
  /** The node's latest start. */
  readonly start: string | undefined;
}

/** The answer of the state thread. */
export interface StateView {
  readonly learner: RoleStatus;
  /** What this node tells another one when they connect. */
  readonly greeting: Facts;
  /** The keys that only the replicated state has. */
  readonly revoked: readonly RevokedKey[];
}

/** The calls of the consensus thread to the state thread. */
export interface StateControl extends Pick<ConsensusControl, "snapshot" | "serveEtcd" | "close"> {
  start(settings: WorkerSettings): Promise<readonly RoleRecovery[]>;
  /** Lets time pass for the learner. Resolves when the store has the format of this release. */
  run(): Promise<void>;
  exchange(view: LinkView): StateView;
  readonly endRound: Agreement["endRound"];
  report(): readonly ThreadReport[];
  tail(...asked: Parameters<ConsensusControl["tail"]>): Omit<TailReport, "leader" | "votedSlot">;
  /** Stops the learner for good. The arguments are those of a `StorageError`. */
  exclude(where: string, detail: string): void;
}

/** The calls of the state thread to the consensus thread. */
export interface ConsensusCalls {
  notify(message: WorkerMessage): void;
  /** See `NodeLink.setMembers`. */
  setMembers(nodes: readonly number[], absent?: readonly number[], highest?: number): void;
  /** See `NodeLink.greet`. */
  greet(facts: Facts): void;
  statuses(): Readonly<Partial<Record<NodeRole, RoleStatus>>>;
  /** Accepts a client of the state thread, as if it came over the network. */
  accept(port: MessagePort): void;
}
