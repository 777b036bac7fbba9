/**
 * The acceptor of Fast Byzantine Paxos: one vote for each slot and ballot, for the first proposal of the ballot's
 * leader.
 *
 * It trusts no other node. In the first ballot it votes for requests that clients sent to its own node. In a later
 * ballot it votes only after it has seen a certificate of n-f reports, and only for what the certificate allows.
 * Promise and vote are on stable storage before they leave, so a restarted node is as honest as before.
 */
import { addressOf, type Address } from "../address.ts";
import { ballotOwner, type Ballot } from "../ballot.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import type { Value } from "../value.ts";
import { commandsOf } from "../commands.ts";
import { judge, type Judgement } from "./certificate.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { keyOf, type Digest } from "../digest.ts";
import { HeldProposals, Proposal } from "../held-proposals.ts";
import { keptBytes } from "../kept-bytes.ts";
import type {
  Accept,
  Accepted,
  Certificate,
  Entry,
  Known,
  Message,
  Prepare,
  Slot,
  Stable,
  Standing,
} from "./messages.ts";
import type { Wanted } from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { Permits } from "./requests.ts";
import { isElected } from "./suspicions.ts";
import { VoteLog } from "./vote-log.ts";

/** The first ballot needs no certificate, because there cannot be any earlier vote. */
const firstBallot: Ballot = 1;

/** The role's host replaces this by a signature. */
const unsigned = new Uint8Array(0);

export class Acceptor implements RoleMachine<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #digest: Digest;
  readonly #learners: readonly Address[];
  readonly #log = new VoteLog();
  readonly #permits = new Permits();

  /** The ballot in which it votes. */
  #ballot: Ballot = firstBallot;
  /** What may be proposed in this ballot; undefined in the first one, which has no restriction. */
  #judgement: Judgement | undefined;
  /** Proposals of this ballot with requests that no client has sent to this node yet, by slot. */
  readonly #held = new HeldProposals<Accept>();
  #trimmedThrough: Slot = 0;
  #ticks = 0;

  constructor(configuration: Configuration, node: number, digest: Digest) {
    this.#configuration = configuration;
    this.#node = node;
    this.#digest = digest;
    this.#learners = configuration.nodes.map((each) => addressOf("learner", each));
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Known":
        return this.#known(from, message, out);
      case "Accept":
        return this.#accept(from, message, out);
      case "Prepare":
        return this.#prepare(from, message, out);
      case "Wanted":
        return this.#wanted(from, message, out);
      case "Certificate":
        return this.#certificate(from, message, out);
      case "Stable":
        return this.#stable(from, message, out);
      default:
        return;
    }
  }

  /**
   * Tells its proposer the current ballot, at once and then from time to time. If all proposers have restarted, only
   * the acceptors know the ballot, and they would ignore leaders of lower ones. It never reports a ballot that it could
   * forget in a restart.
   */
  tick(out: Output): void {
    if (this.#ballot > firstBallot && this.#ticks % this.#configuration.timing.electionTicks === 0) {
      const message: Standing = { kind: "Standing", ballot: this.#ballot };
      out.sendAfterPersist.push({ to: addressOf("proposer", this.#node), message });
    }
    this.#ticks += 1;
  }

  flush(): void {}

  restore(entry: Entry): void {
    switch (entry.kind) {
      case "Prepare":
        this.#ballot = Math.max(this.#ballot, entry.ballot);
        return;
      case "Accept":
        this.#ballot = Math.max(this.#ballot, entry.ballot);
        this.#log.cast(entry.slot, entry.ballot, this.#digest(entry.value), entry.value, false);
        return;
      case "Trim":
        this.#trimmedThrough = Math.max(this.#trimmedThrough, entry.slot);
        this.#log.stabilize(entry.slot);
        return;
      case "Chosen":
        return;
    }
  }

  checkpoint(): readonly Entry[] {
    return [
      { kind: "Trim", slot: this.#trimmedThrough },
      { kind: "Prepare", ballot: this.#ballot, suspicions: [] },
    ];
  }

  status(): RoleStatus {
    return {
      ballot: this.#ballot,
      highestSlot: this.#log.highest,
      stableThrough: this.#log.stableThrough,
      slotsHeld: this.#log.size,
      proposalsHeld: this.#held.size,
      certified: this.#ballot === firstBallot || this.#judgement !== undefined,
    };
  }

  #ownerOf(ballot: Ballot): Address {
    return addressOf("proposer", ballotOwner(ballot, this.#configuration.nodes.length));
  }

  /** The proposer of this node reports commands that clients have sent. */
  #known(from: Address, { commands }: Known, out: Output): void {
    if (from !== addressOf("proposer", this.#node)) return;
    this.#permit(commandsOf(commands) ?? [], out);
  }

  /**
   * This acceptor may vote for each of these commands once more. It checks the proposals that waited for them again.
   */
  #permit(commands: readonly Value[], out: Output): void {
    for (const command of commands) {
      const key = keyOf(this.#digest(command));
      this.#permits.give(key);
      for (const proposal of this.#held.waitingFor(key)) this.#consider(proposal, out);
    }
  }

  #accept(from: Address, message: Accept, out: Output): void {
    const { ballot, slot } = message;
    // The sender must own the ballot. Without the ballot's certificate the proposal cannot be judged; the leader sends
    // it again.
    if (ballot !== this.#ballot || from !== this.#ownerOf(ballot)) return;
    if (ballot !== firstBallot && this.#judgement === undefined) return;
    if (slot > this.#log.stableThrough + this.#configuration.limits.learnerSlots) return;
    this.#consider(new Proposal({ ...message, value: keptBytes(message.value) }, this.#digest), out);
  }

  /** Votes for a proposal of its ballot as soon as that is allowed. */
  #consider(proposal: Proposal<Accept>, out: Output): void {
    const { key } = proposal;
    const { ballot, slot } = proposal.accept;
    this.#held.remove(slot);
    // Votes for stable slots are not kept. So it must not vote there again, because it could vote for another value in
    // the same ballot.
    if (slot <= this.#log.stableThrough) return;
    const before = this.#log.voteFor(slot);
    if (before?.ballot === ballot) {
      // The leader repeats its proposal because the vote was lost; or it proposes another value, which is ignored.
      if (before.key === key) this.#tell(slot, out);
      return;
    }
    const verdict = this.#judgement?.verdict(slot) ?? "any";
    if (verdict === "none" || (verdict !== "any" && verdict.digest !== key)) return;
    if (before?.key === key) return this.#vote(proposal, before.isPermitted, out);
    if (verdict !== "any") return this.#vote(proposal, false, out);
    // If no value can have been learned in this slot, the acceptor votes for commands that clients have sent.
    const lacks = proposal.lacks(this.#permits);
    if (lacks === "never") return;
    if (lacks !== undefined) return this.#hold(proposal, lacks.key);
    this.#permits.use(proposal.commandKeys);
    this.#vote(proposal, true, out);
  }

  /**
   * Holds a proposal until a client has sent the command to this node, too. An honest leader has no more such proposals
   * than its window allows.
   */
  #hold(proposal: Proposal<Accept>, key: string): void {
    if (this.#held.size < this.#configuration.limits.windowSlots) this.#held.hold(proposal, key);
  }

  #vote({ accept, digest, key }: Proposal<Accept>, isPermitted: boolean, out: Output): void {
    const { ballot, slot, value } = accept;
    const before = this.#log.voteFor(slot);
    out.persist.push(accept);
    this.#log.cast(slot, ballot, digest, value, isPermitted);
    this.#tell(slot, out);
    // This vote replaces an earlier one, whose requests may now be proposed in another slot.
    if (before?.isPermitted === true && before.key !== key) this.#permit(commandsOf(before.value) ?? [], out);
  }

  /**
   * Sends its vote to all learners (*Paxos Made Simple* §2.3: each acceptor informs each learner) and to the leader.
   */
  #tell(slot: Slot, out: Output): void {
    const vote = this.#log.voteFor(slot);
    if (vote === undefined) return;
    const { ballot, digest, value } = vote;
    const accepted: Accepted = { kind: "Accepted", ballot, slot, digest };
    const own = addressOf("learner", this.#node);
    for (const to of this.#learners) {
      if (to !== own) out.sendAfterPersist.push({ to, message: accepted });
    }
    out.sendAfterPersist.push({ to: own, message: { ...accepted, kind: "AcceptedValue", value } });
    out.sendAfterPersist.push({ to: this.#ownerOf(ballot), message: accepted });
  }

  /**
   * Promises the ballot to its leader, which must prove that enough proposers suspect the ballot before. It reports all
   * votes in slots that are not stable. If the leader asks again, it answers again.
   */
  #prepare(from: Address, { ballot, suspicions }: Prepare, out: Output): void {
    if (ballot < this.#ballot || ballot === firstBallot || from !== this.#ownerOf(ballot)) return;
    if (!isElected(this.#configuration.quorums, ballot, suspicions)) return;
    this.#enter(ballot, out);
    const { stableThrough } = this.#log;
    const votes = this.#log.votes();
    out.sendAfterPersist.push({
      to: from,
      message: { kind: "Promised", ballot, stableThrough, votes, signature: unsigned },
    });
  }

  /** The leader that received this acceptor's report lacks the value of one of its votes. */
  #wanted(from: Address, { slot }: Wanted, out: Output): void {
    const vote = from === this.#ownerOf(this.#ballot) ? this.#log.voteFor(slot) : undefined;
    if (vote !== undefined) out.send.push({ to: from, message: { kind: "Payload", slot, value: vote.value } });
  }

  /**
   * The leader proves with n-f reports which values may have been learned. An acceptor that has not promised this
   * ballot can also accept it, because the reports show that enough others have promised.
   */
  #certificate(from: Address, { ballot, reports }: Certificate, out: Output): void {
    if (ballot < this.#ballot || ballot === firstBallot || from !== this.#ownerOf(ballot)) return;
    if (ballot === this.#ballot && this.#judgement !== undefined) return;
    const judgement = judge(this.#configuration.quorums, ballot, reports);
    if (judgement === undefined) return;
    this.#enter(ballot, out);
    this.#judgement = judgement;
  }

  #enter(ballot: Ballot, out: Output): void {
    if (ballot === this.#ballot) return;
    this.#ballot = ballot;
    this.#judgement = undefined;
    this.#held.clear();
    out.persist.push({ kind: "Prepare", ballot, suspicions: [] });
  }

  /**
   * The slots up to `through` are on disk at 2f+1 learners, so votes there are no longer needed. f+1 of these learners
   * are honest, and can give the values to the others.
   */
  #stable(from: Address, { through }: Stable, out: Output): void {
    if (from !== addressOf("learner", this.#node)) return;
    this.#log.stabilize(through);
    this.#held.forget(through);
    // Each Trim is a write, so it is not worth one for every slot.
    if (through < this.#trimmedThrough + this.#configuration.limits.windowSlots) return;
    this.#trimmedThrough = through;
    out.persist.push({ kind: "Trim", slot: through });
    out.trimThrough = through;
  }
}
