/**
 * etcd's Lease service.
 */
import type { LeaseRecord } from "@synod/store/internal";
import { etcdError } from "../errors.ts";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  maxLeaseSeconds,
} from "../messages/lease.ts";
import type { Message } from "../protobuf/message.ts";
import { answerInOrder } from "../server/in-order.ts";
import { stream, unary, type Call, type Method } from "../server/method.ts";
import { asked, grpcErrorOf, optionsOf, requireWanted } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { RenewalBatches } from "./renewal-batches.ts";

/** The shortest lease that etcd grants, in seconds. It must be long enough to elect a leader. */
const shortestSeconds = 2;

/** How many renewals of one stream run at the same time. */
const maxRenewals = 1024;

export function leaseMethods(context: Context): readonly Method[] {
  const batches = new RenewalBatches();
  /** A missing lease has no revision. A failed read must not hide that a grant succeeded. */
  const headerOf = async (lease: LeaseRecord | undefined, call: Call) =>
    context.header(lease?.revision ?? (await context.revision(call).catch(() => context.knownRevision)));
  return [
    unary(
      "/etcdserverpb.Lease/LeaseGrant",
      ["/v3/lease/grant"],
      LeaseGrantRequest,
      LeaseGrantResponse,
      async ({ ID: id, TTL: seconds }, call) => {
        if (seconds > maxLeaseSeconds) throw etcdError("leaseTtlTooLarge");
        const ttlSeconds = Math.max(seconds, shortestSeconds);
        const granted = await asked(context.storeFor(call).grantLease(id, ttlSeconds, optionsOf(call)));
        return { header: await headerOf(granted, call), ID: granted.id, TTL: granted.ttlSeconds };
      },
    ),
    unary(
      "/etcdserverpb.Lease/LeaseRevoke",
      ["/v3/lease/revoke", "/v3/kv/lease/revoke"],
      LeaseRevokeRequest,
      LeaseRevokeResponse,
      async ({ ID: id }, call) => {
        await requireWanted(call);
        return { header: context.header(await asked(context.storeFor(call).revokeLease(id, optionsOf(call)))) };
      },
    ),
    unary(
      "/etcdserverpb.Lease/LeaseTimeToLive",
      ["/v3/lease/timetolive", "/v3/kv/lease/timetolive"],
      LeaseTimeToLiveRequest,
      LeaseTimeToLiveResponse,
      async ({ ID: id, keys }, call) => {
        const lease = await context.storeFor(call).lease(id, keys, optionsOf(call)).catch(throwUnlessGone);
        const header = await headerOf(lease, call);
        if (lease === undefined) return { header, ID: id, TTL: -1 };
        const { remainingSeconds, ttlSeconds, keys: held } = lease;
        return { header, ID: id, TTL: Math.floor(remainingSeconds), grantedTTL: ttlSeconds, keys: held };
      },
    ),
    unary(
      "/etcdserverpb.Lease/LeaseLeases",
      ["/v3/lease/leases", "/v3/kv/lease/leases"],
      LeaseLeasesRequest,
      LeaseLeasesResponse,
      async (_, call) => {
        const leases = await asked(context.storeFor(call).leases({ ...optionsOf(call), signal: call.signal }));
        return { header: await context.headerNow(call), leases: leases.map((ID) => ({ ID })) };
      },
    ),
    stream(
      "/etcdserverpb.Lease/LeaseKeepAlive",
      ["/v3/lease/keepalive"],
      LeaseKeepAliveRequest,
      LeaseKeepAliveResponse,
      (requests, send, call) => {
        const renew = async ({ ID: id }: Message<typeof LeaseKeepAliveRequest>) => {
          // For answers without a revision. The client must not see a later one than the last in which its lease existed.
          const before = context.knownRevision || (await context.revision(call));
          let lease: LeaseRecord | undefined;
          try {
            lease = await context.storeFor(call).renewLease(id, optionsOf(call));
          } catch (failure) {
            // A missing lease does not end the stream, because the stream renews other leases, too.
            throwUnlessGone(failure);
          }
          return { id, lease, before };
        };
        let revision = 0;
        const answer = ({ id, lease, before }: Awaited<ReturnType<typeof renew>>) => {
          // The answer for a missing lease must not fall behind the earlier ones of its stream.
          revision = lease === undefined ? Math.max(revision, before) : (lease.revision ?? before);
          return send({ header: context.header(revision), ID: id, TTL: lease?.ttlSeconds ?? 0 });
        };
        return answerInOrder(requests, batches.forStream(renew), answer, maxRenewals);
      },
    ),
  ];
}

/** @throws GrpcError unless the failure says that the lease does not exist */
function throwUnlessGone(failure: unknown): undefined {
  const error = grpcErrorOf(failure);
  if (error.reason !== "leaseNotFound") throw error;
}
