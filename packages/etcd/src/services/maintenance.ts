/** etcd's Maintenance service, and the health service of gRPC. */
import { crc32 } from "node:zlib";
import { abortSignalOf } from "../close-signal.ts";
import { codes, etcdError, GrpcError } from "../errors.ts";
import {
  AlarmRequest,
  AlarmResponse,
  DowngradeRequest,
  DowngradeResponse,
  HashKVRequest,
  HashKVResponse,
  HashResponse,
  HeaderOnly,
  HealthCheckRequest,
  HealthCheckResponse,
  MoveLeaderRequest,
  Nothing,
  SnapshotResponse,
  StatusResponse,
} from "../messages/cluster.ts";
import { free } from "../protobuf/answer-parts.ts";
import { encode } from "../protobuf/encode.ts";
import { finiteStream, unary, type Call, type Method } from "../server/method.ts";
import { encodedPagesOf } from "../snapshot/encoded-keys.ts";
import { snapshotOf } from "../snapshot/take-snapshot.ts";
import { steps } from "../step-queue.ts";
import { compactedAt } from "../watch/watcher.ts";
import { asked, grpcErrorOf, optionsOf, revisionOnly } from "./asking.ts";
import type { Backing } from "./backing.ts";
import { administrationOf } from "./cluster.ts";
import { failureOf, stateFor, stateOf } from "./member-state.ts";

/** The version of etcd whose protocol is supported. Clients check it before they use newer features. */
export const etcdVersion = "3.6.14";
export const storageVersion = "3.6.0";
const clusterVersion = "3.6";

const path = "/etcdserverpb.Maintenance";

export function maintenanceMethods(backing: Backing): readonly Method[] {
  const requireAdministrator = async (call: Call): Promise<void> => {
    (await backing.access.of(call)).requireAdministrator();
  };
  return [
    unary(`${path}/Status`, ["/v3/maintenance/status"], Nothing, StatusResponse, async (_, call) => {
      const state = await stateFor(backing, call);
      const { leader, term, index, appliedIndex, storedBytes, usedBytes, quotaBytes, alarms, revision } = state;
      const failure = failureOf(state);
      return {
        header: backing.header(revision),
        version: etcdVersion,
        // etcdctl 3.6 divides by the size, and fails when it is 0.
        dbSize: Math.max(1, storedBytes),
        dbSizeInUse: Math.max(1, usedBytes),
        dbSizeQuota: quotaBytes,
        leader,
        raftIndex: index,
        raftAppliedIndex: appliedIndex,
        raftTerm: term,
        errors: [
          ...(leader === 0n ? [etcdError("noLeader").message] : []),
          ...alarms.map(({ memberId, alarm }) => `memberID:${memberId} alarm:${alarm} `),
          ...(failure === undefined ? [] : [failure]),
        ],
        isLearner: state.isLearner === true,
        storageVersion,
        downgradeInfo: {},
      };
    }),
    // An alarm ends only with its cause. Clients can neither raise nor clear one.
    unary(`${path}/Alarm`, ["/v3/maintenance/alarm"], AlarmRequest, AlarmResponse, async (request, call) => {
      const { action, alarm: type } = request;
      if (action !== "GET") await requireAdministrator(call);
      const { alarms, revision } = await stateFor(backing, call);
      const told = action === "GET" ? alarms.filter(({ alarm }) => type === "NONE" || alarm === type) : [];
      return {
        header: backing.header(revision),
        alarms: told.map(({ memberId: memberID, alarm }) => ({ memberID, alarm })),
      };
    }),
    // The store frees the space of deleted keys automatically.
    unary(`${path}/Defragment`, ["/v3/maintenance/defragment"], Nothing, HeaderOnly, async (_, call) => {
      await requireAdministrator(call);
      return {};
    }),
    unary(`${path}/Hash`, ["/v3/maintenance/hash"], Nothing, HashResponse, async (_, call) => {
      await requireAdministrator(call);
      const { hash, hashed } = await asked(hashAt(backing, 0, call));
      return { header: backing.header(hashed), hash };
    }),
    unary(`${path}/HashKV`, ["/v3/maintenance/hashkv"], HashKVRequest, HashKVResponse, async (request, call) => {
      await requireAdministrator(call);
      const { hash, hashed } = await asked(hashAt(backing, request.revision, call));
      const compacted = await compactedBefore(backing, call);
      return { header: await backing.headerNow(call), hash, compact_revision: compacted, hash_revision: hashed };
    }),
    finiteStream(`${path}/Snapshot`, ["/v3/maintenance/snapshot"], Nothing, SnapshotResponse, async (_, send, call) => {
      await backing.access.requireAdministration(call);
      const { revision, sizeBytes, parts } = await asked(
        snapshotOf(backing, () => backing.access.withRevision(), { signal: abortSignalOf(call.signal) }),
      );
      let left = sizeBytes;
      for (const blob of parts) {
        if (call.signal.aborted) return;
        left -= blob.length;
        const encoded = encode(SnapshotResponse, { blob });
        free([blob]);
        await send({ header: backing.header(revision), remaining_bytes: left, version: storageVersion }, encoded);
        // With a fast client there is room again at once, and no other work would run in between.
        await steps.wait();
      }
    }),
    unary(
      `${path}/MoveLeader`,
      ["/v3/maintenance/transfer-leadership"],
      MoveLeaderRequest,
      HeaderOnly,
      async ({ targetID }, call) => {
        await backing.access.requireAdministration(call);
        if ((await backing.view()).leader !== backing.cluster.memberId) throw etcdError("notLeader");
        const target = (await backing.members()).find(({ id }) => id === targetID);
        if (target === undefined || target.isLearner === true) throw etcdError("badLeaderTransferee");
        await asked(administrationOf(backing).transferLeadership(target.node));
        return {};
      },
    ),
    unary(
      `${path}/Downgrade`,
      ["/v3/maintenance/downgrade"],
      DowngradeRequest,
      DowngradeResponse,
      async ({ action, version }, call) => {
        await requireAdministrator(call);
        if (action !== "CANCEL") throw downgradeRefusal(version);
        // Like etcd, it reports success although no downgrade is under way.
        return { header: backing.header((await stateOf(backing)).revision), version: clusterVersion };
      },
    ),
    unary("/grpc.health.v1.Health/Check", [], HealthCheckRequest, HealthCheckResponse, async ({ service }) => {
      if (service !== "") throw new GrpcError(codes.notFound, "unknown service");
      const { leader } = await backing.view();
      return { status: leader === 0n ? ("NOT_SERVING" as const) : ("SERVING" as const) };
    }),
  ];
}

/** etcd can be downgraded only to the minor version before its own. It checks the wanted version first. */
function downgradeRefusal(version: string): GrpcError {
  if (!/^\d+\.\d+(\.\d+(-.*)?)?$/.test(version)) return etcdError("wrongDowngradeVersionFormat");
  if (!/^3\.5(\.|$)/.test(version)) return etcdError("invalidDowngradeTargetVersion");
  return new GrpcError(codes.unimplemented, "synod: a Synod cluster cannot be downgraded like an etcd cluster");
}

/** A checksum of this member's keys at a revision, or now for revision 0. */
async function hashAt(backing: Backing, at: number, call: Call) {
  let [hash, hashed] = [0, at];
  const options = { ...optionsOf(call), signal: abortSignalOf(call.signal) };
  for await (const { revision, keys } of encodedPagesOf(backing, options, at > 0 ? at : undefined)) {
    hashed = revision;
    hash = crc32(keys.bytes, hash);
    free([keys.bytes]);
  }
  return { hash, hashed };
}

/** The oldest revision that can be read; -1, as in etcd, if all can. */
async function compactedBefore(backing: Backing, call: Call): Promise<number> {
  try {
    await backing.store.range({ ...revisionOnly, revision: 1 }, optionsOf(call));
    return -1;
  } catch (failure) {
    const oldest = compactedAt(failure);
    if (oldest === undefined) throw grpcErrorOf(failure);
    return oldest;
  }
}
