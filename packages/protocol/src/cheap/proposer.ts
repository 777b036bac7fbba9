/** The proposer of Cheap Paxos: that of Multi-Paxos, but it sends to the auxiliaries only when a main is silent. */
import type { Random } from "../output.ts";
import type { Configuration } from "../multi/configuration.ts";
import { Proposer as MultiProposer, type ProposerParts } from "../multi/proposer.ts";
import { Reserve } from "./reserve.ts";

export class Proposer extends MultiProposer {
  /** @param node a main, because auxiliaries have no proposer */
  constructor(
    configuration: Configuration,
    node: number,
    random: Random,
    { firstValue, isForLearner }: ProposerParts = {},
  ) {
    super(configuration, node, random, {
      firstValue,
      isForLearner,
      newRoster: (membership, answered) => new Reserve(configuration, membership, answered),
    });
  }
}
