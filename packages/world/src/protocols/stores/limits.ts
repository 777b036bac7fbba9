/**
 * Draws the limits of a run of Multi-Paxos. They are usually small, so that queues become full, promises need several
 * pages, and learners drop votes. With the real limits, a run would have to be much longer to reach that.
 */
import { limits } from "@synod/protocol";
import type * as multi from "@synod/protocol/internal/multi";
import type { Randomness } from "../../base/randomness.ts";
import type { Setting } from "../../protocol.ts";

/** Room for the largest request of the protocol's own workload, and a few more. */
const smallQueueBytes = 2048;

/** @param smallRequests whether all requests are far below `smallQueueBytes`; larger ones must still be accepted */
export function drawLimits(randomness: Randomness, smallRequests: boolean): multi.Bounds {
  if (randomness.chance(0.3)) return limits;
  const windowSlots = randomness.pick([1, 2, 3, 5, 8, 64]);
  return {
    windowSlots,
    windowBytes: randomness.pick([1, 300, 2000, limits.windowBytes]),
    queueBytes: smallRequests ? randomness.pick([smallQueueBytes, limits.queueBytes]) : limits.queueBytes,
    valueBytes: limits.valueBytes,
    batchBytes: randomness.pick([1, 200, limits.batchBytes]),
    pendingReads: randomness.pick([1, 2, limits.pendingReads]),
    learnerSlots: windowSlots + randomness.pick([0, 1, 8, 1024]),
    answerBytes: randomness.pick([1, 100, 1000, limits.answerBytes]),
    answerValues: limits.answerValues,
    logBytes: randomness.pick([1000, 10_000, limits.logBytes]),
  };
}

/** The same for the protocols whose requests may be as long as those of etcd. */
export function drawLargeLimits(randomness: Randomness, { workload, longValues }: Setting): multi.Bounds {
  return { ...drawLimits(randomness, workload === undefined && !longValues), valueBytes: limits.largeValueBytes };
}

/** With one request in flight, a slow network serves only 20 a second. Then many calls at once cannot all meet their deadline. */
export function takesOneRequestAtATime({ windowSlots, windowBytes, batchBytes }: multi.Bounds): boolean {
  return batchBytes === 1 && (windowSlots === 1 || windowBytes === 1);
}

/** The size of the parts in which a snapshot is sent. */
export function drawPartBytes(randomness: Randomness, longValues = false): number {
  return randomness.pick([...(longValues ? [20_000, 60_000] : [50, 500]), limits.snapshotPartBytes]);
}
