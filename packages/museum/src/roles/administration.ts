/** Exhibits: administrators that are informed of success too early. */
import type { Address } from "@synod/protocol";
import type { Exhibit } from "../exhibit.ts";
import { multiWithProposer } from "../parts/multi.ts";

const transferReportedEarly: Exhibit = {
  name: "transfer-reported-early",
  title: "A leader says that another node leads when it has only asked it to",
  story:
    "An administrator moves the lead away from a machine that is about to be switched off. The leader passes the wish on and " +
    "answers that it is done. The other node may be behind, or may not hear it. The machine goes off with the leader on it, " +
    "and the cluster waits for an election, which the transfer was to avoid.",
  source:
    "Ongaro, Consensus: Bridging Theory and Practice (2014), §3.10: if the target does not lead in time, the transfer is aborted",
  simulation: multiWithProposer((status, _configuration, node) => ({
    step(from, message, step, out) {
      step(from, message);
      if (message.kind !== "Transfer" || message.node === node || status()["state"] !== "leading") return;
      out.send.push({ to: from, message: { kind: "Transferred", sequence: message.sequence } });
    },
  })),
};

const changeReportedWhenChosen: Exhibit = {
  name: "change-reported-when-chosen",
  title: "A leader says that a member has been replaced when that is chosen, and not yet in force",
  story:
    "What is chosen cannot be taken back, so why wait? Because the old members still choose the slots before the change, and " +
    "one of them is the node that leaves. The administrator switches it off as soon as it hears that it is not needed. With " +
    "one more failure nobody can finish those slots, and the new members never begin.",
  source: "Lamport, Malkhi and Zhou, Reconfiguring a State Machine (2010); Paxos Made Simple §3",
  simulation: multiWithProposer((status, { alphaSlots }) => {
    let asked: { readonly client: Address; readonly sequence: number; readonly number: number } | undefined;
    return {
      step(from, message, step) {
        if (message.kind === "Reconfigure" && status()["state"] === "leading") {
          asked = { client: from, sequence: message.sequence, number: asked?.number ?? Number(status()["membership"]) };
        }
        step(from, message);
      },
      output(out) {
        if (asked === undefined || Number(status()["membership"]) <= asked.number) return;
        const { client, sequence } = asked;
        const number = Number(status()["membership"]);
        const from = Number(status()["commitPoint"]) + alphaSlots;
        asked = undefined;
        out.send.push({ to: client, message: { kind: "Reconfigured", sequence, number, from } });
      },
    };
  }),
};

export const administrationExhibits: readonly Exhibit[] = [transferReportedEarly, changeReportedWhenChosen];
