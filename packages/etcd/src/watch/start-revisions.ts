/**
 * Finds the revision at which a watch is created. Go's client creates the watches of a stream one after the other, so a round trip for
 * each would make it slow to resume thousands of them.
 */
import { performance } from "node:perf_hooks";
import type { Call } from "../server/method.ts";
import type { Backing } from "../services/backing.ts";

/** For this long after a majority has answered, the node's own replica is recent enough. */
const recentMs = 100;

export class StartRevisions {
  readonly #backing: Backing;
  /** When the last linearizable read that was answered had begun. */
  #confirmedAtMs = -Infinity;

  constructor(backing: Backing) {
    this.#backing = backing;
  }

  /**
   * A watch without `start` begins after everything that was acknowledged until now. Any other one gets the same events whichever
   * revision it is created at. So, as in etcd, that need only include what this node has answered. Rejects with a GrpcError.
   */
  async find(start: number, call: Call): Promise<number> {
    const nowMs = performance.now();
    if (start > 0 && nowMs - this.#confirmedAtMs < recentMs) {
      const own = this.#backing.internals?.localRevision();
      if (own !== undefined && own >= Math.max(start - 1, this.#backing.knownRevision)) return own;
    }
    const revision = await this.#backing.revision(call);
    this.#confirmedAtMs = nowMs;
    return revision;
  }
}
