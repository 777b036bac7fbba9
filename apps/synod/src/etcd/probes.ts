/** Asks the other members for their status from time to time, to measure whether and how fast they answer. */
import { NotAnswered, type RemoteCluster } from "@synod/client";
import type { MemberView } from "@synod/etcd";
import { syncBounds } from "@synod/storage";

export interface Probed {
  /** The member's id as etcd shows it, and its present node. */
  readonly id: string;
  node: number;
  failures: number;
  /** A count for each of `syncBounds`, and one for longer times. */
  readonly roundTrips: { readonly counts: number[]; seconds: number };
}

export class Probes {
  all: readonly Probed[] = [];
  readonly #cluster: Pick<RemoteCluster, "ask">;

  constructor(cluster: Pick<RemoteCluster, "ask">) {
    this.#cluster = cluster;
  }

  async probe(others: readonly MemberView[]): Promise<void> {
    this.all = others.map((member) => {
      const id = member.id.toString(16);
      const roundTrips = { counts: [...syncBounds, Infinity].map(() => 0), seconds: 0 };
      const known = this.all.find((each) => each.id === id) ?? { id, failures: 0, roundTrips };
      return Object.assign(known, { node: member.node });
    });
    await Promise.all(this.all.map((each) => this.#ask(each)));
  }

  async #ask(probed: Probed): Promise<void> {
    const since = performance.now();
    try {
      await this.#cluster.ask(probed.node, "status");
    } catch (failure) {
      if (!(failure instanceof NotAnswered)) throw failure;
      probed.failures += 1;
      return;
    }
    const seconds = (performance.now() - since) / 1000;
    const { roundTrips } = probed;
    const index = syncBounds.findLastIndex((bound) => bound < seconds) + 1;
    roundTrips.counts[index] = (roundTrips.counts[index] ?? 0) + 1;
    roundTrips.seconds += seconds;
  }
}
