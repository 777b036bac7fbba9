/**
 * Exhibits: the leader fails when a change of members is chosen and not yet in force.
 */
import { isMembershipValue, type Ballot } from "@synod/protocol/internal";
import type { Promised } from "@synod/protocol/multi";
import type { Fault } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { multiWithProposer } from "../parts/multi.ts";
import { promisesAssumed } from "./reconfiguration.ts";

const changeOfAnEarlierLeader: Exhibit = {
  name: "change-of-an-earlier-leader",
  title: "A leader asks new members for a promise only if an administrator has requested the change from this leader",
  story:
    "An administrator replaces a node. The leader proposes the new members, and crashes when they are chosen. The next " +
    "leader finds the change in the log. It must ask the new members to promise its ballot before it uses them. But here, " +
    "the code that asks them belongs to the administrator's request, and this leader has received none. So it sends " +
    "proposals to members that have promised nothing. A leader must complete each change in the same way, " +
    "also one that another leader began.",
  source: "Paxos Made Simple §2.2 and §3: phase 1 is of the servers that execute the instance",
  simulation: multiWithProposer((status) => {
    /**
     * The last ballot in which this node led and received a request for a change, and the last one in which it proposed
     * a change after that.
     */
    let requestedIn: Ballot = 0;
    let proposedIn: Ballot = 0;
    const patch = promisesAssumed(status, () => proposedIn !== status().ballot);
    return {
      step(from, message, step, out) {
        if (message.kind === "Reconfigure" && status().state === "leading") requestedIn = Number(status().ballot);
        patch.step?.(from, message, step, out);
      },
      output(out) {
        for (const { message } of out.send) {
          const isChange = message.kind === "Accept" && isMembershipValue(message.value);
          if (isChange && message.ballot === requestedIn) proposedIn = requestedIn;
        }
        patch.output?.(out);
      },
    };
  }),
  options: { nodes: 2, cornerCases: true, faults: ["replace-node", "node-crash", "node-kill"] },
};

/** One of two members is replaced. When that is chosen, the leader crashes, and is back after a moment. */
const schedule: readonly Fault[] = [
  { index: 0, name: "replace-node", at: 200_000, microseconds: 0, nodes: [2], amount: 0 },
  {
    index: 1,
    name: "node-kill",
    at: 0,
    microseconds: 10_000,
    nodes: [],
    amount: 0,
    trigger: { reached: "memberships-chosen", after: 20_000, part: "leader" },
  },
];

const membersOfTheFirstAnswer: Exhibit = {
  name: "members-of-the-first-answer",
  title: "A new leader believes the first acceptor that answers about who the members are",
  story:
    "With its promise, each acceptor reports up to which slot it knows the chosen values, and which members follow from them. " +
    "Usually all report the same members. But when the old leader has crashed just after a change of members was chosen, " +
    "some acceptors know of the change and others do not. This leader takes the chosen slots from the acceptor that knows " +
    "most, and the members from the acceptor that was fastest. So it continues after the change with the members before it. " +
    "It must take both from the same answer.",
  source: "Paxos Made Simple §3; Lamport, Malkhi and Zhou, Reconfiguring a State Machine (2010)",
  simulation: multiWithProposer(() => {
    let first: Pick<Promised, "ballot" | "memberships"> | undefined;
    return {
      step(from, message, step) {
        if (message.kind !== "Promised") return step(from, message);
        if (first?.ballot !== message.ballot) first = message;
        step(from, { ...message, memberships: first.memberships });
      },
    };
  }),
  options: { nodes: 2, seconds: 2, membersChange: true, schedule },
};

export const unfinishedChangeExhibits: readonly Exhibit[] = [changeOfAnEarlierLeader, membersOfTheFirstAnswer];
