/**
 * The limits that affect clients and roles. A client that exceeds one gets a typed error. Other queues have their
 * limits next to their code.
 */

/** The length of a tick. The times for elections and heartbeats below are in ticks. */
export const tickMilliseconds = 10;

/**
 * A node counts as down once a sync of its log has taken this long: the role takes no more messages, the node is not
 * ready, and `synod doctor` does not count its vote. The alarm `SynodDiskStalls` repeats this time.
 */
export const stalledSyncMs = 5000;

export const limits = {
  /** Slots that a leader may have in flight: proposed, but not yet known to be chosen. */
  windowSlots: 64,
  /** Bytes of values that a leader may have in flight. */
  windowBytes: 8 * 1024 * 1024,
  /**
   * Bytes of requests that wait at a leader until there is room in the window. When they exceed this, the leader
   * refuses requests as overloaded.
   */
  queueBytes: 8 * 1024 * 1024,
  /** Bytes of one value, which is a batch of requests. A single request is never larger. */
  valueBytes: 1024 * 1024,
  /** The same in `multi` and `cheap`. Each cluster tells its clients its limit: see `Access`. */
  largeValueBytes: 1792 * 1024,
  /**
   * A client closes a batch at this size, and a leader joins requests into one value up to it. Each thread spends about
   * 15 µs on a frame, and all commands in the frame share this cost.
   */
  batchBytes: 128 * 1024,
  /** Reads that wait at a leader until its leadership is confirmed, or at a learner until it reaches their slot. */
  pendingReads: 16 * 1024,
  /**
   * A learner keeps votes for this many slots above the last delivered one. It fetches the values of later slots
   * afterwards.
   */
  learnerSlots: 1024,
  /** Bytes of accepted values in one answer to Prepare or CatchUp. The sender must ask again for the rest. */
  answerBytes: 4 * 1024 * 1024,
  /** The number of values in one such answer. This limits the memory for empty values, too. */
  answerValues: 64 * 1024,
  /** Bytes of one part of a snapshot that is sent to another learner. */
  snapshotPartBytes: 256 * 1024,
  /**
   * Bytes of accepted values that an acceptor keeps until the learner of its own node has a snapshot of them. Above
   * this limit, the acceptor relies on durable snapshots of other nodes. There must be so many of these that one
   * remains after any failure that the quorums tolerate. The learner of a large state may ask for more.
   */
  logBytes: 128 * 1024 * 1024,
  /**
   * Commands in one instance of Generalized Paxos; each request is a command. At this number, the leader closes the
   * instance.
   */
  historyCommands: 64,
  /**
   * Bytes of the commands in one instance of Generalized Paxos. At this size, the leader closes the instance. A frame
   * must have room for three times this size, a value and an answer: see `mostBytes` in its configuration.
   */
  historyBytes: 1024 * 1024,
  /** Messages of one role that may wait for a sync. Above this limit, the role drops new messages, as a network may. */
  waitingMessages: 16 * 1024,
  /** Bytes that a role may have logged but not synced. Above this limit, it drops new messages, too. */
  unsyncedBytes: 128 * 1024 * 1024,
  /** Bytes of one frame. */
  frameBytes: 16 * 1024 * 1024,
  /** Bytes of a frame that a client sends over a network. The limit is lower because many clients may send at once. */
  clientFrameBytes: 2 * 1024 * 1024,
  /**
   * Bytes that were sent on one path and that the receiver has not read yet. Above this limit, frames are dropped, as a
   * network may.
   */
  pathBytes: 64 * 1024 * 1024,
  /** Bytes of a key and of a value where there are no revisions: in `generalized`, in decrees, and in the commit protocols. */
  keyBytes: 1024,
  storedBytes: 512 * 1024,
  /** Bytes of a value in the store, and of a key. It is etcd's limit for a request. */
  largeStoredBytes: 1536 * 1024,
  /** Keys in one page of a list. A page ends earlier when it reaches this many bytes. */
  listedKeys: 1000,
  listedBytes: 64 * 1024,
  /** Named decrees that a role stores, and the bytes of their names and values. */
  decrees: 1024 * 1024,
  decreeBytes: 256 * 1024 * 1024,
  /** Sessions that a replica remembers. Above this limit, it forgets the session that was used longest ago. */
  sessions: 4096,
  /** Outstanding requests of one session. Replicas remember the replies until the client has acknowledged them. */
  sessionRequests: 64,
  /** Commands of one client that may be waiting or outstanding. */
  clientCommands: 64 * 1024,
  /** Undecided transactions at one role. */
  transactions: 1024,
  /** Writes of one transaction at one participant. */
  transactionWrites: 256,
  /**
   * Outcomes of transactions that a role remembers. A client that asks for an older transaction is told that it is too
   * old. Outcomes that a participant may still need are never forgotten. When there are this many of them, no new
   * transaction begins.
   */
  outcomes: 64 * 1024,
  /** Bytes of the keys and values of a participant. Each log segment begins with all of them. */
  participantBytes: 8 * 1024 * 1024,
} as const;

/** The limits that roles enforce, as explained in `limits`. They must be the same on all nodes. */
export interface Bounds {
  /** At most `learnerSlots`, so that learners can hold everything that a leader has in flight. */
  readonly windowSlots: number;
  readonly windowBytes: number;
  readonly queueBytes: number;
  readonly valueBytes: number;
  readonly batchBytes: number;
  readonly pendingReads: number;
  readonly learnerSlots: number;
  readonly answerBytes: number;
  readonly answerValues: number;
  readonly logBytes: number;
}

export interface Timing {
  /** The time between two heartbeats of a leader, in ticks. */
  readonly heartbeatTicks: number;
  /** The same while nothing is chosen; by default no longer. */
  readonly idleHeartbeatTicks?: number;
  /**
   * A leader sends a heartbeat with a new commit point in this tick if no Accept has told it to the other nodes by then; by
   * default, in the first.
   */
  readonly announceTicks?: number;
  /**
   * The shortest silence after which a leader is suspected, in ticks. The actual time is random, up to twice as long.
   */
  readonly electionTicks: number;
  /**
   * A longer silence for `multi` and `cheap`, after which a leader is suspected, or steps down. The random part and all other
   * multiples of `electionTicks` stay as they are.
   */
  readonly timeoutTicks?: number | undefined;
  /** The time after which a proposer repeats an unanswered message, in ticks. */
  readonly retryTicks: number;
  /** The time after which a learner that is behind asks for missing slots, in ticks. */
  readonly catchUpTicks: number;
}

/** The default times. */
export const timing: Timing = { heartbeatTicks: 5, electionTicks: 20, retryTicks: 10, catchUpTicks: 2 };

/**
 * The election timeouts that users may choose. Heartbeats stay the same, so nodes with different timeouts work together. Calls
 * must outlast an election, and find the new leader, within their default deadline of 5 seconds.
 */
export const electionTimeouts = { minMs: timing.electionTicks * tickMilliseconds, maxMs: 2000 } as const;

/** For how many ticks a leader, or its quorum, may be silent. */
export function timeoutOf({ electionTicks, timeoutTicks = electionTicks }: Timing): number {
  return timeoutTicks;
}
