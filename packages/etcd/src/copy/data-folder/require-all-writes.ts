/** etcd acknowledges a write once it is in its log, and commits its database later. So after a crash, `member/snap/db` lacks writes. */
import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { ImportRefused } from "../import-refused.ts";
import { MalformedMessage } from "../../protobuf/decode.ts";
import type { EtcdSnapshot } from "../../snapshot/read-snapshot.ts";
import { lacksWrites } from "./missing-writes.ts";
import { entriesAfter, walFilesIn } from "./wal.ts";

const remedy = [
  "Start etcd with these files as the folder member of its --data-dir, so that it applies its log (with --force-new-cluster if its majority is lost for good).",
  "Once it is healthy, stop it with SIGTERM and import again. If this refusal stays, import from its endpoints, or a file of etcdctl snapshot save",
].join(" ");

/** @throws ImportRefused unless the log beside the database at this path shows that it has all writes. */
export function requireAllWrites(database: EtcdSnapshot, path: string): void {
  const wal = join(dirname(dirname(realpathSync(path))), "wal");
  const files = walFilesIn(wal);
  if (files.length === 0) {
    throw new ImportRefused(
      `it is the database of a data folder, and etcd's log is not in ${wal}, so it may lack acknowledged writes. ` +
        "Import member/snap/db in its folder, and link the folder of --wal-dir as member/wal. " +
        "If the log is lost, etcdutl snapshot restore --skip-hash-check makes a new folder from this file",
    );
  }
  try {
    const entries = entriesAfter(database.consistentIndex(), files);
    if (entries !== undefined && !lacksWrites(database, entries)) return;
  } catch (failure) {
    if (!(failure instanceof MalformedMessage)) throw failure;
    throw new ImportRefused(`etcd's log in ${wal} is torn or damaged, so the database may lack writes. ${remedy}`);
  }
  throw new ImportRefused(`etcd's log in ${wal} has writes that the database lacks, as after a crash. ${remedy}`);
}
