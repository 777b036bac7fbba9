/**
 * Bugs of snapshots: their contents, and the moment that they show.
 */
import { Replication } from "@synod/driver";
import { unchanged } from "@synod/protocol/internal";
import { Replica, type StateMachine } from "@synod/replica";
import { FileSnapshots, type SnapshotStore } from "@synod/storage";
import type { MultiReplicationOptions } from "@synod/world/internal/protocols";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";
import { filesWith } from "./log-files.ts";
import { changed, joined } from "./snapshots-bytes.ts";

const logRemovedBeforeSnapshot: Exhibit = {
  name: "log-removed-before-snapshot",
  title: "The log is removed when the snapshot that replaces it is started, not when it is durable",
  story:
    "Writing the snapshot of a large state takes time and may fail. If the log is cut before the snapshot is on disk, " +
    "the node has neither for a while. After a power failure in this time, the node has neither the commands nor " +
    "their results. If all nodes of a rack lose power together, no node has them.",
  source:
    "Ongaro, Consensus: Bridging Theory and Practice (2014), §5.1: only when a snapshot is written may the log go",
  simulation: multiWith({
    replication: (options) => new Replication({ ...options, snapshots: announcedAtOnce(options) }),
  }),
};

function announcedAtOnce({ snapshots, act, learner }: MultiReplicationOptions): SnapshotStore {
  return {
    latest: () => snapshots.latest(),
    read: (slot, offset, sizeBytes) => snapshots.read(slot, offset, sizeBytes),
    begin(slot) {
      act((out) => learner.snapshotted(slot, out, unchanged));
      return snapshots.begin(slot);
    },
    close: () => snapshots.close(),
  };
}

const snapshotNameNotDurable: Exhibit = {
  name: "snapshot-name-not-durable",
  title: "A snapshot is synced and renamed, but its folder is not synced before the log is removed",
  story:
    "etcd received a database as a snapshot, synced it, renamed it, and recorded in its log that it has the snapshot. " +
    "After a power failure the log entry existed, but the new name of the file did not. The log began after a " +
    "snapshot that was missing, and the member could not start.",
  source: "etcd-io/etcd issue 22340 and pull request 22314 (2026)",
  simulation: multiWith({
    snapshots: (folder, files) => new FileSnapshots(folder, filesWith(files, { syncFolder: () => undefined })),
  }),
};

const snapshotWithoutSessions: Exhibit = {
  name: "snapshot-without-sessions",
  title: "A snapshot contains the state machine, but not the table of sessions",
  story:
    "The table of sessions makes a repeated command run only once. It is a part of the replicated state, even if " +
    "other code keeps it beside the state machine. A replica that restarts from a snapshot without this table decides " +
    "differently about the next request of every session: it runs commands that the other replicas skip, or skips " +
    "commands that they run. From then on the replicas differ.",
  source:
    "Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3; atomix/atomix pull request 1101 (2021) mends a " +
    "snapshot with the sessions of the wrong service",
  simulation: multiWith({ replica: (options) => new ForgetfulReplica(options) }),
};

class ForgetfulReplica extends Replica {
  override snapshot(): IterableIterator<Uint8Array> {
    const whole = joined(super.snapshot());
    return [changed(whole, (snapshot) => ({ ...snapshot, sessions: [] }))].values();
  }
}

const snapshotAheadOfItsState: Exhibit = {
  name: "snapshot-ahead-of-its-state",
  title: "The durable state says that it contains one command more than it does",
  story:
    "etcd 3.5 saved the index of the last applied entry separately from the changes of that entry. After a crash " +
    "between the two, a member believed that it had applied an entry that it had not. It skipped the entry and " +
    "answered from a state that no other member had. No check compared the members, so the bug stayed unnoticed for " +
    "months.",
  source: "etcd, v3.5 data inconsistency postmortem (2022); etcd-io/etcd issue 13766",
  simulation: multiWith({ replica: (options) => new AheadReplica(options) }),
};

class AheadReplica extends Replica {
  override restore(parts: Iterable<Uint8Array>): void {
    super.restore([changed(joined(parts), (snapshot) => ({ ...snapshot, slot: snapshot.slot + 1 }))]);
  }
}

const batchCutBySnapshot: Exhibit = {
  name: "batch-cut-by-snapshot",
  title: "A snapshot that claims to contain a whole batch lacks its last command",
  story:
    "ZooKeeper set the number of the last transaction when it had processed the first part of a multi-operation. A " +
    "snapshot taken at this moment claimed to contain the whole operation, but contained only a part. After a " +
    "restart, ZooKeeper reads the log from the next number on, so the rest of the acknowledged operation is missing " +
    "on this server.",
  source: "ZOOKEEPER-3127 (2018), apache/zookeeper pull request 606",
  simulation: multiWith({
    replica: (options) => new Replica({ ...options, machine: lagging(options.machine) }),
  }),
  violation: /^(replicas|once):/,
};

/** A state machine whose snapshots lack the last command. */
function lagging(machine: StateMachine): StateMachine {
  let before: Uint8Array | undefined;
  return {
    name: machine.name,
    apply(command, reply) {
      before = joined(machine.snapshot());
      machine.apply(command, reply);
    },
    query: (query, reply) => machine.query(query, reply),
    snapshot: () => (before === undefined ? machine.snapshot() : [before]),
    restore(parts) {
      before = undefined;
      machine.restore(parts);
    },
  };
}

const snapshotOfNoMoment: Exhibit = {
  name: "snapshot-of-no-moment",
  title: "A snapshot is written while commands are applied, and contains only some of them",
  story:
    "ZooKeeper writes snapshots while it applies transactions, and corrects the inconsistent result by applying the " +
    "log again. This needs transactions that give the same result when they are applied twice. Some did not, such as " +
    "closing a session, and servers differed after a restart. A state machine with arbitrary commands cannot be " +
    "corrected in this way: an append that is in the snapshot and in the log runs twice.",
  source: "ZOOKEEPER-3144 and ZOOKEEPER-3145 (2018), apache/zookeeper pull requests 621 and 622",
  simulation: multiWith({
    replica: (options) => new Replica({ ...options, machine: unfrozen(options.machine) }),
    replication: (options) => new Replication({ ...options, later: slowly(options.later) }),
  }),
};

/** A machine that looks at its state when the parts are taken: a generator does nothing before. */
function unfrozen(machine: StateMachine): StateMachine {
  return {
    name: machine.name,
    apply: (command, reply) => machine.apply(command, reply),
    query: (query, reply) => machine.query(query, reply),
    *snapshot() {
      yield* machine.snapshot();
    },
    restore: (parts) => machine.restore(parts),
  };
}

/** Delays each step, as if the state were large. */
function slowly(later: MultiReplicationOptions["later"], times = 500): MultiReplicationOptions["later"] {
  return (job) => {
    const wait = (left: number): void => later(left === 0 ? job : () => wait(left - 1));
    wait(times);
  };
}

export const snapshotExhibits: readonly Exhibit[] = [
  logRemovedBeforeSnapshot,
  snapshotNameNotDurable,
  snapshotWithoutSessions,
  snapshotAheadOfItsState,
  batchCutBySnapshot,
  snapshotOfNoMoment,
];
