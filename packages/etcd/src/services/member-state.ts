/** The state of this member for `Status`, alarms and health. It is available quickly, also without a majority. */
import { codes } from "../errors.ts";
import type { Call } from "../server/method.ts";
import { grpcErrorOf, serializable } from "./asking.ts";
import type { AlarmView, Backing, ClusterView } from "./backing.ts";
import { within } from "./within.ts";

/** How long to wait for the store if there is a leader, and for this node's own data, in milliseconds. */
const linearizableMs = 1000;
const ownMs = 200;

export interface MemberState extends ClusterView {
  readonly alarms: readonly AlarmView[];
  readonly revision: number;
}

export async function stateOf(backing: Backing): Promise<MemberState> {
  const view = await backing.view();
  const read = (options: { readonly deadlineMs: number; readonly staleMs?: number }) =>
    // A member whose store does not answer still tells what it knows.
    backing.store.range({ key: Uint8Array.of(0), countOnly: true }, options).catch(() => undefined);
  const current = view.leader === 0n ? undefined : await read({ deadlineMs: linearizableMs });
  const store = current ?? (await read({ ...serializable, deadlineMs: ownMs }));
  return { ...view, alarms: view.alarms ?? [], revision: Math.max(store?.revision ?? 0, backing.knownRevision) };
}

/**
 * The state for a caller, who must be logged in. A member without a leader may be unable to check that, for example
 * after a restart. It then tells only what `/health` tells everybody.
 */
export async function stateFor(backing: Backing, call: Call): Promise<MemberState> {
  const user = backing.access.of(call).then((caller) => caller.requireUser());
  const [state, known] = await Promise.all([stateOf(backing), within(ownMs, user.catch(unlessUnavailable))]);
  if (known !== undefined) return state;
  if (state.leader !== 0n) return user.then(() => state);
  return { ...state, index: 0, appliedIndex: 0, storedBytes: 0, revision: 0 };
}

function unlessUnavailable(failure: unknown): undefined {
  if (grpcErrorOf(failure).code !== codes.unavailable) throw failure;
}
