/**
 * Exhibits: acceptors that forget. "An acceptor must remember" is the one thing that Paxos asks of stable storage
 * (*Paxos Made Simple* §2.5).
 */
import { rewrite } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { multiWithAcceptor } from "../parts/multi.ts";

const promiseNotPersisted: Exhibit = {
  name: "promise-not-persisted",
  title: "An acceptor answers a Prepare without writing its promise to disk",
  story:
    "raft-java raised its term and voted for itself without writing either to disk. A node that restarted came back " +
    "with term 0, as if it had promised nothing. Tests without a restart do not find this. After a restart, the " +
    "acceptor helps an older ballot to a quorum, although a newer leader relies on its promise to refuse that ballot, " +
    "and two values are chosen.",
  source: "wenweihu86/raft-java issue 57; Paxos Made Simple §2.5",
  simulation: multiWithAcceptor(() => ({
    output: (out) => rewrite(out.persist, (entry) => (entry.kind === "Prepare" ? undefined : entry)),
  })),
};

const voteNotPersisted: Exhibit = {
  name: "vote-not-persisted",
  title: "An acceptor reports a vote that it has not written to disk",
  story:
    "NATS JetStream acknowledges a write when a majority of its Raft group has it in the page cache, and syncs it " +
    "later. So a power failure loses writes that clients were told are stored. The proof of Paxos needs every voter " +
    "of a chosen value to report it to the next leader. An acceptor that forgets its vote lets another value be " +
    "chosen.",
  source: "nats-io/nats-server issue 7564; Paxos Made Simple §2.5",
  simulation: multiWithAcceptor(() => ({
    output: (out) => rewrite(out.persist, (entry) => (entry.kind === "Accept" ? undefined : entry)),
  })),
};

const replyBeforeSync: Exhibit = {
  name: "reply-before-sync",
  title: "An acceptor writes promises and votes to its log, but answers before the sync has finished",
  story:
    "A ZooKeeper follower acknowledged NEWLEADER while another thread was still writing the transactions that the " +
    "acknowledgement covered. The timing of the two threads decided whether a crash lost committed data. The data is " +
    "on disk a few milliseconds later, so only a power failure within these milliseconds shows the bug.",
  source: "ZOOKEEPER-4646 and ZOOKEEPER-3911; apache/zookeeper pull request 1993",
  simulation: multiWithAcceptor(() => ({
    output: (out) => {
      out.send.push(...out.sendAfterPersist.splice(0));
    },
  })),
};

const voteInMemory: Exhibit = {
  name: "vote-in-memory",
  title: "An acceptor keeps promises and votes only in memory",
  story:
    "liferaft, a Raft for Node.js, starts with `this.term = 0` and `votes.for = null`, because only commands can be " +
    "stored on disk. After a restart, a process can vote a second time in a term in which it has already voted, so " +
    "one term can elect two leaders. A node without its memory is a different acceptor and must not vote under the " +
    "old name.",
  source: "unshiftio/liferaft index.js, constructor of Node; Ongaro and Ousterhout 2014, figure 2: persistent state",
  simulation: multiWithAcceptor(() => ({
    output: (out) => {
      out.persist.length = 0;
    },
  })),
};

const promiseNotReadBack: Exhibit = {
  name: "promise-not-read-back",
  title: "An acceptor writes its promises to disk, but restores only its votes after a restart",
  story:
    "Some Raft libraries leave the restart to their users. With the C library of Redis, the application must restore " +
    "the log, the snapshot, and then the term and the vote, in this order. This exhibit restores the votes and " +
    "forgets the promise, which is lost unless a later vote contains the same ballot. The disk is correct, so only " +
    "the acceptor's behaviour shows the bug.",
  source: "RedisLabs/raft pull request 118: the order of restoring",
  simulation: multiWithAcceptor(() => ({ restores: (entry) => entry.kind !== "Prepare" })),
};

const firstVoteReadBack: Exhibit = {
  name: "first-vote-read-back",
  title: "An acceptor that has voted twice in a slot restores the first vote after a restart",
  story:
    "A log only grows, so a second vote in a slot does not replace the first on the disk. This acceptor takes it for " +
    "a duplicate when it reads the log. The next leader then hears of the older ballot, and may prefer another " +
    "acceptor's value to the one that was chosen. That takes three leaders and a restart in one slot, so the " +
    "simulator does not wait for it: after each restart, it compares the acceptor's votes with its log.",
  source: "Paxos Made Simple §2.2 and §2.5: an acceptor remembers the highest-numbered proposal that it has accepted",
  simulation: multiWithAcceptor(() => {
    const restored = new Set<number>();
    return {
      restores(entry) {
        if (entry.kind !== "Accept") return true;
        const isFirst = !restored.has(entry.slot);
        restored.add(entry.slot);
        return isFirst;
      },
    };
  }),
};

export const durabilityExhibits: readonly Exhibit[] = [
  promiseNotPersisted,
  voteNotPersisted,
  replyBeforeSync,
  voteInMemory,
  promiseNotReadBack,
  firstVoteReadBack,
];
