/** A file of rows that is being built. It gets its name when it is complete and durable. */
import type { DatabaseSync } from "node:sqlite";
import type { Position } from "../row-store.ts";
import { Changes } from "./changes.ts";
import { connect, schema } from "./database.ts";
import { createFolderOf, removeFile, renameDurably } from "./row-files.ts";

/** One sync at the end would hold up the replica, and the logs on the same disk. */
const syncBytes = 4 * 1024 * 1024;

export class NewFile {
  readonly #path: string;
  readonly #staged: string;
  readonly #database: DatabaseSync;
  readonly #changes: Changes;
  #unsyncedBytes = 0;

  constructor(path: string) {
    this.#path = path;
    this.#staged = `${path}.new`;
    createFolderOf(path);
    removeFile(this.#staged);
    this.#database = connect(this.#staged, 4096);
    try {
      this.#database.exec(`PRAGMA journal_mode = MEMORY; PRAGMA synchronous = FULL; BEGIN; ${schema}`);
      this.#changes = new Changes(this.#database);
    } catch (failure) {
      this.abandon();
      throw failure;
    }
  }

  add(block: Uint8Array): void {
    this.#changes.writeBlock(block);
    this.#unsyncedBytes += block.length;
    if (this.#unsyncedBytes < syncBytes) return;
    this.#database.exec("COMMIT; BEGIN");
    this.#unsyncedBytes = 0;
  }

  complete(position: Position): void {
    this.#changes.setPosition(position);
    this.#database.exec("COMMIT; PRAGMA journal_mode = WAL");
    this.#database.close();
    removeFile(this.#path);
    renameDurably(this.#staged, this.#path);
  }

  abandon(): void {
    if (this.#database.isOpen) this.#database.close();
    removeFile(this.#staged);
  }
}
