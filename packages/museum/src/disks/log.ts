/**
 * Bugs in writing a log: data that is reported as durable too early.
 */
import { FileLog, type FileLayer } from "@synod/storage";
import type { RunOptions, Simulation } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { filesWith, openFilesWith } from "./log-files.ts";
import { wideWorkload } from "./log-workload.ts";
import { multiWith } from "../parts/multi.ts";

/** Multi-Paxos with a file layer that is changed for the logs. */
export function multiWithLogFiles(through: (files: FileLayer) => FileLayer): Simulation {
  return multiWith({ log: (folder, owner, files) => new FileLog(folder, owner, through(files)) });
}

/** Whether a log is an acceptor's. With the same bug, a proposer would break a rule before the first vote. */
const isOfAcceptor = (owner: string): boolean => owner.startsWith("acceptor");

const syncReportedEarly: Exhibit = {
  name: "sync-reported-early",
  title: "An acceptor answers after it has started a sync, not after the sync has finished",
  story:
    "Some systems sync every second, or every two minutes, and answer at once, which makes their benchmarks fast. In " +
    "2025 Jepsen found that NATS JetStream lost acknowledged messages because of this. Replication does not help: two " +
    "quorums share a member, but this member must remember its vote. One power failure of one acceptor is enough. The " +
    "acceptor returns without a vote that was counted, and a new leader may choose another value in that slot.",
  source:
    "Jepsen, NATS 2.12.1 (2025), and nats-io/nats-server issue 7564; Redpanda, Why fsync is needed for data safety in " +
    "Kafka (2023); Lamport, Paxos Made Simple, §2.5",
  simulation: multiWith({
    log: (folder, owner, files) => new FileLog(folder, owner, isOfAcceptor(owner) ? hasty(files) : files),
  }),
  violation: /^durability: .* of acceptor/,
};

function hasty(files: FileLayer): FileLayer {
  return openFilesWith(files, (file) => ({
    sync(done) {
      file.sync(() => undefined);
      done();
    },
  }));
}

const groupCommitLeavesTheLast: Exhibit = {
  name: "group-commit-leaves-the-last",
  title: "The last record of a group is written with the next sync, but its answer does not wait for that sync",
  story:
    "One sync covers all records that were appended before it. Group commit fails when the code is wrong about this " +
    "boundary: it passes on a buffer before the last record is in it, or an answer waits for the current sync while " +
    "its record goes with the next one. After each further sync the log is complete, so only a power failure between " +
    "the two syncs shows the bug.",
  source:
    "Hagmann, Reimplementing the Cedar File System Using Logging and Group Commit (SOSP 1987), where group commit is from",
  simulation: multiWith({
    log: (folder, owner, files) => new (isOfAcceptor(owner) ? HesitantLog : FileLog)(folder, owner, files),
  }),
  violation: /^durability: .* of acceptor/,
};

/** A log that holds back the latest record until another one comes. */
class HesitantLog extends FileLog {
  #latest: { readonly parts: readonly Uint8Array[]; readonly position: number } | undefined;

  override appendParts(parts: readonly Uint8Array[], position: number): void {
    const before = this.#latest;
    this.#latest = { parts: parts.map((part) => part.slice()), position };
    if (before !== undefined) super.appendParts(before.parts, before.position);
  }
}

const olderSegmentNotSynced: Exhibit = {
  name: "older-segment-not-synced",
  title: "A log continues in a new segment without a sync of the previous one",
  story:
    "A log that remembers only its newest segment syncs only that one. Records at the end of the previous segment " +
    "become durable when the operating system decides. YugabyteDB lost operations in this way when it started a new " +
    "segment under load and crashed: records were missing between two segments, although later records were safe.",
  source: "yugabyte/yugabyte-db issue 3490 (2020)",
  simulation: multiWithLogFiles((files) =>
    openFilesWith(files, (file) => {
      let syncs = 0;
      return {
        // The first sync repairs the log after it was opened, the second belongs to the new segment.
        syncNow() {
          syncs += 1;
          if (syncs === 1 || !file.path.endsWith(".log")) file.syncNow();
        },
      };
    }),
  ),
};

const folderNotSynced: Exhibit = {
  name: "folder-not-synced",
  title: "A new segment is created and renamed, but its folder is not synced",
  story:
    "An fsync of a file makes its contents durable, but not its name; this needs an fsync of the folder. etcd wrote a " +
    "new log segment under a temporary name, synced it, renamed it, appended and synced votes, and answered. After a " +
    "power failure, the segment could be missing. LevelDB, ZooKeeper and others had the same bug, and SpacetimeDB " +
    "found it in its log in 2026.",
  source:
    "etcd-io/etcd issue 6368 (2016); Pillai et al., All File Systems Are Not Created Equal (OSDI 2014); " +
    "clockworklabs/SpacetimeDB pull request 5785",
  simulation: multiWithLogFiles((files) => filesWith(files, { syncFolder: () => undefined })),
};

const namedBeforeDurable: Exhibit = {
  name: "named-before-durable",
  title: "A new segment gets its name before its contents are durable",
  story:
    "Many programs write a file and rename it without a sync in between. File systems that allocate space late can " +
    "then lose the contents: the new name reaches the disk, the data does not, and a file of zeroes replaces a good " +
    "one. After a simple power failure, the log finds a damaged header in its newest segment. It cannot distinguish " +
    "this from a disk that lost durable data, so the node must stop for good.",
  source: "Pillai et al., All File Systems Are Not Created Equal (OSDI 2014)",
  simulation: multiWithLogFiles((files) => {
    const unsynced = new Set<string>();
    const careless = openFilesWith(files, (file) => ({
      syncNow() {
        const created = file.path.endsWith(".new") || unsynced.delete(file.path);
        if (!created) file.syncNow();
      },
    }));
    return filesWith(careless, {
      rename(from, to) {
        files.rename(from, to);
        unsynced.add(to);
      },
    });
  }),
};

/** One client with large values. Segments soon become full and are removed, and then nothing happens for a while. */
export const quiet: Omit<RunOptions, "seed"> = { faults: ["cluster-crash"], clients: 1, workload: wideWorkload };

const checkpointWithoutPromise: Exhibit = {
  name: "checkpoint-without-promise",
  title: "A new segment does not repeat the promise, and the segment that contains it is removed",
  story:
    "Data that a log contains only once, and not for each slot, must be written again at the start of each segment " +
    "before older segments are removed. etcd writes its hard state into every new segment. Without this, the log is " +
    "correct as long as some vote in the newest segment has the same ballot. If there is none, for instance after a " +
    "snapshot and a quiet hour, the acceptor restarts without its promise.",
  source: "etcd-io/etcd server/storage/wal/wal.go, `cut`, does it right; Lamport, Paxos Made Simple, §2.5 says why",
  simulation: multiWith({ log: (folder, owner, files) => new ForgetfulLog(folder, owner, files) }),
  options: quiet,
};

class ForgetfulLog extends FileLog {
  override rotate(checkpoint: readonly Uint8Array[]): void {
    const [trim] = checkpoint;
    super.rotate(trim === undefined ? [] : [trim]);
  }
}

const segmentsRemovedInAnyOrder: Exhibit = {
  name: "segments-removed-in-any-order",
  title: "Several old segments are removed together, so a crash may keep an older one and lose a newer one",
  story:
    "Until the folder is synced, a file system may make removals durable in any order. A log that removes five " +
    "segments and then syncs once may find the first and the fourth after a power failure. A careful log refuses to " +
    "open if a segment is missing in the middle, because a lost file looks the same. So the node stops although it " +
    "has lost nothing.",
  source: "Pillai et al., All File Systems Are Not Created Equal (OSDI 2014), on the order of directory operations",
  simulation: multiWithLogFiles(removedTogether),
  options: quiet,
};

/** Does not sync the folder after each removed segment. The file gets another name, and is emptied under that name. */
export function removedTogether(files: FileLayer): FileLayer {
  let dropping = false;
  // Only the order of the renames matters here, so the contents are not changed.
  const whole = openFilesWith(files, (file) => ({
    truncate: (sizeBytes) => (file.path.endsWith(".new") ? undefined : file.truncate(sizeBytes)),
  }));
  return filesWith(whole, {
    rename(from, to) {
      files.rename(from, to);
      dropping = from.endsWith(".log");
    },
    syncFolder(folder) {
      if (!dropping) files.syncFolder(folder);
      dropping = false;
    },
  });
}

export const logExhibits: readonly Exhibit[] = [
  syncReportedEarly,
  groupCommitLeavesTheLast,
  olderSegmentNotSynced,
  folderNotSynced,
  namedBeforeDurable,
  checkpointWithoutPromise,
  segmentsRemovedInAnyOrder,
];
