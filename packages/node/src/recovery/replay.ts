/** Computes the state that the survivors have together: their newest snapshot, and every value that they accepted after it. */
import type { Plan } from "@synod/actors/internal";
import { noOp, survivingValue, type Memberships } from "@synod/protocol/internal";
import { firstMemberships, type Configuration } from "@synod/protocol/internal/multi";
import type { StateMachine } from "@synod/replica/internal";
import { RowsDamaged, splitRows } from "@synod/rows/internal";
import { nodeFiles, SnapshotFile, snapshotSlot, StorageError } from "@synod/storage/internal";
import { performance } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import { partsOf } from "../backup/backups.ts";
import { lastRecorded, type LoggedValue } from "../replay/recorded-digests.ts";
import { Replayer } from "../replay/replayer.ts";
import { isUnreadable, type Survivor } from "./survivors.ts";

export interface Replayed {
  /** The caller closes it. */
  readonly replayer: Replayer;
  readonly memberships: Memberships;
  /** Up to here, the survivors have every slot, and know that it was chosen. */
  readonly confirmed: { readonly slot: number; readonly revision: number | undefined };
  /** The ranges of slots for which no survivor has a value, although there are later ones. */
  readonly gaps: readonly (readonly [from: number, through: number])[];
  /** The number of requests after a gap that did not run, because an earlier one of the same client is missing. */
  readonly skippedRequests: number;
}

export interface Replaying {
  readonly plan: Plan;
  readonly newMachine: () => StateMachine;
  /** The folder for a temporary file with the rows. */
  readonly temporary: string;
  readonly signal: AbortSignal;
  readonly warn: (warning: string) => void;
  readonly onProgress: (text: string) => void;
}

/** How long to work before an interruption is noticed, in milliseconds. */
const turnMs = 100;

/** Rejects with an Error that says why there is no state. */
export async function replay(survivors: readonly Survivor[], replaying: Replaying): Promise<Replayed> {
  const begun = restoreNewest(survivors, replaying);
  try {
    return await applyLogs(survivors, begun, replaying);
  } catch (failure) {
    begun.replayer.close();
    throw failure;
  }
}

interface Begun {
  readonly replayer: Replayer;
  /** The history of memberships. */
  readonly history: Uint8Array;
}

async function applyLogs(survivors: readonly Survivor[], begun: Begun, replaying: Replaying): Promise<Replayed> {
  const { plan, signal, warn, onProgress } = replaying;
  const { replayer } = begun;
  const { replica, rows } = replayer;
  const first = firstMemberships(plan.configuration as Configuration);
  let memberships = first.from(begun.history) ?? first;
  const logs = survivors.map(({ log }) => log);
  const start = replica.appliedSlot;
  const last = Math.max(...logs.map(({ log }) => log.highest));
  if (start === 0 && survivingValue(logs, 1) === undefined)
    throw new Error(
      "the survivors have neither a snapshot nor the beginning of the log; name another survivor with --from, or restore a backup",
    );
  replayer.compareWith(await lastRecorded([newestFirst(survivors, last, start)]));
  const notRun = (): number => replica.counters.outOfOrder + replica.counters.expired;
  const gaps: [number, number][] = [];
  let confirmed: Replayed["confirmed"] | undefined;
  let notRunBeforeGap: number | undefined;
  let cutOffAt: number | undefined;
  let pauseAt = 0;
  for (let slot = start + 1; slot <= last; slot++) {
    if (performance.now() >= pauseAt) {
      onProgress(`applying the log: ${slot - start} of ${last - start} slots`);
      await setImmediate(undefined, { signal });
      pauseAt = performance.now() + turnMs;
    }
    const found = survivingValue(logs, slot);
    if (found?.isChosen !== true) {
      confirmed ??= { slot: slot - 1, revision: replayer.revision };
      // After a gap or a value that may not have been chosen, the state may differ with the right code, too.
      replayer.compareWith(undefined);
    }
    if (found === undefined) {
      notRunBeforeGap ??= notRun();
      const gap = gaps.at(-1);
      if (gap?.[1] === slot - 1) gap[1] = slot;
      else gaps.push([slot, slot]);
    }
    const value = found?.value ?? noOp;
    memberships = memberships.chosen(slot, value);
    replayer.apply(slot, value);
    if (rows?.isCutOff === true) cutOffAt ??= slot;
  }
  if (cutOffAt !== undefined)
    warn(`writes of machines from slot ${cutOffAt} on may be lost: they build on writes that no survivor's log has`);
  if (rows?.isAhead === true)
    warn("the stored rows are newer than the log, so machines keep later writes than the store");
  const data = replayer.store?.data;
  if (data !== undefined && (confirmed !== undefined || rows?.isAhead === true || cutOffAt !== undefined))
    rows?.correct(data);
  if (replayer.comparison?.difference !== undefined) warn(replayer.comparison.difference);
  confirmed ??= { slot: replica.appliedSlot, revision: replayer.revision };
  return { replayer, memberships, confirmed, gaps, skippedRequests: notRun() - (notRunBeforeGap ?? notRun()) };
}

function* newestFirst(survivors: readonly Survivor[], last: number, after: number): Generator<LoggedValue, undefined> {
  const logs = survivors.map(({ log }) => log);
  for (let slot = last; slot > after; slot--) {
    const value = survivingValue(logs, slot)?.value;
    if (value !== undefined) yield { slot, value };
  }
  return undefined;
}

/** Restores the newest snapshot that is not damaged, and whose rows are not. */
function restoreNewest(survivors: readonly Survivor[], { newMachine, temporary, warn, onProgress }: Replaying): Begun {
  const all = survivors.flatMap(({ snapshots: folder, rows }) =>
    nodeFiles()
      .list(folder)
      .flatMap((name) => snapshotSlot(name) ?? [])
      .map((slot) => ({ folder, rows, slot })),
  );
  for (const { folder, rows, slot } of all.toSorted((one, other) => other.slot - one.slot)) {
    let file: SnapshotFile | undefined;
    let replayer: Replayer | undefined;
    try {
      file = new SnapshotFile(folder, slot, nodeFiles());
      const stored = splitRows(partsOf(file)).hasRows ? undefined : rows;
      if (stored !== undefined) onProgress(`reading the rows in ${stored}`);
      replayer = new Replayer(newMachine(), { temporary, stored });
      return { replayer, history: replayer.restore(restOf(file, replayer, onProgress), slot) };
    } catch (failure) {
      replayer?.close();
      if (failure instanceof RowsDamaged)
        warn(`the snapshot of slot ${slot} in ${folder} is left out, because of its rows: ${failure.message}`);
      else if (isOfSnapshot(failure, folder)) warn(`a snapshot is left out: ${failure.message}`);
      else throw failure;
    } finally {
      file?.close();
    }
  }
  return { replayer: new Replayer(newMachine(), { temporary }), history: new Uint8Array(0) };
}

/** Whether it is damage of a snapshot, and not a failure of the temporary file, such as a full disk. */
function isOfSnapshot(failure: unknown, folder: string): failure is StorageError {
  if (!(failure instanceof StorageError) || !failure.where.startsWith(folder)) return false;
  return failure.reason !== "version" && !isUnreadable(failure);
}

function* restOf(
  file: SnapshotFile,
  replayer: Replayer,
  onProgress: Replaying["onProgress"],
): Generator<Uint8Array, undefined> {
  let readBytes = 0;
  for (const part of partsOf(file)) {
    readBytes += part.length;
    onProgress(`reading the snapshot: ${Math.floor((100 * readBytes) / file.info.sizeBytes)} %`);
    yield replayer.takeRows(part);
  }
  return undefined;
}
