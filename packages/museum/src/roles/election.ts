/**
 * Exhibits: elections that do not end. Nothing wrong is ever chosen here, and after a while nothing at all.
 */
import { addressOf } from "@synod/protocol";
import * as basic from "@synod/protocol/basic";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import { basicWith } from "../parts/basic.ts";
import type { Exhibit } from "../exhibit.ts";
import { multiWithAcceptor, multiWithProposer } from "../parts/multi.ts";

const electionsReset: Exhibit = {
  name: "elections-reset",
  title: "A node that hears no leader starts an election at once, even if the other nodes hear the leader",
  story:
    "On 2 November 2020 a switch at Cloudflare failed partially. One etcd member could not reach the leader, started " +
    "one election after the other, and replaced leaders that the other members could reach. The cluster accepted no " +
    "writes, and the API was down or slow for six hours. With such a partial partition, two nodes can replace each " +
    "other as leader for as long as it lasts. A node must first ask whether the others have lost the leader, too.",
  source: "T. Lianza and C. Snook, A Byzantine failure in the real world, Cloudflare 2020; Omni-Paxos 2023, §2",
  simulation: multiWithAcceptor(() => ({
    output(out) {
      rewrite(out.sendAfterPersist, ({ to, message }) => {
        return { to, message: message.kind === "ProbeReply" ? { ...message, leaderSilent: true } : message };
      });
    },
  })),
};

const leaderWithoutQuorum: Exhibit = {
  name: "leader-without-quorum",
  title: "A leader continues as long as any node answers it",
  story:
    "This is the quorum-loss partition of the Omni-Paxos paper: all links fail except those of one node. The old " +
    "leader still reaches this node, so this node hears a leader and does not start an election, although it is the " +
    "only node that could win one. The leader has no quorum, and the cluster stops until the network is repaired. A " +
    "leader that no quorum answers must step down.",
  source: "Ng, Haridi and Carbone, Omni-Paxos 2023, §2: quorum loss",
  simulation: multiWithProposer((_status, { nodes }) => ({
    step(from, message, step) {
      step(from, message);
      if (message.kind !== "HeartbeatAck") return;
      for (const node of nodes) step(addressOf("acceptor", node), { ...message, round: 0 });
    },
  })),
};

const duel: Exhibit = {
  name: "duel-without-backoff",
  title: "A refused proposer tries again at once with a higher ballot",
  story:
    "Two proposers can each complete phase 1 with higher and higher numbers, and prevent each other's phase 2. This " +
    "is Lamport's own example of a run in which no value is ever chosen (§2.4). Different waiting times end it. " +
    "Proposers that try again at once continue as long as their messages and syncs take longer than they wait.",
  source: "Paxos Made Simple §2.4",
  simulation: basicWith({
    proposer(options) {
      const role = new basic.Proposer({ ...options, delay: basic.fixedDelay(1) });
      return new PatchedRole(role, () => ({
        step(from, message, step, out) {
          step(from, message);
          // Acts immediately instead of at the next tick.
          if (message.kind === "Rejected") role.tick(out);
        },
      }));
    },
  }),
  options: { nodes: 4, faults: ["none"] },
};

export const electionExhibits: readonly Exhibit[] = [electionsReset, leaderWithoutQuorum, duel];
