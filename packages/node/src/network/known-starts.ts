/**
 * Remembers the latest start that each other node has reported. Nodes send each other these starts: see `NodeStarts`.
 */
import { ChangingFile, errorCode, StorageError } from "@synod/storage/internal";
import { join } from "node:path";
import { isSameStart, isStartMark, type StartMark } from "@synod/actors/internal";

/**
 * The number of remembered disks, which is more than a cluster has members. The one that was reported longest ago is
 * dropped first.
 */
const keptDisks = 256;

export class KnownStarts {
  readonly #file: ChangingFile;
  readonly #latest: Map<string, StartMark>;
  #kept = "";

  /** @param folder the data folder of this node */
  constructor(folder: string) {
    this.#file = new ChangingFile(join(folder, "starts"));
    this.#latest = readStarts(this.#file);
  }

  /** All remembered starts, for the greeting. */
  get all(): Readonly<Record<string, StartMark>> {
    return Object.fromEntries(this.#latest);
  }

  /** Remembers a start. A new start is stored durably before this node relies on later messages of the other one. */
  remember(disk: string, start: unknown): void {
    if (!isStartMark(start)) return;
    const before = this.#latest.get(disk);
    if (before !== start) {
      this.#latest.delete(disk);
      this.#latest.set(disk, start);
    }
    const [oldest] = this.#latest.keys();
    if (this.#latest.size > keptDisks && oldest !== undefined) this.#latest.delete(oldest);
    // If only the counter of a start has grown, it is stored later, within a minute, because a sync in this thread
    // would delay everything else.
    if (!isSameStart(start, before)) this.#keep();
  }

  /** Stores the changes since the last call. Wait for the result before calling this again. */
  async keepLater(): Promise<void> {
    const text = this.#text;
    if (text === this.#kept) return;
    const isLatest = (): boolean => text === this.#text;
    await this.#file.writeLater(text, isLatest);
    if (isLatest()) this.#kept = text;
  }

  get #text(): string {
    return `${JSON.stringify(this.all)}\n`;
  }

  #keep(): void {
    const text = this.#text;
    if (text === this.#kept) return;
    try {
      this.#file.write(text);
      this.#kept = text;
    } catch (failure) {
      if (errorCode(failure) === undefined) throw failure;
      // If the disk is full or fails, the log reports that, because it is on the same disk. The starts are stored again
      // after the next connection.
    }
  }
}

function readStarts(file: ChangingFile): Map<string, StartMark> {
  const text = file.read();
  if (text === undefined) return new Map();
  try {
    return new Map(Object.entries<unknown>(Object(JSON.parse(text))).map(([disk, start]) => [disk, String(start)]));
  } catch (cause) {
    throw new StorageError("corrupt", file.path, "expected the latest start of each node, as JSON", { cause });
  }
}
