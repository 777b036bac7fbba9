/** Exhibits: reads of separate nodes, which answer from their own replicas. */
import { roleOf } from "@synod/protocol";
import { rewrite } from "@synod/stage/internal";
import { byteString } from "@synod/wire/internal";
import { NodeServer } from "@synod/world/protocols";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithAcceptor, multiWithProposer } from "../parts/multi.ts";

const indexOfDeposed: Exhibit = {
  name: "index-of-a-deposed-leader",
  title: "An acceptor passes on the read index of a leader, although it has promised a higher ballot",
  story:
    "A follower gets its read index without a round of heartbeats: the index passes the acceptors of the leader and of " +
    "the follower, which are a quorum. That confirms the leader only if each of them refuses an index of a lower ballot " +
    "than it has promised. Otherwise the index may lack what the next leader has acknowledged.",
  source: "Ongaro 2014 (dissertation), §6.4",
  simulation: multiWithAcceptor((status) => ({
    step(from, message, step, out) {
      const ballot = Number(status().ballot);
      if (message.kind !== "ReadIndex" || message.ballot >= ballot) return step(from, message);
      step(from, { ...message, ballot, commitPoint: Math.min(message.commitPoint, Number(status().chosenThrough)) });
      rewrite(out.send, (sent) =>
        sent.message.kind === "ReadIndex" && sent.message.query === message.query ? { ...sent, message } : sent,
      );
    },
  })),
  options: { separateNodes: true, nodes: 3, seconds: 3, faults: ["reordering", "pause"] },
};

const indexBeforeRecovery: Exhibit = {
  name: "index-before-recovery",
  title:
    "A new leader gives a follower its commit point as the read index, before it has finished the slots that it took over",
  story:
    "The commit point covers every acknowledged write only if the same leader has acknowledged them all. A new leader " +
    "may not know yet which of the last slots are chosen, and its predecessor may have answered their clients. So the " +
    "read index must wait until the slots of earlier leaders are chosen in the new ballot.",
  source: "Ongaro 2014 (dissertation), §6.4; etcd-io/etcd issue 7331",
  simulation: multiWithProposer((status, { isThrifty, learning }) => {
    // Other leaders do not take the commit point for the read index.
    if (isThrifty !== true || learning === "every") return {};
    const noted = new Map<string, number>();
    return {
      step(from, message, step) {
        const { state, commitPoint } = status();
        if (message.kind === "Read" && roleOf(from) === "learner" && state === "leading")
          noted.set(byteString(message.query), Number(commitPoint));
        step(from, message);
      },
      output(out) {
        rewrite(out.send, (sent) => {
          const { message } = sent;
          const slot = "query" in message ? noted.get(byteString(message.query)) : undefined;
          if (slot === undefined) return sent;
          if (message.kind === "ReadIndex") return { ...sent, message: { ...message, commitPoint: slot } };
          return message.kind === "ReadAt" ? { ...sent, message: { ...message, slot } } : sent;
        });
      },
    };
  }),
  options: { separateNodes: true, nodes: 3, seconds: 5, faults: ["several-crash", "slow-node"] },
};

class HastyServer extends NodeServer {
  protected override afterReadIndex(read: () => void): void {
    this.options.life.later(read);
  }
}

const indexNotAwaited: Exhibit = {
  name: "index-not-awaited",
  title: "A node answers a linearizable read from its own replica, without waiting for a read index",
  story:
    "A node answers a write when its own replica has applied it, so a client that stays with one node always finds its " +
    "own writes. But another node may have answered a later write, which this replica has not heard of. Only a " +
    "serializable read may go to the replica at once.",
  source: "Ongaro 2014 (dissertation), §6.4; otoolep/hraftd issue 22",
  simulation: multiWith({ nodeServer: (options) => new HastyServer(options) }),
};

export const readIndexExhibits: readonly Exhibit[] = [indexOfDeposed, indexBeforeRecovery, indexNotAwaited];
