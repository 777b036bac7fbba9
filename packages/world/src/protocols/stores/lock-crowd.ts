/** The clients of a run that hold locks and watch keys, in addition to the usual ones. */
import type { Routine } from "@synod/calls/internal";
import type { SessionOptions } from "@synod/client";
import { takeLock, watch, type LockLink } from "@synod/client/internal/routines";
import type { Access, ServiceMessage } from "@synod/protocol";
import type { Randomness } from "../../base/randomness.ts";
import { LockQueueChecker } from "../../check/lock-queues.ts";
import { LockChecker } from "../../check/locks.ts";
import { WatchChecker } from "../../check/watches.ts";
import type { Caller, CallerSurroundings, Setting } from "../../protocol.ts";
import type { ClientProcess } from "./client-process.ts";
import { LockCaller, type UsedLock } from "./lock-caller.ts";
import type { ChosenSlots, ReplicaCheckers } from "./replica-checkers.ts";
import { WatchCaller } from "./watch-caller.ts";

/** The probability that a run has such clients. */
const chance = 0.3;
const prefixes = ["", "a", "done/", "lock/"];

/** The functions that these clients use. All are real, unless an exhibit of the museum replaces one. */
export interface LockParts {
  takeLock(...asked: Parameters<typeof takeLock>): Routine<UsedLock>;
  watch: typeof watch;
  /** How many holders each lock of a run may have. With more than one, it is a semaphore. */
  lockSize(randomness: Randomness): number;
}

export const realLockParts: LockParts = { takeLock, watch, lockSize: () => 1 };

export interface LockCrowdOptions {
  readonly setting: Setting;
  readonly checkers: ReplicaCheckers<ChosenSlots>;
  readonly access: () => Access;
  readonly parts: LockParts;
}

type NewCaller = (
  surroundings: CallerSurroundings<ServiceMessage>,
  askReplica?: SessionOptions["askReplica"],
) => Caller<ServiceMessage>;

/** Creates the clients. There are none if the workload does not use the key-value store, or if that has no revisions. */
export function drawLockCrowd({ setting, checkers, access, parts }: LockCrowdOptions): readonly NewCaller[] {
  const { report, reached, machine, workload, locksAndWatches } = setting;
  const randomness = setting.randomness.stream("locks");
  if (machine !== undefined || workload !== undefined || !checkers.hasRevisions) return [];
  if (!(locksAndWatches ?? randomness.chance(chance))) return [];
  const size = parts.lockSize(randomness.stream("size"));
  const locks = new LockChecker(report, size);
  const queues = checkers.followRequests(new LockQueueChecker(setting.now, report, reached));
  const written = checkers.recordWrites();
  const count = (name: string): void => reached.count(name);
  const newLink = (process: ClientProcess): LockLink => ({
    session: checkers.watchedSession(process.session),
    time: process.time,
    get isClosed() {
      return process.isOver;
    },
  });
  const newLockCaller: NewCaller = (surroundings, askReplica) =>
    new LockCaller({
      surroundings,
      access: access(),
      askReplica,
      checker: locks,
      queues,
      size,
      newLink,
      takeLock: parts.takeLock,
      reached: count,
    });
  const newWatchCaller: NewCaller = (surroundings, askReplica) =>
    new WatchCaller({
      surroundings,
      access: access(),
      askReplica,
      prefix: surroundings.randomness.pick(prefixes),
      newChecker: (who, prefix) => new WatchChecker(written, report, who, prefix),
      watch: parts.watch,
      reached: count,
    });
  const lockCallers = Array.from({ length: randomness.integer(2, 3) + 2 * (size - 1) }, () => newLockCaller);
  return [...lockCallers, ...Array.from({ length: randomness.integer(1, 2) }, () => newWatchCaller)];
}
