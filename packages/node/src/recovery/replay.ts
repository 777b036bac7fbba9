/** Computes the state that the survivors have together: their newest snapshot, and every value that they accepted after it. */
import type { Plan } from "@synod/actors/internal";
import { noOp, survivingValue, type Memberships } from "@synod/protocol/internal";
import { firstMemberships, type Configuration } from "@synod/protocol/internal/multi";
import { nodeFiles, SnapshotFile, snapshotSlot, StorageError } from "@synod/storage/internal";
import { performance } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import { partsOf } from "../backup/backups.ts";
import { lastRecorded, type LoggedValue } from "../replay/recorded-digests.ts";
import type { Replayer } from "../replay/replayer.ts";
import { isUnreadable, type Survivor } from "./survivors.ts";

export interface Replayed {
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
  readonly replayer: Replayer;
  readonly signal: AbortSignal;
  readonly warn: (warning: string) => void;
  readonly onProgress: (text: string) => void;
}

/** How long to work before an interruption is noticed, in milliseconds. */
const turnMs = 100;

/** Rejects with an Error that says why there is no state. */
export async function replay(survivors: readonly Survivor[], replaying: Replaying): Promise<Replayed> {
  const { plan, replayer, signal, warn, onProgress } = replaying;
  const { replica } = replayer;
  const first = firstMemberships(plan.configuration as Configuration);
  let memberships = first.from(restoreNewest(survivors, replaying)) ?? first;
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
  }
  if (replayer.comparison?.difference !== undefined) warn(replayer.comparison.difference);
  confirmed ??= { slot: replica.appliedSlot, revision: replayer.revision };
  return { memberships, confirmed, gaps, skippedRequests: notRun() - (notRunBeforeGap ?? notRun()) };
}

function* newestFirst(survivors: readonly Survivor[], last: number, after: number): Generator<LoggedValue, undefined> {
  const logs = survivors.map(({ log }) => log);
  for (let slot = last; slot > after; slot--) {
    const value = survivingValue(logs, slot)?.value;
    if (value !== undefined) yield { slot, value };
  }
  return undefined;
}

/** Restores the newest snapshot that is not damaged. Returns its history of memberships. */
function restoreNewest(survivors: readonly Survivor[], { replayer, warn, onProgress }: Replaying): Uint8Array {
  const all = survivors.flatMap(({ snapshots: folder }) =>
    nodeFiles()
      .list(folder)
      .flatMap((name) => snapshotSlot(name) ?? [])
      .map((slot) => ({ folder, slot })),
  );
  for (const { folder, slot } of all.toSorted((one, other) => other.slot - one.slot)) {
    let file: SnapshotFile | undefined;
    try {
      file = new SnapshotFile(folder, slot, nodeFiles());
      return replayer.restore(withProgress(file, onProgress), slot);
    } catch (failure) {
      if (!(failure instanceof StorageError) || failure.reason === "version" || isUnreadable(failure)) throw failure;
      warn(`a snapshot is left out: ${failure.message}`);
    } finally {
      file?.close();
    }
  }
  return new Uint8Array(0);
}

function* withProgress(file: SnapshotFile, onProgress: Replaying["onProgress"]): Generator<Uint8Array, undefined> {
  let readBytes = 0;
  for (const part of partsOf(file)) {
    readBytes += part.length;
    onProgress(`reading the snapshot: ${Math.floor((100 * readBytes) / file.info.sizeBytes)} %`);
    yield part;
  }
  return undefined;
}
