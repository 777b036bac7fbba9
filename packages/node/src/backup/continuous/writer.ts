/**
 * Writes the continuous backup of a node. The leader writes, and a new leader reads from the target where to go on. The log
 * and the snapshots have a loop each, so the log stays current while a large snapshot is copied. The roles never wait for either.
 */
import type { NoticeEvent } from "@synod/actors";
import type { BackupState, BackupReport } from "@synod/node-state/internal";
import type { LogRecords } from "@synod/replica/internal";
import { errorMessage } from "@synod/storage/internal";
import { once } from "node:events";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import type { BackupConfig } from "../../config/node-config.ts";
import { pause } from "../../pause.ts";
import type { TailReport } from "../../thread-calls/calls.ts";
import { openWithRows, type BackupsOptions } from "../backups.ts";
import type { Archive } from "./archive.ts";
import { CautiousClock } from "./cautious-clock.ts";
import { headMs, LogWriter } from "./log-writer.ts";
import { findMissing } from "./missing-files.ts";
import { snapshotFolder, type SnapshotEntry } from "./names.ts";
import { OwnBackup, type OwnBackupOptions } from "./own-backup.ts";
import { removeOldFiles } from "./retention.ts";
import { uploadSnapshot } from "./snapshots.ts";
import { StartWait, type Starting } from "./start-wait.ts";

export interface BackupStatus {
  readonly target: string;
  /** Whether this node writes the backup now, as the leader does. The other nodes do not know how far it is behind. */
  readonly isWriting: boolean;
  /** Writes of this many last seconds may not be restorable yet. Missing in the first seconds of a writer that knows of no restorable state. */
  readonly behindSeconds?: number | undefined;
  /** Why the last attempt failed, until one succeeds. */
  readonly failure?: string | undefined;
  /** Why the node does not serve yet. */
  readonly waiting?: string | undefined;
}

export interface BackupSource extends Omit<OwnBackupOptions, "tail"> {
  readonly node: number;
  /** A witness has no state to compare with the backup. */
  readonly isWitness?: boolean;
  readonly snapshots: BackupsOptions;
  readonly tail: (after: number, minBytes: number, report: BackupReport | undefined) => Promise<TailReport | undefined>;
  /** While it holds its clients, the node takes no calls. It starts like that. */
  readonly holdClients: (holds: boolean) => void;
  readonly onNotice: (notice: string, event: NoticeEvent) => void;
}

export const defaultBufferBytes = 64 * 1024 * 1024;
const defaultKeepHours = 168;
const defaultSnapshotHours = 6;
const hourMs = 3_600_000;
/** A file of the log is written after this time. */
const fileMs = 1000;
/** It is written earlier if it has this size. */
const fileBytes = 4 * 1024 * 1024;
const pollMs = 200;
/** Without a leader for this long, every node writes the log that it has: the others may be lost. */
const leaderlessMs = 1500;
/** After this time, a writer that knows of no restorable state reports as its lag how long it has been writing. */
const startingMs = 5000;
/** A snapshot is due when the log after the last one is this many times as large. */
const logFactor = 4;
/** No snapshot is due before that log has this size. */
const minLogBytes = 256 * 1024 * 1024;
/** The time between two removals of old files. */
const tidyMs = 60_000;
/** The time until a failed removal is tried again. */
const tidyAgainMs = 10_000;
/** The time between two searches for missing files. Each lists the whole log since the last snapshot. */
const checkMs = 600_000;
/** The roles write snapshots for the backup in at most this share of the time, even if the target fails or cannot keep up. */
const snapshotShare = 0.1;
/** A copy that has failed is repeated after twice the time that it took. */
const retryFactor = 3;
/** A node that stops tries this long to complete the backup. */
const stopMs = 8000;
/** It gives up after this long if the target fails: by then the log has the time of its last write. */
const failingMs = 1500;
/** Calls that a node has taken are usually applied within this time. */
const lastCallsMs = 50;

type Task =
  | "back up its log"
  | "back up if it becomes the leader"
  | "back up a snapshot"
  | "remove old files of the backup";

/** What a node knows about the target while it writes. */
interface Position {
  readonly archive: Archive;
  readonly log: LogWriter;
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
  readonly #backup: OwnBackup;
  readonly #config: BackupConfig;
  readonly #source: BackupSource;
  readonly #failures = new Map<Task, string>();
  readonly #clock = new CautiousClock();
  readonly #start = new StartWait();
  /** Until the node agrees with its backup. With an epoch of its own, an old copy can never pass for the cluster that wrote it. */
  #firstEpoch: string | undefined = LogWriter.newEpoch();
  #position: Position | undefined;
  /** Undefined while another node writes. */
  #writing: { readonly sinceMs: number; readonly epoch: string } | undefined;
  #sawLeaderAtMs = Date.now();
  #checked = { atMs: 0, archive: "" };
  #leads = false;
  #snapshotBytes = 0;
  #settledSlot = 0;
  /** The earliest time for the next snapshot, on the clock of `performance`. */
  #nextSnapshotAt = 0;

  constructor(config: BackupConfig, source: BackupSource) {
    this.#backup = new OwnBackup({ ...source, tail: (after) => this.#tail(after) });
    this.#config = config;
    this.#source = source;
  }

  get status(): BackupStatus {
    const restorableAtMs = this.#position?.restorableAtMs;
    const sinceMs = restorableAtMs ?? this.#writing?.sinceMs;
    const behindMs = Math.max(0, Date.now() - (sinceMs ?? 0));
    const [failure] = this.#failures.values();
    const isStarting = restorableAtMs === undefined && behindMs < startingMs;
    return {
      target: this.#config.target,
      isWriting: sinceMs !== undefined,
      behindSeconds: sinceMs === undefined || isStarting ? undefined : behindMs / 1000,
      failure: this.#start.isRefusing ? this.#start.why : (this.#failures.get("back up its log") ?? failure),
      waiting: this.#start.why,
    };
  }

  /** Writes until the signal aborts, and then completes the backup, or says that it could not. Never rejects. */
  async run(stop: AbortSignal): Promise<void> {
    await Promise.race([this.#awaitAgreement(stop), aborted(stop)]);
    if (this.#firstEpoch !== undefined) return this.#start.why === undefined ? this.#tellIncomplete() : undefined;
    const end = new AbortController();
    const writeSnapshots = async (): Promise<void> => {
      for (; !end.signal.aborted; await pause(pollMs, end.signal)) await this.#snapshotStep(end.signal);
    };
    void writeSnapshots();
    const completing = this.#writeLogUntil(stop).then(() => this.#complete(end.signal));
    const late = aborted(stop).then(() => pause(stopMs, end.signal));
    const isComplete = await Promise.race([completing, late.then(() => false)]);
    end.abort();
    if (!isComplete) this.#tellIncomplete();
  }

  #tellIncomplete(): void {
    const why =
      this.status.failure ?? "the target is too slow, or no leader with a backup has finished the last writes";
    this.#tell(`stops, and the backup may lack its last writes, so keep its data folder: ${why}`, "backupFailed");
  }

  async #awaitAgreement(stop: AbortSignal): Promise<void> {
    const { node, isWitness } = this.#source;
    const look = async () => ({ found: isWitness === true ? undefined : await this.#backup.disagreement() });
    const starting: Starting = {
      compare: () => this.#attempt("back up its log", look, stop),
      leads: async () => (await this.#tail(Infinity))?.leader === node,
      holdClients: (holds) => this.#source.holdClients(holds),
      tell: (what) => this.#tell(what, "waiting"),
    };
    await this.#start.untilAgreed(starting, stop);
    if (!stop.aborted) this.#firstEpoch = undefined;
  }

  async #writeLogUntil(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      const hasMore = await this.#attempt("back up its log", () => this.#logStep(false));
      if (hasMore !== true) await pause(hasMore === undefined ? fileMs : pollMs, stop);
    }
  }

  /** Resolves with true when all that the node has applied can be restored. A follower writes too, because the leader may be gone. */
  async #complete(end: AbortSignal): Promise<boolean> {
    this.#position?.log.doubt();
    const { votedSlot = 0 } = (await this.#tail(Infinity)) ?? {};
    for (let holds = false, workedAt = performance.now(); !end.aborted && performance.now() < workedAt + failingMs;) {
      const hasMore = await this.#attempt("back up its log", () => this.#logStep(true));
      if (hasMore !== undefined) workedAt = performance.now();
      const position = this.#position;
      const isComplete = position === undefined || position.log.standing === "ahead" || reaches(position, votedSlot);
      const isDone = hasMore === false && isComplete;
      if (isDone && holds) return true;
      // Clients wait only for the last file, and not for a target that fails.
      holds = hasMore !== undefined && isComplete;
      this.#source.holdClients(holds);
      // Only the leader writes snapshots, so any other node must look again.
      if (hasMore === false && !isComplete && !this.#leads) this.#position = undefined;
      if (hasMore !== true && this.#writing !== undefined) await pause(isDone ? lastCallsMs : pollMs, end);
    }
    return false;
  }

  #tail(after: number, minBytes = 0): Promise<TailReport | undefined> {
    const epoch = this.#firstEpoch ?? this.#writing?.epoch;
    const report = epoch === undefined ? undefined : { epoch, place: this.#position?.log.place };
    return this.#source.tail(after, minBytes, report);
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
    const position = this.#position;
    const nowMs = Date.now();
    const isDue =
      isLast || this.#failures.has("back up its log") || Math.abs(nowMs - (position?.loggedAtMs ?? 0)) >= fileMs;
    const minBytes = Math.min(fileBytes, (this.#config.bufferBytes ?? defaultBufferBytes) / 4);
    const after = position?.log.isCurrent === true ? (position.log.newest?.last.slot ?? 0) : undefined;
    const report = await this.#tail(after ?? Infinity, isDue ? 0 : minBytes);
    if (report === undefined) return false;
    const { records, backupState } = report;
    const epoch = this.#epochIfWriting(report, nowMs, isLast);
    if (epoch === undefined) {
      if (report.slot > 0) await this.#checkWhenDue(backupState);
      return false;
    }
    const archive = this.#backup.archiveOf(backupState);
    if (position?.archive.name !== archive.name) return this.#findEnd(this.#begin(archive, epoch), backupState);
    if (after === undefined) return this.#findEnd(position, backupState);
    if (records !== undefined) {
      // A node whose log begins later would need a snapshot, and only the leader writes those.
      if (records.first > after + 1 && !this.#leads) {
        position.unloggedSlot = records.first - 1;
        return false;
      }
      if (!(await this.#writeLog(position, records, report))) return true;
    } else if (!isDue) return false;
    // The node has restored a snapshot, and applied nothing since.
    else if (report.snapshotSlot > after) position.unloggedSlot = report.snapshotSlot;
    const hasMore = records !== undefined && records.last.slot < report.slot;
    position.loggedAtMs = hasMore ? records.last.atMs : nowMs;
    if (isRestorable(position)) position.restorableAtMs = position.loggedAtMs;
    return hasMore;
  }

  #epochIfWriting(
    { leader, slot, snapshotBytes, settledSlot = 0 }: TailReport,
    nowMs: number,
    isLast: boolean,
  ): string | undefined {
    this.#snapshotBytes = snapshotBytes;
    this.#settledSlot = settledSlot;
    if (leader !== 0) this.#sawLeaderAtMs = nowMs;
    this.#leads = leader === this.#source.node;
    const wrote = this.#writing !== undefined;
    const isLeaderless = leader === 0 && (wrote || nowMs - this.#sawLeaderAtMs >= leaderlessMs);
    const writes = slot > 0 && (this.#leads || isLast || isLeaderless);
    if (writes === wrote) return this.#writing?.epoch;
    this.#writing = writes ? { sinceMs: nowMs, epoch: LogWriter.newEpoch() } : undefined;
    this.#position = undefined;
    this.#failures.clear();
    return this.#writing?.epoch;
  }

  /** Otherwise a share that is not mounted would be noticed only after an election. */
  async #checkWhenDue(backupState: BackupState | undefined): Promise<void> {
    const place = this.#backup.ownOf(backupState?.place);
    if (place === undefined || place.head === 0) return;
    if (Math.abs(Date.now() - this.#checked.atMs) < headMs && place.archive === this.#checked.archive) return;
    this.#checked = { atMs: Date.now(), archive: place.archive };
    await this.#attempt("back up if it becomes the leader", () => this.#backup.check(backupState));
  }

  #begin(archive: Archive, epoch: string): Position {
    const log = new LogWriter(this.#backup, archive, epoch, (what) => this.#tell(what, "backupFailed"));
    return (this.#position = {
      ...{ archive, log, snapshot: undefined, unloggedSlot: 0, isIncomplete: false, bytesSinceSnapshot: 0 },
      ...{ loggedAtMs: 0, restorableAtMs: undefined, tidiedAtMs: 0, checkedAtMs: 0 },
    });
  }

  /** Returns whether the node can continue there. */
  async #findEnd(position: Position, backupState: BackupState | undefined): Promise<boolean> {
    const { archive, log } = position;
    const known = log.newest?.name;
    await log.findEnd(backupState, this.#leads);
    if (!log.isCurrent || (log.newest?.name === known && position.loggedAtMs > 0)) return log.isCurrent;
    position.snapshot = await archive.newestSnapshot();
    position.restorableAtMs ??= (isRestorable(position) ? log.newest?.last : position.snapshot)?.atMs;
    return true;
  }

  async #writeLog(position: Position, records: LogRecords, report: TailReport): Promise<boolean> {
    const { newest } = position.log;
    const wasRestorable = isRestorable(position);
    if (!(await position.log.append(records, report))) return false;
    position.bytesSinceSnapshot += records.bytes.length;
    if (newest === undefined || !wasRestorable || isRestorable(position)) return true;
    const slots = `slots ${newest.last.slot + 1} to ${records.first - 1}`;
    this.#tell(`no longer has ${slots} for the backup, which continues with a new snapshot`, "backupFailed");
    return true;
  }

  async #snapshotStep(stop: AbortSignal): Promise<void> {
    const position = this.#position;
    if (position?.log.standing !== "own" || !this.#leads) return;
    const canWrite = position.loggedAtMs > 0 && !this.#failures.has("back up its log");
    const isDue = this.#failures.has("back up a snapshot") || this.#isSnapshotDue(position);
    if (canWrite && isDue && performance.now() >= this.#nextSnapshotAt)
      await this.#attempt("back up a snapshot", () => this.#writeSnapshot(position, stop), stop);
    const waitMs = this.#failures.has("remove old files of the backup") ? tidyAgainMs : tidyMs;
    if (stop.aborted || Math.abs(Date.now() - position.tidiedAtMs) < waitMs) return;
    await this.#attempt("remove old files of the backup", () => this.#tidy(position), stop);
    position.tidiedAtMs = Date.now();
  }

  #isSnapshotDue(position: Position): boolean {
    const { snapshot, log, bytesSinceSnapshot } = position;
    if (snapshot === undefined || !isRestorable(position)) return true;
    // A restore would run the command again that made the replicas differ, or a migration whose code has changed since.
    if (snapshot.slot < this.#settledSlot) return true;
    // A snapshot may have the time of a clock that was far ahead.
    const isOld = Math.abs(Date.now() - snapshot.atMs) >= (this.#config.snapshotHours ?? defaultSnapshotHours) * hourMs;
    const isLong = bytesSinceSnapshot >= Math.max(minLogBytes, logFactor * this.#snapshotBytes);
    return (isOld || isLong) && (log.newest?.last.slot ?? 0) > snapshot.slot;
  }

  async #writeSnapshot(position: Position, stop: AbortSignal): Promise<void> {
    const { snapshots } = this.#source;
    const known = position.snapshot?.slot;
    const since = performance.now();
    this.#nextSnapshotAt = since + fileMs;
    // An earlier leader may have finished one meanwhile.
    if ((await this.#findSnapshot(position))?.slot !== known) position.bytesSinceSnapshot = 0;
    if (!this.#isSnapshotDue(position)) return;
    await position.log.requireOwn();
    const bytesBefore = position.bytesSinceSnapshot;
    const beganAt = performance.now();
    await snapshots.makeSnapshot().finally(() => {
      this.#nextSnapshotAt = since + Math.max(fileMs, (performance.now() - beganAt) / snapshotShare);
    });
    const file = openWithRows(snapshots.folder);
    if (file === undefined) return;
    try {
      const report = await this.#tail(Infinity);
      if (report === undefined) return;
      const point = { slot: file.info.slot, revision: report.revision, atMs: Date.now() };
      // The point includes the writes that were applied while the snapshot was made, and only the log has those.
      if (report.slot > point.slot) await this.#waitForLog(position, report.slot, stop);
      if (stop.aborted) return;
      const upload = { signal: stop, confirm: () => position.log.requireOwn() };
      await uploadSnapshot(position.archive, file, { ...snapshots.about, ...point }, upload).catch(async (failure) => {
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
    while (Math.max(position.log.newest?.last.slot ?? 0, position.unloggedSlot) < slot) {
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
    const { archive, log } = position;
    const missing = await findMissing(archive, snapshot, log.newest?.last.slot ?? 0);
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
function isRestorable({ snapshot, log, unloggedSlot, isIncomplete }: Position): boolean {
  const firstNeeded = Math.max(unloggedSlot, (log.newest?.since ?? 0) - 1);
  return snapshot !== undefined && !isIncomplete && snapshot.slot >= firstNeeded;
}

function reaches(position: Position, slot: number): boolean {
  const end = Math.max(position.log.newest?.last.slot ?? 0, position.snapshot?.slot ?? 0);
  return position.log.isCurrent && isRestorable(position) && end >= slot;
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
}
