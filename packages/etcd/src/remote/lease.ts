import { LeaseTimeToLiveRequest, LeaseTimeToLiveResponse } from "../messages/lease.ts";
import type { Lease } from "../snapshot/read-store.ts";
import type { EtcdConnection } from "./connection.ts";

/** Reads a lease of an etcd. Resolves with undefined if it has ended. */
export async function leaseIn(etcd: EtcdConnection, id: bigint, idleMs?: number): Promise<Lease | undefined> {
  const path = "/etcdserverpb.Lease/LeaseTimeToLive";
  const { grantedTTL } = await etcd.call(path, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse, { ID: id }, idleMs);
  return grantedTTL > 0 ? { id, ttlSeconds: grantedTTL } : undefined;
}
