/** The lock of a peer's data folder. The peer continues if the folder is emptied while it runs, and its lock is then gone, too. */
import { lockFolder, type FolderLock } from "@synod/storage";
import { statSync } from "node:fs";
import { join } from "node:path";

export class PeerLock {
  readonly #folder: string;
  #taken: FolderLock | undefined;
  #lockedFile: number | undefined;

  /** @throws StorageError */
  constructor(folder: string) {
    this.#folder = folder;
    this.#take();
  }

  /** Takes the lock again if its file is gone, or is a copy. @throws StorageError */
  renew(): void {
    if (this.#taken !== undefined && this.#presentFile === this.#lockedFile) return;
    this.release();
    this.#take();
  }

  #take(): void {
    this.#taken = lockFolder(this.#folder);
    this.#lockedFile = this.#presentFile;
  }

  get #presentFile(): number | undefined {
    return statSync(join(this.#folder, "lock.sqlite"), { throwIfNoEntry: false })?.ino;
  }

  release(): void {
    const taken = this.#taken;
    this.#taken = undefined;
    taken?.release();
  }
}
