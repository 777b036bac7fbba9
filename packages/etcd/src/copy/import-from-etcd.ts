/** Copies an etcd into a store: its keys with their history, leases, users and roles. */
import { randomUUID } from "node:crypto";
import { open, unlink, type FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { GrpcError } from "../errors.ts";
import { Nothing, SnapshotResponse } from "../messages/cluster.ts";
import { isTemporary, type EtcdConnection } from "../remote/connection.ts";
import { presentHeader } from "../remote/present-header.ts";
import { NoBoltFile } from "../snapshot/bolt-reader.ts";
import { verifyChecksum } from "../snapshot/checksum.ts";
import type { EtcdStore } from "../store.ts";
import { ImportRefused } from "./import-refused.ts";
import { Importer, type Imported, type ImportOptions, type SnapshotSource } from "./importer.ts";

const maxCatchUpMs = 10_000;

/**
 * Waits until the connected member has all acknowledged writes, because its snapshot contains only what it has itself. Rejects with
 * ImportRefused if it has no majority.
 */
export async function awaitNewestWrites(etcd: EtcdConnection): Promise<void> {
  try {
    await presentHeader(etcd, maxCatchUpMs);
  } catch (failure) {
    if (!(failure instanceof GrpcError) || !isTemporary(failure)) throw failure;
    const problem = `etcd at ${etcd.endpoint} may lack the newest writes, because a linearizable read failed (${failure.message})`;
    const remedy = "start a majority of its members; if they are lost for good, import a file of etcdctl snapshot save";
    throw new ImportRefused(`${problem}: ${remedy}`);
  }
}

/**
 * Writes a snapshot of an etcd to a new file that only its owner can read. Rejects with a GrpcError, or with NoBoltFile
 * if the snapshot arrived damaged.
 */
export async function downloadSnapshot(
  etcd: EtcdConnection,
  path: string,
  tell: (receivedBytes: number) => void = () => undefined,
): Promise<void> {
  await using file = await open(path, "wx+", 0o600);
  await download(etcd, file, tell);
}

/** Like `downloadSnapshot`, into a file without a name. So even a killed process leaves no copy of etcd's data. */
export async function temporarySnapshot(
  etcd: EtcdConnection,
  tell: (receivedBytes: number) => void,
): Promise<FileHandle> {
  const path = join(tmpdir(), `synod-import-${randomUUID()}`);
  const file = await open(path, "wx+", 0o600);
  try {
    await unlink(path);
    await download(etcd, file, tell);
    return file;
  } catch (failure) {
    await file.close();
    throw failure;
  }
}

async function download(etcd: EtcdConnection, file: FileHandle, tell: (receivedBytes: number) => void): Promise<void> {
  let receivedBytes = 0;
  for await (const { blob } of etcd.stream("/etcdserverpb.Maintenance/Snapshot", Nothing, SnapshotResponse, {})) {
    await file.writeFile(blob);
    receivedBytes += blob.length;
    tell(receivedBytes);
  }
  if (!(await verifyChecksum(file))) throw new NoBoltFile("the snapshot has ended before its SHA-256");
}

/**
 * Copies a snapshot into the store. A new store gets the revisions of etcd. In a store with data, they are raised by
 * the store's revision; its other keys are kept, and so are existing users and roles. Rejects with NoBoltFile,
 * ImportRefused, or an error of the store. Calling it again, also with a newer snapshot, continues the copy.
 */
export function importFromEtcd(
  path: string,
  store: EtcdStore,
  tell: (copied: number, keys: number) => void = () => undefined,
  options?: ImportOptions,
): Promise<Imported> {
  return importSnapshot(path, store, tell, options);
}

/** Like `importFromEtcd`, for a file that may have to be downloaded first. */
export async function importSnapshot(
  source: SnapshotSource,
  store: EtcdStore,
  tell: (copied: number, keys: number) => void,
  options?: ImportOptions,
): Promise<Imported> {
  using importer = new Importer(store, options);
  const imported = await importer.copySnapshot(source, tell);
  await importer.leases.renewAll();
  return imported;
}
