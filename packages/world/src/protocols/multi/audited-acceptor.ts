/**
 * Checks that an acceptor's record of a chosen value never changes. The checker asks the acceptor for its chosen values, as
 * a learner would, whenever they may have changed: after a restart, and after a proposal of another value for a chosen slot.
 */
import { addressOf, newOutput, showAddress, type RoleMachine } from "@synod/protocol";
import type * as multi from "@synod/protocol/multi";
import type { ConsensusChecker } from "../../check/consensus.ts";
import { sameValue } from "../../check/values.ts";
import { learnsEach } from "../stores/catch-up-watch.ts";

export type Acceptor = RoleMachine<multi.Message, multi.Entry, multi.Delivery>;

export function audited(acceptor: Acceptor, node: number, consensus: ConsensusChecker): Acceptor {
  const step = acceptor.step.bind(acceptor);
  const audit = (first: number): void => {
    const out: multi.Output = newOutput();
    for (let from = first; ;) {
      step(addressOf("learner", node), { kind: "CatchUp", from }, out);
      const told = out.send.splice(0).find(({ message }) => message.kind === "Chosen")?.message;
      if (told?.kind !== "Chosen") return;
      learnsEach(consensus, `the memory of ${showAddress(addressOf("acceptor", node))}`, told);
      const next = Math.max(from + told.values.length, told.trimmedThrough + 1);
      if (next === from) return;
      from = next;
    }
  };
  let hasBegun = false;
  acceptor.step = (from, message, out) => {
    if (!hasBegun) audit(1);
    hasBegun = true;
    step(from, message, out);
    if (message.kind !== "Accept") return;
    if (!sameValue(consensus.chosen(message.slot) ?? message.value, message.value)) audit(message.slot);
  };
  return acceptor;
}
