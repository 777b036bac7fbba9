/** The replica of a node, for readers in its thread. */
import type { ReplicationOptions } from "@synod/driver";
import { ReplicaUnavailable } from "@synod/replica/internal";

type Pushes = NonNullable<ReplicationOptions<unknown, unknown>["pushes"]>;

export class LocalReplica {
  readonly #followers = new Set<() => boolean>();
  #query: Parameters<Pushes>[0] | undefined;
  /** Whether a query would now see a key whose deadline has come. */
  readonly seesOverdue: (query: Uint8Array) => boolean;

  constructor(seesOverdue: LocalReplica["seesOverdue"]) {
    this.seesOverdue = seesOverdue;
  }

  /**
   * Answers a query from the present state. The next call overwrites the answer.
   *
   * @throws ReplicaUnavailable, or the error with which the store refuses the query
   */
  query(query: Uint8Array): Uint8Array {
    if (this.#query === undefined) throw new ReplicaUnavailable("it is a witness, or its replica has not started");
    return this.#query(query);
  }

  /** Calls `applied` after each slot, until the returned function is called. It returns whether its reader waited for that slot. */
  follow(applied: () => boolean): () => void {
    this.#followers.add(applied);
    return () => void this.#followers.delete(applied);
  }

  /** See `ReplicationOptions.pushes`. */
  readonly pushes: Pushes = (query) => {
    this.#query = query;
    let hasWaited = false;
    for (const applied of this.#followers) hasWaited = applied() || hasWaited;
    return hasWaited;
  };
}
