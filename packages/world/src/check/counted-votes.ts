/**
 * Checks that a leader counts a value as chosen only after a quorum has voted for it in the leader's own ballot (*Paxos
 * Made Simple* §2.3). A leader that counts wrongly is found even if the value happens to be chosen in another ballot.
 */
import type { AcceptorSet, Ballot } from "@synod/protocol/internal";
import type { Report } from "../base/violation.ts";
import type { Electorates } from "./electorates.ts";
import { hasAcceptor, noAcceptors, withAcceptor } from "./quorums.ts";

export class CountedVotes {
  readonly #electorates: Electorates;
  readonly #report: Report;
  /** For each ballot, the voters in the slots that its leader has proposed and not yet counted as chosen. */
  readonly #open = new Map<Ballot, Map<number, AcceptorSet>>();

  constructor(electorates: Electorates, report: Report) {
    this.#electorates = electorates;
    this.#report = report;
  }

  /** A leader proposes in a slot for the first time. */
  proposes(ballot: Ballot, slot: number): void {
    this.#open.set(ballot, (this.#open.get(ballot) ?? new Map<number, AcceptorSet>()).set(slot, noAcceptors));
  }

  votes(acceptor: number, ballot: Ballot, slot: number): void {
    const open = this.#open.get(ballot);
    const voters = open?.get(slot);
    if (voters !== undefined) open?.set(slot, withAcceptor(voters, acceptor));
  }

  /** The leader of a ballot says that all slots up to this one are chosen. */
  commits(ballot: Ballot, through: number): void {
    const open = this.#open.get(ballot);
    for (const [slot, voters] of open ?? []) {
      if (slot > through) return;
      open?.delete(slot);
      const electorate = this.#electorates.at(slot);
      if (electorate === undefined || electorate.isPhase2Quorum(voters)) continue;
      const those = electorate.membership.members.filter((node) => hasAcceptor(voters, node)).join(", ") || "nobody";
      this.#report("learning", `ballot ${ballot} counts slot ${slot} as chosen with the votes of ${those}`);
    }
  }
}
