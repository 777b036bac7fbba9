/** etcd's Election service: one of the candidates for a name is the leader, until its lease ends or it resigns. */
import type { LeaseQueue } from "@synod/client/internal";
import type { KeyRecord } from "@synod/store/internal";
import { abortSignalOf } from "../close-signal.ts";
import { codes, GrpcError } from "../errors.ts";
import {
  CampaignRequest,
  CampaignResponse,
  type LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  ResignRequest,
  ResignResponse,
} from "../messages/lease.ts";
import type { Message } from "../protobuf/message.ts";
import { scheduler } from "../scheduler.ts";
import { stream, unary, type Call, type Method } from "../server/method.ts";
import { firstOf } from "../server/requests.ts";
import { largeTransferBytes } from "../transfers.ts";
import { asked, optionsOf } from "../server/asking.ts";
import type { Context } from "./context.ts";
import { keyValueOf } from "./conversions.ts";
import { queueOf, requireKey, takeTurn } from "./turns.ts";

const path = "/v3electionpb.Election";

export function electionMethods(context: Context): readonly Method[] {
  return [
    unary(`${path}/Campaign`, ["/v3/election/campaign"], CampaignRequest, CampaignResponse, async (request, call) => {
      const turn = await takeTurn(context, request, call);
      if (turn === undefined) throw notLeader();
      const { key, token: rev, lease, revision } = turn;
      return { header: context.header(revision), leader: { name: request.name, key, rev, lease } };
    }),
    unary(`${path}/Proclaim`, ["/v3/election/proclaim"], ProclaimRequest, ProclaimResponse, async (request, call) => {
      const { queue, entry } = await entryOf(request.leader, call);
      const { exists, revision } = await asked(queue.write(entry, request.value, optionsOf(call)));
      if (!exists) throw notLeader();
      return { header: context.header(revision) };
    }),
    unary(`${path}/Leader`, ["/v3/election/leader"], LeaderRequest, LeaderResponse, async ({ name }, call) => {
      const queue = queueOf(context, name, call);
      const { records, revision } = await asked(queue.list({ limit: 1 }, optionsOf(call)));
      if (records[0] === undefined) throw new GrpcError(codes.unknown, "election: no leader");
      return { header: context.header(revision), kv: keyValueOf(records[0]) };
    }),
    stream(`${path}/Observe`, ["/v3/election/observe"], LeaderRequest, LeaderResponse, async (requests, send, call) => {
      const { name } = await firstOf(requests);
      let sent: KeyRecord | undefined;
      const tell = async (record: KeyRecord, revision: number): Promise<void> => {
        // After a compaction, the same leader is read again.
        if (record.modRevision === sent?.modRevision && Buffer.compare(record.key, sent.key) === 0) return;
        sent = record;
        if (record.value.length >= largeTransferBytes) await scheduler.wait("sending");
        await send({ header: context.header(revision), kv: keyValueOf(record) });
      };
      const signal = abortSignalOf(call.signal);
      while (!signal.aborted) await asked(observeOne(name, tell, call, signal));
    }),
    unary(`${path}/Resign`, ["/v3/election/resign"], ResignRequest, ResignResponse, async (request, call) => {
      const { queue, entry } = await entryOf(request.leader, call);
      return { header: context.header((await asked(queue.leave(entry, optionsOf(call)))).revision) };
    }),
  ];

  async function entryOf(leader: Message<typeof LeaderKey> | undefined, call: Call) {
    if (leader === undefined) throw new GrpcError(codes.unknown, '"leader" field must be provided');
    const { name, key, rev: token } = leader;
    await requireKey(context, key, call);
    return { queue: queueOf(context, name, call), entry: { key, token } };
  }

  /** Tells the proclamations of one leader until it is no longer the leader. Without a leader, waits for a candidate. */
  async function observeOne(
    name: Uint8Array,
    tell: (record: KeyRecord, revision: number) => Promise<void>,
    call: Call,
    signal: AbortSignal,
  ) {
    const queue = queueOf(context, name, call);
    const found = await leaderOf(queue, call, signal);
    if (found === undefined) return;
    const { leader, revision } = found;
    // The user may have lost its permission while it waited.
    (await context.access.of(call)).requireRead({ key: leader.key });
    await tell(leader, revision);
    for await (const { changes, revision: now } of queue.changes({ key: leader.key, from: revision + 1, signal })) {
      for (const { kind, record } of changes) {
        if (kind === "delete") return;
        await tell(record, now);
      }
    }
  }
}

/** The present leader, or else the next candidate. Undefined if the changes of the queue end first. */
async function leaderOf(queue: LeaseQueue, call: Call, signal: AbortSignal) {
  const { records, revision } = await queue.list({ limit: 1 }, optionsOf(call));
  if (records[0] !== undefined) return { leader: records[0], revision };
  // A second list would miss what the candidate has proclaimed until then.
  for await (const { changes, revision: now } of queue.changes({ only: "put", from: revision + 1, signal })) {
    if (changes[0] !== undefined) return { leader: changes[0].record, revision: now };
  }
  return undefined;
}

function notLeader(): GrpcError {
  return new GrpcError(codes.unknown, "election: not leader");
}
