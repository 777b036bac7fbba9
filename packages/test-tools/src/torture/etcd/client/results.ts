/** Sends a request of the history as a call of etcd's protocol, and says what its answer or error means. */
import { contains } from "@synod/world/internal";
import { judgedKeys, type Answer, type Request, type Result } from "../history.ts";
import { CallFailed } from "./connection.ts";
import { replyOf, requestOf, revisionOf } from "./messages.ts";
import type { Fields, Message } from "./protobuf.ts";
import { readSnapshot } from "./snapshot-file.ts";

export type Send = (method: string, request: Fields) => Promise<readonly Message[]>;

const methods = { range: "Range", put: "Put", delete: "DeleteRange", transaction: "Txn" } as const;
const noLease = { kind: "refused", refusal: "noLease" } as const;

/** Rejects with CallFailed. Watches are streams, and are not sent here. */
export async function perform(request: Request, send: Send): Promise<Result> {
  const ask = async (method: string, fields: Fields): Promise<Message> => only(await send(method, fields));
  const answered = (content: Omit<Answer, "kind">): Answer => ({ kind: "answered", ...content });
  switch (request.kind) {
    case "operation": {
      const { operation, serializable } = request;
      const response = await ask(`etcdserverpb.KV/${methods[operation.kind]}`, requestOf(operation, serializable));
      return answered({ revision: revisionOf(response), reply: replyOf(operation.kind, response) });
    }
    case "compact":
      await ask("etcdserverpb.KV/Compact", { 1: request.revision });
      return answered({});
    case "grant":
      await ask("etcdserverpb.Lease/LeaseGrant", { 1: request.ttlSeconds, 2: request.lease });
      return answered({});
    case "renew": {
      const ttlSeconds = (await ask("etcdserverpb.Lease/LeaseKeepAlive", { 1: request.lease })).number(3);
      return ttlSeconds > 0 ? answered({}) : noLease;
    }
    case "revoke":
      return answered({ revision: revisionOf(await ask("etcdserverpb.Lease/LeaseRevoke", { 1: request.lease })) });
    case "timeToLive": {
      const response = await ask("etcdserverpb.Lease/LeaseTimeToLive", { 1: request.lease, 2: true });
      const grantedSeconds = response.number(4);
      const keys = response.texts(5);
      return grantedSeconds > 0 ? answered({ keys: keys.toSorted() }) : noLease;
    }
    case "lock": {
      const response = await ask("v3lockpb.Lock/Lock", { 1: request.name, 2: request.lease });
      return answered({ revision: revisionOf(response), keys: response.texts(2) });
    }
    case "unlock":
      return answered({ revision: revisionOf(await ask("v3lockpb.Lock/Unlock", { 1: request.key })) });
    case "snapshot": {
      const parts = await send("etcdserverpb.Maintenance/Snapshot", {});
      const { revision, records, leases } = readSnapshot(Buffer.concat(parts.map((part) => part.bytes(3))));
      return answered({ revision, records: records.filter(({ key }) => contains(judgedKeys, key)), leases });
    }
    case "watch":
      throw new RangeError("a watch needs a stream");
  }
}

export function only(answers: readonly Message[]): Message {
  const [answer] = answers;
  if (answer === undefined || answers.length > 1)
    throw new RangeError(`a call has ${answers.length} answers instead of one`);
  return answer;
}

const refusals: Readonly<Record<string, Extract<Result, { kind: "refused" }>["refusal"]>> = {
  "etcdserver: duplicate key given in txn request": "duplicateKey",
  "etcdserver: key not found": "noKey",
  "etcdserver: requested lease not found": "noLease",
  "mutex: session is expired": "noLease",
  "etcdserver: lease already exists": "leaseExists",
  "etcdserver: mvcc: required revision has been compacted": "compacted",
  "etcdserver: mvcc: required revision is a future revision": "futureRevision",
};
/** docs/etcd.md promises that nothing has changed after these errors. */
const withoutEffect = /^etcdserver: (no leader|too many requests|revision of auth store is old)$/;
const withUnknownEffect = /^etcdserver: (request timed out|server stopped)|^context (canceled|deadline exceeded)$/;
const deadlineExceeded = 4;

/** @throws the failure itself if faults do not explain it, because then the server has broken a rule */
export function resultOf(failure: unknown): Exclude<Result, Answer> {
  if (!(failure instanceof CallFailed)) throw failure;
  const { code, message } = failure;
  const refusal = refusals[message];
  const error = message.replace(/^etcdserver: /, "");
  if (refusal !== undefined) return { kind: "refused", refusal };
  if (code === "notSent") return { kind: "failed", error: "no connection" };
  if (code === "noAnswer" || code === deadlineExceeded) return { kind: "unknown", error: "no answer" };
  if (withoutEffect.test(message)) return { kind: "failed", error };
  if (withUnknownEffect.test(message)) return { kind: "unknown", error };
  throw failure;
}
