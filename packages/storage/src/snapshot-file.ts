/** An open snapshot file. It can be read completely even if a newer snapshot replaces it meanwhile. */
import { join } from "node:path";
import type { FileLayer, OpenFile } from "./files.ts";
import { nodeFiles } from "./node-files.ts";
import { blockBytes, readBlock, readHeader, snapshotName, snapshotSlot } from "./snapshot-format.ts";
import type { SnapshotInfo } from "./snapshots.ts";

export class SnapshotFile {
  readonly info: SnapshotInfo;
  readonly #file: OpenFile;
  readonly #release: (() => void) | undefined;

  /**
   * @param isOwner whether the caller closes the file before it is replaced
   * @throws StorageError when the file is missing or damaged
   */
  constructor(folder: string, slot: number, files: FileLayer, isOwner = false) {
    const path = join(folder, snapshotName(slot));
    this.#release = isOwner ? undefined : files.hold?.(path);
    let file: OpenFile | undefined;
    try {
      this.#file = file = files.open(path, "read");
      this.info = readHeader(file, slot);
    } catch (cause) {
      file?.close();
      this.#release?.();
      throw cause;
    }
  }

  /**
   * At most `sizeBytes` bytes from `offset` on, fewer at the end of the snapshot.
   *
   * @throws StorageError "corrupt" when they are damaged
   */
  read(offset: number, sizeBytes: number): Uint8Array {
    const end = Math.min(offset + sizeBytes, this.info.sizeBytes);
    const bytes = new Uint8Array(Math.max(0, end - offset));
    let at = offset;
    while (at < end) {
      const index = Math.floor(at / blockBytes);
      const from = at - index * blockBytes;
      const part = readBlock(this.#file, this.info, index).subarray(from, from + end - at);
      bytes.set(part, at - offset);
      at += part.length;
    }
    return bytes;
  }

  close(): void {
    this.#release?.();
    this.#file.close();
  }
}

/**
 * The newest snapshot of a folder that another owner writes to; undefined when there is none.
 *
 * @throws StorageError
 */
export function openNewestSnapshot(folder: string, files: FileLayer = nodeFiles()): SnapshotFile | undefined {
  const newest = (): number => Math.max(-1, ...files.list(folder).map((name) => snapshotSlot(name) ?? -1));
  for (let slot = newest(); slot >= 0;) {
    try {
      return new SnapshotFile(folder, slot, files);
    } catch (cause) {
      // A newer snapshot may have replaced this one just now.
      const next = newest();
      if (next === slot) throw cause;
      slot = next;
    }
  }
  return undefined;
}
