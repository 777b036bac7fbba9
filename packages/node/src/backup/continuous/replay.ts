/** Rebuilds a state from a backup: restores a snapshot, and applies the log after it. It only reads the backup. */
import { recordsOf, SnapshotMismatch, type LogPoint, type StateMachine } from "@synod/replica/internal";
import { RowsDamaged } from "@synod/rows/internal";
import { errorCode, errorMessage, StorageError } from "@synod/storage/internal";
import { storeMachine, type KeyValueMachine } from "@synod/store/internal";
import { DecodeError } from "@synod/wire";
import { randomUUID } from "node:crypto";
import { readSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { lastRecorded, type Comparison, type LoggedValue, type Recorded } from "../../replay/recorded-digests.ts";
import { loadReplayed, Replayer, ReplayHalted, type MachineCode } from "../../replay/replayer.ts";
import { systemTemporary } from "../../replay/temporary-folder.ts";
import { encodeBackup, partBytes, type About } from "../backup-file.ts";
import type { Archive, Catalog } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import { manifestName, type LogEntry, type SnapshotEntry } from "./names.ts";
import { partsOf, readManifest, type Manifest } from "./snapshots.ts";
import { ambiguityOf, logsAfter } from "./spans.ts";

/** The state as of a time or a revision; with neither, the end of the backup. */
export interface Goal {
  readonly atMs?: number | undefined;
  readonly revision?: number | undefined;
}

export interface ReplayOptions extends MachineCode {
  readonly goal?: Goal;
  /** The files to use; by default, all that the archive has now. */
  readonly catalog?: Catalog;
  /** The folder for temporary files; by default, that of the system. */
  readonly temporary?: string | undefined;
  /** Gets the bytes of an ordinary backup file with the state. Without it, the rows of machines are left out. */
  readonly write?: ((parts: Iterable<Uint8Array>) => Promise<unknown>) | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
  /** The digests to compare the state with; by default, the last ones before the goal. */
  readonly recorded?: Recorded | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface Replayed {
  readonly about: About;
  readonly point: LogPoint;
  /** Undefined if another state machine runs in place of the store. */
  readonly store: KeyValueMachine | undefined;
  /** Damaged or missing files, each in a sentence. Other files had their contents. */
  readonly problems: readonly string[];
  /** Undefined if no recorded state was on the way. */
  readonly comparison: Comparison | undefined;
  /** Reasons why this may not be the state that was meant. */
  readonly warnings: readonly string[];
}

/** Rejects with a BackupError. If a file is damaged or missing, that names the file and the last state before it. */
export async function replay(archive: Archive, options: ReplayOptions = {}): Promise<Replayed> {
  const { goal = {}, catalog = await archive.catalog() } = options;
  const complete = catalog.snapshots.filter(({ isComplete }) => isComplete);
  const { atMs = Infinity, revision = Infinity } = goal;
  const usable = complete.filter((each) => each.atMs <= atMs && each.revision <= revision);
  const problems: string[] = [];
  for (const snapshot of usable.toReversed()) {
    const begun = await restoreSnapshot(archive, snapshot, options).catch((failure: unknown) => {
      if (!(failure instanceof BadFile)) throw failure;
      problems.push(failure.message);
    });
    if (begun === undefined) continue;
    try {
      return await replayFrom(begun, archive, { ...options, catalog }, problems);
    } catch (cause) {
      if (cause instanceof RowsDamaged)
        throw new BackupError(`the rows cannot be restored: ${cause.message}`, { cause });
      throw cause instanceof StorageError ? new BackupError(cause.message, { cause }) : cause;
    } finally {
      begun.replayer.close();
    }
  }
  if (problems.length > 0) throw new BackupError(`${problems.join("; ")}; there is no earlier snapshot to begin with`);
  if (complete.length > 0) throw new BackupError("the backup begins later; synod backup list shows what it has");
  const unfinished = catalog.snapshots.map(({ folder }) => `: ${archive.show(manifestName(folder))} is missing`).at(-1);
  throw new BackupError(`${archive.show()} has no complete snapshot${unfinished ?? ""}`);
}

async function replayFrom(
  begun: Begun,
  archive: Archive,
  options: ReplayOptions & { readonly catalog: Catalog },
  problems: string[],
): Promise<Replayed> {
  const { catalog, goal: { atMs = Infinity, revision = Infinity } = {} } = options;
  const { replayer, snapshot } = begun;
  const logs = catalog.logs.filter(
    ({ last }) => last.slot > snapshot.slot && last.atMs <= atMs && last.revision < revision,
  );
  const recorded = options.recorded ?? (await lastRecorded(newestFirst(archive, logs, options)));
  const point = await new LogFiles(archive, catalog, options, begun, problems).applyUpToGoal(recorded);
  const about = { ...begun.about, slot: point.slot };
  await options.write?.(encodeBackup(about, replayer.state()));
  const { store, comparison } = replayer;
  const warnings = [ambiguityOf(catalog, atMs), comparison?.difference].filter((each) => each !== undefined);
  return { about, point, store: store?.store, problems, comparison, warnings };
}

/** Reads a restored state, which checks its rows, and drops it. */
export async function dropParts(parts: Iterable<Uint8Array>, signal: AbortSignal | undefined): Promise<void> {
  for (const _ of parts) await setImmediate(undefined, { signal });
}

/** The slots of the files that can be read, file by file. */
export async function* newestFirst(
  archive: Archive,
  logs: readonly LogEntry[],
  { signal }: Pick<ReplayOptions, "signal">,
): AsyncGenerator<readonly LoggedValue[]> {
  for await (const [log, file] of archive.readEach(logs.toReversed())) {
    signal?.throwIfAborted();
    if (!(file instanceof BadFile)) yield [...recordsOf(log.first, file.body)].reverse();
  }
}

interface Begun {
  readonly replayer: Replayer;
  readonly snapshot: SnapshotEntry;
  readonly about: Omit<About, "slot">;
}

/** A replica reads its parts without waiting. They are collected in a file, because memory must hold the state. The rows go to their own file. */
async function restoreSnapshot(archive: Archive, snapshot: SnapshotEntry, options: ReplayOptions): Promise<Begun> {
  const { temporary = systemTemporary(), write, onProgress, signal } = options;
  const manifest = await readManifest(archive, snapshot);
  const machine = await machineFor(manifest, options);
  const path = join(temporary, `synod-${randomUUID()}.part`);
  let replayer: Replayer | undefined;
  try {
    replayer = new Replayer(machine, write && { temporary });
    const file = await open(path, "wx+", 0o600);
    try {
      // Without a name, the file cannot be left behind.
      await rm(path);
      let count = 0;
      for await (const [, part] of archive.readEach(partsOf(snapshot, manifest))) {
        signal?.throwIfAborted();
        if (part instanceof BadFile) throw part;
        await file.writeFile(replayer.takeRows(part.body));
        onProgress?.(`reading the snapshot: ${++count} of ${manifest.parts} parts`);
      }
      onProgress?.("loading the snapshot");
      replayer.restore(contentsOf(file.fd), snapshot.slot);
    } finally {
      await file.close();
    }
  } catch (cause) {
    replayer?.close();
    if (cause instanceof DecodeError || cause instanceof SnapshotMismatch || cause instanceof RowsDamaged)
      throw new BadFile(`${archive.show(snapshot.folder)} cannot be restored: ${cause.message}`, { cause });
    if ((errorCode(cause) === undefined && !(cause instanceof StorageError)) || signal?.aborted === true) throw cause;
    throw new BackupError(`${temporary} cannot hold a copy of the snapshot: ${errorMessage(cause)}`, { cause });
  }
  const { parts: _, ...about } = manifest;
  return { replayer, snapshot, about: { ...about, cluster: archive.cluster } };
}

/** Rejects with a BackupError if the code cannot be loaded, or is not that of the backup. */
async function machineFor(manifest: Manifest, code: MachineCode): Promise<StateMachine> {
  const machine = await loadReplayed(code)
    .then((make) => make())
    .catch((cause: unknown) => {
      throw new BackupError(`the code of a machine cannot be loaded: ${errorMessage(cause)}`, { cause });
    });
  const named = (name: string, version: unknown): string =>
    version === undefined ? name : `${name} version ${version}`;
  const found = named(manifest.machine, manifest.version);
  const given = named(machine.name, Object(machine).version);
  if (found === given) return machine;
  const remedy = manifest.machine === storeMachine ? "leave out" : "name its code with";
  throw new BackupError(`the backup contains ${found}, not ${given}; ${remedy} --machine-module and --machine-factory`);
}

function* contentsOf(descriptor: number): Generator<Uint8Array, undefined> {
  for (let at = 0; ;) {
    const part = new Uint8Array(partBytes);
    const length = readSync(descriptor, part, 0, part.length, at);
    if (length === 0) return undefined;
    at += length;
    yield part.subarray(0, length);
  }
}

/** Gives a replayer the log of a backup, and goes round damaged files where others have their slots. */
class LogFiles {
  readonly #archive: Archive;
  readonly #catalog: Catalog;
  readonly #options: ReplayOptions;
  readonly #replayer: Replayer;
  readonly #problems: string[];
  readonly #nowMs = Date.now();
  /** The last slot of the last file that ends before the time of the goal. */
  readonly #earlySlot: number;
  /** The latest time of all that was applied. */
  #atMs: number;

  constructor(archive: Archive, catalog: Catalog, options: ReplayOptions, begun: Begun, problems: string[]) {
    this.#archive = archive;
    this.#catalog = catalog;
    this.#options = options;
    this.#replayer = begun.replayer;
    this.#problems = problems;
    this.#earlySlot =
      catalog.logs.findLast(({ last }) => last.atMs <= (options.goal?.atMs ?? Infinity))?.last.slot ?? 0;
    this.#atMs = begun.snapshot.atMs;
  }

  async applyUpToGoal(recorded: Recorded | undefined): Promise<LogPoint> {
    const { revision } = this.#options.goal ?? {};
    const { store, replica } = this.#replayer;
    if (store !== undefined) store.lastRevision = revision ?? Infinity;
    else if (revision !== undefined)
      throw new BackupError(`${replica.machine.name} has no revisions; restore as of a time`);
    this.#replayer.compareWith(recorded);
    if (!(await this.#applyLogs())) await this.#requireEnd();
    const point = this.#point;
    if (revision === undefined || point.revision <= revision) return point;
    const nearest = `choose ${store?.previousRevision} or ${point.revision}`;
    throw new BackupError(`revision ${revision} was written together with later ones, as an import does: ${nearest}`);
  }

  get #point(): LogPoint {
    const { replica, revision = 0 } = this.#replayer;
    return { slot: replica.appliedSlot, revision, atMs: this.#atMs };
  }

  /** Returns whether the goal was reached before the log ended. */
  async #applyLogs(): Promise<boolean> {
    const { onProgress, signal, goal } = this.#options;
    const { replica } = this.#replayer;
    const isReached = (): boolean => this.#point.revision >= (goal?.revision ?? Infinity);
    for (let logs = this.#catalog.logs; !isReached();) {
      const chain = logsAfter(logs, replica.appliedSlot);
      if (chain.length === 0) return false;
      let count = 0;
      for await (const [log, file] of this.#archive.readEach(chain)) {
        signal?.throwIfAborted();
        if (file instanceof BadFile) {
          this.#problems.push(file.message);
          logs = logs.filter((each) => each !== log);
          break;
        }
        if (this.#apply(log, file.body)) return true;
        onProgress?.(`applying the log: ${++count} of ${chain.length} files`);
      }
    }
    return true;
  }

  /** Returns whether the goal is reached. */
  #apply(log: LogEntry, records: Uint8Array): boolean {
    const { atMs: goalMs = Infinity, revision = Infinity } = this.#options.goal ?? {};
    const { replica } = this.#replayer;
    for (const { slot, atMs, value } of recordsOf(log.first, records)) {
      if (slot <= replica.appliedSlot || slot > log.last.slot) continue;
      // The time of a node's clock that was far ahead must not hide later slots that are early enough. If there are
      // none, it may as well be this machine's clock that is behind.
      if (atMs > goalMs && (atMs <= this.#nowMs || slot > this.#earlySlot)) return true;
      // Slots may have the same time, and a restore as of this point must not include this one.
      const before = { ...this.#point, atMs: Math.min(this.#atMs, atMs - 1) };
      unlessHalted(() => this.#replayer.apply(slot, value), before);
      if (this.#replayer.rows?.isCutOff === true)
        throw new BackupError(`the rows of slot ${slot} do not continue the earlier ones`, { lastGood: before });
      if (atMs <= this.#nowMs) this.#atMs = Math.max(this.#atMs, atMs);
      if (this.#point.revision >= revision) return true;
    }
    if (replica.appliedSlot < log.last.slot)
      throw new BackupError(`${this.#archive.show(log.name)} lacks its last slots`);
    return false;
  }

  /** The log has ended. That is right only if the backup has nothing later that the goal includes. */
  async #requireEnd(): Promise<void> {
    const { atMs = Infinity, revision } = this.#options.goal ?? {};
    const lastGood = this.#point;
    if (lastGood.atMs >= atMs) return;
    const next = this.#catalog.logs.find(({ last }) => last.slot > lastGood.slot);
    const snapshot = this.#catalog.snapshots.find(({ slot, isComplete }) => isComplete && slot > lastGood.slot);
    if (next === undefined && snapshot === undefined) {
      const { end } = this.#archive.expected;
      if (end instanceof BadFile) throw new BackupError(`${end.message}, so later files may be lost`, { lastGood });
      if (end !== undefined && end.last.slot > lastGood.slot) {
        const slots = `slots ${lastGood.slot + 1} to ${end.last.slot}`;
        throw new BackupError(`${this.#archive.show(end.name)} is missing, so the backup lacks ${slots}`, { lastGood });
      }
      if (revision !== undefined) throw new BackupError(`the backup ends before revision ${revision}`, { lastGood });
      return;
    }
    const isDamaged = next !== undefined && next.first <= lastGood.slot + 1;
    const gap = isDamaged ? [] : [await explainGap(this.#archive, lastGood.slot, next)];
    throw new BackupError([...this.#problems, ...gap].join("; "), { lastGood });
  }
}

/** @param lastGood the point before the step, which an operator can restore if a command has failed */
function unlessHalted(step: () => void, lastGood: LogPoint): void {
  try {
    step();
  } catch (failure) {
    if (!(failure instanceof ReplayHalted)) throw failure;
    throw new BackupError(failure.message, failure.lacksCode ? undefined : { lastGood });
  }
}

/** Says why the log after a slot is not there. */
export async function explainGap(archive: Archive, after: number, next: LogEntry | undefined): Promise<string> {
  if (next === undefined) return `the log after slot ${after} is missing in ${archive.show("log")}`;
  const slots = `slots ${after + 1} to ${next.first - 1}`;
  if (next.since === next.first) return `the backup has a gap: the nodes could not write ${slots}`;
  const read = await archive.readOrBad(next.name);
  const previous = read instanceof BadFile ? undefined : read.previous;
  const file = previous === undefined ? `the file before ${archive.show(next.name)}` : archive.show(previous);
  return `${file} is missing, so the backup lacks ${slots}`;
}
