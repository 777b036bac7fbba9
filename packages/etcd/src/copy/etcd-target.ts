/** Writes a copy to another etcd. */
import { isDeadline, type KeyRecord } from "@synod/store/internal";
import type { Accounts } from "../auth/accounts.ts";
import { codes, GrpcError, type EtcdErrorName } from "../errors.ts";
import {
  AuthRoleGetResponse,
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
  NameRequest,
  RoleRequest,
} from "../messages/auth.ts";
import { HeaderOnly } from "../messages/cluster.ts";
import {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  type RequestOp,
} from "../messages/kv.ts";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
} from "../messages/lease.ts";
import type { Message } from "../protobuf/message.ts";
import type { EtcdConnection } from "../remote/connection.ts";
import { leaseIn } from "../remote/lease.ts";
import type { CopyTarget } from "./copy.ts";
import { hexOf, type LeaseTarget } from "./renewed-leases.ts";

const noOperation = {
  request_range: undefined,
  request_put: undefined,
  request_delete_range: undefined,
  request_txn: undefined,
};

/** etcd raises a short time to live to 1.5 times its election timeout, which is at most 50 seconds. */
const maxRaisedSeconds = 75;

export function etcdLeases(etcd: EtcdConnection): LeaseTarget {
  const service = "/etcdserverpb.Lease";
  return {
    grant: async ({ id, ttlSeconds }) => {
      const grant = etcd.call(`${service}/LeaseGrant`, LeaseGrantRequest, LeaseGrantResponse, {
        ID: id,
        TTL: ttlSeconds,
      });
      if (await unless("leaseExists", grant)) return true;
      // A deadline has less time left at each export.
      if (isDeadline(id)) return false;
      const there = (await leaseIn(etcd, id))?.ttlSeconds ?? ttlSeconds;
      if (there === ttlSeconds || (there > ttlSeconds && there <= maxRaisedSeconds)) return false;
      throw new Error(`etcd and the cluster have different leases with the id ${hexOf(id)}: revoke one of them`);
    },
    renew: async (id) => {
      const { TTL } = await etcd.call(`${service}/LeaseKeepAlive`, LeaseKeepAliveRequest, LeaseKeepAliveResponse, {
        ID: id,
      });
      return TTL > 0 ? { id, ttlSeconds: TTL } : undefined;
    },
  };
}

export function etcdKeys(etcd: EtcdConnection): Omit<CopyTarget, "leases"> {
  return {
    hasKeys: async () => {
      const all = Uint8Array.of(0);
      const request = { key: all, range_end: all, count_only: true };
      return (await etcd.call("/etcdserverpb.KV/Range", RangeRequest, RangeResponse, request)).count > 0;
    },
    put: async (records, isCompared) => {
      const puts = records.map(({ key, value, lease }): RequestOp => ({
        ...noOperation,
        request_put: { ...PutRequest.empty, key, value, lease },
      }));
      const request = isCompared
        ? { compare: records.flatMap(isThere), success: [], failure: puts }
        : { compare: [], success: puts, failure: [] };
      const written = etcd.call("/etcdserverpb.KV/Txn", TxnRequest, HeaderOnly, request);
      const isWritten = await unless("leaseNotFound", written).catch((failure: unknown) =>
        Promise.reject(withKey(failure, records)),
      );
      if (!isWritten) throw new Error("the copy of a lease has ended before its keys were written");
    },
    deleteIfOlder: async (key, other) => {
      const { kvs } = await etcd.call("/etcdserverpb.KV/Range", RangeRequest, RangeResponse, { key: other });
      const revision = kvs[0]?.create_revision ?? 0;
      await etcd.call("/etcdserverpb.KV/Txn", TxnRequest, HeaderOnly, {
        compare: [{ ...Compare.empty, result: "LESS", target: "CREATE", key, create_revision: revision }],
        success: [{ ...noOperation, request_delete_range: { ...DeleteRangeRequest.empty, key } }],
        failure: [],
      });
    },
  };
}

/**
 * Adds roles, permissions and users that the etcd lacks, and gives users their roles. It accepts no hashed passwords,
 * so each new user gets a random password that nobody knows.
 *
 * @returns the users that need a new password
 */
export async function addAccounts(etcd: EtcdConnection, { users, roles }: Accounts, newPassword: () => string) {
  const auth = "/etcdserverpb.Auth";
  for (const [name, grants] of Object.entries(roles)) {
    await unless("roleAlreadyExists", etcd.call(`${auth}/RoleAdd`, NameRequest, HeaderOnly, { name }));
    const { perm: there } = await etcd.call(`${auth}/RoleGet`, RoleRequest, AuthRoleGetResponse, { role: name });
    for (const { type, ...range } of grants) {
      const key = Buffer.from(range.key, "base64");
      const end = Buffer.from(range.end, "base64");
      // A role has one permission for each range, and a new one replaces it.
      const held = there.find((each) => key.equals(each.key) && end.equals(each.range_end))?.permType ?? type;
      const request = { name, perm: { permType: held === type ? type : "READWRITE", key, range_end: end } } as const;
      await etcd.call(`${auth}/RoleGrantPermission`, AuthRoleGrantPermissionRequest, HeaderOnly, request);
    }
  }
  const withoutPassword: string[] = [];
  for (const [name, { password, roles: held }] of Object.entries(users)) {
    const secret = password === undefined ? { options: { no_password: true } } : { password: newPassword() };
    const add = etcd.call(`${auth}/UserAdd`, AuthUserAddRequest, HeaderOnly, { name, ...secret });
    const isNew = await unless("userAlreadyExists", add);
    if (isNew && password !== undefined) withoutPassword.push(name);
    for (const role of held) {
      await etcd.call(`${auth}/UserGrantRole`, AuthUserGrantRoleRequest, HeaderOnly, { user: name, role });
    }
  }
  return withoutPassword;
}

/** Names the largest key if etcd refuses the size of a request. */
function withKey(failure: unknown, records: readonly KeyRecord[]): unknown {
  if (!(failure instanceof GrpcError)) return failure;
  // gRPC itself refuses a message that is much too large.
  const isOfGrpc = failure.code === codes.resourceExhausted && failure.reason === undefined;
  if (!isOfGrpc && failure.reason !== "requestTooLarge") return failure;
  const [largest] = records.toSorted((one, other) => other.value.length - one.value.length);
  const key = JSON.stringify(new TextDecoder().decode(largest?.key.subarray(0, 200)));
  const advice = `the value of ${key} has ${largest?.value.length} bytes: start etcd with a larger --max-request-bytes`;
  return new GrpcError(failure.code, `${failure.message}; ${advice}`);
}

/** Whether a call succeeded. etcd may refuse it only for the given reason. */
async function unless(refusal: EtcdErrorName, call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (failure) {
    const isExpected = failure instanceof GrpcError && failure.reason === refusal;
    if (!isExpected) throw failure;
    return false;
  }
}

/** Comparisons that succeed if the key has this value and this lease. */
function isThere({ key, value, lease }: KeyRecord): readonly Message<typeof Compare>[] {
  return [
    { ...Compare.empty, result: "EQUAL", target: "VALUE", key, value },
    { ...Compare.empty, result: "EQUAL", target: "LEASE", key, lease },
  ];
}
