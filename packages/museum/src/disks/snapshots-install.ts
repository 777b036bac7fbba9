/**
 * Bugs of a replica that takes a snapshot from another node.
 */
import { Replication, splitMemberships } from "@synod/driver/internal";
import type { ReplicaDelivery } from "@synod/protocol";
import type * as multi from "@synod/protocol/internal/multi";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import type { MultiReplicationOptions } from "@synod/world/internal/protocols";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithLearner } from "../parts/multi.ts";
import { changed, joined } from "./snapshots-bytes.ts";

const snapshotOverNewerState: Exhibit = {
  name: "snapshot-over-newer-state",
  title: "A late snapshot replaces a newer state",
  story:
    "A requested snapshot may arrive twice, or after the log has already brought the replica further. OpenRaft " +
    "installed it anyway. The state went back, but the count of applied commands did not, so the commands in between " +
    "were lost on this node. etcd's Raft library had fixed the same bug in 2014.",
  source: "databendlabs/openraft pull request 543 (2022); etcd-io/etcd pull request 1837 (2014)",
  simulation: multiWith({
    learner: (learner) =>
      new PatchedRole<multi.Message, multi.Entry, multi.Delivery>(learner, (status) => ({
        step(from, message, step, out) {
          const isLate = message.kind === "SnapshotPart" && message.slot < Number(status().delivered);
          if (isLate && isWhole(message)) out.deliver.push({ ...message, kind: "part" });
          else step(from, message);
        },
      })),
    replication: (options) => new EagerReplication(options),
  }),
  options: { faults: ["add-node", "clog", "duplication"], earlierStore: true },
};

const partsOfTwoSnapshots: Exhibit = {
  name: "parts-of-two-snapshots",
  title: "A learner continues an interrupted snapshot with parts of another snapshot",
  story:
    "A large snapshot is sent in parts, and after an interruption the learner asks only for the rest, from a certain " +
    "byte on. Meanwhile the sender has made a newer snapshot and sends the rest of that one. The result is the " +
    "beginning of one state and the end of another. Each part must name its snapshot, and the learner must start " +
    "again if that snapshot no longer exists. In Raft, a follower discards an incomplete snapshot with a smaller " +
    "index for this reason.",
  source:
    "Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (extended version, 2014), Figure 13; " +
    "logcabin/logcabin issue 174 (2015), on a snapshot that is gone on with after a restart",
  simulation: multiWithLearner(() => {
    let begun = 0;
    return {
      step(from, message, step) {
        if (message.kind !== "SnapshotPart") return step(from, message);
        if (message.offset === 0) begun = message.slot;
        step(from, { ...message, slot: begun });
      },
      output(out) {
        rewrite(out.send, (envelope) => {
          const { to, message } = envelope;
          return message.kind === "FetchSnapshot" ? { to, message: { ...message, slot: 0 } } : envelope;
        });
      },
    };
  }),
  options: { faults: ["add-node", "loss"], earlierStore: true },
};

function isWhole({ offset, sizeBytes, bytes }: Pick<multi.SnapshotPart, "offset" | "sizeBytes" | "bytes">): boolean {
  return offset === 0 && sizeBytes > 0 && bytes.length === sizeBytes;
}

/** Installs a whole snapshot even if it is older than the state. */
class EagerReplication extends Replication<multi.Message, multi.Entry> {
  readonly #options: MultiReplicationOptions;

  constructor(options: MultiReplicationOptions) {
    super(options);
    this.#options = options;
  }

  override deliver(delivery: ReplicaDelivery): void {
    const { replica, learner, act } = this.#options;
    const slot = replica.appliedSlot;
    if (delivery.kind !== "part" || !isWhole(delivery) || delivery.slot >= slot) return super.deliver(delivery);
    const { memberships, parts } = splitMemberships([delivery.bytes]);
    replica.restore([changed(joined(parts), (snapshot) => ({ ...snapshot, slot }))], slot);
    act((out) => learner.installed(slot, out, memberships));
  }
}

export const snapshotInstallExhibits: readonly Exhibit[] = [snapshotOverNewerState, partsOfTwoSnapshots];
