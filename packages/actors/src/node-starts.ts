/**
 * Detects that a node's folder was restored from an old copy. Such a node has forgotten its later promises, and could
 * help to choose a second value for a slot.
 *
 * Each start has a unique name. The folder contains the list of its starts. The latest start is also remembered by a
 * file beside the folder and by the other nodes. If the list lacks a remembered start, the folder is an old copy. A
 * start is added to the list before others learn of it, so a crash never makes a current folder look old. Only the
 * node itself compares, because it has the whole list, while a disconnected peer may remember an old start.
 */
import { StorageError } from "@synod/storage";
import { ChangingFile, isFull, isThere, readIfThere, writeWholeFile } from "@synod/storage/internal";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** A start as text: `NUMBER.NAME.SIGNS`. */
export type StartMark = string;

interface Start {
  readonly number: number;
  readonly name: string;
  /** How often the node has recorded that it still runs since this start. */
  readonly signs: number;
}

/**
 * The folder lists this many starts. If a node was started more often since a copy was made, the copy is not recognized
 * as old.
 */
const keptStarts = 1000;

export class NodeStarts {
  readonly #folder: string;
  readonly #list: ChangingFile;
  readonly #beside: string;
  #starts: readonly Start[] = [];
  /** The latest start that others remember. */
  #remembered: Start | undefined;

  /** @param cluster the data folder of the cluster, which contains the folders of the nodes. @throws StorageError */
  constructor(cluster: string, node: number) {
    this.#folder = join(cluster, `node-${node}`);
    this.#list = new ChangingFile(join(this.#folder, "starts"));
    this.#beside = join(cluster, `node-${node}.start`);
    this.reload();
  }

  /** Reads the starts again, after another thread has recorded one. @throws StorageError */
  reload(): void {
    this.#starts = readList(this.#list);
    this.#remembered = readMark(readIfThere(this.#beside)?.trim());
  }

  /**
   * The reason why the node must not take part: its folder lacks a start that others remember. Undefined when it may
   * take part.
   */
  get failure(): StorageError | undefined {
    if (!this.#isOld) return undefined;
    const detail = "this is an old copy of the folder, which lacks the node's later promises";
    return new StorageError("corrupt", this.#folder, detail);
  }

  /** The start that others must remember from now on; undefined when the folder is old. */
  get latest(): StartMark | undefined {
    const latest = this.#starts.at(-1);
    return latest === undefined || this.#isOld ? undefined : showMark(latest);
  }

  /** Records a new start from this folder. Does nothing if the folder is old or missing. */
  begin(): void {
    if (!this.#isOld && isThere(this.#folder)) this.#begin(this.#starts);
  }

  /**
   * Records that the node still runs. Copies of its folder from before this call are old from now on. Wait for the
   * result before calling this again. Rejects with a StorageError if an old copy has replaced the folder.
   */
  async recordRunning(): Promise<void> {
    const latest = this.#starts.at(-1);
    if (latest === undefined || this.#isOld) return;
    const found = readList(this.#list);
    // A new mark would make the copy look current.
    if (found.length > 0 && !found.some(({ name, signs }) => name === latest.name && signs >= latest.signs))
      throw new StorageError("corrupt", this.#folder, "an old copy has replaced this folder while the node ran");
    const starts = [...this.#starts.slice(0, -1), { ...latest, signs: latest.signs + 1 }];
    await this.#list.writeLater(showList(starts));
    this.#starts = starts;
  }

  /**
   * Keeps a copy from starting that has replaced the folder while the node ran, and lacks some of its promises. The original does
   * not get the mark. Returns false if the copy is marked already, or if another process has started from it.
   */
  markAsOld(): boolean {
    const latest = this.#starts.at(-1);
    const found = readList(this.#list).at(-1);
    if (latest === undefined || this.#isOld || !this.#starts.some(({ name }) => name === found?.name)) return false;
    const start = { ...latest, signs: latest.signs + 1 };
    writeFileSync(this.#beside, `${showMark(start)}\n`, { flush: true });
    this.#remembered = start;
    return true;
  }

  /** Records the first start of a node that takes part again as a new member, and so has no promises to keep. */
  beginAsNewMember(): void {
    this.#begin([]);
  }

  /** Takes the start of this node that another node remembers. If the folder does not contain it, the folder is old. */
  addRemembered(said: unknown): void {
    const start = readMark(said);
    if (start === undefined || this.#isOld || this.#has(start)) return;
    this.#remembered = start;
    ignoreFullDisk(() => writeWholeFile(this.#beside, `${showMark(start)}\n`));
  }

  get #isOld(): boolean {
    return this.#remembered !== undefined && !this.#has(this.#remembered);
  }

  #has({ number, name, signs }: Start): boolean {
    const [oldest] = this.#starts;
    if (oldest !== undefined && number < oldest.number) return true;
    return this.#starts.some((start) => start.number === number && start.name === name && start.signs >= signs);
  }

  #begin(earlier: readonly Start[]): void {
    const before = Math.max(this.#starts.at(-1)?.number ?? 0, this.#remembered?.number ?? 0);
    const start = { number: before + 1, name: randomBytes(8).toString("hex"), signs: 0 };
    const starts = [...earlier, start].slice(-keptStarts);
    ignoreFullDisk(() => {
      this.#list.write(showList(starts));
      this.#starts = starts;
      // This file is not synced, because every start would have to wait. If it is lost, the other nodes still remember
      // the start.
      writeFileSync(this.#beside, `${showMark(start)}\n`);
      this.#remembered = start;
    });
  }
}

/**
 * Ignores errors because of a full disk, because a node must be able to start on one. Until there is room, others know
 * the node by its previous start.
 */
function ignoreFullDisk(write: () => void): void {
  try {
    write();
  } catch (cause) {
    if (!isFull(cause)) throw cause;
  }
}

function readList(file: ChangingFile): readonly Start[] {
  const text = file.read();
  if (text === undefined) return [];
  try {
    return [JSON.parse(text)].flat().map((mark) => {
      const start = readMark(mark);
      if (start === undefined) throw new TypeError(`${String(mark)} is not a start`);
      return start;
    });
  } catch (cause) {
    throw new StorageError("corrupt", file.path, "expected the starts of the node, as JSON", { cause });
  }
}

function showList(starts: readonly Start[]): string {
  return `${JSON.stringify(starts.map(showMark))}\n`;
}

function showMark({ number, name, signs }: Start): StartMark {
  return `${number}.${name}.${signs}`;
}

/** Whether both marks name the same start. They may differ in how long the node had been running. */
export function isSameStart(one: StartMark, other: StartMark | undefined): boolean {
  return readMark(one)?.name === readMark(other)?.name;
}

export function isStartMark(said: unknown): said is StartMark {
  return readMark(said) !== undefined;
}

function readMark(said: unknown): Start | undefined {
  if (typeof said !== "string") return undefined;
  const [, number, name, signs] = /^(\d{1,15})\.([0-9a-f]{16})\.(\d{1,15})$/.exec(said) ?? [];
  return name === undefined ? undefined : { number: Number(number), name, signs: Number(signs) };
}
