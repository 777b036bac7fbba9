/** Exhibits: a leader whose disk stalls without reporting an error. */
import { addressOf, unchanged } from "@synod/protocol/internal";
import type { Fault } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { multiWithProposer } from "../parts/multi.ts";

/** Stalls the disk of the leader for longer than any client waits. */
const stall: Fault = { index: 0, name: "disk-stall", at: 800_000, microseconds: 60_000_000, nodes: [1], amount: 1 };

const stalledLeaderStays: Exhibit = {
  name: "stalled-leader-stays",
  title: "A leader whose disk no longer responds stays leader, because the others answer its heartbeats",
  story:
    "The disk of an etcd leader stopped responding. The leader could write nothing, but remained leader the whole " +
    "time. A heartbeat needs no disk: it shows only that the process runs and the network works, so the other nodes " +
    "did not elect another leader. In this exhibit, the others still choose values without the leader's vote, but " +
    "clients get no answers, because the node that answers them needs the values from that disk. A leader must watch " +
    "its own disk, and let another member lead when the disk stops responding.",
  source: "etcd-io/etcd issue 13527 (2021)",
  simulation: multiWithProposer((_status, _configuration, node) => ({
    step(from, message, step) {
      step(from, message);
      if (message.kind !== "HeartbeatAck") return;
      const promise = { ballot: message.ballot, from: 1, chosenThrough: 0, accepted: [], next: 0 };
      // Pretends that its own acceptor has written everything.
      step(addressOf("acceptor", node), { kind: "Promised", ...promise, memberships: unchanged, missingThrough: 0 });
    },
  })),
  options: { nodes: 3, seconds: 2, schedule: [stall] },
};

export const stallExhibits: readonly Exhibit[] = [stalledLeaderStays];
