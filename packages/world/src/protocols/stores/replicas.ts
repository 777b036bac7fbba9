/** The nodes of a run that replicate a state machine. Each has a learner, a replica, and snapshots on its disk. */
import type { Consumer, Front, ReplicationOptions } from "@synod/driver/internal";
import { addressOf, nodeOf, roleOf } from "@synod/protocol";
import type { Address, ReplicaDelivery, ReplicatedLearner } from "@synod/protocol";
import type { Replica } from "@synod/replica";
import { FileSnapshots, type FileLayer, type SnapshotStore } from "@synod/storage";
import type { Randomness } from "../../base/randomness.ts";
import type { Tally } from "../../base/tally.ts";
import type { Life } from "../../protocol.ts";
import { drawPartBytes } from "./limits.ts";
import { survivingSnapshot } from "./surviving-snapshot.ts";

/** The options that determine when a snapshot is due, and how it is sent. */
export type SnapshotPace = Pick<
  ReplicationOptions<unknown, unknown>,
  "snapshotBytes" | "snapshotSlots" | "snapshotPartBytes"
>;

/**
 * Snapshots after a number of applied bytes. They are frequent, so that logs are trimmed and learners that are behind
 * need a snapshot.
 */
export function drawPaceByBytes(randomness: Randomness, longValues = false): SnapshotPace {
  return {
    snapshotBytes: randomness.pick([200, 2000, 20_000]),
    snapshotPartBytes: drawPartBytes(randomness.stream("parts"), longValues),
  };
}

/**
 * Snapshots at the same slots on all nodes, for protocols in which a snapshot is trusted only if several nodes have the
 * same one.
 */
export function drawPaceBySlots(randomness: Randomness, everySlots: readonly number[]): SnapshotPace {
  return {
    snapshotBytes: Infinity,
    snapshotSlots: randomness.pick(everySlots),
    snapshotPartBytes: drawPartBytes(randomness.stream("parts")),
  };
}

type ConsumerOf<Message, Entry> = Consumer<Message, Entry, ReplicaDelivery>;
type FrontOf<Message, Entry> = Front<Message, Entry, ReplicaDelivery>;
/** The options of a replication. It may send the same messages as its learner. */
export type Behind<Message, Entry> = Omit<ReplicationOptions<Message, Entry>, "send"> & FrontOf<Message, Entry>;

export interface ReplicasOptions<Message, Entry> {
  /** Creates the replica of a node when its learner starts, with a state machine in its first state. */
  readonly newReplica: (node: number) => Replica;
  /** Creates the replication for a learner. */
  readonly replication: (options: Behind<Message, Entry>, life: Life) => ConsumerOf<Message, Entry>;
  readonly snapshots?: (folder: string, files: FileLayer) => SnapshotStore;
  readonly pace: SnapshotPace;
  /** Whether a learner must return with everything that it has reported to have, which requires its snapshot. */
  readonly remembers?: boolean;
  readonly reached: Tally;
  /** Called when a node received an invalid snapshot, which only a lying node sends. */
  readonly refused?: (node: number, why: string) => void;
}

export class Replicas<Message, Entry> {
  readonly #options: ReplicasOptions<Message, Entry>;
  /** The learner of each node, without any wrapper. */
  readonly #learners = new Map<number, ReplicatedLearner<Message, Entry, ReplicaDelivery>>();
  readonly #replicas = new Map<number, Replica>();
  readonly #surviving = new Map<number, () => number>();
  readonly #harmed = new Map<number, () => boolean>();

  constructor(options: ReplicasOptions<Message, Entry>) {
    this.#options = options;
  }

  /** The slot of the newest snapshot that would remain on the disk of a node after a power failure now. */
  readonly survivingSnapshot = (node: number): number => this.#surviving.get(node)?.() ?? 0;

  /** Whether a fault has damaged durable data on the disk of a node. */
  readonly isHarmed = (node: number): boolean => this.#harmed.get(node)?.() === true;

  /** A learner starts. */
  learns<Learner extends ReplicatedLearner<Message, Entry, ReplicaDelivery>>(node: number, learner: Learner): Learner {
    this.#learners.set(node, learner);
    return learner;
  }

  /** Creates the replication for a learner. Other roles have none. */
  readonly consumer = (
    _role: unknown,
    life: Life,
  ): ((front: FrontOf<Message, Entry>) => ConsumerOf<Message, Entry>) | undefined => {
    const node = nodeOf(life.address);
    const learner = this.#learners.get(node);
    if (roleOf(life.address) !== "learner" || learner === undefined) return undefined;
    const folder = `${life.folder}/snapshots`;
    this.#surviving.set(node, () => survivingSnapshot(folder, life.survivors()));
    this.#harmed.set(node, life.isHarmed);
    const { newReplica, replication, snapshots = newFileSnapshots, pace, remembers = false } = this.#options;
    const { reached, refused } = this.#options;
    return (front) => {
      const replica = newReplica(node);
      this.#replicas.set(node, replica);
      const options = {
        ...front,
        learner,
        replica,
        snapshots: snapshots(folder, life.files),
        later: life.later,
        refused: ({ message }: Error) => {
          reached.count("refused-snapshots");
          refused?.(node, message);
        },
        ...(remembers ? {} : { damaged: () => reached.count("damaged-snapshots") }),
        ...pace,
      };
      return replication(options, life);
    };
  };

  /** Describes the difference between the running replicas of these nodes; undefined when all are equal and idle. */
  unsettled(nodes: readonly number[], isUp: (address: Address) => boolean): string | undefined {
    const up = nodes.filter((node) => isUp(addressOf("learner", node)));
    const slots = up.flatMap((node) => this.#replicas.get(node)?.appliedSlot ?? []);
    return new Set(slots).size > 1 ? `the replicas have applied up to slots ${slots.join(", ")}` : undefined;
  }
}

function newFileSnapshots(folder: string, files: FileLayer): SnapshotStore {
  return new FileSnapshots(folder, files);
}
