/** etcd's Maintenance service, and the health service of gRPC. */
import { crc32 } from "node:zlib";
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
import { scheduler } from "../scheduler.ts";
import { asked, optionsOf } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { administrationOf } from "./cluster.ts";
import { failureOf, stateFor, stateOf } from "./member-state.ts";

/** The version of etcd whose protocol is supported. Clients check it before they use newer features. */
export const etcdVersion = "3.6.14";
export const storageVersion = "3.6.0";
const clusterVersion = "3.6";

const path = "/etcdserverpb.Maintenance";

export function maintenanceMethods(context: Context): readonly Method[] {
  const requireAdministrator = async (call: Call): Promise<void> => {
    (await context.access.of(call)).requireAdministrator();
  };
  return [
    unary(`${path}/Status`, ["/v3/maintenance/status"], Nothing, StatusResponse, async (_, call) => {
      const state = await stateFor(context, call);
      const { leader, term, index, appliedIndex, storedBytes, usedBytes, quotaBytes, alarms, revision } = state;
      const failure = failureOf(state);
      return {
        header: context.header(revision),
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
      const { alarms, revision } = await stateFor(context, call);
      const told = action === "GET" ? alarms.filter(({ alarm }) => type === "NONE" || alarm === type) : [];
      return {
        header: context.header(revision),
        alarms: told.map(({ memberId: memberID, alarm }) => ({ memberID, alarm })),
      };
    }),
    // The store frees the space of deleted keys automatically.
    unary(`${path}/Defragment`, ["/v3/maintenance/defragment"], Nothing, HeaderOnly, async (_, call) => {
      await requireAdministrator(call);
      return {};
    }),
    unary(`${path}/Hash`, ["/v3/maintenance/hash"], Nothing, HashResponse, async (_, call) => {
      const { hash, hashed } = await asked(hashAt(context, 0, call));
      return { header: context.header(hashed), hash };
    }),
    unary(`${path}/HashKV`, ["/v3/maintenance/hashkv"], HashKVRequest, HashKVResponse, async (request, call) => {
      const { hash, hashed } = await asked(hashAt(context, request.revision, call));
      const { revision, compacted } = await asked(context.store.status(optionsOf(call)));
      // As in etcd, -1 means that all revisions can be read.
      const oldest = compacted > 1 ? compacted : -1;
      return { header: context.header(revision), hash, compact_revision: oldest, hash_revision: hashed };
    }),
    finiteStream(`${path}/Snapshot`, ["/v3/maintenance/snapshot"], Nothing, SnapshotResponse, async (_, send, call) => {
      await context.access.requireAdministration(call);
      const { revision, sizeBytes, parts } = await asked(
        snapshotOf(context.store, () => context.access.withRevision(), { signal: call.signal }),
      );
      let left = sizeBytes;
      for (const blob of parts) {
        if (call.signal.aborted) return;
        left -= blob.length;
        const encoded = encode(SnapshotResponse, { blob });
        free([blob]);
        await send({ header: context.header(revision), remaining_bytes: left, version: storageVersion }, encoded);
        // With a fast client there is room again at once, and no other work would run in between.
        await scheduler.wait();
      }
    }),
    unary(
      `${path}/MoveLeader`,
      ["/v3/maintenance/transfer-leadership"],
      MoveLeaderRequest,
      HeaderOnly,
      async ({ targetID }, call) => {
        await context.access.requireAdministration(call);
        if ((await context.view()).leader !== context.cluster.memberId) throw etcdError("notLeader");
        const target = (await context.members()).find(({ id }) => id === targetID);
        if (target === undefined || target.isLearner === true) throw etcdError("badLeaderTransferee");
        await asked(administrationOf(context).transferLeadership(target.node));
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
        return { header: context.header((await stateOf(context)).revision), version: clusterVersion };
      },
    ),
    unary("/grpc.health.v1.Health/Check", [], HealthCheckRequest, HealthCheckResponse, async ({ service }) => {
      if (service !== "") throw new GrpcError(codes.notFound, "unknown service");
      const view = await context.view();
      const isServing = view.leader !== 0n && failureOf(view) === undefined;
      return { status: isServing ? ("SERVING" as const) : ("NOT_SERVING" as const) };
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
async function hashAt(context: Context, at: number, call: Call) {
  await context.access.confirm(call, (caller) => caller.requireAdministrator());
  let hash = 0;
  let hashed = at;
  const options = { ...optionsOf(call), signal: call.signal };
  for await (const { revision, keys } of encodedPagesOf(context.store, options, at > 0 ? at : undefined)) {
    hashed = revision;
    hash = crc32(keys.bytes, hash);
    free([keys.bytes]);
  }
  return { hash, hashed };
}
