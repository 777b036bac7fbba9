/**
 * The unanswered requests of a session.
 */
import { nodeOf, roleOf, type Access, type Address } from "@synod/protocol";
import { encodeClose, encodeOpen, type Reply, type Sender } from "@synod/replica";
import type { Batch } from "./intake.ts";
import { Witnesses } from "./witnesses.ts";

/** The answer of a replica that has not halted. */
export type Answer = Exclude<Reply, { readonly kind: "halted" }>;

/** The data of a request that is needed to repeat it. */
export type Retried = Pick<
  Batch,
  | "ticket"
  | "sentAt"
  | "retryAt"
  | "isRefused"
  | "emptyReadsLeft"
  | "timesSent"
  | "timesOverloaded"
  | "timesUnanswered"
  | "learner"
  | "staleMs"
  | "isLongPoll"
  | "witnesses"
>;

/** The opening or the closing of a session. */
export interface Registering extends Retried {
  readonly encode: (sender: Sender) => Uint8Array;
  /** The time when the client gives up, in milliseconds of its clock. */
  until: number;
}

/**
 * The time until an unanswered request is sent again, in milliseconds. It doubles with each attempt that gets no answer,
 * up to the second value, if the request takes a place in the log. Otherwise, such attempts alone could fill a slow cluster.
 */
const resendMs = 250;
const mostResendMs = 1000;
/**
 * A large request takes longer, and repeating it too early makes that worse. So it waits this many milliseconds more for each
 * 4 KiB, twice as many after the second attempt, and so on.
 */
const largeMs = 8;
const largeBytes = 4 * 1024;
/** From this size on, a copy of a request costs the cluster more than the empty reads that replace it. */
const minReplacedBytes = 256;
/** The time until a query that may wait on purpose is repeated. A replica answers a repeated query at once. */
const patienceMs = 1000;
/** The time until a refused request is sent to another node, in milliseconds. */
const retryMs = 40;
/**
 * How long the replicas are asked to close a session, in milliseconds. A session that stays open is forgotten later.
 */
const closingMs = 1000;

/**
 * Notes that the request is sent under a new ticket.
 *
 * @param sizeBytes the size of a request that takes a place in the log; undefined for queries
 */
export function stamp(retried: Retried, ticket: number, now: number, sizeBytes?: number): void {
  retried.ticket = ticket;
  retried.timesSent += 1;
  retried.isRefused = false;
  retried.retryAt = now + waitMsOf(retried, sizeBytes);
}

/** Sets the time at which a request, or its empty read, is late. */
export function awaitAnswer(retried: Retried, now: number, sizeBytes?: number): void {
  retried.isRefused = false;
  retried.retryAt = now + waitMsOf(retried, sizeBytes);
}

/** How long a client waits for an answer before it sends a request again. */
export function waitMsOf(
  retried: Pick<Retried, "isLongPoll" | "timesSent" | "timesUnanswered">,
  sizeBytes?: number,
): number {
  const moreMs = largeMs * retried.timesSent * Math.floor((sizeBytes ?? 0) / largeBytes);
  const againMs = sizeBytes === undefined ? resendMs : Math.min(resendMs * 2 ** retried.timesUnanswered, mostResendMs);
  return (isAwaited(retried) ? patienceMs : againMs) + moreMs;
}

/** This query may wait on purpose, so silence does not mean that the node is down. */
export function isAwaited({ isLongPoll, timesSent }: Pick<Retried, "isLongPoll" | "timesSent">): boolean {
  return isLongPoll && timesSent === 1;
}

/**
 * An idle session is replaced after this many milliseconds. Replicas forget the session that was unused for longest,
 * and clients that ended without closing have left theirs behind.
 */
const idleMs = 60_000;

/** A session that the replicas remember for a client. */
export class OpenSession {
  readonly number: number;
  /** The number of the last request, and of the last one that was answered. */
  asked = 0;
  #answered = 0;
  #answeredAt: number;

  constructor(number: number, now: number) {
    this.number = number;
    this.#answeredAt = now;
  }

  answered(sequence: number, now: number): void {
    if (sequence <= this.#answered) return;
    this.#answered = sequence;
    this.#answeredAt = now;
  }

  /**
   * Whether the session has not been used for a long time and has no request under way. A session with a cancelled
   * request never counts as idle, because the request's number prevents it from running after later ones.
   */
  isIdle(now: number): boolean {
    return this.#answered === this.asked && now - this.#answeredAt >= idleMs;
  }
}

export class Outstanding {
  /** By sequence, in order. */
  readonly requests = new Map<number, Batch>();
  /** By number. */
  readonly reads = new Map<number, Batch>();
  /** The opening of the session; the reply repeats its nonce. */
  opening: Registering | undefined;
  /** By session: requests to close sessions that this client no longer needs. */
  readonly closings = new Map<number, Registering>();
  /** Whether something may be due before the next rare tick. */
  isHurried = false;
  readonly #access: Access;
  readonly #hasReplicas: boolean;

  /** @param hasReplicas whether the client can send reads straight to a replica */
  constructor(access: Access, hasReplicas: boolean) {
    this.#access = access;
    this.#hasReplicas = hasReplicas;
  }

  get isRegistering(): boolean {
    return this.opening !== undefined || this.closings.size > 0;
  }

  /** Sessions that are being opened or closed. */
  get registering(): readonly Registering[] {
    return [...(this.opening === undefined ? [] : [this.opening]), ...this.closings.values()];
  }

  get all(): readonly Retried[] {
    return [...this.registering, ...this.requests.values(), ...this.reads.values()];
  }

  /** The number of reads without those that may wait on purpose. */
  get questions(): number {
    let count = 0;
    for (const { isLongPoll } of this.reads.values()) if (!isLongPoll) count += 1;
    return count;
  }

  /** The number of queries that wait on purpose, and without a deadline. */
  get longPolls(): number {
    let count = 0;
    for (const read of this.reads.values()) if (isAwaited(read) && !read.hasDeadline) count += read.open;
    return count;
  }

  /** How many of the questions accept older answers. */
  get staleQuestions(): number {
    let count = 0;
    for (const { isLongPoll, staleMs = 0 } of this.reads.values()) if (!isLongPoll && staleMs > 0) count += 1;
    return count;
  }

  opens(nonce: number, now: number): Registering {
    this.opening = { ...newRetried(now), until: Infinity, encode: (sender) => encodeOpen(sender, nonce) };
    return this.opening;
  }

  /** The session that is being opened is no longer needed. If it turns out to be open, it is closed. */
  opensInVain(now: number): void {
    if (this.opening !== undefined) this.opening.until = now + closingMs;
  }

  closes(session: number, now: number): Registering {
    const closing = {
      ...newRetried(now),
      until: now + closingMs,
      encode: (sender: Sender) => encodeClose(sender, session),
    };
    this.closings.set(session, closing);
    return closing;
  }

  /** Whether a request must be repeated, or a call in it passes its deadline, before the next rare tick. */
  isDueSoon(now: number): boolean {
    return [...this.requests.values(), ...this.reads.values()].some((batch) => batch.isDueSoon(now));
  }

  /** A request arrived before the `expected` one, so it was refused. It is sent again after the earlier ones. */
  cameTooEarly(expected: number, now: number): void {
    for (const batch of this.requests.values()) if (batch.sequence >= expected) this.resendSoon(batch, now);
  }

  /** Whether an empty read is sent in place of a copy. It is no cheaper if reads take a place in the log, too. */
  needsEmptyRead({ emptyReadsLeft, bytes }: Batch): boolean {
    return emptyReadsLeft > 0 && bytes.length >= minReplacedBytes && this.#access.reads === "confirmed";
  }

  /**
   * Whether the read goes to a replica. If the replica does not answer in time, the leader does. A read that accepts older answers
   * may need no majority, so it goes to replicas and to the leader in turns.
   */
  asksReplica({ staleMs, timesSent, isLongPoll }: Retried): boolean {
    if (!this.#hasReplicas || staleMs === undefined) return false;
    if (isLongPoll) return timesSent <= 2;
    return staleMs === 0 ? timesSent <= 1 : timesSent % 2 === 1;
  }

  /** Whether the batch is repeated together with another one. A stale read is not, because its replica would then never be late. */
  followsOthers(batch: Batch): boolean {
    const isStaleRead = (batch.staleMs ?? 0) > 0 && !batch.isLongPoll && this.asksReplica(batch);
    return !isStaleRead && !this.needsEmptyRead(batch);
  }

  /** The request whose empty reads have this number. */
  byEmptyRead(number: number): Batch | undefined {
    return [...this.requests.values()].find((batch) => batch.emptyRead === number);
  }

  /** The leader could not run the request yet. It gets another copy, without an empty read. */
  resendSoon(retried: Retried, now: number): void {
    retried.emptyReadsLeft = 0;
    this.retrySoon(retried, now);
  }

  /** The request was refused or is probably lost. An empty read finds the leader, because copies of a large one would delay an election. */
  retrySoon(retried: Retried, now: number): void {
    retried.isRefused = true;
    retried.emptyReadsLeft = Math.min(retried.emptyReadsLeft, 1);
    retried.retryAt = Math.min(retried.retryAt, now + retryMs);
    this.isHurried = true;
  }

  /** Gives up the requests for which no caller waits. The next request tells the replicas to skip their commands. */
  expire(now: number, needsOpening: boolean, abandoned: (attempt: Batch | Registering) => void): void {
    for (const sent of [this.requests, this.reads]) {
      for (const batch of sent.values()) {
        if (batch.open > 0) continue;
        abandoned(batch);
        sent.delete(batch.sequence);
      }
    }
    if (this.opening !== undefined && (!needsOpening || this.opening.until <= now)) {
      abandoned(this.opening);
      this.opening = undefined;
    }
    for (const [session, { until }] of this.closings) if (until <= now) this.closings.delete(session);
  }

  /** The node that was asked cannot help, so another one is asked soon. */
  retryAllSoon(now: number): void {
    for (const each of this.all) this.retrySoon(each, now);
  }

  /** The requests that must be repeated now. */
  late(now: number): readonly Batch[] {
    const late: Batch[] = [];
    for (const batch of this.requests.values()) if (batch.retryAt <= now) late.push(batch);
    for (const batch of this.reads.values()) if (batch.retryAt <= now) late.push(batch);
    return late;
  }

  /** The request with this ticket, unless it has been answered or sent again since. */
  byTicket(ticket: number): Batch | Registering | undefined {
    for (const batch of this.requests.values()) if (batch.ticket === ticket) return batch;
    for (const batch of this.reads.values()) if (batch.ticket === ticket) return batch;
    return this.registering.find((each) => each.ticket === ticket);
  }

  /** Whether enough learners have given this answer, for protocols in which a client needs several equal ones. */
  isBelieved(from: Address, reply: Answer, bytes: Uint8Array): boolean {
    const { answers } = this.#access;
    const node = nodeOf(from);
    if (roleOf(from) !== "learner" || !this.#access.nodes.includes(node)) return false;
    const asked = this.#askedFor(reply);
    if (asked === undefined) return false;
    asked.witnesses ??= new Witnesses(answers);
    return asked.witnesses.agree(node, bytes);
  }

  #askedFor(reply: Answer): Retried | undefined {
    switch (reply.kind) {
      case "opened":
        return this.opening;
      case "closed":
        return this.closings.get(reply.session);
      case "read":
        return this.reads.get(reply.sequence);
      default:
        return this.requests.get(reply.sequence);
    }
  }
}

/** The state of a request before its first attempt. */
function newRetried(sentAt: number): Retried {
  const never = { staleMs: undefined, isLongPoll: false, witnesses: undefined };
  return {
    ticket: 0,
    sentAt,
    retryAt: 0,
    isRefused: false,
    emptyReadsLeft: 0,
    timesSent: 0,
    timesOverloaded: 0,
    timesUnanswered: 0,
    learner: 0,
    ...never,
  };
}
