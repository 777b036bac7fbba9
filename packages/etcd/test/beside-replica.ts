/** A node with its own replica. A second replica stands for the other nodes, whose writes the test may hold back. */
import { KeyValueClient, NoQuorum } from "@synod/client";
import { internalsOf, SessionStore, type Decode, type Encode } from "@synod/client/internal";
import { Replica } from "@synod/replica/internal";
import { newStore } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { onTestFinished } from "vitest";
import { Access } from "../src/auth/access.ts";
import { EtcdServer, type ClusterSource, type EtcdServerOptions } from "../src/index.ts";
import { ReplicaStore } from "../src/replica-store.ts";
import type { Call } from "../src/server/method.ts";
import { Context } from "../src/services/context.ts";
import { Store } from "../src/store.ts";
import { RawClient } from "./raw-client.ts";

type Answer = (encode: Encode, decode: Decode<unknown>, options?: { signal?: AbortSignal }) => Promise<unknown>;

export function newNode() {
  const [own, others] = [1, 2].map((node) => new Replica({ machine: newStore(), node })) as [Replica, Replica];
  const state = {
    /** The own replica gets the writes of other nodes only with its next command or read index. */
    isBehind: false,
    hasMajority: true,
    readIndexes: 0,
    lastOwnBytes: 0,
    onOwnRead: (): void => undefined,
  };
  const followers = new Set<() => unknown>();
  const missed: [Uint8Array, number][] = [];
  let slot = 0;

  function catchUp(): void {
    for (const [bytes, at] of missed.splice(0)) {
      own.machine.apply(new ByteReader(bytes), new ByteWriter(), at);
      for (const applied of [...followers]) applied();
    }
  }

  const command: Answer = async (encode, decode) => {
    const bytes = bytesOf(encode);
    const reply = new ByteWriter();
    others.machine.apply(new ByteReader(bytes), reply, ++slot);
    missed.push([bytes, slot]);
    if (!state.isBehind) catchUp();
    return decode(new ByteReader(reply.view()));
  };
  const query: Answer = async (encode, decode) => decode(new ByteReader(others.answerNow(bytesOf(encode))));
  const ofNode =
    (answer: Answer): Answer =>
    async (encode, decode) => {
      if (!state.hasMajority) throw new NoQuorum({ afterMs: 0, reachable: 1, needed: 2 } as never);
      if (answer === query) state.readIndexes += 1;
      const answered = answer(encode, decode);
      catchUp();
      return answered;
    };

  /** A client of another node. */
  const store = new KeyValueClient(connectionOf(command, query));
  const replicated = new ReplicaStore(new SessionStore(connectionOf(ofNode(command), ofNode(query))), {
    query(bytes) {
      const reply = own.answerNow(bytes);
      state.lastOwnBytes = reply.length;
      state.onOwnRead();
      return reply;
    },
    seesOverdue: () => false,
    follow: (applied) => (followers.add(applied), () => void followers.delete(applied)),
  });
  /** Writes one revision, as a client of another node would. */
  const put = (keys: readonly string[], sizeBytes = 1) =>
    store.transact({ success: keys.map((key) => ({ kind: "put", key, value: Buffer.alloc(sizeBytes, key) })) });
  /** The store of a server on another node, which hears of no changes. */
  const elsewhere = deafStoreOf(store);
  return { state, store, put, own, catchUp, replicated, ownStore: new Store(replicated), elsewhere };
}

export function deafStoreOf(client: KeyValueClient): Store {
  const changes = () => new Promise<never>(() => undefined);
  return new Store(Object.assign(new SessionStore(internalsOf(client).connection), { changes }));
}

const view = async () => ({ leader: 1n, term: 1, index: 0, appliedIndex: 0, storedBytes: 0 });
const oneMember: ClusterSource = { clusterId: 1n, memberId: 1n, view };

/** What the services of a server on a new node use, for tests that call them without a socket. */
export function newContext(node = newNode()) {
  const access = new Access(node.ownStore);
  const context = new Context(node.ownStore, oneMember, access);
  onTestFinished(() => (context.feed.close(), access.close()));
  return { ...node, context };
}

export function callWith(signal: AbortSignal = new AbortController().signal): Call {
  return { signal, peer: {}, header: () => undefined } as unknown as Call;
}

/** Serves until the test ends. */
export async function serve(store: Store, options: Partial<EtcdServerOptions> = {}) {
  const server = await EtcdServer.startOn(store, { cluster: oneMember, host: "127.0.0.1", port: 0, ...options });
  const client = new RawClient(server.port);
  onTestFinished(() => (client.close(), server.close()));
  return { server, client };
}

/** @param missedKey is written before the server starts, and the own replica stays behind */
export async function startBesideReplica(missedKey?: string) {
  const node = newNode();
  node.state.isBehind = missedKey !== undefined;
  if (missedKey !== undefined) await node.put([missedKey]);
  return { ...node, ...(await serve(node.ownStore)) };
}

function connectionOf(command: Answer, query: Answer): never {
  const withCallbacks = (call: Answer) => (encode: Encode, decode: Decode<unknown>, resolve: never, reject: never) =>
    void call(encode, decode).then(resolve, reject);
  const allow = (): void => undefined;
  return {
    session: { command, query, submitCommand: withCallbacks(command), submitQuery: withCallbacks(query) },
    time: { now: () => 0 },
    hasRevisions: true,
    ...{ requireRevisions: allow, requireLeases: allow, requireAdministration: allow },
  } as never;
}

function bytesOf(encode: Encode): Uint8Array {
  const writer = new ByteWriter();
  encode(writer);
  return writer.view();
}
