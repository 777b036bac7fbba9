/**
 * Checks each read at the moment when a leader answers it, whether or not the answer happens to be old (Ongaro,
 * *Consensus: Bridging Theory and Practice* 2014, §6.4). Its slot must cover everything that was chosen when it arrived.
 * And each acceptor of a phase 2 quorum must have confirmed the leader since then, or have granted it a lease that still
 * runs on that acceptor's own clock. The leader must also leave the margin for the worst clocks that the lease allows, whatever the
 * clocks of this run do. An acceptor promises no higher ballot while its grant runs, even after a restart.
 */
import { addressOf, roleOf, type Address, type Ballot, type Clock } from "@synod/protocol";
import type { Lease } from "@synod/protocol/multi";
import { byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";
import type { ConsensusChecker } from "./consensus.ts";
import { noAcceptors, withAcceptor } from "./quorums.ts";

/** The moment of an arrival or a confirmation is its place among all of them. */
interface Arrival {
  readonly moment: number;
  readonly highestChosen: number;
  /** For a read of a learner: by ballot, the acceptors whose grants ran. */
  readonly granters: ReadonlyMap<Ballot, readonly number[]>;
}

interface Confirmation {
  readonly moment: number;
  /** The end of the lease that it grants, on the acceptor's clock. */
  readonly grantedUntil: number;
  /** The newest round of heartbeats that the acceptor has acknowledged. */
  readonly round: number;
}

/** A read at a leader. */
export interface LedRead {
  readonly leader: number;
  readonly client: Address;
  readonly query: Uint8Array;
}

export class ReadsChecker {
  readonly #consensus: ConsensusChecker;
  readonly #lease: Lease;
  readonly #report: Report;
  readonly #clocks = new Map<Address, Clock>();
  /** For each ballot and round, the time of the heartbeat on the leader's clock. */
  readonly #heartbeats = new Map<string, number>();
  /** The first arrival of each read. Any answer to a copy of the read is valid for all copies. */
  readonly #arrivals = new Map<string, Arrival>();
  /** For each ballot, the last confirmation of each acceptor. */
  readonly #confirmations = new Map<Ballot, Map<number, Confirmation>>();
  #moment = 0;

  constructor(consensus: ConsensusChecker, lease: Lease | undefined, report: Report) {
    this.#consensus = consensus;
    this.#lease = lease ?? { ticks: 0, drift: 0 };
    this.#report = report;
  }

  /** A role starts, and measures leases with this clock. */
  starts(role: Address, clock: Clock): void {
    this.#clocks.set(role, clock);
  }

  /** A leader sends a heartbeat. */
  asks(leader: number, ballot: Ballot, round: number): void {
    if (this.#lease.ticks > 0) this.#heartbeats.set(`${ballot} ${round}`, this.#timeAt("proposer", leader));
  }

  /** @param highestChosen the slot that the answer must cover */
  arrives(read: LedRead, highestChosen = this.#consensus.highestChosen): void {
    const key = keyOf(read);
    if (this.#arrivals.has(key)) return;
    const ballots = roleOf(read.client) === "learner" ? [...this.#confirmations.keys()] : [];
    const granters = new Map(ballots.map((ballot) => [ballot, this.#granters(read.leader, ballot)]));
    this.#arrivals.set(key, { moment: (this.#moment += 1), highestChosen, granters });
  }

  /** An acceptor acknowledges a heartbeat. */
  confirms(acceptor: number, ballot: Ballot, round: number): void {
    const ofBallot = this.#confirmations.get(ballot) ?? new Map<number, Confirmation>();
    const confirmation = {
      moment: (this.#moment += 1),
      grantedUntil: this.#timeAt("acceptor", acceptor) + this.#lease.ticks,
      round: Math.max(round, ofBallot.get(acceptor)?.round ?? 0),
    };
    this.#confirmations.set(ballot, ofBallot.set(acceptor, confirmation));
  }

  promises(acceptor: number, ballot: Ballot): void {
    for (const [lower, confirmations] of this.#confirmations) {
      if (lower >= ballot || !this.#isGranted(acceptor, confirmations.get(acceptor))) continue;
      this.#report("reads", `acceptor ${acceptor} promises ballot ${ballot} while its grant for ballot ${lower} runs`);
    }
  }

  /**
   * The leader of a ballot lets a learner answer a read from the state after a slot.
   *
   * @param onTheWay for a read index, the acceptors that must still pass it on, which confirms it
   */
  answers(read: LedRead, ballot: Ballot, slot: number, onTheWay: readonly number[] = []): void {
    const answers = `the leader of ballot ${ballot} answers a read at slot ${slot}`;
    const arrival = this.#arrivals.get(keyOf(read));
    if (arrival === undefined) return this.#report("reads", `${answers}, and no such read has reached it`);
    if (slot < arrival.highestChosen) {
      return this.#report("reads", `${answers}, but slot ${arrival.highestChosen} was chosen when the read arrived`);
    }
    const confirmed = [...(this.#confirmations.get(ballot) ?? [])].filter(([, last]) => last.moment > arrival.moment);
    // A read index waits until its slots are chosen. The lease under which the read arrived may end meanwhile.
    const ofIndex = onTheWay.length > 0 ? [...onTheWay, ...(arrival.granters.get(ballot) ?? [])] : [];
    const confirmers = [
      ...new Set([...confirmed.map(([acceptor]) => acceptor), ...this.#granters(read.leader, ballot), ...ofIndex]),
    ];
    const set = confirmers.reduce(withAcceptor, noAcceptors);
    // These members could choose a value behind the slot without this leader.
    const lackingAt = (at: number) => this.#consensus.electorates.behind(at).find((each) => !each.isPhase2Quorum(set));
    const lacking = lackingAt(slot);
    if (lacking === undefined) return;
    // A read index is the commit point, which may have passed the slot for which the read was confirmed.
    for (let at = arrival.highestChosen; onTheWay.length > 0 && at < slot; at++)
      if (lackingAt(at) === undefined) return;
    const sure = "confirmed that it still leads, or granted it a lease";
    const lack =
      confirmers.length === 0
        ? `no acceptor has ${sure}`
        : `those that have ${sure} (${confirmers.join(", ")}) are no quorum of acceptors ${lacking.show()}`;
    this.#report("reads", `${answers}, but ${lack}`);
  }

  /** The acceptors on whose grants a leader may rely now. */
  #granters(leader: number, ballot: Ballot): readonly number[] {
    return [...(this.#confirmations.get(ballot) ?? [])]
      .filter(([acceptor, last]) => this.#isGranted(acceptor, last) && this.#isCertain(leader, ballot, last))
      .map(([acceptor]) => acceptor);
  }

  #isGranted(acceptor: number, confirmation: Confirmation | undefined): boolean {
    return confirmation !== undefined && this.#timeAt("acceptor", acceptor) < confirmation.grantedUntil;
  }

  /** Whether the leader can tell by its own clock that a grant runs: it began after the heartbeat was sent. */
  #isCertain(leader: number, ballot: Ballot, { round }: Confirmation): boolean {
    const { ticks, drift } = this.#lease;
    const sentAt = this.#heartbeats.get(`${ballot} ${round}`) ?? -Infinity;
    return this.#timeAt("proposer", leader) <= sentAt + ticks * (1 - drift);
  }

  #timeAt(role: "proposer" | "acceptor", node: number): number {
    return this.#clocks.get(addressOf(role, node))?.() ?? 0;
  }
}

function keyOf({ leader, client, query }: LedRead): string {
  return `${leader} ${client} ${byteString(query)}`;
}
