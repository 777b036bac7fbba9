/**
 * The proposer of *Paxos Made Simple* §2.2. It prepares a ballot with a quorum, learns from the answers which value it
 * may propose, and proposes it. If an acceptor refuses, it tries again with a higher ballot.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import { nextBallot, noBallot, type Ballot } from "../ballot.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import { isPhase1Quorum, isPhase2Quorum, noAcceptors, withAcceptor, hasAcceptor } from "../quorum.ts";
import type { AcceptorSet, QuorumSystem } from "../quorum.ts";
import { retryTicksOf } from "../retries.ts";
import { noOp, valueToPropose, type Proposal, type Value } from "../value.ts";
import type { RetryDelay } from "./delay.ts";
import type { Delivery, Output } from "./delivery.ts";
import type { Accepted, Entry, Message, Prepare, Promised, Rejected } from "./messages.ts";

export interface ProposerOptions {
  /** Its own number, from 1. */
  readonly node: number;
  /** The number of proposers. */
  readonly proposers: number;
  /** The acceptors are on nodes 1 to `quorums.acceptors`. */
  readonly quorums: QuorumSystem;
  /** The number of ticks after which it repeats an unanswered message. It waits longer with a large value. */
  readonly retryTicks: number;
  /** The wait after a refusal. */
  readonly delay: RetryDelay;
  /**
   * The node of the distinguished proposer (§2.4), to which the others forward requests. If absent, all proposers issue
   * proposals.
   */
  readonly distinguished?: number;
}

/**
 * idle: nothing to do. waiting: after a refused ballot. preparing: phase 1. proposing: phase 2. chosen: it knows the
 * chosen value.
 */
type Phase = "idle" | "waiting" | "preparing" | "proposing" | "chosen";

export class Proposer implements RoleMachine<Message, Entry, Delivery> {
  readonly #options: ProposerOptions;
  readonly #acceptors: readonly Address[];
  #phase: Phase = "idle";
  /** The highest ballot with which it has begun phase 1. */
  #ballot: Ballot = noBallot;
  /** The highest ballot that it knows of. */
  #highest: Ballot = noBallot;
  /** The value that a client asked for; undefined when the proposer only finds out what is chosen. */
  #wanted: Value | undefined;
  /** The acceptors that answered in this phase. */
  #answered: AcceptorSet = noAcceptors;
  /** The proposals that the acceptors reported in phase 1. */
  #reported: Proposal[] = [];
  /** The value that it proposes in phase 2, or knows to be chosen. */
  #value: Value = noOp;
  /** The number of ticks until it sends a message again or tries the next ballot. */
  #ticksLeft = 0;
  /** Refusals since the last request. */
  #refusals = 0;

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.#acceptors = Array.from({ length: options.quorums.acceptors }, (_, i) => addressOf("acceptor", i + 1));
  }

  step(from: Address, message: Message, out: Output): void {
    switch (message.kind) {
      case "Request":
        this.#request(from, message.value, message, out);
        return;
      case "Inquire":
        this.#request(from, undefined, message, out);
        return;
      case "Promised":
        this.#promise(from, message, out);
        return;
      case "Accepted":
        this.#accepted(from, message);
        return;
      case "Rejected":
        this.#rejected(message);
        return;
      case "Prepare":
      case "Accept":
      case "Learned":
      case "Response":
        return; // Not for a proposer.
    }
  }

  tick(out: Output): void {
    if (this.#phase === "idle" || this.#phase === "chosen") return;
    this.#ticksLeft -= 1;
    if (this.#ticksLeft > 0) return;
    if (this.#phase === "waiting") this.#prepare(out);
    else this.#sendToSilent(out);
  }

  flush(): void {}

  restore(entry: Entry): void {
    this.#ballot = Math.max(this.#ballot, entry.ballot);
    this.#highest = this.#ballot;
  }

  checkpoint(): readonly Entry[] {
    return this.#ballot === noBallot ? [] : [this.#begun()];
  }

  status(): RoleStatus {
    return { phase: this.#phase, ballot: this.#ballot, highestKnown: this.#highest, refusals: this.#refusals };
  }

  #request(from: Address, wanted: Value | undefined, message: Message, out: Output): void {
    const { node, distinguished = node } = this.#options;
    if (distinguished !== node) {
      out.send.push({ to: addressOf("proposer", distinguished), message });
      return;
    }
    if (this.#phase === "chosen") {
      this.#tell(from, out);
      return;
    }
    // Only one value can be chosen, so the proposer keeps the first requested value.
    this.#wanted ??= wanted;
    if (this.#phase !== "idle") return;
    this.#refusals = 0;
    this.#prepare(out);
  }

  /** Sends the chosen value to a client or learner that asks after the decision. */
  #tell(to: Address, out: Output): void {
    const ballot = this.#ballot;
    const value = this.#value;
    if (roleOf(to) === "client") out.send.push({ to, message: { kind: "Response", value } });
    if (roleOf(to) === "learner") out.send.push({ to, message: { kind: "Learned", ballot, value } });
  }

  /**
   * §2.2, phase 1(a), with a ballot that it has never used. The ballot is on stable storage before it is sent (§2.5).
   */
  #prepare(out: Output): void {
    const { node, proposers } = this.#options;
    this.#ballot = nextBallot(this.#highest, node, proposers);
    this.#highest = this.#ballot;
    this.#reported = [];
    out.persist.push(this.#begun());
    this.#enter("preparing", out);
  }

  /** §2.2, phase 2(a): when a quorum has answered this Prepare, P2c determines which value it may propose. */
  #promise(from: Address, { ballot, acceptedBallot, acceptedValue }: Promised, out: Output): void {
    if (this.#phase !== "preparing" || ballot !== this.#ballot || !this.#count(from)) return;
    this.#reported.push({ ballot: acceptedBallot, value: acceptedValue });
    if (!isPhase1Quorum(this.#options.quorums, this.#answered)) return;
    if (this.#wanted === undefined && this.#reported.every((proposal) => proposal.ballot === noBallot)) {
      this.#phase = "idle"; // Nothing was chosen below this ballot, and no client has requested a value.
      return;
    }
    this.#value = valueToPropose(this.#reported, this.#wanted ?? noOp);
    this.#enter("proposing", out);
  }

  /** §2.2: a proposal that a phase 2 quorum has accepted is chosen. */
  #accepted(from: Address, { ballot }: Accepted): void {
    if (this.#phase !== "proposing" || ballot !== this.#ballot || !this.#count(from)) return;
    if (isPhase2Quorum(this.#options.quorums, this.#answered)) this.#phase = "chosen";
  }

  /**
   * §2.5: it abandons its ballot when an acceptor has promised a higher one. After a delay, it tries a ballot above
   * that.
   */
  #rejected({ ballot, promised }: Rejected): void {
    if ((this.#phase !== "preparing" && this.#phase !== "proposing") || ballot !== this.#ballot) return;
    this.#highest = Math.max(this.#highest, promised);
    this.#refusals += 1;
    this.#phase = "waiting";
    this.#ticksLeft = this.#options.delay(this.#refusals);
  }

  #enter(phase: "preparing" | "proposing", out: Output): void {
    this.#phase = phase;
    this.#answered = noAcceptors;
    this.#sendToSilent(out);
  }

  /** Sends this phase's message to each acceptor that has not answered it. */
  #sendToSilent(out: Output): void {
    this.#ticksLeft = retryTicksOf(this.#value, this.#options.retryTicks);
    const message: Message =
      this.#phase === "preparing" ? this.#begun() : { kind: "Accept", ballot: this.#ballot, value: this.#value };
    for (const to of this.#acceptors) {
      if (!hasAcceptor(this.#answered, nodeOf(to))) out.sendAfterPersist.push({ to, message });
    }
  }

  /** Counts the answer of an acceptor. Returns false if it was counted before. */
  #count(from: Address): boolean {
    if (!this.#acceptors.includes(from) || hasAcceptor(this.#answered, nodeOf(from))) return false;
    this.#answered = withAcceptor(this.#answered, nodeOf(from));
    return true;
  }

  #begun(): Prepare {
    return { kind: "Prepare", ballot: this.#ballot };
  }
}
