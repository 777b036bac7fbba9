/**
 * Writes the continuous backup of a node. The leader writes, and a new leader reads from the target where to go on. Two
 * writers do no harm, because all nodes apply the same values. The log and the snapshots have a loop each, so the log
 * stays current while a large snapshot is copied. The roles never wait for either.
 */
import { readGeneration, type NoticeEvent, type TailReport } from "@synod/actors";
import { ConfigurationError } from "@synod/cluster";
import type { LogRecords } from "@synod/machines/internal";
import { errorMessage, openNewestSnapshot } from "@synod/storage";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type { BackupConfig } from "../../config/node-config.ts";
import type { BackupsOptions } from "../backups.ts";
import { Archive } from "./archive.ts";
import { BackupError } from "./backup-error.ts";
import { CautiousClock } from "./cautious-clock.ts";
import { findMissing } from "./missing-files.ts";
import { logFolder, logName, snapshotFolder, type LogEntry, type SnapshotEntry } from "./names.ts";
import { keysOf, openTarget } from "./open.ts";
import { otherClusterRemedy, requireOwnLog } from "./own-log.ts";
import { removeOldFiles } from "./retention.ts";
import { uploadSnapshot } from "./snapshots.ts";

export interface BackupStatus {
  readonly target: string;
  /** Whether this node writes the backup now, as the leader does. The other nodes do not know how far it is behind. */
  readonly isWriting: boolean;
  /** Writes of this many last seconds may not be restorable yet. Missing in the first seconds of a writer that knows of no restorable state. */
  readonly behindSeconds?: number | undefined;
  /** Why the last attempt failed, until one succeeds. */
  readonly failure?: string | undefined;
}

export interface BackupSource {
  readonly node: number;
  /** The node's data folder. */
  readonly data: string;
  readonly snapshots: BackupsOptions;
  readonly tail: (after: number, minBytes: number) => Promise<TailReport | undefined>;
  readonly onNotice: (notice: string, event: NoticeEvent) => void;
}

export const defaultBufferBytes = 64 * 1024 * 1024;
const [defaultKeepHours, defaultSnapshotHours, hourMs] = [168, 6, 3_600_000];
/** A file of the log is written after this time, or as soon as it has this size. */
const [fileMs, fileBytes] = [1000, 4 * 1024 * 1024];
const pollMs = 200;
/** Without a leader for this long, every node writes the log that it has: the others may be lost. */
const leaderlessMs = 1500;
/** A leader that has not reached the end of the backup after this time reports that. */
const catchingUpMs = 10_000;
/** After this time, a writer that knows of no restorable state reports as its lag how long it has been writing. */
const startingMs = 5000;
/** An S3 server lists this many files in one answer. */
const filesPerFolder = 1000;
/** A snapshot is due when the log after the last one is this many times as large, and has this size. */
const [logFactor, minLogBytes] = [4, 256 * 1024 * 1024];
/** The time between two removals of old files, and after one has failed. */
const [tidyMs, tidyAgainMs] = [60_000, 10_000];
/** The time between two searches for missing files. Each lists the whole log since the last snapshot. */
const checkMs = 600_000;
/** The roles write snapshots for the backup in at most this share of the time, even if the target fails or cannot keep up. */
const snapshotShare = 0.1;
/** A copy that has failed is repeated after twice the time that it took. */
const retryFactor = 3;
/** A node that stops waits this long for its last file. */
const stopMs = 3000;

type Task = "back up its log" | "back up a snapshot" | "remove old files of the backup";

/** What a node knows about the target while it writes. */
interface Position {
  readonly archive: Archive;
  newest: LogEntry | undefined;
  /** Whether `newest` is known to belong to the log of this node. */
  isOwnLog: boolean;
  folder: string | undefined;
  filesInFolder: number;
  snapshot: { readonly slot: number; readonly atMs: number } | undefined;
  /** The slot of a state that the node has from a snapshot, without the log before it. */
  unloggedSlot: number;
  /** Whether a file of the newest snapshot, or of the log after it, has disappeared. */
  isIncomplete: boolean;
  bytesSinceSnapshot: number;
  /** All that was applied before this time is in the log, and all before that time can be restored. */
  loggedAtMs: number;
  restorableAtMs: number | undefined;
  tidiedAtMs: number;
  checkedAtMs: number;
}

export class BackupWriter {
  readonly #openArchive: () => Archive;
  readonly #config: BackupConfig;
  readonly #source: BackupSource;
  readonly #failures = new Map<Task, string>();
  readonly #clock = new CautiousClock();
  #position: Position | undefined;
  /** Undefined while another node writes. */
  #writesSinceMs: number | undefined;
  #sawLeaderAtMs = Date.now();
  #leads = false;
  #snapshotBytes = 0;
  #settledSlot = 0;
  /** The earliest time for the next snapshot, on the clock of `performance`. */
  #nextSnapshotAt = 0;

  constructor(openArchive: () => Archive, config: BackupConfig, source: BackupSource) {
    this.#openArchive = openArchive;
    this.#config = config;
    this.#source = source;
  }

  get status(): BackupStatus {
    const restorableAtMs = this.#position?.restorableAtMs;
    const sinceMs = restorableAtMs ?? this.#writesSinceMs;
    const behindMs = Math.max(0, Date.now() - (sinceMs ?? 0));
    const [failure] = this.#failures.values();
    const isStarting = restorableAtMs === undefined && behindMs < startingMs;
    return {
      target: this.#config.target,
      isWriting: sinceMs !== undefined,
      behindSeconds: sinceMs === undefined || isStarting ? undefined : behindMs / 1000,
      failure,
    };
  }

  /** Writes until the signal aborts, and then the rest of the log. Never rejects. */
  async run(stop: AbortSignal): Promise<void> {
    const pause = (ms: number) => setTimeout(ms, undefined, { signal: stop }).catch(() => stop.reason);
    const writeLog = async (): Promise<void> => {
      for (let isLast = false; !isLast;) {
        isLast = stop.aborted;
        const hasMore = await this.#attempt("back up its log", () => this.#logStep(isLast));
        if (hasMore === true) isLast = false;
        else await pause(hasMore === undefined ? fileMs : pollMs);
      }
    };
    const writeSnapshots = async (): Promise<void> => {
      for (; !stop.aborted; await pause(pollMs)) await this.#snapshotStep(stop);
    };
    await Promise.all([writeLog(), writeSnapshots()]);
  }

  /** Reports when a task begins to fail, and when it works again. Returns undefined if it has failed. */
  async #attempt<Result>(task: Task, step: () => Promise<Result>, stop?: AbortSignal): Promise<Result | undefined> {
    try {
      const result = await step();
      if (this.#failures.delete(task)) this.#tell(`can ${task} again`, "backup");
      return result;
    } catch (failure) {
      if (!this.#failures.has(task) && stop?.aborted !== true)
        this.#tell(`cannot ${task}, and keeps trying: ${errorMessage(failure)}`, "backupFailed");
      this.#failures.set(task, errorMessage(failure));
      return undefined;
    }
  }

  /** Writes at most one file. Returns whether more is waiting. */
  async #logStep(isLast: boolean): Promise<boolean> {
    const [position, nowMs] = [this.#position, Date.now()];
    const isDue =
      isLast || this.#failures.has("back up its log") || Math.abs(nowMs - (position?.loggedAtMs ?? 0)) >= fileMs;
    const minBytes = Math.min(fileBytes, (this.#config.bufferBytes ?? defaultBufferBytes) / 4);
    const after = position === undefined ? Infinity : (position.newest?.last.slot ?? 0);
    const report = await this.#source.tail(after, isDue ? 0 : minBytes);
    if (report === undefined || !this.#writes(report, nowMs)) return false;
    if (position === undefined) {
      this.#position = await this.#readPosition();
      return true;
    }
    const { records } = report;
    if (isDue) await this.#requireNewest(position);
    if (!position.isOwnLog && report.slot >= after) await this.#requireOwnLog(position);
    if (records !== undefined) {
      // A node whose log begins later would need a snapshot, and only the leader writes those.
      if (records.first > after + 1 && !this.#leads) return false;
      await this.#writeLog(position, records);
    } else if (!isDue) return false;
    else if (report.slot < after) return this.#waitForSlot(position, after, nowMs);
    // The node has restored a snapshot, and applied nothing since.
    else if (report.snapshotSlot > after) position.unloggedSlot = report.snapshotSlot;
    const hasMore = records !== undefined && records.last.slot < report.slot;
    position.loggedAtMs = hasMore ? records.last.atMs : nowMs;
    if (isRestorable(position)) position.restorableAtMs = position.loggedAtMs;
    return hasMore;
  }

  #writes({ leader, slot, snapshotBytes, settledSlot = 0 }: TailReport, nowMs: number): boolean {
    this.#snapshotBytes = snapshotBytes;
    this.#settledSlot = settledSlot;
    if (leader !== 0) this.#sawLeaderAtMs = nowMs;
    this.#leads = leader === this.#source.node;
    const wrote = this.#writesSinceMs !== undefined;
    const writes =
      slot > 0 && (this.#leads || (leader === 0 && (wrote || nowMs - this.#sawLeaderAtMs >= leaderlessMs)));
    this.#writesSinceMs = writes ? (this.#writesSinceMs ?? nowMs) : undefined;
    if (writes) return true;
    this.#position = undefined;
    this.#failures.clear();
    return false;
  }

  async #readPosition(): Promise<Position> {
    const archive = this.#openArchive();
    const newest = await archive.newestLog();
    const snapshot = await archive.newestSnapshot();
    const position = {
      ...{ archive, newest, folder: undefined, filesInFolder: 0, bytesSinceSnapshot: 0, loggedAtMs: 0, tidiedAtMs: 0 },
      ...{ snapshot, unloggedSlot: 0, isOwnLog: false, isIncomplete: false, checkedAtMs: 0 },
    };
    const restorable = isRestorable(position) ? newest?.last : snapshot;
    return { ...position, restorableAtMs: restorable?.atMs };
  }

  /** After a folder was unmounted or mounted again, the log would otherwise continue behind a gap. */
  async #requireNewest({ archive, newest }: Position): Promise<void> {
    if (newest === undefined || !(await archive.hasLost(newest.name))) return;
    this.#position = undefined;
    throw new BackupError(
      `${archive.show(newest.name)} has disappeared: is the target still mounted? If another node has led meanwhile, it may have removed the file, which is harmless`,
    );
  }

  async #requireOwnLog(position: Position): Promise<void> {
    const { archive, newest } = position;
    const { tail } = this.#source;
    if (newest !== undefined) await requireOwnLog(archive, newest, (await tail(newest.first - 1, 0))?.records);
    position.isOwnLog = true;
  }

  /** A new leader may still be catching up, but not for long. */
  #waitForSlot({ archive }: Position, slot: number, nowMs: number): false {
    if (!this.#leads || nowMs - (this.#writesSinceMs ?? nowMs) < catchingUpMs) return false;
    const advice = `unless it is catching up, that is the log of another cluster with the same name: ${otherClusterRemedy}`;
    throw new BackupError(`${archive.show()} ends at slot ${slot}, which this node has not reached; ${advice}`);
  }

  async #writeLog(position: Position, { first, last, bytes }: LogRecords): Promise<void> {
    const { newest } = position;
    const wasRestorable = isRestorable(position);
    const previous = newest?.last.slot === first - 1 ? newest : undefined;
    const isFull = position.filesInFolder >= filesPerFolder || previous === undefined;
    const folder = isFull || position.folder === undefined ? logFolder(first) : position.folder;
    const entry = { first, last, since: previous?.since ?? first };
    const name = logName(folder, entry);
    await position.archive.write(name, bytes, previous?.name);
    await this.#requireNewest(position).catch(async (failure: unknown) => {
      // Its name says that there is no gap before it.
      await position.archive.remove(name);
      throw failure;
    });
    position.filesInFolder = folder === position.folder ? position.filesInFolder + 1 : 1;
    position.folder = folder;
    position.newest = { ...entry, name };
    position.bytesSinceSnapshot += bytes.length;
    if (newest === undefined || !wasRestorable || isRestorable(position)) return;
    const slots = `slots ${newest.last.slot + 1} to ${first - 1}`;
    this.#tell(`no longer has ${slots} for the backup, which continues with a new snapshot`, "backupFailed");
  }

  async #snapshotStep(stop: AbortSignal): Promise<void> {
    const position = this.#position;
    if (position === undefined || !this.#leads) return;
    const canWrite = position.loggedAtMs > 0 && !this.#failures.has("back up its log");
    const isDue = this.#failures.has("back up a snapshot") || this.#isSnapshotDue(position);
    if (canWrite && isDue && performance.now() >= this.#nextSnapshotAt)
      await this.#attempt("back up a snapshot", () => this.#writeSnapshot(position, stop), stop);
    const waitMs = this.#failures.has("remove old files of the backup") ? tidyAgainMs : tidyMs;
    if (stop.aborted || !position.isOwnLog || Math.abs(Date.now() - position.tidiedAtMs) < waitMs) return;
    await this.#attempt("remove old files of the backup", () => this.#tidy(position), stop);
    position.tidiedAtMs = Date.now();
  }

  #isSnapshotDue(position: Position): boolean {
    const { snapshot, newest, bytesSinceSnapshot } = position;
    if (snapshot === undefined || !isRestorable(position)) return true;
    // A restore would run the command again that made the replicas differ, or a migration whose code has changed since.
    if (snapshot.slot < this.#settledSlot) return true;
    // A snapshot may have the time of a clock that was far ahead.
    const isOld = Math.abs(Date.now() - snapshot.atMs) >= (this.#config.snapshotHours ?? defaultSnapshotHours) * hourMs;
    const isLong = bytesSinceSnapshot >= Math.max(minLogBytes, logFactor * this.#snapshotBytes);
    return (isOld || isLong) && (newest?.last.slot ?? 0) > snapshot.slot;
  }

  async #writeSnapshot(position: Position, stop: AbortSignal): Promise<void> {
    const { snapshots, tail } = this.#source;
    const [known, since] = [position.snapshot?.slot, performance.now()];
    this.#nextSnapshotAt = since + fileMs;
    // An earlier leader may have finished one meanwhile.
    if ((await this.#findSnapshot(position))?.slot !== known) position.bytesSinceSnapshot = 0;
    if (!this.#isSnapshotDue(position)) return;
    const bytesBefore = position.bytesSinceSnapshot;
    const beganAt = performance.now();
    await snapshots.makeSnapshot().finally(() => {
      this.#nextSnapshotAt = since + Math.max(fileMs, (performance.now() - beganAt) / snapshotShare);
    });
    const file = openNewestSnapshot(snapshots.folder);
    if (file === undefined) return;
    try {
      const report = await tail(Infinity, 0);
      if (report === undefined) return;
      const point = { slot: file.info.slot, revision: report.revision, atMs: Date.now() };
      // The point includes the writes that were applied while the snapshot was made, and only the log has those.
      if (report.slot > point.slot) await this.#waitForLog(position, report.slot, stop);
      if (stop.aborted) return;
      await uploadSnapshot(position.archive, file, { ...snapshots.about, ...point }, stop).catch(async (failure) => {
        // Otherwise repeated attempts would fill the target.
        if (!stop.aborted) await Promise.allSettled([position.archive.removeSnapshot(snapshotFolder(point))]);
        this.#nextSnapshotAt = Math.max(this.#nextSnapshotAt, since + (performance.now() - since) * retryFactor);
        throw failure;
      });
      position.snapshot = point;
      position.isIncomplete = false;
      position.bytesSinceSnapshot -= bytesBefore;
      this.#tell(`has backed up a snapshot of slot ${point.slot} to ${position.archive.show()}`, "backup");
    } finally {
      file.close();
    }
  }

  /** Gives up if the log may never reach the slot, because the snapshot may then be all that can be restored. */
  async #waitForLog(position: Position, slot: number, stop: AbortSignal): Promise<void> {
    while (Math.max(position.newest?.last.slot ?? 0, position.unloggedSlot) < slot) {
      if (stop.aborted || !this.#leads || this.#position !== position || this.#failures.has("back up its log")) return;
      await setTimeout(pollMs);
    }
  }

  /** Looks up the newest snapshot in the target, and warns if somebody has removed the known one. */
  async #findSnapshot(position: Position): Promise<SnapshotEntry | undefined> {
    const found = await position.archive.newestSnapshot();
    if ((found?.slot ?? 0) < (position.snapshot?.slot ?? 0))
      this.#tell(`finds that the newest snapshot has disappeared from ${position.archive.show()}`, "backupFailed");
    position.snapshot = found;
    return found;
  }

  async #tidy(position: Position): Promise<void> {
    const snapshot = await this.#findSnapshot(position);
    // This comes first, because some targets refuse all removals.
    if (snapshot !== undefined && Math.abs(Date.now() - position.checkedAtMs) >= checkMs)
      await this.#checkFiles(position, snapshot);
    const { keepHours = defaultKeepHours, snapshotHours = defaultSnapshotHours } = this.#config;
    await removeOldFiles(position.archive, this.#clock.now(), keepHours * hourMs, snapshotHours * hourMs);
  }

  async #checkFiles(position: Position, snapshot: SnapshotEntry): Promise<void> {
    if (!isRestorable(position)) return;
    const { archive, newest } = position;
    const missing = await findMissing(archive, snapshot, newest?.last.slot ?? 0);
    position.checkedAtMs = Date.now();
    if (missing === undefined) return;
    position.isIncomplete = true;
    this.#tell(`continues the backup with a new snapshot, because ${missing}`, "backupFailed");
  }

  #tell(what: string, event: NoticeEvent): void {
    this.#source.onNotice(`node ${this.#source.node} ${what}`, event);
  }
}

/** Whether the log continues the newest snapshot without a gap. */
function isRestorable({ snapshot, newest, unloggedSlot, isIncomplete }: Omit<Position, "restorableAtMs">): boolean {
  return snapshot !== undefined && !isIncomplete && snapshot.slot >= Math.max(unloggedSlot, (newest?.since ?? 0) - 1);
}

/** Writes the backup until the scope closes. */
export const continuousBackup = Effect.fnUntraced(function* (
  config: BackupConfig,
  source: BackupSource,
): Effect.fn.Return<BackupWriter, ConfigurationError, Scope.Scope> {
  const [stop, giveUp] = [new AbortController(), new AbortController()];
  const [target, keys] = yield* Effect.tryPromise({
    try: async () => [await openTarget(config, giveUp.signal), keysOf(config)] as const,
    catch: (cause) => new ConfigurationError({ message: `backup: ${errorMessage(cause)}`, cause }),
  });
  // A node that joins learns the generation from the members, before it applies a slot.
  const openArchive = (): Archive => {
    const [{ cluster }, generation] = [source.snapshots.about, readGeneration(source.data)?.generation];
    return new Archive(target, generation ? `${cluster}.${generation}` : cluster, keys);
  };
  const writer = new BackupWriter(openArchive, config, source);
  const running = writer.run(stop.signal);
  yield* Effect.addFinalizer(() =>
    Effect.promise(async () => {
      stop.abort();
      await Promise.race([running, setTimeout(stopMs, undefined, { ref: false })]);
      giveUp.abort();
    }),
  );
  return writer;
});
