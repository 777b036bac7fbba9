/**
 * Describes a protocol for the simulated world. The network, the disks, the faults, the checkers and the commands then
 * work with it.
 */
import type { Session } from "@synod/client";
import type { Consumer, Front, Host, HostedActor, RoleRecovered } from "@synod/driver/internal";
import type { History, Model } from "@synod/linearizability";
import { addressOf } from "@synod/protocol";
import type { Address, Clock, Layout, NodeRole, Random, RoleMachine, Seals, Timing } from "@synod/protocol";
import type { ServiceMessage, StaleRead } from "@synod/protocol";
import type { StateMachine } from "@synod/replica";
import type { FileLayer, Log, StorageError } from "@synod/storage";
import type { Administration, MemberChange } from "./administration.ts";
import type { Randomness } from "./base/randomness.ts";
import type { Tally } from "./base/tally.ts";
import type { Report } from "./base/violation.ts";
import type { ClientBehaviour } from "./behaviour.ts";
import type { FaultPoints } from "./faults/corner-cases.ts";
import type { Fault, Part } from "./faults/fault.ts";
import type { Lies } from "./nodes/lies.ts";
import type { Workload } from "./workloads/workload.ts";

/** The settings that a protocol gets to prepare a run. */
export interface Setting {
  /** Random numbers for the protocol's choices in this run, such as quorums, times and sizes. */
  readonly randomness: Randomness;
  /** The number of nodes; the protocol draws it if it is undefined. */
  readonly nodes: number | undefined;
  /** The number of lying nodes, for protocols that tolerate them; the protocol draws it if it is undefined. */
  readonly liars: number | undefined;
  /** Creates the state machine; undefined for the protocol's own. */
  readonly machine: (() => StateMachine) | undefined;
  /** The commands of the clients; by default those of the protocol. */
  readonly workload: Workload | undefined;
  readonly report: Report;
  /** Counts the situations that the run reaches. */
  readonly reached: Tally;
  /** Whether members change in this run, if the protocol supports this. */
  readonly membersChange: boolean;
  /** Whether the run aims at corner cases: with small limits, and clients that ask for more. */
  readonly cornerCases: boolean;
  /** Whether the faults are so mild that every call must succeed. */
  readonly isMild: boolean;
  /** Whether clients write values from 1 KiB to the limit. */
  readonly longValues: boolean;
  /** Whether nodes run as they do on separate machines. */
  readonly separateNodes: boolean;
  /**
   * Whether some clients hold locks and watch keys, for protocols that support it; the protocol draws it if it is
   * undefined.
   */
  readonly locksAndWatches: boolean | undefined;
  /** The same for clients that use leases and transactions. */
  readonly leasesAndTransactions: boolean | undefined;
  /** The same for replicas that begin with the store of an earlier release. */
  readonly earlierStore?: boolean | undefined;
  /** The simulated time in microseconds. */
  readonly now: () => number;
}

/** The parts of the world that a role may use until it ends. */
export interface Life {
  readonly address: Address;
  /** A number that grows with each start of a role. */
  readonly number: number;
  /** Whether the role has taken part before. If its first start failed, it has nothing to remember. */
  readonly hasTakenPart: boolean;
  readonly random: Random;
  /** The monotonic clock of the role's process, which may be fast or slow. */
  readonly clock: Clock;
  /** The disk of its node. */
  readonly files: FileLayer;
  /** The role's folder on that disk. */
  readonly folder: string;
  /** The disk as it would be after a power failure now, if no unsynced data survived. For checkers. */
  readonly survivors: () => FileLayer;
  /** Whether a fault has damaged durable data on the disk. */
  readonly isHarmed: () => boolean;
  /** Continues a long task later, unless the role has ended then. */
  readonly later: (job: () => void) => void;
  /** Runs a job after a time, unless the role has ended then. */
  readonly after: (delayMs: number, job: () => void) => void;
  /** The current probabilities of lies. */
  readonly lies: Readonly<Lies>;
  /** Counts a lie as a fault. */
  readonly lied: (lie: keyof Lies) => void;
  /** Stops the node for good. */
  readonly leaves: () => void;
  /** The host of the role's process, which may also run a session. */
  readonly host: Pick<Host<ServiceMessage | StaleRead>, "attach" | "send" | "wake">;
  /** Registers a function that is called when the process ends. */
  readonly atEnd: (ended: () => void) => void;
}

/** Observes all roles from outside. */
export interface Watcher<Message, Entry, Delivery> {
  /** A role starts. `life` counts its starts. */
  begins(address: Address, life: number): void;
  /** A role reads an entry from its log. */
  recovered(address: Address, entry: Entry): void;
  /** A role has restored its state, and takes part. */
  began(address: Address, recovered: RoleRecovered): void;
  /** A role or a client sends a message. */
  sent(from: Address, to: Address, message: Message): void;
  /** A message reaches the inbox of a role. */
  received?(from: Address, to: Address, message: Message): void;
  /** An entry of a role's log is on stable storage. */
  durable(address: Address, entry: Entry): void;
  /** A process, identified by its endpoint, has stopped because of its disk. */
  failed(endpoint: Address, reason: StorageError["reason"]): void;
  /** The power of a node has failed, so the contents of its disk are read again. */
  poweredOff(node: number): void;
  /** A role delivers a result. */
  delivered(address: Address, delivery: Delivery): void;
}

/** A simulated client. */
export interface Caller<Message> {
  /** The client's code, which receives replies and sends requests in its turns. */
  readonly resident: HostedActor<Message>;
  /** Begins to send requests. Does nothing if it has already begun. */
  begin(): void;
  /** Called after the faults. The client sends one more request, and then stops. */
  finish(): void;
  /** Whether the client has received the answer to a request that it sent after the faults. */
  readonly satisfied: boolean;
  /** Describes what the client waits for; by default an answer. */
  readonly waitsFor?: string;
}

const firstCaller = 101;

/** The address of a simulated client, by its index from 0. */
export function callerAddress(index: number): Address {
  return addressOf("client", firstCaller + index);
}

export type Calls = Pick<Session, "submitCommand" | "submitQuery">;

/** The parts of the world that a client may use. */
export interface CallerSurroundings<Message> {
  /** Its first address. */
  readonly address: Address;
  readonly randomness: Randomness;
  readonly send: (to: Address, message: Message) => void;
  /** Set for a client that lets a node make its calls, as a client of etcd does. */
  readonly throughNode?: Calls | undefined;
  /** Returns as a new client and gets its address. Messages to the old client are lost. */
  readonly move: () => Address;
  /** Requests a turn. */
  readonly wake: () => void;
  /** The time of the client's own clock, in milliseconds. */
  readonly now: () => number;
  readonly after: (microseconds: number, action: () => void) => void;
  readonly history: History;
  readonly manners: Readonly<ClientBehaviour>;
  /** Counts difficult behaviour as a fault. */
  readonly struck: (manner: keyof ClientBehaviour) => void;
}

/** The parts of the world that an administrator may use. */
export interface AdministratorSurroundings<Message> extends CallerSurroundings<Message> {
  /** Starts a node for the first time. */
  readonly startNode: (node: number) => void;
  /** A node is no longer a member. It stops by itself, or is stopped now if it is down and cannot learn of this. */
  readonly votedOut: (node: number) => void;
  /** The nodes that are lost for good. */
  readonly lost: ReadonlySet<number>;
  /** Counts a requested change. */
  readonly changed: (change: MemberChange) => void;
}

/** All participants of a run. */
export interface Cast<Message, Entry extends Message, Delivery> {
  /** Node numbers from 1. */
  readonly nodes: readonly number[];
  /** The roles of a node. If they share a process, the first one names it. */
  rolesOf(node: number): readonly NodeRole[];
  /** Lying nodes; by default none. The checkers ignore them. */
  readonly liars?: readonly number[];
  /** How many nodes may be lost for good. The others still have all necessary quorums. */
  readonly spareNodes: number;
  /** Whether this node may be lost; by default any node may. */
  maySpare?(node: number): boolean;
  /** Called before a fault damages the disk of a node. */
  beforeDamage?(node: number): void;
  /**
   * Whether a node with a damaged disk stays down. If parts of it continued, it could remove another node and then fail
   * itself, which would be one failure too many.
   */
  readonly failsForGood?: true;
  /** Whether a node returns as a new member after its whole disk was lost. It must then take part like the others. */
  readonly rejoins?: true;
  /** Called when it returns. */
  beginsAnew?(node: number): void;
  /**
   * How many nodes a leader must reach to remain the leader, for protocols that tolerate partial partitions. Such a
   * partition may then remain after the last fault.
   */
  readonly leaderNodes?: number;
  /** The times of its roles, which limit the sleep of their threads; by default those of real nodes. */
  readonly timing?: Timing;
  /** How long clients may wait for an answer after the faults, in ticks. */
  readonly progressTicks: number;
  /**
   * How often the leader may change within a number of ticks after the faults; absent for protocols without a leader.
   */
  readonly stability?: {
    readonly ticks: number;
    readonly mostChanges: number;
    leaderChanges(): number;
    /** Every slot up to this one has a chosen value. */
    chosenThrough(): number;
  };
  /** The node that became leader last, if there is one. Faults may affect it. */
  leader?(): number | undefined;
  /** The node that has a certain role in the protocol now. Faults may affect it. */
  nodeAs?(part: Part): number | undefined;
  /** The situations for which faults may wait, by the names under which the run counts them; by default none. */
  readonly faultPoints?: FaultPoints;
  /** The checkers whose rules hold only while all clocks keep the allowed drift; by default none. */
  readonly needingClocks?: readonly string[];
  /** Faults that happen besides the drawn ones, such as the restarts of an upgrade. */
  readonly plannedFaults?: readonly Omit<Fault, "index">[];
  /** Faults that wait for a situation of this run. Each happens only if the run may have its kind. */
  readonly aimedFaults?: readonly Omit<Fault, "index">[];
  readonly clients: number;
  /** The node near which a client is, so that partitions affect both. By default, clients reach all nodes. */
  siteOf?(client: Address): number;
  newRole(role: NodeRole, node: number, life: Life): RoleMachine<Message, Entry, Delivery>;
  /** The replica behind a learner, if there is one. */
  consumer(
    role: RoleMachine<Message, Entry, Delivery>,
    life: Life,
  ): ((front: Front<Message, Entry, Delivery>) => Consumer<Message, Entry, Delivery>) | undefined;
  openLog(life: Life): Log;
  /** The size of a log segment in bytes. */
  readonly segmentBytes: number;
  /** See `HostOptions.holds`. By default, no message is held back. */
  readonly holds?: (message: Message) => boolean;
  newCaller(surroundings: CallerSurroundings<Message>): Caller<Message>;
  /** Nodes that may join during the run. */
  readonly laterNodes?: readonly number[];
  /** The administrator who changes the members; undefined if members never change. */
  newAdministrator?(surroundings: AdministratorSurroundings<Message>): Caller<Message> & Administration;
  readonly watcher: Watcher<Message, Entry, Delivery>;
  /** The model of the correct answers, if histories are checked. */
  readonly model: Model | undefined;
  /**
   * Undefined if all roles agree and are idle, otherwise the reason to wait. Roles that are down or cannot reach a
   * possible leader do not count.
   */
  unsettled(isUp: (address: Address) => boolean): string | undefined;
  /** Checks that are possible only at the end of a run. */
  finalCheck(history: History): void;
}

export interface SimulatedProtocol<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly name: string;
  readonly layout: readonly Layout[];
  readonly asEntry: (message: Message) => Entry;
  /** The slot of an entry, or 0. */
  readonly slotOf: (entry: Entry) => number;
  /** The signed parts of its messages, if any. */
  readonly seals?: Seals<Message>;
  /** Whether hosts accept any sender that a frame names. Only for one of the known bugs. */
  readonly believesNames?: boolean;
  /** A known limit of this protocol, which its runs may show. Such protocols exist for comparison. */
  readonly knownFlaw?: string;
  /**
   * The situations that its runs should reach regularly, by name. Otherwise, the checkers could not find mistakes in
   * them.
   */
  readonly situations?: Readonly<Record<string, string>>;
  /** The shortest and longest phase with faults, in simulated seconds. */
  readonly seconds: readonly [least: number, most: number];
  /** Whether calls succeed in time while single frames are lost, and a leader fails. */
  readonly staysAvailable?: true;
  /** Whether some of its runs have long values. */
  readonly takesLongValues?: true;
  /** Whether its nodes work differently on separate machines. Some of its runs then have such nodes. */
  readonly hasSeparateNodes?: true;
  /** Creates the protocol's own state machine, if it replicates one. */
  readonly newMachine?: () => StateMachine;
  /** The smallest number of nodes for a run with lying nodes; undefined for protocols that tolerate none. */
  readonly fewestWithLiars?: number;
  cast(setting: Setting): Cast<Message, Entry, Delivery>;
}
