/**
 * The proposer of Fast Paxos. The leader runs phase 1 once for all slots of a term. Then acceptors take requests
 * directly from clients or, in a classic term, from the leader. To switch between the two, the leader begins a new
 * term.
 */
import { addressOf, nodeOf, roleOf, type Address } from "../address.ts";
import { nextBallot, noBallot, type Ballot } from "../ballot.ts";
import { Election } from "../leader/election.ts";
import { Preparation } from "../leader/preparation.ts";
import type { Random, RoleMachine, RoleStatus } from "../output.ts";
import { isPhase1Quorum, type Shortage } from "../quorum.ts";
import { firstBallot, termOf } from "./ballots.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { Leadership } from "./leadership.ts";
import type { Accepted, Entry, Heartbeat, HeartbeatAck, Message, ProbeReply } from "./messages.ts";
import type { Promised, Rejected, Request, Slot } from "./messages.ts";
import { PaceKeeper } from "./pace.ts";
import { isPlausible } from "./plausible.ts";
import { IndexedQueue, RecentRequests } from "./recent.ts";

export class Proposer implements RoleMachine<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #acceptors: readonly Address[];
  /** Decides when to lead. Its ballots are terms here. */
  readonly #election: Election;
  readonly #pace: PaceKeeper;
  readonly #queue: IndexedQueue;
  /** Requests that arrived recently. Several acceptors may forward the same one. */
  readonly #taken: RecentRequests;

  /**
   * The ballot that this proposer prepares or leads with, or its last one. It is on stable storage before it is used.
   */
  #ballot: Ballot = noBallot;
  /** All slots up to this one are chosen, as far as this proposer knows. */
  #commitPoint: Slot = 0;
  /** Set while phase 1 is under way. */
  #preparation: Preparation | undefined;
  /** Set while this proposer leads, after phase 1. */
  #leadership: Leadership | undefined;

  constructor(configuration: Configuration, node: number, random: Random) {
    this.#configuration = configuration;
    this.#node = node;
    this.#acceptors = configuration.nodes.map((each) => addressOf("acceptor", each));
    this.#election = new Election(configuration, random);
    this.#pace = new PaceKeeper(configuration);
    this.#queue = new IndexedQueue(configuration.limits);
    this.#taken = new RecentRequests(configuration.timing.retryTicks);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Request":
        return this.#request(from, message, out);
      case "Promised":
        return this.#promised(from, message, out);
      case "Accepted":
        return this.#accepted(from, message, out);
      case "Rejected":
        return this.#rejected(message, out);
      case "Heartbeat":
        return this.#heartbeat(message, out);
      case "HeartbeatAck":
        return this.#heartbeatAck(from, message, out);
      case "ProbeReply":
        return this.#probeReply(from, message, out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#taken.tick();
    if (this.#leadership !== undefined) return this.#lead(this.#leadership, out);
    if (this.#preparation?.tick() === true) {
      // The disk may be slow. So even a repeated Prepare must wait until the ballot is durable.
      for (const { acceptor, from } of this.#preparation.unanswered()) {
        out.sendAfterPersist.push({ to: acceptor, message: { kind: "Prepare", ballot: this.#ballot, from } });
      }
    }
    if (this.#election.tick()) {
      this.#release(out);
      const probe: Message = { kind: "Probe", round: this.#election.round };
      for (const acceptor of this.#acceptors) out.send.push({ to: acceptor, message: probe });
    }
  }

  flush(out: Output): void {
    this.#leadership?.flush(this.#queue, out);
  }

  restore(entry: Entry): void {
    if (entry.kind !== "Prepare") return;
    this.#ballot = Math.max(this.#ballot, entry.ballot);
    this.#election.saw(termOf(entry.ballot));
  }

  checkpoint(): readonly Entry[] {
    return [{ kind: "Prepare", ballot: this.#ballot, from: 0 }];
  }

  status(): RoleStatus {
    const leading = this.#leadership;
    return {
      state: leading !== undefined ? "leading" : this.#preparation !== undefined ? "preparing" : "following",
      ballot: this.#ballot,
      fast: leading?.isFast === true,
      leader: leading !== undefined ? this.#node : this.#election.leader,
      ...(leading === undefined && this.#election.missesLeader && { missesLeader: true }),
      commitPoint: leading?.commitPoint ?? this.#commitPoint,
      slotsInFlight: leading?.slotsInFlight ?? 0,
      queuedBytes: this.#queue.sizeBytes,
    };
  }

  /** A tick while it leads: it continues, switches between fast and classic ballots, or steps down. */
  #lead(leadership: Leadership, out: Output): void {
    leadership.tick(out);
    // A slow phase 1 must not use up the time of a classic term, or no term would finish the slots of the one before.
    if (leadership.hasRecovered) this.#pace.tick();
    const { shortage } = leadership;
    if (shortage !== undefined) return this.#standDown(out, shortage);
    if (!leadership.isVouchedFor) return this.#standDown(out);
    if (leadership.shouldFallBack) {
      this.#pace.fallBack();
      this.#beginTerm(out);
    } else if (!leadership.isFast && this.#pace.mayBeFast && leadership.reachesFastQuorum) {
      this.#beginTerm(out);
    }
  }

  /** Takes a late request of a client, or one that acceptors forwarded. The request waits until a proposer leads. */
  #request(from: Address, { sequence, command }: Request, out: Output): void {
    const isClient = roleOf(from) === "client";
    if (this.#leadership === undefined && this.#preparation === undefined) {
      if (isClient) out.send.push({ to: from, message: this.#refusal(sequence) });
      return;
    }
    // In a long queue, further copies would delay all requests, so that their clients would send even more.
    if (this.#taken.slotOf(command) !== undefined || this.#queue.has(command)) return;
    if (this.#leadership?.isOpen === true) {
      this.#leadership.relay(command, out);
    } else if (!this.#queue.add({ client: isClient ? from : 0, sequence }, command)) {
      if (isClient) out.send.push({ to: from, message: { kind: "Overloaded", sequence } });
      return;
    }
    this.#taken.add(command, 0);
  }

  #refusal(sequence: number): Message {
    const { shortage, leader } = this.#election;
    return shortage === undefined
      ? { kind: "Redirect", sequence, leader }
      : { kind: "NoQuorum", sequence, ...shortage };
  }

  #probeReply(from: Address, { promised, ...reply }: ProbeReply, out: Output): void {
    if (this.#leadership !== undefined || this.#preparation !== undefined) return;
    if (this.#election.probed(nodeOf(from), { ...reply, promised: termOf(promised) })) this.#prepare(out);
  }

  /** Ends the current term and begins a new one, whose phase 1 finds the unfinished slots of the old term. */
  #beginTerm(out: Output): void {
    this.#commitPoint = Math.max(this.#commitPoint, this.#leadership?.commitPoint ?? 0);
    this.#leadership = undefined;
    this.#election.getsOn();
    this.#prepare(out);
  }

  /**
   * Phase 1a, for every slot from the first one that it does not know to be chosen. The Prepare leaves when the ballot
   * is durable.
   */
  #prepare(out: Output): void {
    const highest = Math.max(termOf(this.#ballot), this.#election.highest);
    const term = nextBallot(highest, this.#node, this.#configuration.nodes.length);
    this.#ballot = firstBallot(term, this.#pace.next);
    this.#election.saw(term);
    const from = this.#commitPoint + 1;
    const prepare: Entry = { kind: "Prepare", ballot: this.#ballot, from };
    this.#preparation = new Preparation(this.#acceptors, from, this.#configuration.timing.retryTicks);
    out.persist.push(prepare);
    for (const acceptor of this.#acceptors) out.sendAfterPersist.push({ to: acceptor, message: prepare });
  }

  #promised(from: Address, promise: Promised, out: Output): void {
    if (this.#preparation === undefined || promise.ballot !== this.#ballot) return;
    const next = this.#preparation.promised(from, promise);
    if (next > 0) {
      this.#election.getsOn();
      out.send.push({ to: from, message: { kind: "Prepare", ballot: this.#ballot, from: next } });
      return;
    }
    const { quorum, from: asked, chosenThrough } = this.#preparation;
    if (!isPhase1Quorum(this.#configuration.quorums, quorum)) return;
    if (chosenThrough < asked - 1) return this.#prepareLower(chosenThrough + 1, out);
    this.#leadership = new Leadership(this.#configuration, this.#node, this.#ballot, this.#preparation);
    this.#preparation = undefined;
    this.#leadership.announce(out);
  }

  /**
   * As in Multi-Paxos: more slots are chosen than any acceptor of the quorum has values for, and those slots must be
   * finished.
   */
  #prepareLower(from: Slot, out: Output): void {
    this.#preparation = new Preparation(this.#acceptors, from, this.#configuration.timing.retryTicks);
    for (const acceptor of this.#acceptors) {
      out.send.push({ to: acceptor, message: { kind: "Prepare", ballot: this.#ballot, from } });
    }
  }

  #accepted(from: Address, vote: Accepted, out: Output): void {
    this.#leadership?.vote(nodeOf(from), vote, out);
  }

  #rejected({ ballot, promised }: Rejected, out: Output): void {
    this.#election.saw(termOf(promised));
    if (termOf(ballot) === termOf(this.#ballot) && termOf(promised) > termOf(ballot)) this.#standDown(out);
  }

  #heartbeat({ ballot, commitPoint }: Heartbeat, out: Output): void {
    this.#commitPoint = Math.max(this.#commitPoint, commitPoint);
    const trying = this.#leadership !== undefined || this.#preparation !== undefined;
    if (trying && ballot < this.#ballot) return;
    this.#standDown(out);
    this.#election.heard(termOf(ballot));
  }

  #heartbeatAck(from: Address, message: HeartbeatAck, out: Output): void {
    if (message.ballot === this.#ballot) this.#leadership?.acknowledged(from, nodeOf(from), message, out);
  }

  /** Stops leading or preparing, and waits before it tries again. */
  #standDown(out: Output, shortage?: Shortage): void {
    if (this.#leadership === undefined && this.#preparation === undefined) return;
    this.#election.standDown(shortage);
    this.#release(out);
  }

  /** Informs waiting clients, so that they can ask another proposer. Sessions make a repeated request harmless. */
  #release(out: Output): void {
    this.#commitPoint = Math.max(this.#commitPoint, this.#leadership?.commitPoint ?? 0);
    this.#leadership = undefined;
    this.#preparation = undefined;
    for (const { client, sequence } of this.#queue.clear()) {
      if (client !== 0) out.send.push({ to: client, message: this.#refusal(sequence) });
    }
  }
}
