/** Appends to the log of the backup, while one node writes it. Other nodes may do so at the same time, and so may a copy of the cluster. */
import type { BackupPlace, BackupState } from "@synod/node-state/internal";
import type { LogRecords } from "@synod/replica/internal";
import { randomBytes } from "node:crypto";
import { posix } from "node:path";
import type { TailReport } from "../../thread-calls/calls.ts";
import type { Archive } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import { filesPerFolder, findHead, readHead, writeHead, type Head } from "./head.ts";
import { linkAfter, logFolder, logName, type LogEntry } from "./names.ts";
import { anotherTarget, type OwnBackup } from "./own-backup.ts";
import { marksOf, type Standing } from "./standing.ts";

/** A leader that has not reached the end of the backup after this time never will. */
const catchingUpMs = 5000;
/** The head is recorded this often while clients write, and read again this often while they do not. */
export const headMs = 5000;

export class LogWriter {
  readonly archive: Archive;
  readonly #backup: OwnBackup;
  readonly #epoch: string;
  readonly #warn: (what: string) => void;
  /** What the replicated state should say. */
  place: BackupPlace | undefined;
  /** What the last look at the end of the backup has shown; undefined if it has failed. */
  standing: Standing | undefined;
  /** The last head that is known to belong to the log of this node. */
  #head: Head | undefined;
  /** When the target last had that head; undefined if it must be read again. */
  #seenAtMs: number | undefined;
  #aheadSinceMs: number | undefined;
  #recordedAtMs = 0;

  constructor(backup: OwnBackup, archive: Archive, epoch: string, warn: (what: string) => void) {
    this.#backup = backup;
    this.archive = archive;
    this.#epoch = epoch;
    this.#warn = warn;
  }

  static newEpoch(): string {
    return randomBytes(8).toString("hex");
  }

  get newest(): LogEntry | undefined {
    return this.#head?.newest;
  }

  /** Whether `newest` is the end of the backup, so that `append` may follow. */
  get isCurrent(): boolean {
    return this.#seenAtMs !== undefined && Math.abs(Date.now() - this.#seenAtMs) < headMs;
  }

  /** Makes `findEnd` due. */
  doubt(): void {
    this.#seenAtMs = undefined;
  }

  /** Finds the end of the backup, and whether the node can continue there. */
  async findEnd(backupState: BackupState | undefined, leads: boolean): Promise<void> {
    const { archive } = this;
    this.standing = undefined;
    this.#seenAtMs = undefined;
    const head = await findHead(archive);
    if (head === undefined) this.place ??= this.#backup.placeOf(archive, 0);
    // The cluster may not have recorded this writer's first file yet.
    this.#backup.requireUsable(archive, head, this.#head === undefined ? backupState?.place : this.place);
    const isKnown = head === undefined || head.newest.name === this.newest?.name;
    const standing = isKnown ? "own" : await this.#standingOf(head);
    this.#aheadSinceMs = standing === "ahead" ? (this.#aheadSinceMs ?? Date.now()) : undefined;
    // A replica that has applied the epoch of its leader has all that earlier leaders can have written.
    const hasCaughtUp = leads && (backupState === undefined || backupState.epochs.at(-1)?.id === this.#epoch);
    const isOvertaken = hasCaughtUp && Date.now() >= (this.#aheadSinceMs ?? Infinity) + catchingUpMs;
    if (standing === "own") await this.#continueAt(head, backupState, leads);
    else if (standing === "foreign" || isOvertaken) this.#branch(leads && backupState !== undefined);
    this.standing = isOvertaken ? "foreign" : standing;
  }

  /** Resolves with false if the end of the backup has changed instead. Then the caller must look at it again. */
  async append(records: LogRecords, report: TailReport): Promise<boolean> {
    const earlier = await this.#recordsWithoutHead(records.first);
    return (await this.#write(earlier ?? records, report)) && earlier === undefined;
  }

  /**
   * A failure between a file and its head leaves slots that readers already offer, and the next file takes that file out of the chain.
   * If the node has dropped those slots, it copies them from there. It cannot link to the file, because its writer may still remove it.
   */
  async #recordsWithoutHead(firstKept: number): Promise<LogRecords | undefined> {
    const { archive, newest } = this;
    if (newest === undefined || firstKept <= newest.last.slot + 1) return undefined;
    const parent = linkAfter(newest)?.parent;
    const next = (await archive.logs()).filter(
      ({ first, link }) => first === newest.last.slot + 1 && link?.parent === parent,
    );
    for (const { name, first, last } of next.toSorted((one, other) => other.last.slot - one.last.slot)) {
      const file = await archive.readOrBad(name);
      if (file instanceof BadFile || file.isEncrypted !== archive.encrypts) continue;
      const records = { first, last, bytes: file.body };
      const mark = { ...marksOf(records).last, slot: last.slot, epoch: file.epoch };
      if ((await this.#backup.standingOf(mark)) === "own") return records;
    }
    return undefined;
  }

  /** Resolves with false if the head has changed meanwhile. */
  async #write({ first, last, bytes }: LogRecords, { backupState }: TailReport): Promise<boolean> {
    const archive = this.archive;
    const head = this.#head;
    const previous = head?.newest.last.slot === first - 1 ? head.newest : undefined;
    const count =
      previous !== undefined && head !== undefined && head.filesInFolder < filesPerFolder ? head.filesInFolder : 0;
    const folder = count > 0 ? posix.dirname(previous?.name ?? "") : logFolder(first);
    const entry = { first, last, since: previous?.since ?? first, link: linkAfter(head?.newest) };
    const newest = { ...entry, name: logName(folder, entry) };
    const { last: mark = { slot: last.slot }, request } = marksOf({ first, bytes }, backupState);
    this.#seenAtMs = undefined;
    await archive.write(newest.name, bytes, previous?.name, mark.epoch);
    // Another writer may have been faster, or the folder may have been unmounted.
    const found = await readHead(archive);
    if (nameIn(found.head) !== head?.newest.name) {
      // A file that stays lies beside the chain, and does no harm.
      await Promise.allSettled([archive.remove(newest.name)]);
      return false;
    }
    const plainThrough = archive.encrypts ? (head?.plainThrough ?? 0) : undefined;
    // Clients may have written in a gap.
    const before = previous === undefined ? undefined : head?.request;
    const next = { newest, filesInFolder: count + 1, last: mark, request: request ?? before ?? mark, plainThrough };
    await writeHead(archive, next, found);
    this.#head = next;
    this.#seenAtMs = Date.now();
    this.#recordWhenDue();
    return true;
  }

  /** Rejects unless the backup still is that of this node's log. */
  async requireOwn(): Promise<void> {
    const head = await findHead(this.archive);
    if (head === undefined ? this.#head !== undefined : (await this.#standingOf(head)) !== "own")
      throw new BackupError(`the log in ${this.archive.show()} is no longer that of this node`);
  }

  async #standingOf({ request, last }: Head): Promise<Standing> {
    const standing = await this.#backup.standingOf(request);
    return standing === "own" ? this.#backup.standingOf(last) : standing;
  }

  /** Nobody can tell which of the two is the original, so both need a backup. */
  #branch(canRecord: boolean): void {
    const what = `another cluster with the same name, such as a clone of a server, has written to ${this.archive.show()}`;
    if (!canRecord) throw new BackupError(`${what}; stop it, and ${anotherTarget}`);
    const branch = this.#backup.branchOf(this.archive, this.#epoch);
    if (this.place?.archive !== branch.archive)
      this.#warn(`continues its backup in ${branch.archive}, because ${what}`);
    this.place = branch;
  }

  async #continueAt(head: Head | undefined, backupState: BackupState | undefined, leads: boolean): Promise<void> {
    const { archive } = this;
    const slot = head?.newest.last.slot ?? 0;
    const recorded = this.#backup.ownOf(backupState?.place)?.head ?? 0;
    if (slot < recorded)
      this.#warn(
        `finds that ${archive.show()} has gone back from slot ${recorded} to ${slot}, and writes the rest again`,
      );
    // From now on, a restore believes no later file that is not encrypted.
    const mustEncrypt = head !== undefined && archive.encrypts && head.plainThrough === undefined;
    const plainThrough = mustEncrypt ? Math.max(slot, (await archive.newestSnapshot())?.slot ?? 0) : head?.plainThrough;
    const next = head && { ...head, plainThrough };
    if (next !== undefined && (mustEncrypt || (leads && (await this.#needsHead(next))))) await this.#renewHead(next);
    this.#head = next;
    this.#seenAtMs = Date.now();
    if (slot < recorded) this.place = undefined;
    this.#recordWhenDue();
  }

  /** By the time in the head, a restore tells a cluster that has ended from one that is idle beside a rehearsal. */
  async #needsHead({ atMs }: Head): Promise<boolean> {
    return atMs === undefined || this.#backup.seemsEnded(this.archive);
  }

  async #renewHead(head: Head): Promise<void> {
    const found = await readHead(this.archive);
    // The head of a faster writer stays, and the next look finds it.
    if ((nameIn(found.head) ?? head.newest.name) === head.newest.name) await writeHead(this.archive, head, found);
  }

  /** A report fills a slot, so only requests of clients make the next one due. */
  #recordWhenDue(): void {
    const recorded = this.place?.archive === this.archive.name ? this.place.head : 0;
    const isDue = (this.#head?.request.slot ?? 0) > recorded && Math.abs(Date.now() - this.#recordedAtMs) >= headMs;
    if (recorded > 0 && !isDue) return;
    this.place = this.#backup.placeOf(this.archive, this.newest?.last.slot ?? 0);
    this.#recordedAtMs = Date.now();
  }
}

function nameIn(head: Head | Error): string | undefined {
  return head instanceof Error ? undefined : head.newest.name;
}
