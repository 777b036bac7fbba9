/**
 * The errors of a command. After each of them except `CommandRefused`, the command may have taken effect, or may still
 * do so, unless it was never sent.
 */
import type { ChangeRefusal } from "@synod/protocol/internal";
import type { Refusal } from "@synod/replica";
import { TaggedError } from "./tagged-error.ts";

/** Until the deadline, too few acceptors answered. */
export class NoQuorum extends TaggedError("NoQuorum")<{
  /** The number of acceptors that answered. */
  readonly reachable: number;
  /** The number of acceptors in a quorum. */
  readonly needed: number;
  /** How long it was tried, in milliseconds. */
  readonly afterMs: number;
}> {
  override get message(): string {
    return `no quorum: ${this.reachable} of ${this.needed} needed acceptors answer, tried for ${this.afterMs} ms; restart a node, or check the network`;
  }
}

/** The deadline has passed without an answer, or an answer is not possible any more. */
export class Timeout extends TaggedError("Timeout")<{
  /** How long it was tried, in milliseconds. */
  readonly afterMs: number;
  /** The cause and what to do, if they are known. */
  readonly reason?: string;
}> {
  override get message(): string {
    return `timeout: ${this.reason ?? `no answer within ${this.afterMs} ms; the command may still take effect`}`;
  }
}

/**
 * A queue is full, in this client or at the leader, so try again later. If this client refused the command, it has no
 * effect. If the leader refused it, it may still take effect: the network may deliver a second copy when the leader has
 * room again, and other commands of the same batch may have later deadlines.
 */
export class Overloaded extends TaggedError("Overloaded")<{
  /** Describes the queue that is full. */
  readonly message: string;
  /** False when this client refused it at once. */
  readonly mayTakeEffect: boolean;
}> {}

/** The caller's AbortSignal fired. */
export class Cancelled extends TaggedError("Cancelled")<{
  readonly reason: unknown;
  /** False if the call has no lasting effect, for example because the signal had aborted before it. */
  readonly mayTakeEffect?: boolean;
}> {
  override get message(): string {
    return `cancelled: the command ${this.mayTakeEffect === false ? "was not sent" : "may still take effect"}`;
  }
}

/** The replicas have forgotten this client's session, so they do not know whether the command has already run. */
export class SessionExpired extends TaggedError("SessionExpired") {
  override get message(): string {
    return "session expired: the replicas have forgotten this client, because the cluster was recovered, or too many others were more active (then close clients that you no longer need); this command may have taken effect, and later ones use a new session";
  }
}

/**
 * Too many other transactions have ended since this one began, so its outcome is not known any more. It will not be
 * committed from now on. If the client had requested the commit before, the transaction may already be committed.
 */
export class TransactionExpired extends TaggedError("TransactionExpired")<{
  readonly transaction: number;
}> {
  override get message(): string {
    return (
      `transaction ${this.transaction} is too old: too many others have ended since it began; ` +
      "it is not committed, unless an earlier attempt to commit it succeeded; begin a new one"
    );
  }
}

/** The command has no answer; `outcome` says whether it has run. */
export class CommandRefused extends TaggedError("CommandRefused")<{
  readonly message: string;
  /**
   * `refused`: the state machine refused the command, and nothing has changed. `not-run`: the command has not run,
   * because its answer did not fit beside others; try again. `unanswered`: the command has run, but its answer is too
   * large or cannot be sent.
   */
  readonly outcome: Refusal;
}> {}

/** The command has run, but this client's codec cannot read the reply: another state machine sent it. */
export class UnreadableReply extends TaggedError("UnreadableReply")<{
  readonly message: string;
  readonly cause: unknown;
}> {}

/**
 * The state machine has failed on all replicas that answer. They run nothing until they are restarted. The command
 * may be in the log, and then takes effect when the replicas continue.
 */
export class MachineHalted extends TaggedError("MachineHalted")<{
  /** Describes the failure, and what to do. */
  readonly reason: string;
}> {
  override get message(): string {
    return `the replicas have halted: ${this.reason}`;
  }
}

/** The client lacks the permission for this call. Nothing was sent. */
export class NotPermitted extends TaggedError("NotPermitted")<{
  /** The permission in the client's certificate or token. */
  readonly may: string;
}> {
  override get message(): string {
    return `not permitted: this client may only ${this.may}; ask for a certificate or a token that may do more`;
  }
}

interface Missed {
  /** Nodes that are down, and may still have the missing messages. */
  readonly silent?: readonly number[];
  /** The position after the missing messages. */
  readonly next?: number;
}

/**
 * The next messages are not stored any more: too many arrived while the member was down, or while this client did not
 * read.
 */
export class MessagesMissed extends TaggedError("MessagesMissed")<Missed> {
  constructor(missed: Missed = {}) {
    super(missed);
  }

  override get message(): string {
    const { silent = [], next } = this;
    const why =
      silent.length === 0
        ? "the next ones are no longer stored, because the member was down or the reader was too slow: begin again"
        : `only node ${silent.join(" or ")} may still have the next ones, and is down: restart it and continue from the same position, or begin again`;
    const behind = next === undefined ? "from the oldest message" : `from ${next}, which is after them`;
    return `messages were missed: ${why} ${behind}`;
  }
}

/**
 * A watch cannot continue from the given revision. The revision is too old, and replicas have forgotten the writes
 * after it. Or the store has not reached it, because it was restored from a backup or is another store.
 */
export class ChangesMissed extends TaggedError("ChangesMissed")<{
  readonly from: number;
  /** The revision of the store, where that is lower. */
  readonly reached?: number;
}> {
  override get message(): string {
    const { from, reached } = this;
    const why =
      reached === undefined
        ? `the store has forgotten the writes since revision ${from}`
        : `revision ${from} belongs to another store, or to this one before it was restored; its revision is ${reached}`;
    return `changes were missed: ${why}; watch without from, which first reports all keys`;
  }
}

/**
 * A client cannot learn whether its group has passed a barrier. Its key has expired, and either that part of the history is
 * compacted, or its session expired before its arrival was confirmed.
 */
export class BarrierMissed extends TaggedError("BarrierMissed")<{
  readonly key: string;
}> {
  override get message(): string {
    return `the group of this client may have passed the barrier ${this.key} while the client was cut off; find out whether the others have gone on before you wait again, or raise ttlMs`;
  }
}

/** The lock may have another holder now: this client could not confirm it in time, or somebody has broken it. */
export class LockLost extends TaggedError("LockLost")<{
  readonly key: string;
}> {
  override get message(): string {
    // The name of a place in a semaphore begins with "\0semaphore/NAME\0".
    const name = this.key.startsWith("\0") ? this.key.split("\0")[1] : this.key;
    return `the lock ${name} is lost: another client may have it now; stop the work that needs it, and take the lock again`;
  }
}

/** A worker no longer has a job, and cannot complete it. Another attempt follows if the job has one left. */
export class JobLost extends TaggedError("JobLost")<{
  readonly queue: string;
  readonly id: string;
  readonly reason: string;
}> {
  override get message(): string {
    return `the job ${this.id} of the queue ${this.queue} is lost: ${this.reason}; stop its work, because it may run again`;
  }
}

/** A value does not fit the schema of its collection. Nothing was written. */
export class InvalidValue extends TaggedError("InvalidValue")<{
  /** The key in the store, with the prefix of the collection. */
  readonly key: string;
  /** True for a value that was read from the store, false for one that was to be written. */
  readonly isStored: boolean;
  /** What is wrong, and the names of the fields that lead there. */
  readonly issues: readonly { readonly path: readonly string[]; readonly message: string }[];
}> {
  override get message(): string {
    const shown = this.issues
      .slice(0, 5)
      .map(({ path, message }) => [path.join("."), message].filter(Boolean).join(": "));
    if (shown.length < this.issues.length) shown.push(`and ${this.issues.length - shown.length} more`);
    const key = JSON.stringify(this.key);
    const faults = shown.join("; ");
    return this.isStored
      ? `the stored value of ${key} does not fit the schema (${faults}): put another value, delete the key, or let the schema accept it`
      : `the value for ${key} does not fit the schema, and was not stored (${faults})`;
  }
}

/** The client was asked for a service that the cluster's protocol does not have. */
export class WrongService extends TaggedError("WrongService")<{
  readonly message: string;
}> {}

/** The client has been closed. */
export class Closed extends TaggedError("Closed") {
  override get message(): string {
    return "the client is closed";
  }
}

/**
 * The change of members was refused. If an earlier attempt was under way when the leader was replaced, that attempt may
 * still succeed.
 */
export class ChangeRefused extends TaggedError("ChangeRefused")<{
  /** The reason. */
  readonly reason: string;
  /** The leader's code for the reason; undefined if the change was refused before it got there. */
  readonly refusal?: ChangeRefusal | undefined;
  /** How many new members answer, and how many are needed; 0 if the reason is a different one. */
  readonly reachable?: number;
  readonly needed?: number;
}> {
  override get message(): string {
    const { reason, reachable = 0, needed = 0 } = this;
    if (this.refusal === "the node is an auxiliary, and auxiliaries cannot change")
      return `refused: ${reason}; if a witness has lost its data, stop all nodes and run synod recover`;
    return `refused: ${reason}${needed === 0 ? "" : `: ${reachable} of ${needed} needed`}`;
  }
}

export type ClientError =
  | NoQuorum
  | Timeout
  | Overloaded
  | Cancelled
  | SessionExpired
  | CommandRefused
  | UnreadableReply
  | MachineHalted
  | NotPermitted
  | Closed;
