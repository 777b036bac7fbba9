/** A client in the thread of a replica, as on a separate node. A second replica stands for the leader's, and answers the session. */
import { internalsOf, StoreClient } from "@synod/client/internal";
import { newStore, Replica } from "@synod/machines";
import { ByteReader, ByteWriter } from "@synod/wire";
import { onTestFinished } from "vitest";
import { EtcdServer } from "../src/index.ts";
import { RawClient } from "./raw-client.ts";

type Encode = (writer: ByteWriter) => void;
type Decode = (reader: ByteReader) => unknown;
type Settle = (outcome: unknown) => void;
type Options = { readonly isPatient?: boolean; readonly staleMs?: number } | undefined;

/** @param missedKey is written before the server starts, and the own replica stays behind */
export async function startBesideReplica(missedKey?: string) {
  const [own, leader] = [1, 2].map((node) => new Replica({ machine: newStore(), node })) as [Replica, Replica];
  /** With `isStaleOwn`, the session asks the own replica for reads that accept any age. */
  const state = {
    isBehind: false,
    isStaleOwn: false,
    leaderReads: 0,
    lastOwnBytes: 0,
    onOwnRead: (): void => undefined,
  };
  const followers = new Set<() => unknown>();
  /** Each command answers all long polls. */
  const polls: (() => void)[] = [];
  let slot = 0;
  const missed: [Uint8Array, number][] = [];
  /** Reads of the leader wait for this. */
  const majority = { answered: undefined as Promise<void> | undefined };

  /** The own replica applies a slot. Returns for each follower whether it has waited for that. */
  function applyNext(): readonly unknown[] {
    for (const [bytes, at] of missed.splice(0, 1)) own.machine.apply(new ByteReader(bytes), new ByteWriter(), at);
    return [...followers].map((applied) => applied());
  }

  async function command(encode: Encode, decode: Decode): Promise<unknown> {
    const [bytes, reply] = [bytesOf(encode), new ByteWriter()];
    leader.machine.apply(new ByteReader(bytes), reply, ++slot);
    missed.push([bytes, slot]);
    if (!state.isBehind) applyNext();
    for (const wake of polls.splice(0)) wake();
    return decode(new ByteReader(reply.view()));
  }

  async function query(encode: Encode, decode: Decode, options: Options): Promise<unknown> {
    const asked = state.isStaleOwn && options?.staleMs === Infinity ? own : leader;
    const answer = () => decode(new ByteReader(new Uint8Array(asked.answerNow(bytesOf(encode)) ?? [])));
    if (options?.isPatient !== true) state.leaderReads += 1;
    else if (!(Object(answer()).changes?.length > 0)) await new Promise<void>((wake) => polls.push(wake));
    if (majority.answered !== undefined) await majority.answered;
    return answer();
  }

  const withCallbacks =
    (call: typeof query) => (encode: Encode, decode: Decode, resolve: Settle, reject: Settle, options: Options) =>
      void call(encode, decode, options).then(resolve, reject);
  const store = new StoreClient({
    session: { command, query, submitCommand: withCallbacks(command), submitQuery: withCallbacks(query) },
    localReplica: {
      query(bytes: Uint8Array) {
        const reply = own.answerNow(bytes);
        state.onOwnRead();
        state.lastOwnBytes = reply?.length ?? 0;
        return reply;
      },
      follow: (applied: () => boolean) => (followers.add(applied), () => void followers.delete(applied)),
    },
    time: { now: () => 0 },
    hasRevisions: true,
    requireRevisions: () => undefined,
    requireLeases: () => undefined,
    requireAdministration: () => undefined,
  } as never);
  await internalsOf(store)?.status();
  /** Writes one revision, as a client of another node would. */
  const put = (keys: readonly string[], sizeBytes = 1) =>
    store.transact({ success: keys.map((key) => ({ kind: "put", key, value: Buffer.alloc(sizeBytes, key) })) });
  state.isBehind = missedKey !== undefined;
  if (missedKey !== undefined) await put([missedKey]);
  const view = async () => ({ leader: 1n, term: 1, index: 0, appliedIndex: 0, storedBytes: 0 });
  const cluster = { clusterId: 1n, memberId: 1n, view };
  const server = await EtcdServer.start({ store, cluster, host: "127.0.0.1", port: 0 });
  const client = new RawClient(server.port);
  onTestFinished(() => (client.close(), server.close()));
  return { state, store, client, put, own, majority, applyNext };
}

function bytesOf(encode: Encode): Uint8Array {
  const writer = new ByteWriter();
  encode(writer);
  return writer.view();
}
