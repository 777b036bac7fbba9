/**
 * A learner of a log on the stage, with its replica and snapshots, as in production.
 */
import { Replication } from "@synod/driver";
import type { Address, ReplicaDelivery, ReplicatedLearner, Response, RoleMachine } from "@synod/protocol";
import type { ChosenDelivery, Memberships, SnapshotPart } from "@synod/protocol/internal";
import { Replica } from "@synod/replica";
import { MemorySnapshots, newMemorySnapshotArea } from "@synod/storage/memory";
import type { Act, Cast } from "../../actor.ts";
import { newJournal } from "./journal.ts";

/** A learner of any protocol, with a replica behind it. */
export type StagedLearner<Message, Entry extends Message> = RoleMachine<Message, Entry, ReplicaDelivery> &
  ReplicatedLearner<Message, Entry, ReplicaDelivery>;

export interface ReplicaSettings<Message, Entry extends Message> {
  readonly newLearner: () => StagedLearner<Message, Entry>;
  /** The role that runs in place of the learner. */
  readonly roleOf?: (learner: StagedLearner<Message, Entry>) => RoleMachine<Message, Entry, ReplicaDelivery>;
  readonly node: number;
  /** Bytes of applied values after which a snapshot is due. */
  readonly snapshotBytes: number;
  /** The first members, for protocols whose members can change. */
  readonly memberships?: Memberships;
  readonly send: (to: Address, message: Response | SnapshotPart) => void;
  readonly later: (job: () => void) => void;
  /** Called for each applied value. */
  readonly applied: (delivery: ChosenDelivery) => void;
  /** Called with the last slot of a snapshot when it was installed. */
  readonly installed: (slot: number) => void;
}

const snapshotAreaBytes = 64 * 1024;

/** The state of a learner until it ends. Only its snapshots survive. */
interface Life<Message, Entry extends Message> {
  readonly learner: StagedLearner<Message, Entry>;
  readonly replica: Replica;
  readonly replication: Replication<Message, Entry>;
  act: Act<Message, Entry, ReplicaDelivery>;
}

export function learnerCast<Message, Entry extends Message>(
  settings: ReplicaSettings<Message, Entry>,
): Cast<Message, Entry, ReplicaDelivery> {
  const { newLearner, node, snapshotBytes, memberships, send, later, applied, installed } = settings;
  const area = newMemorySnapshotArea(snapshotAreaBytes);
  let life: Life<Message, Entry> | undefined;
  const begin = (): Life<Message, Entry> => {
    const learner = newLearner();
    const replica = new Replica({ machine: newJournal(), node });
    const replication = new Replication<Message, Entry>({
      learner,
      replica,
      snapshots: new MemorySnapshots(area),
      send,
      act: (action) => begun.act(action),
      later: (job) =>
        later(() => {
          if (life === begun) job();
        }),
      failed: (failure) => {
        throw failure;
      },
      snapshotBytes,
      ...(memberships && { memberships }),
    });
    const begun: Life<Message, Entry> = { learner, replica, replication, act: () => undefined };
    return begun;
  };
  return {
    create: () => {
      life = begin();
      return settings.roleOf?.(life.learner) ?? life.learner;
    },
    started: (act) => {
      if (life === undefined) return;
      life.act = act;
      life.replication.recover();
    },
    deliver: (delivery) => {
      if (life === undefined) return;
      const before = life.replica.appliedSlot;
      life.replication.deliver(delivery);
      if (delivery.kind === "chosen") applied(delivery);
      else if (life.replica.appliedSlot > before) installed(life.replica.appliedSlot);
    },
  };
}
