/**
 * The output of a role: everything that the driver should do for it, as data. The driver reuses one output, and empties
 * its arrays after each turn.
 *
 * Messages in `send` may leave at once. Messages in `sendAfterPersist` leave only when every entry that the role has
 * ever put into `persist` is on stable storage.
 */
import type { Address, NodeRole } from "./address.ts";

export interface Envelope<Message> {
  readonly to: Address;
  readonly message: Message;
  /** A sleeping receiver need not wake for this message, unless it awaits an answer: see `RoleMachine.isAwaiting`. A host may also hold it back until its next tick. */
  readonly mayWait?: boolean;
}

export interface Output<Message, Entry, Delivery> {
  /** Messages that leave at once. */
  readonly send: Envelope<Message>[];
  /** Entries to write to stable storage, in this order. */
  readonly persist: Entry[];
  /**
   * Messages that leave only after everything in `persist`, from this turn and before, is durable: promises and
   * accepted votes.
   */
  readonly sendAfterPersist: Envelope<Message>[];
  /** Results for the host, in slot order. Each slot appears once. */
  readonly deliver: Delivery[];
  /**
   * Log entries about slots up to this one are no longer needed once everything in `persist` is durable; 0 for none.
   * The driver resets it.
   */
  trimThrough: number;
}

export function newOutput<Message, Entry, Delivery>(): Output<Message, Entry, Delivery> {
  return { send: [], persist: [], sendAfterPersist: [], deliver: [], trimThrough: 0 };
}

/**
 * Empties an array but keeps its allocated memory. Setting `length` to 0 would release the memory, and takes longer.
 */
export function empty(list: unknown[]): void {
  while (list.length > 0) list.pop();
}

/**
 * A role: a deterministic state machine. Time is a count of ticks. Randomness is injected, and so is a clock where
 * ticks are not precise enough, because a thread that is held up misses ticks.
 *
 * @typeParam Message the messages of its protocol, as a union discriminated by `kind`
 * @typeParam Entry what it writes to stable storage: messages of the same union, so that one codec writes both
 * @typeParam Delivery what it reports to its host
 */
export interface RoleMachine<Message, Entry extends Message = Message, Delivery = never> {
  /** Takes one message. */
  step(from: Address, message: Message, out: Output<Message, Entry, Delivery>): void;
  /** One tick of time has passed. */
  tick(out: Output<Message, Entry, Delivery>): void;
  /**
   * The number of the next ticks in which the role has nothing to do unless a message arrives. A thread sleeps through
   * them. Without it, the role gets each tick.
   */
  readonly quietTicks?: number;
  /** Passes at most `quietTicks` ticks at once. */
  pass?(ticks: number): void;
  /** Whether the role needs a message soon. Until then, each message wakes its thread, even one that may wait. */
  readonly isAwaiting?: boolean;
  /** A few entries that no message waits for may stay unsynced for this many ticks, or until the thread wakes after that; 0 by default. */
  readonly syncDelayTicks?: number;
  /** The inbox is empty, so requests that waited to be batched are sent. Called once a turn. */
  flush(out: Output<Message, Entry, Delivery>): void;
  /**
   * Restores one entry from stable storage. Entries come in the order in which they were persisted, before the first
   * step.
   */
  restore(entry: Entry): void;
  /**
   * Log entries before the next restored one are damaged. None of them was about a slot above `through`, which is
   * undefined when that is unknown. A checkpoint follows. Returns whether the role can continue. A role without this
   * method cannot. No role survives damage in the newest segment: it has the latest promise, which no other node knows.
   */
  lost?(through: number | undefined): boolean;
  /** Whether other nodes still have to replace entries that were damaged here. */
  readonly lacks?: boolean;
  /** Entries that replace all persisted state that does not belong to a slot. A new log segment begins with them. */
  checkpoint(): readonly Entry[];
  /**
   * A new log segment has begun, so all entries until now can be read again. The role may free the memory of their values.
   * After a restart, this is also called between the restored entries of two segments. `older` works once all are restored.
   *
   * @param older the entries of each older segment that may concern a slot, oldest first. It ends at a segment that cannot be read.
   *   It may leave out the segments of the first `skipped` calls.
   */
  rotated?(older: (slot: number, skipped?: number) => Iterable<readonly Entry[]>): void;
  /** State for observers: ballots, slots, counts. */
  status(): RoleStatus;
}

/** Fields of a status that programs read. Each role has only some of them, and may have others for human readers. */
export interface StatusFields {
  /** What the role does now, such as `leading`, `following` or `member`. */
  readonly state?: string;
  /** The phase of a proposer of a single decree. */
  readonly phase?: string;
  /** The part of a server of primary-backup: `primary`, `backup` or `idle`. */
  readonly is?: string;
  /** The ballot that the role uses, or has promised. */
  readonly ballot?: number;
  /** The ballot that an acceptor of a single decree has promised. */
  readonly promised?: number;
  /** The node that leads as far as this role knows, or 0. */
  readonly leader?: number;
  /** All slots up to here are chosen, as far as a leader knows. */
  readonly commitPoint?: number;
  /** All slots up to here are chosen, as far as an acceptor knows. */
  readonly chosenThrough?: number;
  /** The last slot in which an acceptor has accepted a value. */
  readonly highestSlot?: number;
  /** The log no longer contains the slots up to here. */
  readonly trimmedThrough?: number;
  /** A learner has delivered all slots up to here. */
  readonly delivered?: number;
  /** Slots that the role keeps in memory. */
  readonly slotsHeld?: number;
  /** A member of derecho has all messages up to here. */
  readonly held?: number;
  /** The number of the newest membership or view. */
  readonly membership?: number;
  /** The members, as node numbers separated by commas. */
  readonly members?: string;
  /** The number of a member's life. It grows when the member has lost its log. */
  readonly life?: number;
  /** Whether too few members of the last view are left to continue. */
  readonly lostView?: boolean;
  /** Reads that a leader has answered under its lease. */
  readonly leasedReads?: number;
  /** Reads that a learner has answered from a state that may be old. */
  readonly staleReads?: number;
  /** Keys that transactions have locked at a participant. */
  readonly locks?: number;
  /** Transactions that a participant has voted for, and whose outcome it does not know. */
  readonly inDoubt?: number;
  /** Transactions whose outcome an acceptor does not know. */
  readonly undecided?: number;
  /** Transactions or requests that a coordinator or server is working on. */
  readonly underWay?: number;
  /** The number of a view of primary-backup. */
  readonly view?: number;
  /** The primary of this view, or 0. */
  readonly primary?: number;
  /** The backup of this view, or 0. */
  readonly backup?: number;
  /** The slot of the newest durable snapshot, or 0. */
  readonly snapshotSlot?: number;
  /** Its size. */
  readonly snapshotBytes?: number;
  /** Snapshots made since the role started. */
  readonly snapshotsTaken?: number;
  /** Snapshots that were not made because the disk is full. */
  readonly snapshotsWithoutRoom?: number;
  /** Commands that the replica has applied. */
  readonly commands?: number;
  /** The error of the state machine, if it has failed. */
  readonly machineFailure?: string;
  /** The `code` of that error. */
  readonly machineFailureCode?: string;
  /** Log entries written since the role started. */
  readonly entries?: number;
  /** Syncs of the log since the role started. */
  readonly syncs?: number;
  /** The size of the log. */
  readonly logBytes?: number;
  /** Messages in the inbox. */
  readonly waitingMessages?: number;
  /** The part of the last second in which the thread was busy, 0 to 1. */
  readonly utilization?: number;
  /** Messages that the thread has sent. */
  readonly sentMessages?: number;
}

export type RoleStatus = StatusFields & Readonly<Record<string, number | string | boolean>>;

/** A random number in [0, 1), injected so that a run can be repeated. */
export type Random = () => number;

/**
 * The time on the node's clock since some moment in the past, in ticks and fractions of them. It never goes back, and
 * it continues while the thread is held up.
 */
export type Clock = () => number;

/** The status of a role, and where it runs. */
export interface RoleReport {
  readonly node: number;
  readonly role: NodeRole;
  /** The id of the worker thread. */
  readonly thread: number;
  readonly status: RoleStatus;
}
