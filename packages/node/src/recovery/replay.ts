/** Computes the state that the survivors have together: their newest snapshot, and every value that they accepted after it. */
import {
  importDefinitions,
  importMachine,
  keyValueModule,
  reportRejectionsOf,
  type MachineModule,
  type Plan,
} from "@synod/actors/internal";
import { splitMemberships } from "@synod/driver/internal";
import { builtInMachines, Replica, StoreWithMachines } from "@synod/machines/internal";
import type { KeyValueMachine, StateMachine } from "@synod/machines/internal";
import { isMembershipValue, noOp, survivingValue, type Memberships } from "@synod/protocol/internal";
import { firstMemberships, type Configuration } from "@synod/protocol/internal/multi";
import { nodeFiles, SnapshotFile, snapshotSlot, StorageError } from "@synod/storage/internal";
import { performance } from "node:perf_hooks";
import { setImmediate } from "node:timers/promises";
import { partsOf } from "../backup/backups.ts";
import { compare, lastRecorded, type Comparison, type LoggedValue } from "./recorded-digests.ts";
import { isUnreadable, type Survivor } from "./survivors.ts";
import { whyHalted } from "./why-halted.ts";

export interface Replayed {
  readonly replica: Replica;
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
  readonly machine: StateMachine;
  readonly signal: AbortSignal;
  readonly warn: (warning: string) => void;
  readonly onProgress: (text: string) => void;
}

/** How long to work before an interruption is noticed, in milliseconds. */
const turnMs = 100;

/** The state machine as a node runs it. @param machines the URLs of modules with defined machines */
export async function loadMachine(module: MachineModule, machines: readonly string[] = []): Promise<StateMachine> {
  for (const url of [module.url, ...machines]) if (url !== keyValueModule.url) reportRejectionsOf(url);
  const make = (await importMachine(module))[module.factory] as () => StateMachine;
  if (module.url !== keyValueModule.url) return make();
  const definitions = await importDefinitions(machines.map((url) => ({ url })));
  return new StoreWithMachines(make() as KeyValueMachine, [...builtInMachines, ...definitions]);
}

/** Undefined for a machine in place of the store, and for the store of an earlier release. */
export function revisionOf({ machine }: Replica): number | undefined {
  return machine instanceof StoreWithMachines ? machine.store.revisions?.current : undefined;
}

/** Rejects with an Error that says why there is no state. */
export async function replay(survivors: readonly Survivor[], replaying: Replaying): Promise<Replayed> {
  const { plan, machine, signal, warn, onProgress } = replaying;
  const replica = new Replica({ machine, node: 0 });
  const first = firstMemberships(plan.configuration as Configuration);
  let memberships = first.from(restoreNewest(replica, survivors, replaying)) ?? first;
  const logs = survivors.map(({ log }) => log);
  const [start, last] = [replica.appliedSlot, Math.max(...logs.map(({ log }) => log.highest))];
  if (start === 0 && survivingValue(logs, 1) === undefined)
    throw new Error(
      "the survivors have neither a snapshot nor the beginning of the log; name another survivor with --from, or restore a backup",
    );
  const recorded = await lastRecorded([newestFirst(survivors, last, start)]);
  let comparison: Comparison | undefined;
  const notRun = (): number => replica.counters.outOfOrder + replica.counters.expired;
  const gaps: [number, number][] = [];
  let confirmed: Replayed["confirmed"] | undefined;
  let notRunBeforeGap: number | undefined;
  let pauseAt = 0;
  for (let slot = start + 1; slot <= last && replica.halted === undefined; slot++) {
    if (performance.now() >= pauseAt) {
      onProgress(`applying the log: ${slot - start} of ${last - start} slots`);
      await setImmediate(undefined, { signal });
      pauseAt = performance.now() + turnMs;
    }
    const found = survivingValue(logs, slot);
    if (found?.isChosen !== true) confirmed ??= { slot: slot - 1, revision: revisionOf(replica) };
    if (found === undefined) {
      notRunBeforeGap ??= notRun();
      const gap = gaps.at(-1);
      if (gap?.[1] === slot - 1) gap[1] = slot;
      else gaps.push([slot, slot]);
    }
    const value = found?.value ?? noOp;
    memberships = memberships.chosen(slot, value);
    replica.apply(slot, isMembershipValue(value) ? noOp : value, () => undefined);
    // After a gap or a value that may not have been chosen, the state may differ with the right code, too.
    if (confirmed === undefined && replica.halted === undefined) comparison ??= compare(replica, recorded);
  }
  const { halted } = replica;
  if (halted !== undefined) {
    const advice =
      halted.method === "code" ? "; name the code that the nodes ran, with --machines or --machine-module" : "";
    throw new Error(whyHalted(halted) + advice);
  }
  if (comparison?.difference !== undefined) warn(comparison.difference);
  confirmed ??= { slot: replica.appliedSlot, revision: revisionOf(replica) };
  return { replica, memberships, confirmed, gaps, skippedRequests: notRun() - (notRunBeforeGap ?? notRun()) };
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
function restoreNewest(replica: Replica, survivors: readonly Survivor[], { warn, onProgress }: Replaying): Uint8Array {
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
      const { memberships, parts } = splitMemberships(withProgress(file, onProgress));
      replica.restore(parts, slot);
      return memberships;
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
