/** The replica of a node, for clients in its thread. */
import type { ReplicationOptions } from "@synod/driver";

type Pushes = NonNullable<ReplicationOptions<unknown, unknown>["pushes"]>;

export class LocalReplica {
  readonly #followers = new Set<() => boolean>();
  #query: Parameters<Pushes>[0] | undefined;

  /** Answers a query from the present state; undefined if there is none that can be trusted. The next call overwrites the answer. */
  query(query: Uint8Array): Uint8Array | undefined {
    return this.#query?.(query);
  }

  /** Calls `applied` after each slot, until the returned function is called. It returns whether its client waited for that slot. */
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
