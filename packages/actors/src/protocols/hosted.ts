/**
 * The interface of a protocol that runs in threads. Synod's own protocols are made from their definitions; another
 * program may implement it directly.
 */
import type { Consumer, Host, ReplicationOptions } from "@synod/driver";
import { entryCodec, RoleActor, type Front, type SnapshotRefusal } from "@synod/driver/internal";
import type { DispatcherOptions } from "@synod/executor/internal";
import type {
  Access,
  AnyMessage,
  Clock,
  Layout,
  NodeRole,
  ProtocolDefinition,
  QuorumSizes,
  Random,
  RoleMachine,
  Seals,
  Signatures,
} from "@synod/protocol";
import type { Joiners, ProtocolOptions, Service } from "@synod/protocol/internal";
import type { MachineError, StateMachine } from "@synod/replica/internal";
import type { RowStore } from "@synod/rows/internal";
import type { Log, SnapshotStore, StorageError } from "@synod/storage";
import type { Codec } from "@synod/wire";
import type { MemberFacts } from "../member-facts.ts";
import type { NodeClock } from "../node-clock.ts";

/** What the thread offers to a role and its replica. */
export interface ActorContext {
  readonly node: number;
  readonly random: Random;
  /** The clock of the node's machine. */
  readonly clock: Clock;
  /** Whether the other nodes are in other processes. */
  readonly hasNetwork?: boolean | undefined;
  readonly newMachine: () => StateMachine;
  readonly facts?: MemberFacts | undefined;
  /** The clock whose time a leader writes to the log, for the deadlines of keys. */
  readonly timeSource?: NodeClock | undefined;
  /** Present if the state machine is the store with defined machines. */
  readonly executing?: Pick<DispatcherOptions, "executor" | "after" | "notify"> | undefined;
  /** Makes replicas compare their states, in protocols with a leader. */
  readonly comparing?: { readonly intervalMs: number; readonly trustedNode?: number | undefined } | undefined;
  /** Opens the store for the role's snapshots. Called at most once. */
  readonly openSnapshots: () => SnapshotStore;
  /** Opens the store for the rows of machines, if the role has a folder. Called at most once. */
  readonly openRows?: (() => RowStore) | undefined;
  /** A snapshot is due after values with this many bytes were applied. */
  readonly snapshotBytes: number;
  /** Signs messages of this node and verifies signatures of other nodes; present if the protocol uses signatures. */
  readonly signatures?: Signatures | undefined;
  /** Continues a long task after other work. */
  readonly later: (job: () => void) => void;
  /** Called when another node's snapshot was invalid. The role continues. */
  readonly refused: (refusal: SnapshotRefusal) => void;
  /**
   * Called when a part of the role's storage is damaged and the role continues without it. Absent for a role that must
   * remember its promises: that role stops instead.
   */
  readonly damaged?: ((damage: StorageError) => void) | undefined;
  /** Called when snapshots have stopped fitting on the disk. The role continues. */
  readonly lacksRoom?: (failure: StorageError) => void;
  /**
   * Called for each slot that the state machine applies. Only for protocols in which the commands in a slot are the
   * same on all nodes.
   */
  readonly applied?: (slot: number, value: Uint8Array) => void;
  readonly pushes?: ReplicationOptions<unknown, unknown>["pushes"] | undefined;
  /**
   * Called when the state machine failed. The error says whether the role has stopped or continues without snapshots.
   */
  readonly machineFailed: (failure: MachineError) => void;
  /** Called when the members change: see `ReplicationOptions`. */
  readonly members?: (nodes: readonly number[], absent?: readonly number[], highest?: number) => void;
  /**
   * Called when the node may stop: it is no longer a member from a slot on, or never was one (slot 0), and no other
   * node needs it.
   */
  readonly removed: (fromSlot: number) => void;
  /** Called when the clock of another node runs faster, relative to this node's clock, than leases allow. */
  readonly clockApart: (node: number) => void;
}

/** A role, and the part that receives its results, if there is one. */
export interface Part<Message, Entry extends Message, Delivery> {
  readonly role: RoleMachine<Message, Entry, Delivery>;
  readonly consumer?: (front: Front<Message, Entry, Delivery>) => Consumer<Message, Entry, Delivery>;
  /** For protocols with signatures: the parts of messages that are signed, and the keys. */
  readonly sealing?: { readonly seals: Seals<Message>; readonly signatures: Signatures };
}

/** The fields that a hosted protocol takes from the definition. */
type Defined<Message, Entry extends Message, Delivery, Settings> = Omit<
  ProtocolDefinition<Message, Entry, Delivery, Settings>,
  "leases" | "newRole" | "newSeals" | "replicaOf"
>;

export interface HostedProtocol<Message, Entry extends Message, Delivery, Settings> extends Defined<
  Message,
  Entry,
  Delivery,
  Settings
> {
  /** Nodes sign their messages. */
  readonly signs?: true;
  /** Whether the option `reads` is allowed. */
  readonly leases?: boolean;
  newPart(role: NodeRole, settings: Settings, context: ActorContext): Part<Message, Entry, Delivery>;
}

export interface NodePlan {
  readonly node: number;
  readonly roles: readonly NodeRole[];
}

/** A cluster according to its protocol. */
export interface Plan {
  readonly protocol: string;
  readonly service: Service;
  /** Plain data that only the protocol reads. */
  readonly configuration: unknown;
  /** The nodes and their roles. */
  readonly nodes: readonly NodePlan[];
  /** The nodes that may join while the cluster runs; undefined when the members cannot change. */
  readonly joiners: Joiners | undefined;
  readonly quorums: QuorumSizes;
  /** The smallest number of acceptors that can decide, with the first members; 0 when there are no acceptors. */
  readonly leastAcceptors: number;
  /** The roles that must find their logs when the cluster starts again. */
  readonly remembering: readonly NodeRole[];
  /** Whether a node that lost its log may take part again, as a new member. */
  readonly rejoins: boolean;
  readonly access: Access;
  readonly layout: readonly Layout[];
  /** Whether the nodes have keys for signatures. */
  readonly signs: boolean;
  /** A known flaw of the protocol that its users must know; undefined when there is none. */
  readonly caution: string | undefined;
}

/** The connections of an actor to its thread. */
export interface Surroundings {
  readonly address: number;
  readonly host: Host<AnyMessage>;
  readonly codec: Codec<AnyMessage>;
  readonly log: Log;
  readonly segmentBytes: number;
  /** Called when the storage failed. The role has stopped. */
  readonly failed: (failure: StorageError) => void;
  /** Called when an older segment of the log cannot be read again. The role continues. */
  readonly unreadable?: (failure: StorageError) => void;
}

/** An actor of any protocol. */
export type Actor = Pick<RoleActor<AnyMessage, AnyMessage, unknown>, "start" | "status" | "snapshot" | "stop">;

/** A protocol as the threads see it, without its types. */
export interface RunnableProtocol {
  readonly name: string;
  readonly usualNodes: number;
  readonly service: Service;
  readonly layout: readonly Layout[];
  readonly forgetful: readonly NodeRole[];
  /** Whether defined machines can run beside its store. They need a leader, on whose node their executor is in charge. */
  readonly runsMachines?: boolean;
  /** @throws QuorumError; RangeError */
  plan(asked: ProtocolOptions): Plan;
  /** The first records of a log that replaces a lost one; undefined when the role must not take part again. */
  rejoining(
    settings: unknown,
    context: Pick<ActorContext, "node" | "random">,
    codec: Codec<AnyMessage>,
  ): readonly Uint8Array[] | undefined;
  /**
   * The entries with which a log begins after a snapshot of a slot; undefined when an entry for dropped slots is
   * enough.
   */
  beginning(settings: unknown, slot: number): readonly AnyMessage[] | undefined;
  /** @param settings the settings from a plan of this protocol */
  newActor(role: NodeRole, settings: unknown, context: ActorContext, surroundings: Surroundings): Actor;
}

/** Hides the types of a protocol, so that the same code can run all protocols. */
export function runnable<Message extends AnyMessage, Entry extends Message, Delivery, Settings>(
  protocol: HostedProtocol<Message, Entry, Delivery, Settings>,
): RunnableProtocol {
  const { name, service, layout, usualNodes, forgetful } = protocol;
  return {
    name,
    usualNodes,
    service,
    layout,
    forgetful,
    runsMachines: protocol.joiners !== undefined,
    plan(asked) {
      if (asked.recovery !== undefined && protocol.recovers !== true) {
        throw new RangeError(`recovery: ${name} does not have this option`);
      }
      if (asked.reads !== undefined && protocol.leases !== true) {
        throw new RangeError(`reads: ${name} does not have this option`);
      }
      if (asked.timeoutTicks !== undefined && protocol.joiners === undefined) {
        throw new RangeError(`electionTimeoutMs: ${name} does not have this option; only multi and cheap have it`);
      }
      checkSizes(protocol, asked.quorums);
      const settings = protocol.settingsOf(asked);
      const nodes = Array.from({ length: asked.nodes }, (_, index) => {
        const node = index + 1;
        return { node, roles: protocol.rolesOf(settings, node) };
      });
      const roles = [...new Set(nodes.flatMap((each) => each.roles))];
      const quorums = protocol.quorumsOf(settings);
      const { phase1 = 0, phase2 = 0 } = quorums;
      return {
        protocol: name,
        service,
        configuration: settings,
        nodes,
        joiners: protocol.joiners,
        quorums,
        leastAcceptors: protocol.leastAcceptorsOf?.(settings) ?? Math.max(phase1, phase2),
        remembering: roles.filter((role) => !forgetful.includes(role)),
        rejoins: protocol.rejoining !== undefined,
        access: protocol.accessOf(settings),
        layout,
        signs: protocol.signs === true,
        caution: protocol.caution,
      };
    },
    rejoining(settings, context, codec) {
      // This cast is safe for the reason given below.
      const { encode } = entryCodec(codec as unknown as Codec<Message>, protocol);
      return protocol.rejoining?.(settings as Settings, context).map((entry) => new Uint8Array(encode(entry)));
    },
    beginning: (settings, slot) => protocol.beginning?.(settings as Settings, slot),
    newActor(role, settings, context, surroundings) {
      // This cast is safe because both values come from this protocol: the settings from its plan, and the codec from
      // its layout.
      const { host, codec, ...rest } = surroundings as unknown as Omit<Surroundings, "host" | "codec"> & {
        readonly host: Host<Message>;
        readonly codec: Codec<Message>;
      };
      // This callback is only for storage other than the log.
      const goesOn = forgetful.includes(role) || protocol.rejoining !== undefined;
      const damaged = goesOn ? context.damaged : undefined;
      const part = protocol.newPart(role, settings as Settings, { ...context, damaged });
      return new RoleActor<Message, Entry, Delivery>({ ...rest, ...part, host, codec: entryCodec(codec, protocol) });
    },
  };
}

/** @throws RangeError for quorum sizes that the protocol does not have */
function checkSizes({ name, sizes }: { name: string; sizes: readonly string[] }, asked: QuorumSizes = {}): void {
  const strangers = Object.keys(asked).filter((size) => !sizes.includes(size));
  if (strangers.length === 0) return;
  const there = sizes.length === 0 ? `${name} has none to choose` : `the sizes of ${name} are ${sizes.join(", ")}`;
  throw new RangeError(`quorums: ${there}; got ${strangers.join(", ")}`);
}
