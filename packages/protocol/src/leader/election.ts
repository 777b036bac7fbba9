/**
 * Decides when a proposer should try to lead: a failure detector that may be wrong. Safety never depends on it.
 *
 * A proposer that has received no heartbeat for a while does not prepare at once. It first probes the acceptors. It
 * continues only when a phase 1 quorum has received no heartbeats either, and a phase 2 quorum answers. If a leader
 * reaches a phase 2 quorum, some acceptor of every phase 1 quorum receives its heartbeats, so no other proposer
 * disturbs it. A leader that does not reach such a quorum steps down by itself. This handles partial partitions (Ng,
 * Haridi and Carbone, *Omni-Paxos* 2023, §2: quorum loss, constrained election, chained). A proposer that is cut off
 * from a working leader cannot disturb it, and a proposer that reaches a quorum can lead, even if its own log is
 * behind.
 */
import { ballotOwner, noBallot, type Ballot } from "../ballot.ts";
import { timeoutOf, type Timing } from "../limits.ts";
import type { Random } from "../output.ts";
import { isPhase1Quorum, isPhase2Quorum, shortageOf, type QuorumSystem, type Shortage } from "../quorum.ts";
import { membersAmong, membershipOf, type Membership } from "../reconfiguration/memberships.ts";
import type { ProbeReply } from "./messages.ts";

/** The parts of the configuration that an election needs. */
export interface Electorate {
  /** The nodes that have a proposer. */
  readonly nodes: readonly number[];
  readonly quorums: QuorumSystem;
  readonly timing: Timing;
  /**
   * The number of nodes that ballots are divided among. By default, it is the number of nodes, which is right when the
   * members never change.
   */
  readonly identities?: number;
  /**
   * Set when acceptors grant leases. An acceptor that has granted a lease acknowledges no other leader until the lease
   * ends.
   */
  readonly lease?: object | undefined;
}

/** The greatest factor by which the times grow. With it, a sync may take seconds. */
const mostSlowness = 16;

export class Election {
  readonly #configuration: Electorate;
  readonly #random: Random;
  /** The memberships in force. A leader needs a quorum of each. */
  #memberships: readonly Membership[];
  #isMember = true;

  /** The highest known ballot. The next attempt uses a higher one. */
  #highest: Ballot = noBallot;
  /** The ballot of the current leader; none after it has fallen silent. */
  #leaderBallot: Ballot = noBallot;
  /** The ballot of the last known leader, and the number of known leaderships. */
  #lastLed: Ballot = noBallot;
  #leaderships = 0;
  /**
   * The highest ballot that acceptors with a leader reported in answer to the last probe. The owner of this ballot may
   * not be the leader; a real leader sends heartbeats.
   */
  #hearsay: Ballot = noBallot;
  #silentTicks = 0;
  #timeoutTicks: number;
  /** Whether phase 1 is under way. */
  #isPreparing = false;
  /** Whether an answer to an earlier probe has arrived before a quorum has answered the last one. */
  #isLate = false;
  /** The factor by which the times are longer than usual, because disks or networks are slow. */
  #slowness = 1;

  #round = 0;
  #probing = false;
  /** The nodes whose acceptors answered the probe, and those of them that receive no heartbeats of a leader. */
  readonly #answered = new Set<number>();
  readonly #silent = new Set<number>();
  /** Why it reached no quorum; undefined while it may still reach one. */
  #shortage: Shortage | undefined;

  constructor(configuration: Electorate, random: Random) {
    this.#configuration = configuration;
    this.#random = random;
    this.#memberships = [membershipOf(configuration.nodes, configuration.quorums)];
    // No node leads when a cluster starts, so the first election need not wait for a silence.
    this.#timeoutTicks = 1 + Math.floor(random() * configuration.timing.retryTicks);
  }

  get highest(): Ballot {
    return this.#highest;
  }

  get round(): number {
    return this.#round;
  }

  /** Whether it has sent a probe and waits for answers. */
  get isProbing(): boolean {
    return this.#probing;
  }

  /** The node that leads as far as this proposer knows, or 0. */
  get leader(): number {
    const { nodes, identities = nodes.length } = this.#configuration;
    return ballotOwner(this.#leaderBallot === noBallot ? this.#hearsay : this.#leaderBallot, identities);
  }

  /** Whether it knows the leader only from an acceptor, and gets none of its heartbeats. */
  get missesLeader(): boolean {
    return this.#leaderBallot === noBallot && this.#hearsay !== noBallot;
  }

  /** The number of leaderships that this proposer knows of, including its own. Each has its own ballot. */
  get leaderships(): number {
    return this.#leaderships;
  }

  /** How many acceptors a proposer without a quorum reaches; undefined while it may still reach a quorum. */
  get shortage(): Shortage | undefined {
    return this.#shortage;
  }

  /** Sets the memberships whose quorums must answer from now on, and whether its own node is in one of them. */
  isAmong(memberships: readonly Membership[], isMember = true): void {
    this.#memberships = memberships;
    this.#isMember = isMember;
  }

  /** A ballot is in use. */
  saw(ballot: Ballot): void {
    if (ballot > this.#highest) this.#highest = ballot;
  }

  /** A node leads with this ballot. */
  led(ballot: Ballot): void {
    this.#isPreparing = false;
    this.#slowness = 1;
    if (ballot <= this.#lastLed) return;
    this.#lastLed = ballot;
    this.#leaderships += 1;
  }

  /** The leader of `ballot` is alive. This proposer follows it, unless it already follows a later leader. */
  heard(ballot: Ballot): void {
    if (ballot < this.#leaderBallot) return;
    this.saw(ballot);
    this.led(ballot);
    this.#leaderBallot = ballot;
    this.#hearsay = noBallot;
    this.#shortage = undefined;
    this.#rest();
  }

  /**
   * Gives up the attempt and waits a random time, so that two competing proposers do not interrupt each other for ever
   * (*Paxos Made Simple* §2.4).
   *
   * @param shortage set if too few acceptors answered
   */
  standDown(shortage?: Shortage): void {
    this.#isPreparing = false;
    this.#leaderBallot = noBallot;
    this.#hearsay = noBallot;
    this.#shortage = shortage;
    this.#rest();
  }

  /** Phase 1 makes progress, so its time limit begins again. It may take long if acceptors have much to report. */
  getsOn(): void {
    this.#rest();
  }

  /** The number of ticks before the one in which it probes. */
  get quietTicks(): number {
    return Math.max(0, this.#timeoutTicks - this.#silentTicks - 1);
  }

  pass(ticks: number): void {
    this.#silentTicks += ticks;
  }

  /**
   * One tick without being the leader. Returns true when a probe with the current `round` should be sent to all
   * acceptors.
   */
  tick(): boolean {
    this.#silentTicks += 1;
    if (this.#silentTicks < this.#timeoutTicks) return false;
    if (this.#probing) this.#shortage = this.#tooFew();
    else this.#leaderBallot = noBallot;
    // The promises may still be on their way.
    if (this.#isPreparing) this.#slowDown();
    this.#probing = true;
    this.#round += 1;
    this.#hearsay = noBallot;
    this.#isLate = false;
    this.#answered.clear();
    this.#silent.clear();
    this.#silentTicks = 0;
    const { retryTicks } = this.#configuration.timing;
    this.#timeoutTicks = this.#slowness * (retryTicks + Math.floor(this.#random() * retryTicks));
    return true;
  }

  /**
   * The leader of a ballot asks this proposer to lead. Returns true when it should prepare now, because it follows no
   * later leader.
   */
  succeeds(ballot: Ballot): boolean {
    if (ballot < this.#leaderBallot) return false;
    this.saw(ballot);
    this.standDown();
    this.#isPreparing = true;
    return true;
  }

  /** An acceptor answered a probe. Returns true when this proposer should prepare now. */
  probed(node: number, { round, promised, leaderSilent }: ProbeReply): boolean {
    this.saw(promised);
    if (this.#probing && round < this.#round && !this.#isLate && !this.#quorumAnswered()) {
      this.#isLate = true;
      this.#slowDown();
    }
    if (!this.#probing || round !== this.#round) return false;
    this.#answered.add(node);
    if (leaderSilent) this.#silent.add(node);
    // The proposer can redirect its clients to the leader that the acceptor follows.
    else this.#hearsay = Math.max(this.#hearsay, promised);
    if (!this.#isEach(isPhase1Quorum, this.#silent) || !this.#quorumAnswered()) return false;
    // If too many acceptors are bound by leases, a new leader would reach no quorum, and would leave behind leases that
    // block the next one.
    if (this.#configuration.lease !== undefined && !this.#isEach(isPhase2Quorum, this.#silent)) return false;
    this.standDown();
    this.#isPreparing = true;
    return true;
  }

  #slowDown(): void {
    this.#isPreparing = false;
    this.#slowness = Math.min(2 * this.#slowness, mostSlowness);
  }

  #quorumAnswered(): boolean {
    return this.#tooFew() === undefined;
  }

  /**
   * The shortage in the first membership that lacks a quorum. Nodes that are not members may answer, too, but do not
   * count.
   */
  #tooFew(): Shortage | undefined {
    for (const membership of this.#memberships) {
      const { quorums } = membership;
      const answered = membersAmong(membership, this.#answered);
      if (!isPhase1Quorum(quorums, answered) || !isPhase2Quorum(quorums, answered))
        return shortageOf(quorums, answered);
    }
    return undefined;
  }

  #isEach(isQuorum: typeof isPhase1Quorum, nodes: ReadonlySet<number>): boolean {
    return this.#memberships.every((membership) => isQuorum(membership.quorums, membersAmong(membership, nodes)));
  }

  #rest(): void {
    const { timing } = this.#configuration;
    this.#probing = false;
    this.#silentTicks = 0;
    // A former member probes to learn that it may stop. With a long timeout, each removal notice would delay that again.
    const minTicks = Math.max(this.#isMember ? timeoutOf(timing) : 0, this.#slowness * timing.electionTicks);
    this.#timeoutTicks = minTicks + this.#slowness * Math.floor(this.#random() * timing.electionTicks);
  }
}
