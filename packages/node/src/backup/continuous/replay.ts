/** Rebuilds a state from a backup in memory: restores a snapshot, and applies the log after it. It only reads the backup. */
import { splitMemberships } from "@synod/driver/internal";
import { recordsOf, Replica, SnapshotMismatch, type LogPoint } from "@synod/machines/internal";
import { errorCode, errorMessage } from "@synod/storage/internal";
import type { KeyValueMachine } from "@synod/store/internal";
import { DecodeError } from "@synod/wire";
import { randomUUID } from "node:crypto";
import { readSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  compare,
  lastRecorded,
  type Comparison,
  type Recorded,
  type LoggedValue,
} from "../../recovery/recorded-digests.ts";
import { whyHalted } from "../../recovery/why-halted.ts";
import { encodeBackup, partBytes, type About } from "../backup-file.ts";
import type { Archive, Catalog } from "./archive.ts";
import { BackupError, BadFile } from "./backup-error.ts";
import { manifestName, type LogEntry, type SnapshotEntry } from "./names.ts";
import { machineFor, ReplayedStore, type MachineCode } from "./replayed-machine.ts";
import { partsOf, readManifest } from "./snapshots.ts";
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
  /** The folder for a temporary copy of the snapshot; by default, that of the system. */
  readonly temporary?: string | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
  /** The digests to compare the state with; by default, the last ones before the goal. */
  readonly recorded?: Recorded | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface Replayed {
  readonly about: About;
  readonly point: LogPoint;
  readonly replica: Replica;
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
    const logs = catalog.logs.filter(
      ({ last }) => last.slot > snapshot.slot && last.atMs <= atMs && last.revision < revision,
    );
    const recorded = options.recorded ?? (await lastRecorded(newestFirst(archive, logs, options)));
    const replayed = await new Replay(
      archive,
      catalog,
      { ...options, recorded },
      { ...begun, snapshot, problems },
    ).run();
    const warnings = [ambiguityOf(catalog, atMs), replayed.comparison?.difference];
    return { ...replayed, warnings: warnings.filter((warning) => warning !== undefined) };
  }
  if (problems.length > 0) throw new BackupError(`${problems.join("; ")}; there is no earlier snapshot to begin with`);
  if (complete.length > 0) throw new BackupError("the backup begins later; synod backup list shows what it has");
  const unfinished = catalog.snapshots.map(({ folder }) => `: ${archive.show(manifestName(folder))} is missing`).at(-1);
  throw new BackupError(`${archive.show()} has no complete snapshot${unfinished ?? ""}`);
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
  readonly replica: Replica;
  readonly about: Omit<About, "slot">;
}

/** A replica reads its parts without waiting. They are collected in a file, because memory must hold the state. */
async function restoreSnapshot(archive: Archive, snapshot: SnapshotEntry, options: ReplayOptions): Promise<Begun> {
  const { temporary = tmpdir(), onProgress, signal } = options;
  const manifest = await readManifest(archive, snapshot);
  const replica = new Replica({ machine: await machineFor(manifest, options), node: 0 });
  const path = join(temporary, `synod-${randomUUID()}.part`);
  try {
    const file = await open(path, "wx+", 0o600);
    try {
      // Without a name, the file cannot be left behind.
      await rm(path);
      let count = 0;
      for await (const [, part] of archive.readEach(partsOf(snapshot, manifest))) {
        signal?.throwIfAborted();
        if (part instanceof BadFile) throw part;
        await file.writeFile(part.body);
        onProgress?.(`reading the snapshot: ${++count} of ${manifest.parts} parts`);
      }
      onProgress?.("loading the snapshot");
      replica.restore(splitMemberships(contentsOf(file.fd)).parts, snapshot.slot);
    } finally {
      await file.close();
    }
  } catch (cause) {
    if (cause instanceof DecodeError || cause instanceof SnapshotMismatch)
      throw new BadFile(`${archive.show(snapshot.folder)} cannot be restored: ${cause.message}`, { cause });
    if (errorCode(cause) === undefined || signal?.aborted === true) throw cause;
    throw new BackupError(`${temporary} cannot hold a copy of the snapshot: ${errorMessage(cause)}`, { cause });
  }
  const { parts: _, ...about } = manifest;
  return { replica, about: { ...about, cluster: archive.cluster } };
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

class Replay {
  readonly #archive: Archive;
  readonly #catalog: Catalog;
  readonly #options: ReplayOptions;
  readonly #begun: Begun;
  readonly #store: ReplayedStore | undefined;
  readonly #problems: string[];
  readonly #nowMs = Date.now();
  /** The last slot of the last file that ends before the time of the goal. */
  readonly #earlySlot: number;
  /** The latest time of all that was applied. */
  #atMs: number;
  #comparison: Comparison | undefined;

  constructor(
    archive: Archive,
    catalog: Catalog,
    options: ReplayOptions,
    begun: Begun & { snapshot: SnapshotEntry; problems: string[] },
  ) {
    const { machine } = begun.replica;
    this.#archive = archive;
    this.#catalog = catalog;
    this.#options = options;
    this.#begun = begun;
    this.#store = machine instanceof ReplayedStore ? machine : undefined;
    this.#problems = begun.problems;
    this.#earlySlot =
      catalog.logs.findLast(({ last }) => last.atMs <= (options.goal?.atMs ?? Infinity))?.last.slot ?? 0;
    this.#atMs = begun.snapshot.atMs;
  }

  async run(): Promise<Omit<Replayed, "warnings">> {
    const { revision } = this.#options.goal ?? {};
    const { replica, about } = this.#begun;
    if (this.#store !== undefined) this.#store.lastRevision = revision ?? Infinity;
    else if (revision !== undefined) throw new BackupError(`${about.machine} has no revisions; restore as of a time`);
    this.#applied();
    if (!(await this.#applyLogs())) await this.#requireEnd();
    const point = this.#point;
    if (revision !== undefined && point.revision > revision) {
      const nearest = `choose ${this.#store?.previousRevision} or ${point.revision}`;
      throw new BackupError(`revision ${revision} was written together with later ones, as an import does: ${nearest}`);
    }
    return {
      about: { ...about, slot: point.slot },
      point,
      replica,
      store: this.#store?.store,
      problems: this.#problems,
      comparison: this.#comparison,
    };
  }

  get #point(): LogPoint {
    return { slot: this.#begun.replica.appliedSlot, revision: this.#store?.revision ?? 0, atMs: this.#atMs };
  }

  /** Returns whether the goal was reached before the log ended. */
  async #applyLogs(): Promise<boolean> {
    const { onProgress, signal, goal } = this.#options;
    const { replica } = this.#begun;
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
    const { replica } = this.#begun;
    for (const { slot, atMs, value } of recordsOf(log.first, records)) {
      if (slot <= replica.appliedSlot || slot > log.last.slot) continue;
      // The time of a node's clock that was far ahead must not hide later slots that are early enough. If there are
      // none, it may as well be this machine's clock that is behind.
      if (atMs > goalMs && (atMs <= this.#nowMs || slot > this.#earlySlot)) return true;
      // Slots may have the same time, and a restore as of this point must not include this one.
      const before = { ...this.#point, atMs: Math.min(this.#atMs, atMs - 1) };
      // A change of members is no entry for a replica, which skips it.
      replica.apply(slot, value, () => undefined);
      if (atMs <= this.#nowMs) this.#atMs = Math.max(this.#atMs, atMs);
      this.#applied(before);
      if ((this.#store?.revision ?? 0) >= revision) return true;
    }
    if (replica.appliedSlot < log.last.slot)
      throw new BackupError(`${this.#archive.show(log.name)} lacks its last slots`);
    return false;
  }

  #applied(before?: LogPoint): void {
    const { replica } = this.#begun;
    const { halted } = replica;
    if (halted === undefined) return void (this.#comparison ??= compare(replica, this.#options.recorded));
    const message = `slot ${replica.appliedSlot} cannot be applied: ${whyHalted(halted)}`;
    if (halted.method === "code")
      throw new BackupError(`${message}; name the modules of the nodes with --machines, as they were at that time`);
    throw new BackupError(message, before && { lastGood: before });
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

/** The bytes of an ordinary backup file with a replayed state. */
export function backupOf({ about, replica }: Replayed): Iterable<Uint8Array> {
  function* parts(): Generator<Uint8Array, undefined> {
    for (const part of replica.snapshot(true)) {
      for (let at = 0; at < part.length; at += partBytes) yield part.subarray(at, at + partBytes);
    }
    return undefined;
  }
  return encodeBackup(about, parts());
}
