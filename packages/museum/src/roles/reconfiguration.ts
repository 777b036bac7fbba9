/**
 * Exhibits: changes of members. All nodes must agree on the members that choose each slot; a mistake applies them too
 * early, asks them too late, or forgets them.
 */
import { addressOf, Memberships, unchanged, type Address, type RoleStatus } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/internal/multi";
import { Replication } from "@synod/driver";
import { rewrite } from "@synod/stage/internal";
import type { MultiReplicationOptions } from "@synod/world/internal/protocols";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithAcceptor, multiWithProposer, type MultiPatch } from "../parts/multi.ts";

const membersUsedAtOnce: Exhibit = {
  name: "members-used-at-once",
  title: "A change of members takes effect in the next slot, while the leader proposes in several slots",
  story:
    "A leader proposes in many slots at once. If the value of one slot changes the members for the next slot, " +
    "proposals for later slots have already been sent to the old members. Two leaders, of which only one knows the " +
    "change, can then use quorums without a common member for the same slot. So a change takes effect alpha slots " +
    "later, and no leader proposes further ahead than alpha slots.",
  source: "Paxos Made Simple §3; Lamport, Malkhi and Zhou, Reconfiguring a State Machine (2010)",
  simulation: multiWith({ configuration: (configuration) => ({ ...configuration, alphaSlots: 1 }) }),
};

const windowBeyondAlpha: Exhibit = {
  name: "window-beyond-alpha",
  title: "A leader proposes further ahead than a change of members needs to take effect",
  story:
    "The number of slots that a leader fills at once looks like a setting for speed, so somebody increases it. But " +
    "all nodes rely on alpha: the members for slot i are known when all slots up to i - alpha are chosen. A leader " +
    "that proposes beyond this limit asks the current members, although a change that is being chosen may replace " +
    "them.",
  source: "Paxos Made Simple §3: a leader may get α commands ahead, and not more",
  simulation: multiWith({
    proposer: (configuration, node, random, clock) =>
      new multi.Proposer({ ...configuration, limits: wider(configuration) }, node, random, { clock }),
  }),
};

const phaseOneOfOldMembers: Exhibit = {
  name: "phase-1-of-old-members",
  title: "A leader continues with new members that have not promised its ballot",
  story:
    "A leader runs phase 1 once for all slots, with the members of that time. Members that join later have promised " +
    "nothing. An earlier leader that knew the change may have proposed values to them, in the same slots that this " +
    "leader uses next. The leader must ask them for these values before it proposes in these slots.",
  source: "Paxos Made Simple §2.2 and §3: phase 1 is of the servers that execute the instance",
  simulation: multiWithProposer((status) => promisesAssumed(status, () => true)),
};

const snapshotWithoutMembers: Exhibit = {
  name: "snapshot-without-members",
  title: "A snapshot contains the state and the sessions, but not the members",
  story:
    "The log contained the changes of members, and the snapshot has replaced the log. A learner that restarts from " +
    "such a snapshot uses the first members instead of the current ones. It counts their votes, and its acceptor " +
    "reports them to leaders. In Raft, a snapshot therefore includes the latest configuration.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §5.1: a snapshot includes the latest configuration",
  simulation: multiWith({ replication: (given) => new Replication({ ...given, learner: forgetful(given.learner) }) }),
};

const trimWithoutMembers: Exhibit = {
  name: "trim-without-members",
  title: "An acceptor drops the log entries with the changes of members, and reports the first members to leaders",
  story:
    "An acceptor does not report chosen values to a new leader, because the leader need not finish them. But if the " +
    "dropped part of the log contains a change of members, the acceptor must still report this change. Otherwise the " +
    "leader asks nodes that left long ago.",
  source: "Paxos Made Simple §3: the configuration is part of the state, and so of what stands for the log",
  simulation: multiWithAcceptor(() => ({
    step: (from, message, step) =>
      step(from, message.kind === "Trim" ? { ...message, memberships: unchanged } : message),
  })),
};

const joinerCountedTooEarly: Exhibit = {
  name: "joiner-counted-too-early",
  title: "A new leader uses the newest members also for earlier slots, and counts a node that joined later",
  story:
    "A node has replaced another one, and a leader is elected while some slots still belong to the members before the " +
    "change. The new node has no votes in these slots, and says so correctly. A leader that counts this answer has " +
    "asked one node too few: with two nodes of three and a new one without votes, it misses the value that the third " +
    "old member helped to choose, and another value is chosen. Before alpha slots have passed, the new member must " +
    "not be counted, however much data it has received.",
  source:
    "Paxos Made Simple §3; Liskov and Cowling, Viewstamped Replication Revisited (2012), §7: who is new in a group takes no " +
    "part before it is up to date",
  simulation: multiWithProposer((_status, configuration) => ({
    step: (from, message, step) =>
      step(
        from,
        message.kind === "Promised" ? { ...message, memberships: newestFor(configuration, message) } : message,
      ),
  })),
  options: { nodes: 3, faults: ["replace-node", "node-crash", "loss"] },
};

const volatileKnowledge: Exhibit = {
  name: "knowledge-not-recorded",
  title: "Acceptors keep only in memory which slots are chosen, and a removed node stops because of their answers",
  story:
    "Raft does not store its commit index, and loses nothing by this: the next leader finds the index again with the " +
    "help of a quorum. Here, this quorum no longer exists. Acceptors report that they know every value that the old " +
    "members chose, so the removed node stops. Then the acceptors restart. They have their votes, but no longer know " +
    "that these were enough, nor who the members are, and they ask the old quorum for ever. A step that cannot be " +
    "undone must rely on data on disk. So an acceptor records the first slot that it does not know to be chosen " +
    "before it tells anybody.",
  source:
    "Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (2014), Figure 2: commitIndex is volatile; " +
    "Lamport, Malkhi and Zhou, Reconfiguring a State Machine (2010)",
  simulation: multiWithAcceptor(() => ({ output: (out) => rewrite(out.persist, withoutKnowledge) })),
  options: { nodes: 2, faults: ["remove-node", "node-crash"] },
};

const leftTooEarly: Exhibit = {
  name: "left-too-early",
  title: "A removed node stops as soon as any node tells it about its removal",
  story:
    "The change of members is chosen, so the node seems to be useless. But the old members must still finish the " +
    "slots before the change, and this node is one of them. When it stops, the remaining old members may be too few " +
    "to find out which values were chosen, and the new members were never asked. A removed node must wait until a " +
    "quorum of the others knows all of these values. In Raft, the leader steps down only after the new configuration " +
    "is committed, for the same reason.",
  source:
    "Ongaro, Consensus: Bridging Theory and Practice (2014), §4.2.2; Lamport, Malkhi and Zhou, Reconfiguring a State Machine " +
    "(2010)",
  simulation: multiWithProposer((status, _configuration, node) => ({
    step(from, message, step) {
      const { membership, members } = status();
      const hasLeft = Number(membership) > 0 && !String(members).split(",").includes(String(node));
      // Every node that answers counts as knowing everything.
      step(from, hasLeft && message.kind === "ProbeReply" ? { ...message, chosenThrough: 2 ** 40 } : message);
    },
  })),
  options: { nodes: 3, faults: ["remove-node", "replace-node", "node-crash", "partition"] },
};

const knownTakenForHeld: Exhibit = {
  name: "known-taken-for-held",
  title: "An acceptor says that its node has all values, because it knows that they are chosen",
  story:
    "When its own learner is behind, an acceptor drops old slots as soon as other nodes have snapshots of them. It " +
    "still knows that these slots are chosen, but its node no longer has their values. This acceptor does not tell " +
    "the leader of the difference. So the leader counts a new member that is far behind as a copy of the state, and " +
    "lets an old member leave that has a real one. One more failure can then lose the state.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §4.2.1: a new server catches up before it counts",
  simulation: multiWithAcceptor(() => ({
    output: (out) =>
      rewrite(out.send, ({ message, ...envelope }) => ({
        ...envelope,
        message: message.kind === "HeartbeatAck" ? { ...message, missingThrough: 0 } : message,
      })),
  })),
};

const handedOverWithoutPhaseOne: Exhibit = {
  name: "handed-over-without-phase-1",
  title: "A leader names its successor, and the successor leads at once without phase 1",
  story:
    "The old leader has stopped, the successor has all chosen values, and no other node wants to lead, so phase 1 " +
    "seems unnecessary. But the acceptors have not promised to refuse other leaders. The old leader waits only for a " +
    "moment and then continues, and a third node may have been elected. In Raft, the old leader only makes the " +
    "successor's election timer expire; the successor must still be elected.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §3.10: leadership transfer extension",
  simulation: multiWithProposer((status, { nodes }) => {
    let skipped = 0;
    return {
      step(from, message, step, out) {
        step(from, message);
        if (message.kind !== "TakeOver" || status().state !== "preparing") return;
        const prepare = out.sendAfterPersist.find((envelope) => envelope.message.kind === "Prepare")?.message;
        if (prepare?.kind !== "Prepare") return;
        rewrite(out.sendAfterPersist, (envelope) => (envelope.message === prepare ? undefined : envelope));
        const { ballot, from: first } = prepare;
        skipped = ballot;
        const promise = {
          ballot,
          from: first,
          chosenThrough: first - 1,
          accepted: [],
          next: 0,
          memberships: unchanged,
        };
        for (const node of nodes) {
          step(addressOf("acceptor", node), { kind: "Promised", ...promise, missingThrough: 0 });
        }
      },
      output(out) {
        // The only bug is the missing phase 1: the ballot is on the disk before it is used.
        if (status().ballot === skipped) out.sendAfterPersist.push(...out.send.splice(0));
      },
    };
  }),
  violation: /^p2c:/,
};

/**
 * When the node leads, it assumes that the necessary acceptors have promised and have nothing to report. It asks them
 * later, to learn which values are chosen.
 */
export function promisesAssumed(status: () => RoleStatus, isAssumed: () => boolean): MultiPatch {
  const asked: { readonly acceptor: Address; readonly ballot: number; readonly from: number }[] = [];
  const assumed = new Set<string>();
  return {
    step(from, message, step) {
      for (const { acceptor, ballot, from: first } of asked.splice(0)) {
        const promise = { ballot, from: first, chosenThrough: 0, accepted: [], next: 0, memberships: unchanged };
        step(acceptor, { kind: "Promised", ...promise, missingThrough: 0 });
      }
      step(from, message);
    },
    output(out) {
      if (status().state !== "leading" || !isAssumed()) return;
      rewrite(out.send, (envelope) => {
        const { to, message } = envelope;
        const name = message.kind === "Prepare" ? `${to} ${message.ballot}` : undefined;
        if (message.kind !== "Prepare" || name === undefined || assumed.has(name)) return envelope;
        assumed.add(name);
        asked.push({ acceptor: to, ballot: message.ballot, from: message.from });
        return undefined;
      });
    },
  };
}

/** The entry without the information which slots are known to be chosen. */
function withoutKnowledge(entry: multi.Entry): multi.Entry {
  if (entry.kind === "Prepare") return { ...entry, from: 1 };
  return entry.kind === "Accept" ? { ...entry, commitPoint: 0 } : entry;
}

/** The history of memberships in a promise, changed as if the newest members had always been the members. */
function newestFor(configuration: multi.Configuration, { memberships }: multi.Promised): Uint8Array {
  const told = multi.firstMemberships(configuration).from(memberships);
  return told === undefined ? memberships : Memberships.first(told.latest.membership, configuration.alphaSlots).bytes;
}

/** Far more slots than a change takes to be in force. */
function wider({ limits, alphaSlots }: multi.Configuration): multi.Bounds {
  return { ...limits, windowSlots: alphaSlots + 16, windowBytes: 2 ** 20 };
}

/** A learner that ignores the members in a snapshot. */
function forgetful(learner: MultiReplicationOptions["learner"]): MultiReplicationOptions["learner"] {
  return {
    installed: (slot, out) => learner.installed(slot, out, unchanged),
    refused: () => learner.refused(),
    snapshotted: (slot, out) => learner.snapshotted(slot, out, unchanged),
  };
}

export const reconfigurationExhibits: readonly Exhibit[] = [
  membersUsedAtOnce,
  windowBeyondAlpha,
  phaseOneOfOldMembers,
  snapshotWithoutMembers,
  trimWithoutMembers,
  joinerCountedTooEarly,
  volatileKnowledge,
  leftTooEarly,
  knownTakenForHeld,
  handedOverWithoutPhaseOne,
];
