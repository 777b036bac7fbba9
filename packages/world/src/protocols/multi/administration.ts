/**
 * Changes of members in runs of Multi-Paxos and Cheap Paxos: the nodes that may join, and the administrator that adds
 * them.
 */
import type * as multi from "@synod/protocol/multi";
import type { Cast } from "../../protocol.ts";
import type { Tally } from "../../base/tally.ts";
import { Administrator, mostLater, type AdministratorOptions } from "./administrator.ts";
import type { MultiCheckers } from "./checkers.ts";

export interface AdministrationOptions extends Pick<
  AdministratorOptions<multi.Message>,
  "laterNodes" | "maySpare" | "losesWithinChanges" | "report" | "ballotOf"
> {
  readonly checkers: MultiCheckers;
  readonly reached: Tally;
}

/** The numbers of the nodes that may join. */
export function nodesAfter({ length }: readonly number[]): readonly number[] {
  return Array.from({ length: mostLater }, (_, index) => length + index + 1);
}

/** The administrator of a run. Without nodes that may join, there are no changes. */
export function administration({
  checkers,
  laterNodes,
  maySpare,
  losesWithinChanges,
  reached,
  report,
  ballotOf,
}: AdministrationOptions): Pick<Cast<multi.Message, multi.Entry, multi.Delivery>, "laterNodes" | "newAdministrator"> {
  if (laterNodes.length === 0) return { laterNodes };
  return {
    laterNodes,
    newAdministrator: (surroundings) =>
      new Administrator<multi.Message>({
        surroundings,
        laterNodes,
        members: () => checkers.consensus.members,
        isSettled: () => checkers.consensus.isSettled,
        chosenThrough: () => checkers.consensus.chosenThrough,
        maySpare,
        losesWithinChanges,
        report,
        ballotOf,
        asked: (change) => checkers.asked.asksChange(change),
        count: (name) => reached.count(name),
      }),
  };
}
