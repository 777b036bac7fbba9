/**
 * The counters of a replica.
 */

/** Counters since the replica was created. They are not part of its state. */
export interface ReplicaCounters {
  /** Commands and queries that the machine has run. */
  commands: number;
  /** Repeated requests. They were answered from memory, or not at all if the client already had the reply. */
  repeated: number;
  /** Requests that arrived before an earlier request of the same session. */
  outOfOrder: number;
  /** Requests whose session or reply the replica has forgotten. */
  expired: number;
  /** Commands and queries that were invalid, or whose reply was too large. */
  refused: number;
  /** Invalid entries and reads, and the rests of values after an impossible size. */
  malformed: number;
}

export function newCounters(): ReplicaCounters {
  return { commands: 0, repeated: 0, outOfOrder: 0, expired: 0, refused: 0, malformed: 0 };
}
