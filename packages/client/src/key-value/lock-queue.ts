/** The calls of one client to the store's queue of a lock. */
import { abortedBy, lasting, answerTo, run, Cancelled } from "@synod/calls/internal";
import type { CallOptions, Routine, Time } from "@synod/calls/internal";
import { clockMargin, lockCalls, readLockReply, type LockReply } from "@synod/store/internal";
import type { ByteWriter } from "@synod/wire";
import { encodeKey } from "../base/texts.ts";
import type { Session } from "../session/session.ts";

/** The parts of a connection that locks need. */
export interface LockLink {
  readonly session: Pick<Session, "submitCommand" | "submitQuery">;
  readonly time: Time;
  readonly isClosed: boolean;
  /** Changes when the cluster is restored or recovered. */
  readonly generation?: (() => number | undefined) | undefined;
}

type Write = (call: ByteWriter) => void;

export class LockQueue {
  readonly link: LockLink;
  readonly name: Uint8Array;
  /** The first reply that showed the present front of the queue, and when it arrived. */
  #seen: { readonly reply: LockReply; readonly at: number } | undefined;

  constructor(link: LockLink, name: string) {
    this.link = link;
    this.name = encodeKey(name);
  }

  command(write: Write, options?: CallOptions): Routine<LockReply> {
    return answerTo((resolve, reject) =>
      this.link.session.submitCommand(write, readLockReply, resolve, reject, options),
    );
  }

  query(write: Write, options: CallOptions & { readonly isLongPoll?: boolean }): Routine<LockReply> {
    return answerTo((resolve, reject) => this.link.session.submitQuery(write, readLockReply, resolve, reject, options));
  }

  /** The time from which the client at the front counts as dead, unless it renews its place. Call it with each reply. */
  deadAt(reply: LockReply): number {
    const { front } = reply;
    if (this.#seen === undefined || this.#seen.reply.front?.renewal !== front?.renewal)
      this.#seen = { reply, at: this.link.time.now() };
    return front === undefined ? Infinity : this.#seen.at + clockMargin * front.ttlMs;
  }

  /** Removes the dead client at the front. If this fails, the caller sees it again. */
  expireFront(): void {
    if (this.#seen?.reply.front === undefined) return;
    const { reply, at } = this.#seen;
    const write = lockCalls.expire(this.name, this.#seen.reply.front, reply.clock, this.link.time.now() - at);
    run(this.command(write), ignore, ignore);
  }

  /** Returns when the queue has news for this place since a reply, and at the latest at this time. */
  *news(id: number, seen: LockReply, until: number, signal: AbortSignal | undefined): Routine<void> {
    const { time } = this.link;
    const over = abortedBy(signal);
    const stop = until === Infinity ? undefined : time.every(Math.max(1, until - time.now()), () => over.abort());
    const poll = lockCalls.look(this.name, id, seen);
    const options = { ...lasting(over.signal), isLongPoll: true };
    try {
      while (!(yield* this.query(poll, options)).hasNews);
    } catch (failure) {
      // If the caller's signal has fired, its next call fails.
      if (!(failure instanceof Cancelled)) throw failure;
    } finally {
      stop?.();
      over.abort();
    }
  }
}

export const ignore = (): void => undefined;
