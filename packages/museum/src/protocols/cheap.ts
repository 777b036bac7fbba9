/**
 * Exhibits: mistakes in Cheap Paxos, which saves messages only by knowing exactly when the auxiliaries are not needed.
 */
import { addressOf, nodeOf, roleOf, unchanged, type Address, type RoleStatus } from "@synod/protocol/internal";
import * as cheap from "@synod/protocol/cheap";
import * as multi from "@synod/protocol/multi";
import { PatchedRole, rewrite } from "@synod/stage/internal";
import { newCheapProtocol, type CheapParts } from "@synod/world/protocols";
import type { Simulation } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { changed } from "../parts/changed.ts";
import type { MultiPatch } from "../parts/multi.ts";

const paper = "Lamport and Massa, Cheap Paxos 2004";

function cheapWith(parts: Partial<CheapParts>): Simulation {
  return changed(newCheapProtocol, parts);
}

type NewCheapPatch = (status: () => RoleStatus, configuration: cheap.Configuration) => MultiPatch;

function cheapWithProposer(patch: NewCheapPatch): Simulation {
  return cheapWith({
    proposer: (configuration, node, random) =>
      new PatchedRole(new cheap.Proposer(configuration, node, random), (status) => patch(status, configuration)),
  });
}

/** Auxiliaries with a bug; the acceptors of the mains are right. */
function cheapWithAuxiliary(patch: NewCheapPatch): Simulation {
  return cheapWith({
    acceptor(configuration, node) {
      const role = new cheap.Acceptor(configuration, node);
      if (!configuration.auxiliaries.includes(node)) return role;
      return new PatchedRole(role, (status) => patch(status, configuration));
    },
  });
}

const deadMainsVotes: Exhibit = {
  name: "dead-mains-votes",
  title: "A leader assumes that a main that voted for the previous slot also votes for this one",
  story:
    "All mains vote slot after slot, so this leader assumes a main's vote once it has received one in its ballot. " +
    "When the main has died, the leader counts its own vote and the dead main's assumed vote, and needs no auxiliary. " +
    "The slot counts as chosen although only one disk has the value. A vote is for one slot only. If a main does not " +
    "vote, an auxiliary must vote in its place.",
  source: `${paper}: the auxiliaries take part in what is pending when a main fails`,
  simulation: cheapWithProposer((status, { auxiliaries }) => {
    const seen = new Map<number, Set<Address>>();
    return {
      step(from, message, step) {
        step(from, message);
        if (message.kind !== "Accepted" || message.ballot !== status().ballot) return;
        const voters = seen.get(message.ballot) ?? new Set();
        seen.set(message.ballot, voters);
        for (const voter of voters) step(voter, message);
        if (!auxiliaries.includes(nodeOf(from))) voters.add(from);
      },
    };
  }),
};

const inForceAtOnce: Exhibit = {
  name: "cheap-change-at-once",
  title: "A main is removed from the next slot on, instead of alpha slots later",
  story:
    "The membership without the dead main is chosen in slot s, and the leader uses the new quorums from slot s + 1 " +
    "on, without the auxiliary. But slot s + 1 still belongs to the old members. A proposer that prepares this slot " +
    "can ask the removed main and the auxiliary. Both are a quorum of the old members, know no value for this slot, " +
    "and accept another one.",
  source: `${paper}; Lamport, Malkhi and Zhou, Reconfiguring a State Machine 2010; Paxos Made Simple §3`,
  simulation: cheapWith({
    proposer: (configuration, node, random) => new cheap.Proposer({ ...configuration, alphaSlots: 1 }, node, random),
  }),
};

const auxiliaryForgets: Exhibit = {
  name: "auxiliary-forgets-early",
  title: "An auxiliary forgets chosen values before the change of members takes effect",
  story:
    "An auxiliary need not keep values that all mains know. This one drops every value that the leader's next Accept " +
    "reports as chosen. But the dead main does not know these values. If the leader dies and the other main returns, " +
    "the auxiliary is the only member of their quorum that voted. It reports no vote, and another value is proposed. " +
    "An auxiliary may forget only values that all mains of the current membership know, and must then report these " +
    "slots as chosen.",
  source: `${paper}: auxiliaries may forget once the main processors have been reconfigured`,
  simulation: cheapWithAuxiliary(() => {
    let commitPoint = 0;
    return {
      step(from, message, step) {
        if (message.kind === "Accept" || message.kind === "Heartbeat") {
          commitPoint = Math.max(commitPoint, message.commitPoint);
        }
        step(from, message);
      },
      output({ sendAfterPersist }) {
        rewrite(sendAfterPersist, (each) => {
          if (each.message.kind !== "Promised") return each;
          const accepted = each.message.accepted.filter(({ slot }) => slot > commitPoint);
          return { ...each, message: { ...each.message, accepted } };
        });
      },
    };
  }),
};

const removedMainLeads: Exhibit = {
  name: "removed-main-goes-on",
  title: "A removed main returns and believes that it is still a member",
  story:
    "The process reads its members from the configuration with which it was started. A main that was removed in the " +
    "meantime returns and hears nobody. It finds the auxiliary, which is idle and hears nobody either. In the old " +
    "membership these two are a quorum, and they fill slots that the other main has already filled alone. The log " +
    "contains the members, and a node that has dropped a part of its log must report this with its promise.",
  source: `${paper}; Lamport, Malkhi and Zhou, Reconfiguring a State Machine 2010`,
  simulation: cheapWithProposer(() => ({
    step(from, message, step) {
      const tells = message.kind === "Heartbeat" || message.kind === "ProbeReply" || message.kind === "Promised";
      step(from, tells ? { ...message, memberships: unchanged } : message);
    },
  })),
};

const auxiliaryInMemory: Exhibit = {
  name: "auxiliary-in-memory",
  title: "An auxiliary keeps its promises and votes only in memory",
  story:
    "Auxiliaries should be cheap, and they work only for a short time. But during this time an auxiliary can be half " +
    "of a quorum. After a restart with empty memory, it promises a second leader what it had promised the first one, " +
    "and reports no vote. An auxiliary may save processor time, but not its disk.",
  source: `${paper}; Lamport, Paxos Made Simple 2001, §2.5`,
  simulation: cheapWithAuxiliary(() => ({ restores: () => false })),
};

const neverIdle: Exhibit = {
  name: "auxiliary-never-idle",
  title: "A leader sends everything to all acceptors, but waits only for the mains",
  story:
    "This loses no data and chooses no wrong value: the auxiliaries take part in every decision, as in Multi-Paxos. " +
    "The reviewers of the paper first understood Cheap Paxos in this way. But its purpose is that auxiliaries need " +
    "not take part. So the checker reports the first message to an auxiliary that was not needed.",
  source: "L. Lamport, My Writings, on Cheap Paxos",
  simulation: cheapWith({
    proposer: (configuration, node, random) => new multi.Proposer(configuration, node, random),
  }),
};

const trimmedByLearners: Exhibit = {
  name: "snapshot-told-to-auxiliaries",
  title: "A learner reports its snapshots to all acceptors, including the auxiliaries",
  story:
    "This is one message after each snapshot, which its authors did not regard as part of the protocol. An auxiliary " +
    "should become active only when a main fails. With this message, it becomes active whenever a main saves its " +
    "state.",
  source: `${paper}: the auxiliaries are idle until another main fails`,
  simulation: cheapWith({
    acceptor(configuration, node) {
      const role = new cheap.Acceptor(configuration, node);
      return new PatchedRole(role, () => ({
        step(from, message, step, out) {
          step(from, message);
          if (message.kind !== "Trim" || roleOf(from) !== "learner" || nodeOf(from) !== node) return;
          for (const auxiliary of configuration.auxiliaries) {
            out.send.push({ to: addressOf("acceptor", auxiliary), message });
          }
        },
      }));
    },
  }),
};

export const cheapExhibits: readonly Exhibit[] = [
  deadMainsVotes,
  inForceAtOnce,
  auxiliaryForgets,
  removedMainLeads,
  auxiliaryInMemory,
  neverIdle,
  trimmedByLearners,
];
