/** The lock of a peer's data folder. The peer continues if the folder is emptied while it runs, and its lock is then gone, too. */
import { isThere, lockFolder, type FolderLock } from "@synod/storage";
import { join } from "node:path";

export class PeerLock {
  readonly #folder: string;
  #taken: FolderLock | undefined;

  /** @throws StorageError */
  constructor(folder: string) {
    this.#folder = folder;
    this.#taken = lockFolder(folder);
  }

  /** Takes the lock again if its file is gone. @throws StorageError */
  renew(): void {
    // A folder that is gone may only have been moved. A new one would be in its way, and the next start would find no data.
    if (!isThere(this.#folder)) return;
    if (this.#taken !== undefined && isThere(join(this.#folder, "lock.sqlite"))) return;
    this.release();
    this.#taken = lockFolder(this.#folder);
  }

  release(): void {
    const taken = this.#taken;
    this.#taken = undefined;
    taken?.release();
  }
}
