/**
 * Makes a protocol run in threads, as its definition says: combines each role with the part that receives its results.
 */
import { leavingConsumer, type Front } from "@synod/driver/internal";
import { isRequestForExecutor } from "@synod/machines/internal";
import { expiryEntryOf, firstEntryOf, timeEntryFor } from "@synod/node-state/internal";
import {
  addressOf,
  type AnyMessage,
  type Digest,
  type NodeRole,
  type ProtocolDefinition,
  type ReplicaDelivery,
  type ReplicatedLearner,
  type Request,
  type Response,
  type RoleMachine,
  type SnapshotPart,
} from "@synod/protocol/internal";
import { newInterference } from "@synod/replica/internal";
import type { ActorContext, HostedProtocol, Part } from "./hosted.ts";
import { replicationOf } from "./replica.ts";

/** For protocols without signatures. */
const noDigest: Digest = () => {
  throw new Error("a protocol without signatures has no digest");
};

/** @param digest the hash function, for protocols with signatures */
export function hosted<Message extends AnyMessage, Entry extends Message, Delivery, Settings>(
  definition: ProtocolDefinition<Message, Entry, Delivery, Settings>,
  digest = noDigest,
): HostedProtocol<Message, Entry, Delivery, Settings> {
  const seals = definition.newSeals?.(digest);
  return {
    ...definition,
    ...(seals && ({ signs: true } as const)),
    newPart(role, settings, context) {
      const { node, random, clock, hasNetwork, newMachine, signatures, timeSource } = context;
      const machine = definition.newRole(role, settings, {
        node,
        random,
        clock,
        hasNetwork,
        digest,
        firstValue: timeSource && (() => firstEntryOf(addressOf("proposer", node), timeSource)),
        isForLearner: timeSource && isRequestForExecutor,
        newInterference: () => newInterference(newMachine()),
      });
      const part = { role: machine, consumer: consumerOf(definition, role, settings, machine, context) };
      if (seals === undefined) return part;
      if (signatures === undefined) throw new Error(`node ${node} has no keys`);
      return { ...part, sealing: { seals, signatures } };
    },
  };
}

type ConsumerOf<Message, Entry extends Message, Delivery> = NonNullable<Part<Message, Entry, Delivery>["consumer"]>;

function consumerOf<Message, Entry extends Message, Delivery, Settings>(
  { replicaOf, joiners }: ProtocolDefinition<Message, Entry, Delivery, Settings>,
  role: NodeRole,
  settings: Settings,
  machine: RoleMachine<Message, Entry, Delivery>,
  context: ActorContext,
): ConsumerOf<Message, Entry, Delivery> {
  // These casts are safe if the definition has a `replicaOf`: then its learners are `ReplicatedLearner`s, and its
  // messages include these.
  if (role === "learner" && replicaOf !== undefined) {
    type Messages = Message | Request | Response | SnapshotPart;
    const learner = machine as unknown as ReplicatedLearner<Messages, Entry, ReplicaDelivery>;
    const replication = replicationOf<Message, Entry>(learner, context, replicaOf(settings));
    return replication as unknown as ConsumerOf<Message, Entry, Delivery>;
  }
  if (role === "proposer" && replicaOf !== undefined && joiners !== undefined) {
    const consumer = (front: Front<AnyMessage, Entry, Delivery>) => ({
      ...leavingConsumer<Message, Entry>(context.removed, context.clockApart),
      heard: timeProposer(front.send, context),
    });
    return consumer as unknown as ConsumerOf<Message, Entry, Delivery>;
  }
  return () => nothingBehind;
}

/** Deadlines are multiples of this. */
const deadlineUnitMs = 100;

/** Puts the time into the proposer's queue: before a request that sets a deadline, and before one that could see a key after its deadline. */
function timeProposer(send: (to: number, request: Request) => void, { node, timeSource }: ActorContext) {
  if (timeSource === undefined) return undefined;
  const proposer = addressOf("proposer", node);
  let sequence = 0;
  let expired = { firstMs: 0, unit: 0 };
  const expiryEntry = (): Uint8Array | undefined => {
    const firstMs = timeSource.firstDeadlineMs;
    if (firstMs === Infinity) return undefined;
    const unit = Math.floor(timeSource.wallClock() / deadlineUnitMs);
    if (unit * deadlineUnitMs < firstMs || (unit === expired.unit && firstMs === expired.firstMs)) return undefined;
    expired = { firstMs, unit };
    return expiryEntryOf(proposer, timeSource);
  };
  return (message: AnyMessage | Request): void => {
    if (message.kind !== "Request" || !("command" in message)) return;
    const command = timeEntryFor(message.command, proposer, timeSource) ?? expiryEntry();
    if (command !== undefined) send(proposer, { kind: "Request", sequence: ++sequence, command });
  };
}

/** For roles that answer clients themselves and can learn everything again. */
const nothingBehind = { recover: () => 0, deliver: () => undefined, status: () => ({}), close: () => undefined };
