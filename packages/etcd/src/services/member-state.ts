/** The state of this member for `Status`, alarms and health. It is available quickly, also without a majority. */
import type { StoreStatus } from "@synod/store/internal";
import { codes } from "../errors.ts";
import type { Call } from "../server/method.ts";
import type { ReadOptions } from "../store.ts";
import { grpcErrorOf } from "../server/asking.ts";
import type { AlarmView, Context, ClusterView } from "./context.ts";
import { within } from "./within.ts";

/** How long to wait for the store if there is a leader, and for this node's own data, in milliseconds. */
const linearizableMs = 1000;
const ownMs = 200;

export interface MemberState extends ClusterView {
  readonly alarms: readonly AlarmView[];
  readonly revision: number;
  /** The size of the store with its history, and without. */
  readonly storedBytes: number;
  readonly usedBytes: number;
  /** 0 for none. */
  readonly quotaBytes: number;
}

export async function stateOf(context: Context): Promise<MemberState> {
  const first = await context.view();
  // A member whose store does not answer still tells what it knows.
  const read = (options: ReadOptions) => context.store.status(options).catch(() => undefined);
  // Tools compare the revision of a learner with that of the leader, to see whether it has caught up.
  const asksLeader = first.leader !== 0n && first.isLearner !== true;
  const newest = asksLeader ? await read({ deadlineMs: linearizableMs }) : undefined;
  // The leader may have failed so recently that this node had not noticed it.
  const view = asksLeader && newest === undefined ? await context.view() : first;
  const store: Partial<StoreStatus> = newest ?? (await read({ consistency: "stale", deadlineMs: ownMs })) ?? {};
  const { revision = 0, sizeBytes = 0, historyBytes = 0, quotaBytes = 0 } = store;
  const { memberId } = context.cluster;
  const { alarms = [] } = view;
  const isRaised = alarms.some((each) => each.memberId === memberId && each.alarm === "NOSPACE");
  return {
    ...view,
    alarms: store.isFull === true && !isRaised ? [...alarms, { memberId, alarm: "NOSPACE" }] : alarms,
    revision: view.isLearner === true ? revision : Math.max(revision, context.knownRevision),
    // A size that is compared with the quota must be the one that the quota limits, not that of the files.
    storedBytes: quotaBytes > 0 ? sizeBytes + historyBytes : view.storedBytes,
    usedBytes: quotaBytes > 0 ? sizeBytes : view.storedBytes,
    quotaBytes,
  };
}

/**
 * The state for a caller, who must be logged in. A member without a leader may be unable to check that, for example
 * after a restart. It then tells only what `/health` tells everybody.
 */
export async function stateFor(context: Context, call: Call): Promise<MemberState> {
  const user = context.access.of(call).then((caller) => caller.requireUser());
  const [state, known] = await Promise.all([stateOf(context), within(ownMs, user.catch(unlessUnavailable))]);
  if (known !== undefined) return state;
  if (state.leader !== 0n) return user.then(() => state);
  return { ...state, index: 0, appliedIndex: 0, storedBytes: 0, usedBytes: 0, quotaBytes: 0, revision: 0 };
}

/**
 * etcd exits when its disk fails, but this member goes on serving through the others. It must not look healthy, or a
 * rollout would stop the next member and lose the majority.
 */
export function failureOf({ failedRole }: ClusterView): string | undefined {
  return failedRole && `the ${failedRole} of this member has stopped; its log gives the reason`;
}

function unlessUnavailable(failure: unknown): undefined {
  if (grpcErrorOf(failure).code !== codes.unavailable) throw failure;
}
