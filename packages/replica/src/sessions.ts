/**
 * Client sessions. They ensure that a repeated command runs only once. For each session, a replica remembers the number
 * of the next request, and the replies that the client may still request (Ongaro, *Consensus: Bridging Theory and
 * Practice* 2014, §6.3; van Renesse and Altinbuken, *Paxos Made Moderately Complex* 2015, §2.1).
 *
 * Only the log determines what is remembered. So all replicas remember and forget the same at the same slot. If a log
 * does not order all entries, this is true only at its no-ops: see `settle`.
 */
import { limits } from "@synod/protocol";
import { ByteWriter } from "@synod/wire";
import { partBytes, type PartsReader } from "./parts.ts";

/**
 * The limit for the remembered replies of all sessions. Above it, the session that was unused for the longest time is
 * forgotten first.
 */
export const rememberedBytes = 64 * 1024 * 1024;

/** One session. It remembers the replies to the requests from `next - replies.length` to `next - 1`. */
export class Session {
  readonly id: number;
  /** The number of the next request. */
  next = 1;
  /** The client no longer needs the replies to requests below this number. */
  acknowledged = 1;
  /** The period in which it was used last. */
  period = 0;
  /** Replies in the order of their requests. They are never changed, so a snapshot can refer to them. */
  readonly replies: Uint8Array[] = [];

  constructor(id: number) {
    this.id = id;
  }

  /** The reply to a request that has run; undefined when it is forgotten. */
  reply(sequence: number): Uint8Array | undefined {
    return this.replies[sequence - (this.next - this.replies.length)];
  }
}

export class Sessions {
  /** All sessions, in the order of their last use in the log. */
  #sessions = new Map<number, Session>();
  #lastId: number;
  #bytes = 0;
  /** The session that was used last. It is already at the end. */
  #latest: Session | undefined;
  /** The number of calls of `settle`, plus 1. */
  #period = 1;

  /** @param lastId new sessions get higher numbers than this */
  constructor(lastId = 0) {
    this.#lastId = lastId;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** The size of all remembered replies. */
  get sizeBytes(): number {
    return this.#bytes;
  }

  /** Opens a session. `evict` then removes sessions above the limit. */
  open(): Session {
    const session = new Session((this.#lastId += 1));
    session.period = this.#period;
    this.#sessions.set(session.id, session);
    this.#latest = session;
    return session;
  }

  /** Returns a session without counting that as a use. */
  find(id: number): Session | undefined {
    return this.#sessions.get(id);
  }

  /**
   * Returns a session and marks it as the last used one; undefined when it was never open or is forgotten. Its client
   * needs no replies below the number `acknowledged` any more, so they are forgotten. Requests that the client
   * cancelled before they ran will never run.
   */
  use(id: number, acknowledged: number): Session | undefined {
    let session = this.#latest;
    if (session?.id !== id) {
      session = this.#sessions.get(id);
      if (session === undefined) return undefined;
      this.#sessions.delete(id);
      this.#sessions.set(id, session);
      this.#latest = session;
      session.period = this.#period;
    }
    if (acknowledged <= session.acknowledged) return session;
    session.acknowledged = acknowledged;
    while (session.replies.length > 0 && session.next - session.replies.length < acknowledged)
      this.#forgetReply(session);
    session.next = Math.max(session.next, acknowledged);
    return session;
  }

  /**
   * Forgets a session that its client does not need any more. It cannot be used again. Does nothing when it is not
   * open.
   */
  close(id: number): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) this.#forget(session);
  }

  /** Remembers the reply to the request that has just run. `evict` then removes replies above the limit. */
  remember(session: Session, reply: Uint8Array): void {
    session.next += 1;
    session.replies.push(reply);
    this.#bytes += reply.length;
    if (session.replies.length > limits.sessionRequests) this.#forgetReply(session);
  }

  /**
   * Removes everything above the limits: the sessions that were used longest ago, and the older replies of the most
   * recent session.
   *
   * @param mostSessions how many sessions may remain
   */
  evict(mostSessions: number): void {
    while (this.#sessions.size > mostSessions) this.#forgetOldest();
    while (this.#bytes > rememberedBytes && this.#sessions.size > 1) this.#forgetOldest();
    if (this.#bytes <= rememberedBytes) return;
    for (const session of this.#sessions.values()) {
      while (this.#bytes > rememberedBytes && session.replies.length > 1) this.#forgetReply(session);
    }
  }

  /**
   * Orders the sessions used since the last call by their numbers. So replicas remember and forget the same sessions,
   * even if they applied independent requests in different orders.
   */
  settle(): void {
    const used = [...this.#sessions.values()].filter(({ period }) => period === this.#period);
    for (const session of used.sort((one, other) => one.id - other.id)) {
      this.#sessions.delete(session.id);
      this.#sessions.set(session.id, session);
    }
    this.#latest = undefined;
    this.#period += 1;
  }

  /** The present sessions, in parts that are written when they are read. */
  capture(): Iterator<Uint8Array, undefined> {
    const sessions = Array.from(this.#sessions.values(), ({ id, next, acknowledged, replies }) => ({
      id,
      next,
      acknowledged,
      replies: [...replies],
    }));
    return sessionParts(this.#lastId, sessions);
  }

  /** Reads the output of `capture`. @throws DecodeError */
  static restore(reader: PartsReader): Sessions {
    const restored = new Sessions(reader.integer("last session"));
    const count = reader.u32("session count");
    for (let i = 0; i < count; i++) {
      const session = new Session(reader.integer("session"));
      session.next = reader.integer("next sequence");
      session.acknowledged = reader.integer("acknowledged");
      const replies = reader.u32("remembered replies");
      for (let j = 0; j < replies; j++) {
        const reply = new Uint8Array(reader.bytes("remembered reply"));
        session.replies.push(reply);
        restored.#bytes += reply.length;
      }
      restored.#sessions.set(session.id, session);
    }
    return restored;
  }

  #forgetOldest(): void {
    for (const session of this.#sessions.values()) return this.#forget(session);
  }

  #forget(session: Session): void {
    for (const reply of session.replies) this.#bytes -= reply.length;
    this.#sessions.delete(session.id);
    if (this.#latest === session) this.#latest = undefined;
  }

  #forgetReply(session: Session): void {
    const { replies } = session;
    // Most clients have one request under way. An array keeps its memory if its last element is removed from the end.
    const oldest = replies.length === 1 ? replies.pop() : replies.shift();
    this.#bytes -= oldest?.length ?? 0;
  }
}

type Captured = Pick<Session, "id" | "next" | "acknowledged" | "replies">;

function* sessionParts(lastId: number, sessions: readonly Captured[]): Generator<Uint8Array, undefined> {
  const writer = new ByteWriter(1024);
  writer.integer(lastId);
  writer.u32(sessions.length);
  for (const { id, next, acknowledged, replies } of sessions) {
    writer.integer(id);
    writer.integer(next);
    writer.integer(acknowledged);
    writer.u32(replies.length);
    for (const reply of replies) {
      writer.bytes(reply);
      if (writer.length >= partBytes) yield writer.take(partBytes);
    }
  }
  yield writer.take();
  return undefined;
}
