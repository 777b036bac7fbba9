/**
 * Exhibits: reads that write no log, and are answered from the past.
 */
import { addressOf, tickMilliseconds, type Address, type Ballot } from "@synod/protocol";
import type * as multi from "@synod/protocol/internal/multi";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithAcceptor, multiWithLearner, multiWithProposer } from "../parts/multi.ts";

const staleRead: Exhibit = {
  name: "stale-read",
  title: "A leader answers reads at once, because it believes that it still leads",
  story:
    "Jepsen found that etcd and Consul answered reads from a leader that had been replaced and did not know it: etcd " +
    "0.4 did so by default, Consul during its lease. A leader cannot know by itself whether it still leads. After the " +
    "read has arrived, a quorum must confirm that it has promised no higher ballot, or the read must go through the " +
    "log.",
  source: "K. Kingsbury, Call me maybe: etcd and Consul, 2014; hashicorp/consul issue 54",
  simulation: multiWithProposer((status) => {
    // A read does wait for the slots that the leader has taken over or proposed: to forget these is another bug.
    let last = 0;
    return {
      step(from, message, step, out) {
        if (message.kind === "Promised") {
          last = Math.max(last, message.chosenThrough, message.accepted.at(-1)?.slot ?? 0);
        }
        const { state, commitPoint } = status();
        if (message.kind !== "Read" || state !== "leading") return step(from, message);
        const { learner, query } = message;
        const slot = Math.max(last, Number(commitPoint));
        out.send.push({ to: addressOf("learner", learner), message: { kind: "ReadAt", slot, client: from, query } });
      },
      output(out) {
        for (const { message } of out.send) if (message.kind === "Accept") last = Math.max(last, message.slot);
      },
    };
  }),
  violation: /^reads: .* confirmed that it still leads/,
};

const readBeforeRecovery: Exhibit = {
  name: "read-before-recovery",
  title: "A new leader answers reads at its commit point before it has finished the slots that it took over",
  story:
    "A quorum confirms that the new leader leads, and the leader reads at its commit point. But it does not know yet " +
    "which slots its predecessor had chosen. etcd's ReadIndex had this bug until 2017, and TiKV and Redis-Raft had it " +
    "later. A leader must first finish every value that phase 1 reported in its own ballot. Raft writes a no-op for " +
    "this.",
  source: "etcd-io/etcd issue 7331; tikv/tikv pull request 6340; RedisLabs/redisraft pull request 22",
  simulation: multiWithProposer((status) => ({
    output(out) {
      rewrite(out.send, ({ to, message }) => {
        if (message.kind !== "ReadAt") return { to, message };
        return { to, message: { ...message, slot: Number(status().commitPoint) } };
      });
    },
  })),
};

const readNotAwaited: Exhibit = {
  name: "read-not-awaited",
  title: "A learner answers a confirmed read from the state that it has now",
  story:
    "The slot of a read says how new the state must be. A learner that does not wait for this slot answers from an " +
    "older state, so a client may not find its own last write. In hraftd every node answers in this way, and its " +
    "documentation says so. ZooKeeper offers a separate `sync` call.",
  source: "otoolep/hraftd issue 22; Ongaro 2014 (dissertation), §6.4",
  simulation: multiWithLearner(() => ({
    step: (from, message, step) => step(from, message.kind === "ReadAt" ? { ...message, slot: 0 } : message),
  })),
};

const deposedConfirmed: Exhibit = {
  name: "deposed-confirmed",
  title: "An acceptor acknowledges the heartbeat of any leader, even of one that it must refuse",
  story:
    "The heartbeats before a read ask the acceptors whether they have promised a higher ballot. An acceptor that " +
    "answers every heartbeat only says that it is running. d-engine even answered its reads before these heartbeats " +
    "were acknowledged. Here, the leader waits for the answers, but the voters of its successor confirm it as well.",
  source: "deventlab/d-engine issue 381; Ongaro 2014 (dissertation), §6.4",
  simulation: multiWithAcceptor((status) => {
    let asked: Ballot = 0;
    return {
      step(from, message, step) {
        if (message.kind !== "Heartbeat") return step(from, message);
        asked = message.ballot;
        step(from, { ...message, ballot: Math.max(asked, Number(status().ballot)) });
      },
      output(out) {
        rewrite(out.send, ({ to, message }) => {
          return { to, message: message.kind === "HeartbeatAck" ? { ...message, ballot: asked } : message };
        });
      },
    };
  }),
};

const confirmedForEver: Exhibit = {
  name: "confirmed-for-ever",
  title: "A leader confirms a read with answers to heartbeats that it sent before the read arrived",
  story:
    "That a quorum followed the leader a moment ago does not show that it follows now. Ongaro's dissertation requires " +
    "heartbeats that are sent after the read has arrived, so rounds of heartbeats have numbers. raft-rs used earlier " +
    "answers, and a leader in a minority continued to answer reads. Here, an acceptor that has acknowledged the " +
    "leader once counts for every later read.",
  source: "Ongaro 2014 (dissertation), §6.4; tikv/raft-rs issue 140",
  simulation: multiWithProposer((status) => {
    let sent = 0;
    let led: Ballot = 0;
    let followers = new Map<Address, multi.HeartbeatAck>();
    return {
      step(from, message, step) {
        step(from, message);
        const ballot = Number(status().ballot);
        if (ballot !== led) {
          led = ballot;
          followers = new Map<Address, multi.HeartbeatAck>();
        }
        if (message.kind === "HeartbeatAck" && message.ballot === ballot) {
          followers.set(from, message);
        }
        if (message.kind !== "Read" || status().state !== "leading") return;
        for (const [follower, ack] of followers) step(follower, { ...ack, round: sent + 1 });
      },
      output(out) {
        for (const { message } of out.send) if (message.kind === "Heartbeat") sent = message.round;
      },
    };
  }),
};

const ageFromArrival: Exhibit = {
  name: "age-from-arrival",
  title: "A replica measures the age of its state from the arrival of a confirmation, not from its own question",
  story:
    "YugabyteDB measured how old a follower's data is from the last message of its leader, and so did rqlite. But a " +
    "message may describe an older state. This replica knows that it has every slot that the leader confirmed, but " +
    "the confirmation may have travelled for a second, and lacks all writes that were acknowledged in this second.",
  source: "yugabyte/yugabyte-db issue 4868; rqlite/rqlite issue 1672",
  simulation: multiWith({
    staleReads: () => true,
    learner: (learner, _configuration, node, clock) =>
      new PatchedRole(learner, (status) => {
        let confirmed = { slot: 0, at: -Infinity };
        return {
          step(from, message, step, out) {
            if (message.kind === "ReadAt" && message.client === addressOf("learner", node)) {
              confirmed = { slot: message.slot, at: clock() };
            }
            const isYoung =
              message.kind === "StaleRead" &&
              Number(status().delivered) >= confirmed.slot &&
              clock() - confirmed.at <= message.staleMs / tickMilliseconds;
            if (isYoung) out.deliver.push({ kind: "read", client: from, query: message.query });
            else step(from, message);
          },
        };
      }),
  }),
  options: { nodes: 3, seconds: 4, faults: ["reordering"], earlierStore: true },
};

export const readExhibits: readonly Exhibit[] = [
  staleRead,
  readBeforeRecovery,
  readNotAwaited,
  deposedConfirmed,
  confirmedForEver,
  ageFromArrival,
];
