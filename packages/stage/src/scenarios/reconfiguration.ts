/**
 * Scenarios of Multi-Paxos with changing members. The window is two slots, so a change applies two slots after its own,
 * and the diagram stays readable.
 */
import { changeRefusals } from "@synod/protocol/internal";
import type { Scenario } from "../trace/trace.ts";
import { multiScenario, type MultiPlay } from "./casts/multi.ts";

const settings = { clients: 2, laterNodes: 1, windowSlots: 2 };
const administrator = 2;
/** Long enough for a change to apply, and for a node that left to learn of it. */
const oneChange = 20;
const leaving = 200;
/** Longer than the new members have to answer. */
const rollCall = 260;

/** The last answer to the administrator. */
function answer({ stage }: MultiPlay): string {
  const last = stage.received.findLast(({ message }) => ["Reconfigured", "ChangeRefused"].includes(message.kind));
  if (last?.message.kind === "Reconfigured") return `in force from slot ${last.message.from} on`;
  if (last?.message.kind !== "ChangeRefused") throw new Error("the administrator was not answered");
  const { reason, reachable, needed } = last.message;
  const counts = needed === 0 ? "" : `: ${reachable} of ${needed} needed`;
  return `refused, because ${changeRefusals[reason] ?? ""}${counts}`;
}

export const reconfigurationScenarios: readonly Scenario[] = [
  multiScenario(
    "add-node",
    "A node joins: it catches up, becomes a member, and votes two slots later",
    () => settings,
    (play) => {
      const { stage } = play;
      play.startNode(4);
      play.reconfigure(administrator, { add: 4 });
      stage.run(stage.now + oneChange);
      play.request(1, "A");
      stage.run(stage.now + 6);
      return `The change is ${answer(play)}, and a no-op fills the slot before. From then on, three of four acceptors choose.`;
    },
  ),
  multiScenario(
    "remove-node",
    "A node leaves: it stops by itself once the others know all values that it helped to choose",
    () => settings,
    (play) => {
      const { stage } = play;
      play.reconfigure(administrator, { remove: 3 });
      stage.run(stage.now + oneChange);
      play.request(1, "A");
      stage.run(stage.now + leaving);
      return `The change is ${answer(play)}. Node 3 receives no more heartbeats, asks, and learns that it was removed.`;
    },
  ),
  multiScenario(
    "replace-node",
    "A node has lost its disk: a new node with a new number replaces it, while the others continue",
    () => settings,
    (play) => {
      const { stage } = play;
      play.crashNodes(3);
      play.startNode(4);
      play.request(1, "A");
      play.reconfigure(administrator, { add: 4, remove: 3 });
      stage.run(stage.now + oneChange);
      play.request(1, "B");
      stage.run(stage.now + 6);
      return `The change is ${answer(play)}. Node 3 has lost its promises, and never takes part again.`;
    },
  ),
  multiScenario(
    "change-refused",
    "A node is down, and another one should leave: too few would remain, so the leader refuses",
    () => settings,
    (play) => {
      const { stage } = play;
      play.crashNodes(3);
      stage.run(stage.now + leaving);
      play.raiseCurtain();
      play.reconfigure(administrator, { remove: 2 });
      stage.run(stage.now + rollCall);
      return `The change is ${answer(play)}.`;
    },
  ),
  multiScenario(
    "leader-removed",
    "The leader itself leaves: it leads until the change is in force, and then asks a member to lead",
    () => settings,
    (play) => {
      const { stage } = play;
      play.reconfigure(administrator, { remove: 1 });
      stage.run(stage.now + oneChange);
      const leader = play.awaitLeader([2, 3]);
      play.request(1, "A", leader);
      stage.run(stage.now + 6);
      return `The change is ${answer(play)}. Proposer ${leader} leads, and both remaining nodes must vote.`;
    },
  ),
];
