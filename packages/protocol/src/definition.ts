/**
 * The definition of a protocol. Each protocol has one, in `definition.ts` next to its roles. Threads, clients, scenarios,
 * simulated worlds and the tests of the wire format read it.
 */
import type { NodeRole } from "./address.ts";
import type { TransactionMessage } from "./commit/messages.ts";
import type { Message as ValueMessage } from "./commit/primary-backup/messages.ts";
import type { DecreeMessage } from "./decrees.ts";
import type { Digest } from "./digest.ts";
import type { Interference } from "./generalized/interference.ts";
import type { Layout } from "./layout.ts";
import type { Clock, Random, RoleMachine } from "./output.ts";
import type { Memberships } from "./reconfiguration/index.ts";
import type { Access, ServiceMessage } from "./service.ts";
import type { Seals } from "./signature.ts";

/** Sizes of quorums, by their names in the protocol. */
export type QuorumSizes = Readonly<Record<string, number>>;

/** The options of a cluster that its protocol interprets. */
export interface ProtocolOptions {
  readonly nodes: number;
  /** The sizes that were chosen; undefined for the usual ones. */
  readonly quorums: QuorumSizes | undefined;
  /** Which learners receive votes, in protocols that leave the choice. */
  readonly learning: "distinguished" | "every" | undefined;
  /**
   * How acceptors that take requests directly from clients recover from a collision; by default as the protocol
   * prefers.
   */
  readonly recovery?: "coordinated" | "uncoordinated" | undefined;
  /**
   * How a leader makes sure that it still leads before it answers a read, where the protocol has a choice; `confirmed`
   * by default.
   */
  readonly reads?: "confirmed" | "leased" | undefined;
  /** See `Timing`. Only protocols whose members can change have this option. */
  readonly timeoutTicks?: number | undefined;
}

/** What a role can use of its node. */
export interface RoleContext {
  readonly node: number;
  readonly random: Random;
  /** The clock of the machine that the node runs on. */
  readonly clock: Clock;
  /** For protocols that sign messages. `newSeals` gets the same function. */
  readonly digest: Digest;
  /** Creates the function that decides which commands of the replicated state machine must be ordered. */
  readonly newInterference: () => Interference;
  /** Whether the other nodes are in other processes. Then each message costs far more. */
  readonly hasNetwork?: boolean | undefined;
  /** Makes the value that a new leader proposes before any request, and that every read at this leader sees. */
  readonly firstValue?: (() => Uint8Array) | undefined;
  /** Whether a leader passes a request to the learner of its node, in place of proposing it. */
  readonly isForLearner?: ((request: Uint8Array) => boolean) | undefined;
}

/** Nodes that join a running cluster. */
export interface Joiners {
  readonly roles: readonly NodeRole[];
  /** The highest number that a node can have. */
  readonly highestNode: number;
}

/** How the replicas of a protocol differ from those of other protocols. */
export interface ReplicaTraits {
  /** Replicas may apply commands that do not interfere in different orders. */
  readonly unordered?: true;
  /** The min number of slots between snapshots, which all nodes make at the same slots; otherwise each node decides. */
  readonly snapshotSlots?: number;
  /** All nodes apply the same value in each slot, so the values can be compared. */
  readonly sameSlots?: true;
  /** The first members, in protocols that choose members in the log. */
  readonly memberships?: Memberships;
  /**
   * The proposer of the same node accepts requests. So the replica can send it commands that are due without a client.
   */
  readonly proposes?: true;
  /** A learner whose snapshot is damaged stops, instead of fetching the snapshot of another node. */
  readonly needsOwnSnapshot?: true;
}

/** The services that clients use, with the messages of each. */
interface Services {
  readonly store: ServiceMessage;
  readonly decrees: DecreeMessage;
  readonly transactions: TransactionMessage;
  readonly values: ValueMessage;
}

export type Service = keyof Services;

/** The services whose clients can use a protocol: its messages include all of theirs, with the same fields. */
export type ServiceOf<Message> = {
  [Name in Service]: [Services[Name], Extract<Message, Pick<Services[Name], "kind">>] extends [Message, Services[Name]]
    ? Name
    : never;
}[Service];

/** What is needed to write messages and log entries as bytes and to read them back. */
export interface ProtocolFormat<Message, Entry extends Message> {
  readonly name: string;
  readonly layout: readonly Layout[];
  /** @throws TypeError for a message that is no log entry */
  readonly asEntry: (message: Message) => Entry;
  /** The slot of a log entry, or 0. */
  readonly slotOf: (entry: Entry) => number;
}

/** @typeParam Settings the settings of its roles: plain data, the same for all threads of a cluster */
export interface ProtocolDefinition<Message, Entry extends Message, Delivery, Settings> extends ProtocolFormat<
  Message,
  Entry
> {
  /** Does not compile if the protocol lacks messages of the service's clients. */
  readonly service: ServiceOf<Message>;
  /** The number of nodes in a cluster by default. It tolerates one failure. */
  readonly usualNodes: number;
  /** A flaw that operators must know, in one sentence. */
  readonly caution?: string;
  /** The option `recovery` is allowed. */
  readonly recovers?: true;
  /** The option `reads` is allowed. */
  readonly leases?: true;
  /** The names of the quorum sizes that a user can choose. */
  readonly sizes: readonly string[];
  /**
   * @throws QuorumError when two quorums could have no common member; RangeError for options that the protocol does not
   *   have
   */
  settingsOf(options: ProtocolOptions): Settings;
  /** The sizes of the quorums. A data folder keeps them for ever. */
  quorumsOf(settings: Settings): QuorumSizes;
  /** The smallest number of acceptors that can decide anything; by default, a quorum of each phase. */
  leastAcceptorsOf?(settings: Settings): number;
  rolesOf(settings: Settings, node: number): readonly NodeRole[];
  /** Absent if the members never change. */
  readonly joiners?: Joiners;
  /** Roles that store nothing in their logs. */
  readonly forgetful: readonly NodeRole[];
  /**
   * The beginning of a new log for a role that has lost its log, if such a role may join again as a new member and get
   * the state from the others. Absent if a node that has lost its log must not return under its number.
   */
  rejoining?(settings: Settings, context: Pick<RoleContext, "node" | "random">): readonly Entry[];
  /**
   * The beginning of the log for chosen values in a cluster that starts from a state covering all slots up to `slot`;
   * by default, an entry that drops these slots.
   */
  beginning?(settings: Settings, slot: number): readonly Entry[];
  accessOf(settings: Settings): Access;
  /** Defines which parts of messages are signed. Absent if nodes sign nothing. */
  newSeals?(digest: Digest): Seals<Message>;
  newRole(role: NodeRole, settings: Settings, context: RoleContext): RoleMachine<Message, Entry, Delivery>;
  /** Present if learners are `ReplicatedLearner`s, each with a replica of the state machine. */
  replicaOf?(settings: Settings): ReplicaTraits;
}

export interface AnyMessage {
  readonly kind: string;
}

/** A protocol's definition, whose types only the protocol knows. */
export interface AnyProtocol {
  /** Calls a function that accepts the definition of any protocol. */
  read<Result>(
    reader: <Message extends AnyMessage, Entry extends Message, Delivery, Settings>(
      definition: ProtocolDefinition<Message, Entry, Delivery, Settings>,
    ) => Result,
  ): Result;
}

export function anyProtocol<Message extends AnyMessage, Entry extends Message, Delivery, Settings>(
  definition: ProtocolDefinition<Message, Entry, Delivery, Settings>,
): AnyProtocol {
  return { read: (reader) => reader(definition) };
}
