/** Bugs of a log after an error of the disk. */
import type { Exhibit } from "../exhibit.ts";
import { openFilesWith } from "./log-files.ts";
import { multiWithLogFiles } from "./log.ts";

const failedSyncRetried: Exhibit = {
  name: "failed-sync-retried",
  title: "A failed sync is repeated, and its success counts",
  story:
    "For about twenty years, PostgreSQL repeated a failed fsync at the next checkpoint and relied on the second " +
    "result. On Linux, the first failure had already marked the pages as clean, so the second fsync had nothing to " +
    "write and reported success. Since 2019 PostgreSQL stops and recovers from its log. In this exhibit, the second " +
    "sync releases votes that are on no disk.",
  source:
    "PostgreSQL 11.2 release notes (2019), `data_sync_retry`; Rebello et al., Can Applications Recover from fsync " +
    "Failures? (ATC 2020)",
  simulation: multiWithLogFiles((files) =>
    openFilesWith(files, (file) => ({
      sync(done) {
        file.sync((failure) => (failure === undefined ? done() : file.sync(done)));
      },
    })),
  ),
  options: { faults: ["sync-error"] },
};

const writeErrorIgnored: Exhibit = {
  name: "write-error-ignored",
  title: "A write that fails, or writes only a part, counts as done",
  story:
    "A full disk accepts the first part of a record and refuses the rest. A program that ignores the result of the " +
    "write continues after the gap, and every later sync succeeds and makes the gap durable, too. After a full disk, " +
    "etcd 2.0 had a log that could not be read any more. In 2026 other systems still fixed error handling that left a " +
    "partial record in place.",
  source: "etcd-io/etcd issue 2819 (2015); timeplus-io/proton pull request 1229",
  simulation: multiWithLogFiles((files) =>
    openFilesWith(files, (file) => ({
      write(bytes, start, end, at) {
        try {
          file.write(bytes, start, end, at);
        } catch (cause) {
          if (!(cause instanceof Error) || cause.name !== "StorageError") throw cause;
        }
        return end - start;
      },
    })),
  ),
};

const pageCacheBelieved: Exhibit = {
  name: "page-cache-believed",
  title: "After a failed sync a process restarts and trusts the data that it reads",
  story:
    "After a failed fsync, Linux regards the pages as clean. They are not on the disk, but programs can still read " +
    "them, and the next fsync reports no error. It is right to stop the process after a failed sync, but not enough. " +
    "The restarted process reads its log from the cache, and answers for records that the next power failure removes. " +
    "Records that may exist only in the cache must be written again.",
  source: "Rebello et al., Can Applications Recover from fsync Failures? (ATC 2020)",
  simulation: multiWithLogFiles((files) =>
    openFilesWith(files, (file) => {
      let repairing = file.path.endsWith(".log");
      return {
        write(bytes, start, end, at) {
          return repairing ? end - start : file.write(bytes, start, end, at);
        },
        // The repair of the log ends with this sync.
        syncNow() {
          repairing = false;
          file.syncNow();
        },
      };
    }),
  ),
};

export const logErrorExhibits: readonly Exhibit[] = [failedSyncRetried, pageCacheBelieved, writeErrorIgnored];
