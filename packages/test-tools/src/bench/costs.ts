/** Measures the costs of commands other than time: slots, syncs and messages. */
import type { Cluster, ClusterStatus } from "@synod/cluster";
import type { RoleStatus } from "@synod/protocol";
import * as Effect from "effect/Effect";
import { delaysOf } from "./delays.ts";
import { rounded } from "./measure.ts";

export interface Costs {
  /** Commands per slot; 0 for protocols without slots. */
  readonly meanBatch: number;
  /** Messages per command, including those of clients, heartbeats and answers. */
  readonly messagesPerCommand: number;
  /**
   * Message delays from the request to the answer, taken from the protocol's scenario without failures; 0 when there is
   * no such scenario.
   */
  readonly messageDelays: number;
  /** Syncs of the logs of all roles together. */
  readonly syncsPerSecond: number;
}

interface Totals {
  slots: number;
  /** The total of all roles. */
  syncs: number;
  messages: number;
}

/** Adds up several rounds, without the time between them. */
export class CostMeter {
  readonly #cluster: Cluster;
  readonly #totals: Totals = { slots: 0, syncs: 0, messages: 0 };

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  round<Failure>(run: Effect.Effect<void, Failure>): Effect.Effect<void, Failure> {
    const read = Effect.promise(async () => totalsOf(await this.#cluster.status()));
    return Effect.gen({ self: this }, function* () {
      const before = yield* read;
      yield* run;
      const after = yield* read;
      for (const name of ["slots", "syncs", "messages"] as const) this.#totals[name] += after[name] - before[name];
    });
  }

  /**
   * @param commands the number of commands in all rounds, @param opsPerSecond the measured speed, because syncs during
   *   the warm-up must not count
   */
  report(commands: number, opsPerSecond: number): Costs {
    const { slots, syncs, messages } = this.#totals;
    const { data, plan } = this.#cluster.options;
    const messagesPerCommand = messages / commands;
    return {
      meanBatch: slots === 0 ? 0 : rounded(commands / slots, 1),
      // Below 1, more digits are needed: many plain messages travel together.
      messagesPerCommand: rounded(messagesPerCommand, messagesPerCommand < 1 ? 6 : 2),
      messageDelays: delaysOf(plan.protocol),
      syncsPerSecond: data === undefined ? 0 : Math.round((syncs / commands) * opsPerSecond),
    };
  }
}

function totalsOf({ roles, sentMessages: messages }: ClusterStatus): Totals {
  let committed = 0;
  let delivered = 0;
  let syncs = 0;
  for (const { report } of roles) {
    const status: RoleStatus = report?.status ?? {};
    committed = Math.max(committed, status.commitPoint ?? 0);
    delivered = Math.max(delivered, status.delivered ?? 0);
    syncs += status.syncs ?? 0;
  }
  // Leaders of Byzantine protocols report no commit point, because the other nodes do not trust them.
  return { slots: committed > 0 ? committed : delivered, syncs, messages };
}
