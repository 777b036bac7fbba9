/** Does all the writing for one store. Its tasks are plain data, so it can run in another thread. */
import { isThere } from "@synod/storage/internal";
import { noRows, RowsDamaged, type Position } from "../row-store.ts";
import { failureOf, type RowsFailure } from "./database.ts";
import { LiveFile } from "./live-file.ts";
import { NewFile } from "./new-file.ts";
import { removeFile } from "./row-files.ts";

/** `path` is the file that the task writes. */
export type WriterTask = { readonly path: string } & (
  | { readonly kind: "commit"; readonly blocks: readonly Uint8Array[]; readonly isFirst: boolean }
  | { readonly kind: "import"; readonly block: Uint8Array }
  | { readonly kind: "complete"; readonly position: Position }
  | { readonly kind: "open" | "sync" | "abandon" | "remove" | "close" }
);

export class RowWriter {
  #path = "";
  #live: LiveFile | undefined;
  #import: NewFile | undefined;
  /** A transaction may be half done, so nothing more is written. */
  #failure: RowsFailure | undefined;
  #importFailure: RowsFailure | undefined;

  run(task: WriterTask): RowsFailure | undefined {
    try {
      this.#run(task);
      return undefined;
    } catch (cause) {
      const failure = failureOf(cause, task.path);
      if (task.kind === "import" || task.kind === "complete") this.#importFailure = failure;
      else if (task.kind !== "abandon" && task.kind !== "remove") this.#failure = failure;
      return failure;
    }
  }

  /** Checks the next few rows. Returns whether these were the last ones, or else what is wrong. */
  scrub(): boolean | RowsFailure {
    try {
      if (this.#failure instanceof RowsDamaged) return this.#failure;
      return this.#failure !== undefined || (this.#live?.scrub() ?? true);
    } catch (cause) {
      return (this.#failure = failureOf(cause, this.#path));
    }
  }

  #run(task: WriterTask): void {
    const { path } = task;
    switch (task.kind) {
      case "open":
        return void this.#opened(path);
      case "commit":
        if (task.isFirst) create(path);
        return this.#opened(path).commit(task.blocks);
      case "sync":
        return this.#opened(path).sync();
      case "import":
        return this.#importing(path).add(task.block);
      case "complete":
        this.#importing(path).complete(task.position);
        this.#import = this.#failure = undefined;
        return;
      case "abandon":
        return this.#abandon();
      case "remove":
        this.#closeLive();
        return removeFile(path);
      case "close":
        this.#closeLive();
        return this.#abandon();
    }
  }

  #opened(path: string): LiveFile {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#live === undefined && !isThere(path)) throw new RowsDamaged("the file was deleted");
    this.#path = path;
    return (this.#live ??= new LiveFile(path));
  }

  #importing(path: string): NewFile {
    if (this.#importFailure !== undefined) throw this.#importFailure;
    return (this.#import ??= new NewFile(path));
  }

  #abandon(): void {
    const file = this.#import;
    this.#import = this.#importFailure = undefined;
    file?.abandon();
  }

  #closeLive(): void {
    const file = this.#live;
    this.#live = undefined;
    file?.close();
  }
}

function create(path: string): void {
  const file = new NewFile(path);
  try {
    file.complete(noRows);
  } finally {
    file.abandon();
  }
}
