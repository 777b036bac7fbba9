/**
 * The rows of a simulated node. They are read from memory, and each commit is appended to a file on the simulated disk, so all its
 * faults strike them. Like the write-ahead log of a database, the file counts up to its first bad commit, and nothing tells of the rest.
 *
 *     commit   length u32 | checksum u32, which continues that of the commit before | for each block: length u32 | block
 */
import { BlockWriter, MemoryRows, RowsDamaged } from "@synod/rows/internal";
import type { Position, RowImport, RowStore, RowView } from "@synod/rows/internal";
import { StorageError, type FileLayer, type OpenFile } from "@synod/storage";
import { readWhole, writeWhole } from "@synod/storage/internal/faults";
import { ByteReader, ByteWriter, crc32c } from "@synod/wire";
import type { Randomness } from "../base/randomness.ts";
import type { Tally } from "../base/tally.ts";

const folder = "/learner/rows";
export const rowsPath = `${folder}/commits`;
const importPath = `${folder}/import`;

/** The most time for each half of a commit: until a view has it, and from then until it calls back. */
const commitsMs = [0.1, 2, 30, 200];
/** The probability that a read finds damage in the file. */
const noticeChance = 0.1;

type Done = (failure?: Error) => void;

export interface DiskRowsOptions {
  readonly files: FileLayer;
  readonly after: (delayMs: number, job: () => void) => void;
  /** Whether a fault has damaged anything on the disk. */
  readonly isHarmed: () => boolean;
  readonly randomness: Randomness;
  readonly reached: Tally;
  readonly imported: () => void;
}

/** The end of the commits in a file. */
interface End {
  readonly at: number;
  readonly checksum: number;
}

const start: End = { at: 0, checksum: 0 };

export function hasRowsFile(list: (folder: string) => readonly string[]): boolean {
  return list(folder).some((name) => rowsPath === `${folder}/${name}`);
}

export class DiskRows implements RowStore {
  readonly place = rowsPath;
  position: Position;
  readonly #options: DiskRowsOptions;
  readonly #commitMs: number;
  #rows = new MemoryRows();
  #file: OpenFile;
  #end = start;
  /** What is left of the commit under way. A sync has no steps. */
  #steps: (() => void)[] = [];
  #isInspected = false;

  /** @throws StorageError */
  constructor(options: DiskRowsOptions) {
    const { files, randomness } = options;
    this.#options = options;
    this.#commitMs = randomness.pick(commitsMs);
    files.createFolder(folder);
    this.#file = files.open(rowsPath, hasRowsFile((each) => files.list(each)) ? "write" : "create");
    files.syncFolder(folder);
    const bytes = this.#read();
    this.#end = readCommits(bytes, (blocks) => this.#rows.commit(blocks));
    this.position = this.#rows.position;
    if (this.#end.at < bytes.length) options.reached.count("rows-cut");
    this.#file.truncate(this.#end.at);
    // After a failed sync, these bytes can be read, but no later sync would store them.
    writeWhole(this.#file, bytes, 0, this.#end.at, 0);
  }

  /** For checkers, whose reads never fail. */
  inspect<Result>(read: () => Result): Result {
    this.#isInspected = true;
    try {
      return read();
    } finally {
      this.#isInspected = false;
    }
  }

  view(): RowView {
    const view = this.#rows.view();
    if (this.#isInspected) return view;
    let isClosed = false;
    const check = (): void => {
      if (isClosed) throw new TypeError("a view of rows is read after its end");
      this.#requireSound();
    };
    return {
      position: view.position,
      get: (key) => (check(), view.get(key)),
      range: (...range) => (check(), view.range(...range)),
      close: () => void (isClosed = true),
    };
  }

  commit(blocks: readonly Uint8Array[], done: Done): void {
    let failure: Error | undefined;
    const store = (): void => {
      failure = attempt(() => {
        this.#requireSound();
        this.write(blocks);
        this.#rows.commit(blocks);
      });
    };
    const callBack = (): void => {
      this.position = this.#rows.position;
      done(failure);
    };
    this.#goOn((this.#steps = [store, callBack]));
  }

  sync(done: Done): void {
    const steps = (this.#steps = []);
    this.#options.reached.count("rows-synced");
    this.#file.sync((failure) => void (this.#steps === steps && done(failure)));
  }

  finish(): void {
    for (const step of this.#steps.splice(0)) step();
  }

  beginImport(): RowImport {
    const { files, reached, imported } = this.#options;
    const blocks: Uint8Array[] = [];
    return {
      add: (block) => void blocks.push(block.slice()),
      complete: (position) => {
        blocks.push(new BlockWriter().take(position));
        const file = files.open(importPath, "create");
        const end = append(file, start, blocks);
        file.syncNow();
        files.rename(importPath, rowsPath);
        files.syncFolder(folder);
        this.close();
        this.#file = file;
        this.#end = end;
        this.#rows = new MemoryRows();
        this.#rows.commit(blocks);
        this.position = position;
        imported();
        reached.count("rows-imported");
      },
      abandon: () => undefined,
    };
  }

  discard(): void {
    this.close();
    // If this fails, the next start finds the rows before the damage.
    attempt(() => this.#options.files.remove(rowsPath));
    this.#options.reached.count("rows-discarded");
  }

  close(): void {
    this.#steps = [];
  }

  /** Appends one commit to the file. @throws StorageError */
  protected write(blocks: readonly Uint8Array[]): void {
    this.#end = append(this.#file, this.#end, blocks);
  }

  #goOn(steps: (() => void)[]): void {
    const { after, randomness } = this.#options;
    after(randomness.next() * this.#commitMs, () => {
      if (this.#steps !== steps) return;
      steps.shift()?.();
      if (steps.length > 0) this.#goOn(steps);
    });
  }

  /** @throws RowsDamaged, StorageError */
  #requireSound(): void {
    const { isHarmed, randomness } = this.#options;
    // This fails while the disk cannot be read.
    this.#file.size();
    if (!isHarmed() || !randomness.chance(noticeChance)) return;
    if (readCommits(this.#read()).at < this.#end.at) throw new RowsDamaged("a commit does not have its checksum");
  }

  #read(): Uint8Array {
    const bytes = new Uint8Array(this.#file.size());
    readWhole(this.#file, bytes, 0);
    return bytes;
  }
}

function append(file: OpenFile, { at, checksum: before }: End, blocks: readonly Uint8Array[]): End {
  const body = new ByteWriter();
  for (const block of blocks) body.bytes(block);
  const checksum = crc32c(body.view(), 0, body.length, before);
  const commit = new ByteWriter();
  commit.u32(body.length);
  commit.u32(checksum);
  commit.raw(body.view());
  writeWhole(file, commit.view(), 0, commit.length, at);
  return { at: at + commit.length, checksum };
}

function readCommits(bytes: Uint8Array, take?: (blocks: readonly Uint8Array[]) => void): End {
  const reader = new ByteReader(bytes);
  let end = start;
  while (reader.remaining > 8) {
    const length = reader.u32("length");
    const checksum = reader.u32("checksum");
    if (length === 0 || length > reader.remaining) break;
    const body = reader.raw(length, "commit");
    if (crc32c(body, 0, length, end.checksum) !== checksum) break;
    const blocks: Uint8Array[] = [];
    for (const each = new ByteReader(body); each.remaining > 0;) blocks.push(each.bytes("block"));
    take?.(blocks);
    end = { at: reader.offset, checksum };
  }
  return end;
}

/** Returns the failure of the disk. */
function attempt(work: () => void): Error | undefined {
  try {
    work();
    return undefined;
  } catch (failure) {
    if (failure instanceof StorageError || failure instanceof RowsDamaged) return failure;
    throw failure;
  }
}
