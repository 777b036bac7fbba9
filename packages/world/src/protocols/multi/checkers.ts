/**
 * The checkers of a run of Multi-Paxos.
 */
import type * as multi from "@synod/protocol/multi";
import { ConsensusChecker } from "../../check/consensus.ts";
import { CopiesChecker } from "../../check/copies.ts";
import { CountedVotes } from "../../check/counted-votes.ts";
import { ReadsChecker } from "../../check/reads.ts";
import { StaleReadsChecker } from "../../check/stale-reads.ts";
import type { Setting } from "../../protocol.ts";
import { drawMostSessions } from "../stores/crowd.ts";
import { ReplicaCheckers } from "../stores/replica-checkers.ts";

export class MultiCheckers extends ReplicaCheckers<ConsensusChecker> {
  readonly counted: CountedVotes;
  readonly reads: ReadsChecker;
  readonly staleReads: StaleReadsChecker;
  readonly copies: CopiesChecker;
  /** Whether the read index of a replica may leave out slots that no role knows to be chosen. */
  readonly isKnownEnough: boolean;

  constructor(configuration: multi.Configuration, setting: Setting) {
    const { quorums, limits, lease } = configuration;
    const { report, reached, cornerCases } = setting;
    super({
      newConsensus: (to, asked) => new ConsensusChecker(quorums, to, asked, undefined, configuration),
      // `copies` checks how many snapshots remain, because it follows the members.
      mayBeLost: 0,
      logBytes: limits.logBytes,
      report,
      reached,
      mostSessions: cornerCases ? drawMostSessions(setting) : undefined,
    });
    this.counted = new CountedVotes(this.consensus.electorates, report);
    this.reads = new ReadsChecker(this.consensus, lease, report);
    this.staleReads = new StaleReadsChecker(setting.now, report);
    this.copies = new CopiesChecker(this.consensus, (node) => this.snapshots.durableOf(node), report);
    this.isKnownEnough = configuration.isThrifty === true && configuration.learning === "distinguished";
  }
}
