/** Rows in a SQLite file. A store that has never had rows has no file. */
import { isThere, StorageError } from "@synod/storage/internal";
import { positionOf } from "../block.ts";
import { noRows, RowsDamaged, type Position, type RowImport, type RowStore, type RowView } from "../row-store.ts";
import { failureOf, guarded, type RowsFailure } from "./database.ts";
import { currentFile, nextFile, removeLeftovers, setAside } from "./row-files.ts";
import { RowReader } from "./row-reader.ts";
import { RowWriter, type WriterTask } from "./row-writer.ts";

/** The way to a `RowWriter`, which runs the tasks in order. */
export interface WriterLink {
  /** Gets what the writer has found between tasks. */
  onDamage?: ((damage: RowsDamaged) => void) | undefined;
  /** @param done may be called at once */
  send(task: WriterTask, done: (failure?: RowsFailure) => void): void;
  /** Blocks the thread until a task that was sent has called back. */
  finish(): void;
  /** Blocks the thread until all but the last `ahead` tasks have run, and calls nothing back. Returns the first failure among them. */
  run(task: WriterTask, ahead: number): RowsFailure | undefined;
  close(): void;
}

/** The writer may be this many blocks behind an import. */
const importAhead = 4;

export class SqliteRows implements RowStore {
  /** Why the file that was there at the start has been discarded. */
  readonly damageAtStart: RowsDamaged | undefined;
  onDamage: ((damage: RowsDamaged) => void) | undefined;
  readonly #writer: WriterLink;
  #reader: RowReader;
  #position = noRows;
  #hasFile = false;
  #hasWritten = false;
  #isClosed = false;
  /** Stands for the import under way. */
  #import: object | undefined;

  /**
   * @param folder may have other files; only one store may use it at a time
   * @param writer by default, each call does its writing before it returns
   * @throws StorageError
   */
  constructor(folder: string, writer: WriterLink = inThisThread()) {
    const path = guarded(folder, () => currentFile(folder));
    this.#writer = writer;
    this.#reader = new RowReader(path);
    writer.onDamage = (damage) => this.onDamage?.(damage);
    try {
      guarded(path, () => removeLeftovers(path));
      const view = this.#reader.view();
      view.close();
      this.#position = view.position;
      this.#hasFile = guarded(path, () => isThere(path));
    } catch (failure) {
      if (!(failure instanceof RowsDamaged)) throw failure;
      this.damageAtStart = failure;
      guarded(path, () => setAside(path));
    }
    if (this.#hasFile) this.#open();
  }

  /** The path of the file, for a `RowReader`. An import changes it. */
  get place(): string {
    return this.#reader.place;
  }

  get position(): Position {
    return this.#position;
  }

  view(): RowView {
    const view = this.#reader.view();
    if (view.position.number >= this.#position.number) return view;
    view.close();
    throw new RowsDamaged("the file was deleted, or is older than its last commit");
  }

  commit(blocks: readonly Uint8Array[], done: (failure?: Error) => void): void {
    const last = blocks.at(-1);
    if (last === undefined) return done();
    const isFirst = !this.#hasFile;
    this.#hasFile = true;
    this.#send({ kind: "commit", path: this.place, blocks, isFirst }, (failure) => {
      if (failure === undefined) this.#position = positionOf(last);
      done(failure);
    });
  }

  sync(done: (failure?: Error) => void): void {
    if (this.#hasFile) this.#send({ kind: "sync", path: this.place }, done);
    else done();
  }

  finish(): void {
    this.#writer.finish();
  }

  beginImport(): RowImport {
    if (this.#import !== undefined) throw new Error("an import of rows is already under way");
    const path = nextFile(this.place);
    const token = (this.#import = {});
    let hasBegun = false;
    const run = (task: WriterTask, ahead: number): void => {
      hasBegun = this.#hasWritten = true;
      const failure = this.#isClosed ? new StorageError("io", path, "it is closed") : this.#writer.run(task, ahead);
      if (failure !== undefined) throw failure;
    };
    const abandon = (): void => {
      if (this.#import !== token) return;
      this.#import = undefined;
      // This waits for the failures of earlier blocks, which must not reach the next import.
      if (hasBegun && !this.#isClosed) this.#writer.run({ kind: "abandon", path }, 0);
    };
    return {
      add: (block) => run({ kind: "import", path, block }, importAhead),
      complete: (position) => {
        try {
          if (!hasBegun && !this.#hasFile && position.number === 0) return;
          run({ kind: "complete", path, position }, 0);
          this.#import = undefined;
          this.#switchTo(path, position);
        } finally {
          abandon();
        }
      },
      abandon,
    };
  }

  discard(): void {
    this.close();
    try {
      setAside(this.place);
    } catch (cause) {
      // The disk fails, too. The next store on this folder reports that, or finds the damage again.
      if (!(failureOf(cause, this.place) instanceof StorageError)) throw cause;
    }
  }

  /** A failure to close loses nothing that was synced, and the next start removes what is left. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#reader.close();
    if (this.#hasWritten) this.#writer.run({ kind: "close", path: this.place }, 0);
    this.#writer.close();
  }

  #switchTo(path: string, position: Position): void {
    const old = this.#reader;
    old.close();
    this.#reader = new RowReader(path);
    this.#position = position;
    this.#hasFile = true;
    // Removing a large file takes long. If it fails, the next start removes it.
    this.#send({ kind: "remove", path: old.place }, () => undefined);
    this.#open();
  }

  /** Lets the writer scrub the file. If that cannot be opened, the next commit or sync gets the failure. */
  #open(): void {
    this.#send({ kind: "open", path: this.place }, () => undefined);
  }

  #send(task: WriterTask, done: (failure?: Error) => void): void {
    const reader = this.#reader;
    this.#hasWritten = true;
    this.#writer.send(task, (failure) => {
      if (reader === this.#reader && !this.#isClosed) done(failure);
    });
  }
}

function inThisThread(): WriterLink {
  const writer = new RowWriter();
  return {
    send: (task, done) => done(writer.run(task)),
    finish: () => undefined,
    run: (task) => writer.run(task),
    close: () => undefined,
  };
}
