/**
 * A session whose cluster is the test. The test keeps the sent messages, and decides about answers and time.
 */
import type { CallOptions } from "@synod/calls/internal";
import { addressOf, leaderAccess, nodeOf, type Access, type Address, type ServiceMessage } from "@synod/protocol";
import { encodeClose, encodeOpen, Replica, ReplyReader, type StateMachine } from "@synod/replica";
import { encodePut, newKeyValueMachine, readOk, readValue, encodeGet } from "@synod/store";
import { ByteReader } from "@synod/wire";
import { Session, type SessionOptions } from "../src/index.ts";

export interface Sent {
  readonly to: Address;
  readonly message: ServiceMessage;
}

/** The number of the client under test. */
const client = 5;
export const leader = addressOf("proposer", 1);

export class ScriptedCluster {
  /** The time in milliseconds. */
  now = 1000;
  readonly sent: Sent[] = [];
  /** The number of turns that were requested and have not happened. */
  wakes = 0;
  ticking = false;
  readonly session: Session;
  readonly #replica: Replica;

  constructor({
    access = leaderAccess([1, 2, 3]) as Access,
    started = true,
    machine = newKeyValueMachine() as StateMachine,
    random = Math.random,
    askReplica = undefined as SessionOptions["askReplica"],
    replica = undefined as number | undefined,
  } = {}) {
    this.#replica = new Replica({ machine, node: 1 });
    this.session = new Session({
      client,
      access,
      random,
      askReplica,
      replica,
      send: (to, message) => void this.sent.push({ to, message }),
      wake: () => void (this.wakes += 1),
      now: () => this.now,
      ticking: (needed) => void (this.ticking = needed),
    });
    if (started) this.session.start();
  }

  /** Lets the session take a turn. Returns the messages that it sends. */
  turn(): readonly Sent[] {
    const before = this.sent.length;
    this.wakes = 0;
    this.session.turn();
    return this.sent.slice(before);
  }

  /** Lets time pass, with a tick at the end. Returns the messages that the session sends. */
  wait(ms: number): readonly Sent[] {
    const before = this.sent.length;
    this.now += ms;
    this.session.tick();
    return this.sent.slice(before);
  }

  /** Passes messages to the session, and lets it take a turn. Returns the messages that it sends. */
  answer(...messages: readonly ServiceMessage[]): readonly Sent[] {
    const before = this.sent.length;
    for (const message of messages) this.session.post(this.#senderOf(message), message);
    this.turn();
    return this.sent.slice(before);
  }

  /** A refusal comes from the proposer that was asked. */
  #senderOf(message: ServiceMessage): Address {
    if (message.kind !== "NoQuorum" && message.kind !== "Redirect") return leader;
    const isRefused = (sent: Sent): boolean => "sequence" in sent.message && sent.message.sequence === message.sequence;
    return this.sent.findLast(isRefused)?.to ?? leader;
  }

  /** Applies requests in this order, and returns the replica's answers. */
  choose(...messages: readonly Sent[]): readonly ServiceMessage[] {
    const responses: ServiceMessage[] = [];
    const respond = (_client: Address, reply: Uint8Array): void => void responses.push({ kind: "Response", reply });
    for (const { message } of messages) {
      if (message.kind === "Request") {
        this.#replica.apply(this.#replica.appliedSlot + 1, redirected(message.command), respond);
      } else if (message.kind === "Read") {
        responses.push(...this.answersTo(message.query));
      }
    }
    return responses;
  }

  /** The replica's answer to a read. */
  answersTo(query: Uint8Array): readonly ServiceMessage[] {
    const responses: ServiceMessage[] = [];
    this.#replica.query(addressOf("client", client), query, (_, reply) => {
      responses.push({ kind: "Response", reply });
    });
    return responses;
  }

  /** Opens so many other sessions that the replicas forget the older ones. */
  crowd(count: number): void {
    for (let i = 0; i < count; i++) {
      const open = encodeOpen({ client: addressOf("client", 99), replyTo: 2 }, i);
      this.#replica.apply(this.#replica.appliedSlot + 1, open, () => undefined);
    }
  }

  /** Opens and closes sessions of other clients, one after the other. */
  passBy(count: number): void {
    const other = { client: addressOf("client", 99), replyTo: 1 };
    const replies = new ReplyReader();
    for (let i = 0; i < count; i++) {
      this.#replica.apply(this.#replica.appliedSlot + 1, encodeOpen(other, i), (_client, bytes) => {
        const reply = replies.read(bytes);
        if (reply.kind !== "opened") throw new Error(`expected a session, got ${reply.kind}`);
        this.#replica.apply(this.#replica.appliedSlot + 1, encodeClose(other, reply.session), () => undefined);
      });
    }
  }

  /** The number of sessions that the replicas remember. */
  get sessions(): number {
    return this.#replica.sessions.size;
  }

  /** Opens the session, for tests of later steps. */
  open(): void {
    void this.put("opening", "x");
    for (let sent = this.turn(); sent.length > 0;) sent = this.answer(...this.choose(...sent));
    this.sent.length = 0;
  }

  put(key: string, value: string, options?: CallOptions): Promise<void> {
    return this.session.command((writer) => encodePut(writer, key, value), readOk, options);
  }

  get(key: string, options?: CallOptions): Promise<string | undefined> {
    return this.session.query((writer) => encodeGet(writer, key), readValue, options);
  }
}

/** The single replica of this cluster answers, whichever node the client has asked. */
function redirected(command: Uint8Array): Uint8Array {
  const copy = command.slice();
  new DataView(copy.buffer).setUint32(replyToAt, 1, true);
  return copy;
}
/** size u32 | kind u8 | client u32 | reply to u32 */
export const replyToAt = 9;

/** The content of a request, as a replica reads it. */
export interface RequestFields {
  readonly session: number;
  readonly sequence: number;
  readonly acknowledged: number;
  readonly count: number;
  readonly replyTo: number;
}

/** The fields of the requests among these messages. */
export function requests(sent: readonly Sent[]): readonly RequestFields[] {
  return sent.flatMap(({ message }) => {
    if (message.kind !== "Request") return [];
    const reader = new ByteReader(message.command);
    reader.u32("size");
    if (reader.u8("kind") !== 1) return [];
    reader.u32("client");
    const replyTo = reader.u32("reply to");
    const session = reader.integer("session");
    const sequence = reader.integer("sequence");
    const acknowledged = reader.integer("acknowledged");
    return [{ session, sequence, acknowledged, count: reader.u32("count"), replyTo }];
  });
}

/** The nodes that receive these messages. */
export function nodesOf(sent: readonly Sent[]): readonly number[] {
  return sent.map(({ to }) => nodeOf(to));
}

/** The number by which a proposer refuses a message. */
export function ticketOf(sent: Sent | undefined): number {
  const message = sent?.message;
  if (message?.kind !== "Request" && message?.kind !== "Read") throw new Error("expected a Request or a Read");
  return message.sequence;
}
