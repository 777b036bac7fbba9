/** Asks the other members for their status whenever the metrics are read, to measure whether and how fast they answer. */
import { NotAnswered, type RemoteCluster } from "@synod/client/internal";
import type { ClusterSource, MemberView } from "@synod/etcd";
import { syncBounds } from "@synod/storage/internal";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";

export interface Probed {
  /** The member's id as etcd shows it, and its present node. */
  readonly id: string;
  node: number;
  failures: number;
  /** A count for each of `syncBounds`, and one for longer times. */
  readonly roundTrips: { readonly counts: number[]; seconds: number };
}

/** How long the metrics wait for the answers, in milliseconds. Later ones count the next time. */
const waitMs = 100;

export class Probes {
  #all: readonly Probed[] = [];
  readonly #memberId: bigint;
  #asking: Promise<unknown> | undefined;
  readonly #cluster: Pick<RemoteCluster, "ask">;

  constructor(cluster: Pick<RemoteCluster, "ask">, { memberId }: Pick<ClusterSource, "memberId">) {
    this.#memberId = memberId;
    this.#cluster = cluster;
  }

  async probe(members: readonly MemberView[] = []): Promise<readonly Probed[]> {
    const others = members.filter(({ id, node }) => id !== this.#memberId && node !== 0);
    this.#all = others.map((member) => {
      const id = member.id.toString(16);
      const roundTrips = { counts: [...syncBounds, Infinity].map(() => 0), seconds: 0 };
      const known = this.#all.find((each) => each.id === id) ?? { id, failures: 0, roundTrips };
      return Object.assign(known, { node: member.node });
    });
    this.#asking ??= Promise.all(this.#all.map((each) => this.#ask(each))).finally(() => (this.#asking = undefined));
    await Promise.race([this.#asking, setTimeout(waitMs, undefined, { ref: false })]);
    return this.#all;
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
