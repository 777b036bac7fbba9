/**
 * What etcd's locks and elections share: clients take turns in a queue below a name. The keys are those of etcd's Go
 * client, so programs that use that client and programs that call the services respect each other.
 */
import { LeaseQueue, type QueueEntry, type QueueStore } from "@synod/client/internal";
import { clearTimeout, setTimeout } from "node:timers";
import { abortSignalOf } from "../close-signal.ts";
import { codes, etcdError, GrpcError } from "../errors.ts";
import { maxTimerMs, type Call } from "../server/method.ts";
import { asked, cancelled, optionsOf, requireWanted } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { unpooled } from "../unpooled.ts";

/** The length of the lease that the server grants to a client without one, in seconds. */
const defaultSeconds = 60;

export interface Turn extends QueueEntry {
  readonly lease: bigint;
  /** A revision in which the client had its turn. */
  readonly revision: number;
}

/** For example, "jobs/1" is in the queue of "jobs". @param call without one, no permissions are checked */
export function queueOf(context: Context, name: Uint8Array, call?: Call): LeaseQueue {
  const store = call === undefined ? context.store : context.storeFor(call);
  const queued: QueueStore = {
    range: (request, options) => store.range(request, options),
    transact: (transaction, options) => store.transact(transaction, options),
    // A queue watches only keys that it has just read.
    changes: (options) => context.feed.changes(options),
  };
  return new LeaseQueue(queued, unpooled(Buffer.concat([name, Buffer.from("/")])));
}

/**
 * Resolves when no client is ahead in the queue; with undefined if the lease has ended meanwhile. If the call fails or is
 * cancelled behind another client, it leaves the queue. Without a `value`, an entry that exists keeps its own.
 */
export async function takeTurn(
  context: Context,
  { name, lease: given, value }: { readonly name: Uint8Array; readonly lease: bigint; readonly value?: Uint8Array },
  call: Call,
): Promise<Turn | undefined> {
  const store = context.storeFor(call);
  await requireWanted(call);
  const queue = queueOf(context, name, call);
  const options = optionsOf(call);
  const lease = given === 0n ? (await asked(store.grantLease(0n, defaultSeconds, options))).id : given;
  // Go writes the id with its sign.
  const id = BigInt.asIntN(64, lease).toString(16);
  const joining = { lease: BigInt.asUintN(64, lease), id, value: value ?? new Uint8Array() };
  const { earlierValue, aloneAt, ...entry } = await asked(queue.join(joining, options));
  if (aloneAt !== undefined && !call.signal.aborted) return { ...entry, lease, revision: aloneAt };
  const late = new AbortController();
  const expire = (): void => late.abort(new GrpcError(codes.deadlineExceeded, "context deadline exceeded"));
  // A client that is frozen or cut off does not cancel its call at its deadline.
  const timer = call.timeoutMs === undefined ? undefined : setTimeout(expire, Math.min(call.timeoutMs, maxTimerMs));
  context.waiters.add(late);
  const signal = AbortSignal.any([abortSignalOf(call.signal), late.signal]);
  try {
    if (value !== undefined && earlierValue !== undefined && Buffer.compare(value, earlierValue) !== 0) {
      await asked(queue.write(entry, value, options));
    }
    // The request is stored, and the wait may be long. Behind a proxy, large requests that wait for this share would block renewals.
    call.releaseShare?.();
    await asked(queue.waitForTurn(entry, { ...options, signal }));
    const { exists, revision } = await asked(queue.confirm(entry, options));
    return exists ? { ...entry, lease, revision } : undefined;
  } catch (failure) {
    // The user may have lost its permission while it waited.
    const unguarded = queueOf(context, name);
    // Another call with the client's lease may have got the lock: an earlier one, or a repetition on another node.
    await (given === 0n ? unguarded.leave(entry) : unguarded.leaveUnlessFirst(entry)).catch(leaveToLease);
    if (call.signal.aborted) throw cancelled();
    throw late.signal.aborted ? late.signal.reason : failure;
  } finally {
    context.waiters.delete(late);
    clearTimeout(timer);
  }
}

/** Checks the key that a request names for a change. */
export async function requireKey(context: Context, key: Uint8Array, call: Call): Promise<void> {
  (await context.access.of(call)).requireCertificate("write");
  // etcd loses the code of this error on its way through these services.
  if (key.length === 0) throw new GrpcError(codes.unknown, etcdError("emptyKey").message);
}

/** An entry that could not be deleted ends with its lease. */
const leaveToLease = (): void => undefined;
