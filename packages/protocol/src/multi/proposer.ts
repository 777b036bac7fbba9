/**
 * The proposer of Multi-Paxos. The leader runs phase 1 once for all slots, and then only phase 2 (*Paxos Made Simple*
 * §3).
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import { nextBallot, noBallot, type Ballot } from "../ballot.ts";
import type { Clock, Random, RoleMachine, RoleStatus } from "../output.ts";
import { Election } from "../leader/election.ts";
import { Preparation } from "../leader/preparation.ts";
import { RequestQueue } from "../leader/queue.ts";
import { isPhase1Quorum, type Shortage } from "../quorum.ts";
import { membersAmong, type Memberships } from "../reconfiguration/memberships.ts";
import type { Value } from "../value.ts";
import { Candidacy } from "./candidacy.ts";
import { firstMemberships, type Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import { Leadership } from "./leadership.ts";
import { ClockWatch } from "./clock-watch.ts";
import { Grants } from "./lease.ts";
import { leasing, type Leasing } from "./leasing.ts";
import type { Accepted, ClockReading, Entry, Heartbeat, HeartbeatAck, Message } from "./messages.ts";
import type {
  ProbeReply,
  Promised,
  Read,
  Reconfigure,
  Rejected,
  Request,
  Slot,
  TakeOver,
  Transfer,
} from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { everyMember, type NewRoster } from "./roster.ts";
import { KnownMemberships } from "./known-memberships.ts";
import { isAlone } from "./succession.ts";
import { Transfers } from "./transfers.ts";

/** Optional parts of a proposer. */
export interface ProposerParts {
  /** Selects the acceptors that get a leader's messages; by default all members. */
  readonly newRoster?: NewRoster;
  /** Needed if the configuration has leases. A thrifty leader also measures its round trips with it. */
  readonly clock?: Clock;
  /** See `RoleContext`. */
  readonly firstValue?: (() => Value) | undefined;
  readonly isForLearner?: ((request: Value) => boolean) | undefined;
}

export class Proposer implements RoleMachine<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #election: Election;
  readonly #candidacy: Candidacy;
  readonly #queue: RequestQueue;
  /** An empty queue, which is used while another node is about to lead. */
  readonly #noRequests: RequestQueue;
  readonly #newRoster: NewRoster;
  readonly #clock: Clock | undefined;
  readonly #firstValue: ProposerParts["firstValue"];
  readonly #isForLearner: ProposerParts["isForLearner"];
  readonly #leases: Leasing | undefined;
  readonly #clocks: ClockWatch | undefined;
  /** The grants for the ballot with which it leads or last led. */
  #grants: Grants | undefined;

  /**
   * The ballot that this proposer prepares or leads with, or its last one. It is on stable storage before it is used.
   */
  #ballot: Ballot = noBallot;
  /** All slots up to this one are chosen, as far as this proposer knows. */
  #commitPoint: Slot = 0;
  readonly #known: KnownMemberships;
  /** The memberships after every value that the acceptors of phase 1 know to be chosen. */
  #prepared: Memberships;
  /** Whether auxiliaries are asked as well, because too few mains answered a probe. */
  #asksAuxiliaries = false;
  /** Set while phase 1 is under way. */
  #preparation: Preparation | undefined;
  /** Set while this proposer leads, after phase 1. */
  #leadership: Leadership | undefined;
  /** Handles transfers of its leadership to other members. */
  #transfers: Transfers | undefined;
  /** The number of reads that were answered under leases of its earlier leaderships. */
  #leasedReads = 0;

  constructor(configuration: Configuration, node: number, random: Random, parts: ProposerParts = {}) {
    const { newRoster, clock, firstValue } = parts;
    this.#configuration = configuration;
    this.#node = node;
    this.#newRoster = newRoster ?? (() => everyMember(configuration.identities));
    this.#clock = clock;
    this.#firstValue = firstValue;
    this.#isForLearner = parts.isForLearner;
    this.#leases = leasing(configuration.lease, clock);
    this.#clocks = this.#leases && new ClockWatch(this.#leases);
    const first = firstMemberships(configuration);
    this.#known = new KnownMemberships(first, node);
    this.#prepared = first;
    this.#election = new Election(configuration, random);
    this.#candidacy = new Candidacy(node, configuration.limits.windowSlots);
    this.#queue = new RequestQueue(configuration.limits);
    this.#noRequests = new RequestQueue(configuration.limits);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Request":
        return this.#request(from, message, out);
      case "Read":
        return this.#read(from, message, out);
      case "Reconfigure":
      case "Transfer":
        return this.#administer(from, message, out);
      case "TakeOver":
        return this.#takeOver(message, out);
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
      case "ClockReading":
        return this.#clockReading(from, message, out);
      case "ProbeReply":
        return this.#probeReply(from, message, out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    if (this.#leadership !== undefined) {
      this.#transfers?.tick(out);
      if (this.#transfers?.transfer?.isSilent === true) return;
      this.#leadership.tick(out);
      const { shortage } = this.#leadership;
      if (this.#leadership.members.mustLeaderStop) {
        this.#transfers?.stepsDown(out);
        this.#standDown(out);
      } else if (shortage !== undefined) this.#standDown(out, shortage);
      else if (!this.#leadership.attendance.isVouchedFor) this.#standDown(out);
      return;
    }
    if (this.#preparation?.tick() === true) {
      // The disk may be slow. So even a repeated Prepare must wait until the ballot is durable.
      for (const { acceptor, from } of this.#preparation.unanswered()) {
        out.sendAfterPersist.push({ to: acceptor, message: { kind: "Prepare", ballot: this.#ballot, from } });
      }
    }
    const isAgain = this.#election.isProbing;
    if (this.#election.tick()) {
      this.#release(out);
      this.#candidacy.probes();
      this.#asksAuxiliaries = isAgain;
      const probe: Message = { kind: "Probe", round: this.#election.round };
      for (const acceptor of this.#probed()) out.send.push({ to: acceptor, message: probe });
    }
  }

  get quietTicks(): number {
    return this.#preparation === undefined ? (this.#transfers ?? this.#election).quietTicks : 0;
  }

  get isAwaiting(): boolean {
    return this.#leadership !== undefined && this.#leadership.window.size + this.#leadership.reads.waiting.length > 0;
  }

  pass(ticks: number): void {
    (this.#transfers ?? this.#election).pass(ticks);
  }

  flush(out: Output): void {
    const transfer = this.#transfers?.transfer;
    // While another node is about to lead, this leader proposes nothing new. With leases, it finally sends nothing at
    // all.
    if (transfer?.isSilent === true) return;
    this.#leadership?.flush(transfer === undefined ? this.#queue : this.#noRequests, out);
  }

  restore(entry: Entry): void {
    if (entry.kind !== "Prepare") return;
    this.#ballot = Math.max(this.#ballot, entry.ballot);
    this.#election.saw(entry.ballot);
  }

  checkpoint(): readonly Entry[] {
    return [{ kind: "Prepare", ballot: this.#ballot, from: 0 }];
  }

  status(): RoleStatus {
    const leading = this.#leadership;
    const { latest, periods } = leading?.members.memberships ?? this.#known.memberships;
    const { membership } = latest;
    const isNew = periods[0]?.membership.members.includes(this.#node) === false;
    return {
      state: leading !== undefined ? "leading" : this.#preparation !== undefined ? "preparing" : "following",
      ballot: leading !== undefined ? this.#ballot : this.#election.highest,
      leader: leading !== undefined ? this.#node : this.#election.leader,
      ...(leading === undefined && this.#election.missesLeader && { missesLeader: true }),
      commitPoint: leading?.commitPoint ?? this.#commitPoint,
      slotsInFlight: leading?.window.size ?? 0,
      ...(leading && { lastVoters: leading.window.lastVoters.join(",") }),
      queuedBytes: this.#queue.sizeBytes,
      ...(this.#leases && {
        hasLease: leading?.reads.hasLease === true,
        clocksApart: this.#clocks?.apart.join(",") ?? "",
        leasedReads: this.#leasedReads + (leading?.reads.leasedReads ?? 0),
      }),
      leaderships: this.#election.leaderships,
      membership: membership.number,
      members: membership.members.join(","),
      ...(isNew && membership.members.includes(this.#node) && { memberFrom: latest.from }),
      highestNode: membership.highest,
      ...(membership.auxiliaries.length > 0 && { witnesses: membership.auxiliaries.join(",") }),
      ...(membership.absent.length > 0 && { absent: membership.absent.join(",") }),
    };
  }

  /** Takes a request if this proposer leads or is about to. Otherwise it refuses, and the client asks another node. */
  #request(from: Address, request: Request, out: Output): void {
    if (this.#leadership === undefined && this.#preparation === undefined) {
      out.send.push({ to: from, message: this.#refusal(request.sequence) });
    } else if (this.#isForLearner?.(request.command) === true) {
      out.send.push({ to: addressOf("learner", this.#node), message: request });
    } else if (!this.#queue.add({ client: from, sequence: request.sequence }, request.command)) {
      out.send.push({ to: from, message: { kind: "Overloaded", sequence: request.sequence } });
    }
  }

  #read(from: Address, read: Read, out: Output): void {
    if (this.#leadership === undefined) {
      out.send.push({ to: from, message: this.#refusal(read.sequence) });
    } else if (!this.#leadership.read(from, read)) {
      out.send.push({ to: from, message: { kind: "Overloaded", sequence: read.sequence } });
    }
  }

  #administer(from: Address, message: Reconfigure | Transfer, out: Output): void {
    if (this.#leadership === undefined) out.send.push({ to: from, message: this.#refusal(message.sequence) });
    else if (message.kind === "Transfer") this.#transfers?.asked(from, message, out);
    else this.#leadership.members.reconfigure(from, message, out);
  }

  /** The leader asks this node to lead, so no other node needs to be asked first. */
  #takeOver({ ballot }: TakeOver, out: Output): void {
    // Leases may prevent the acceptors from answering for a while.
    if (this.#preparation !== undefined) return this.#election.getsOn();
    if (this.#leadership !== undefined || !this.#known.isMember || !this.#election.succeeds(ballot)) return;
    this.#asksAuxiliaries = false;
    this.#prepare(out);
  }

  #refusal(sequence: number): Message {
    const { shortage, leader } = this.#election;
    return shortage === undefined
      ? { kind: "Redirect", sequence, leader: leader === 0 ? (this.#transfers?.successor ?? 0) : leader }
      : { kind: "NoQuorum", sequence, ...shortage };
  }

  #probeReply(from: Address, reply: ProbeReply, out: Output): void {
    if (this.#leadership !== undefined || this.#preparation !== undefined) return;
    this.#learnMemberships(reply.memberships, reply.chosenThrough);
    if (this.#known.relieves(nodeOf(from), reply.chosenThrough)) {
      out.deliver.push({ kind: "removed", from: this.#known.leftFrom });
    }
    this.#candidacy.answered(nodeOf(from), reply.chosenThrough);
    if (!this.#election.probed(nodeOf(from), reply) || !this.#known.isMember) return;
    if (this.#candidacy.givesWay()) this.#election.standDown();
    else this.#prepare(out);
  }

  /** The acceptors to probe. Its own acceptor is one of them, because it may know newer members than this proposer. */
  #probed(): readonly Address[] {
    const nodes = new Set([...this.#known.members(this.#asksAuxiliaries), this.#node]);
    return Array.from(nodes, (node) => addressOf("acceptor", node));
  }

  #learnMemberships(bytes: Uint8Array, chosenThrough: Slot): void {
    this.#known.learn(bytes, chosenThrough);
    this.#election.isAmong(this.#known.electorate, this.#known.isMember);
  }

  /**
   * Phase 1a, for every slot from the first one not known to be chosen. The Prepare leaves when the ballot is durable.
   */
  #prepare(out: Output): void {
    const { identities } = this.#configuration;
    this.#ballot = nextBallot(Math.max(this.#ballot, this.#election.highest), this.#node, identities);
    this.#election.saw(this.#ballot);
    const from = this.#commitPoint + 1;
    const prepare: Entry = { kind: "Prepare", ballot: this.#ballot, from };
    const acceptors = this.#newPreparation(from, this.#known.members(this.#asksAuxiliaries));
    out.persist.push(prepare);
    for (const acceptor of acceptors) out.sendAfterPersist.push({ to: acceptor, message: prepare });
  }

  #newPreparation(from: Slot, nodes: readonly number[]): readonly Address[] {
    const acceptors = nodes.map((node) => addressOf("acceptor", node));
    this.#preparation = new Preparation(acceptors, from, this.#configuration.timing.retryTicks);
    this.#prepared = firstMemberships(this.#configuration);
    return acceptors;
  }

  #promised(from: Address, promise: Promised, out: Output): void {
    if (promise.ballot !== this.#ballot) return;
    if (this.#preparation === undefined) {
      this.#transfers?.promised(from);
      return this.#leadership?.members.promised(from, promise, out);
    }
    const { chosenThrough: before } = this.#preparation;
    if (isAlone(promise, before)) {
      // The promise counts once the acceptor's learner, or another acceptor, has these values.
      const learner = addressOf("learner", nodeOf(from));
      return void out.send.push({ to: learner, message: { kind: "CatchUp", from: promise.missingThrough } });
    }
    const next = this.#preparation.promised(from, promise);
    if (this.#preparation.chosenThrough > before) {
      this.#prepared = this.#prepared.from(promise.memberships) ?? this.#prepared;
    }
    if (next > 0) {
      this.#election.getsOn();
      out.send.push({ to: from, message: { kind: "Prepare", ballot: this.#ballot, from: next } });
      return;
    }
    const { answered, from: asked, chosenThrough } = this.#preparation;
    // The members of the first unfinished slot are known to acceptors that know every slot before it.
    const membership = this.#prepared.at(chosenThrough + 1);
    const { members, mains, acceptors, mainAcceptors } = membership;
    this.#sendPrepare(asked, this.#preparation.ask(this.#asksAuxiliaries ? acceptors : mainAcceptors), out);
    if (!isPhase1Quorum(membership.quorums, membersAmong(membership, answered))) return;
    if (chosenThrough < asked - 1) {
      return this.#prepareLower(chosenThrough + 1, this.#asksAuxiliaries ? members : mains, out);
    }
    this.#grants = this.#leases && new Grants(this.#leases, this.#clocks);
    this.#leadership = new Leadership(
      this.#configuration,
      this.#node,
      this.#ballot,
      this.#preparation,
      this.#prepared,
      this.#newRoster(membership, answered),
      this.#grants,
      this.#clock,
    );
    if (this.#firstValue !== undefined) this.#leadership.agenda.beginWith(this.#firstValue());
    this.#transfers = new Transfers(this.#configuration, this.#node, this.#ballot, this.#leadership);
    this.#preparation = undefined;
    this.#election.led(this.#ballot);
    this.#candidacy.hasLeader();
    this.#leadership.announce(out);
  }

  /**
   * An earlier leader has reported more slots as chosen than any acceptor of the quorum has values for. If this
   * proposer did not finish those slots, no learner might ever learn them. The ballot is durable, because it has been
   * promised.
   */
  #prepareLower(from: Slot, members: readonly number[], out: Output): void {
    this.#sendPrepare(from, this.#newPreparation(from, members), out);
  }

  /** The ballot must be durable: some acceptor has promised it. */
  #sendPrepare(from: Slot, acceptors: readonly Address[], out: Output): void {
    for (const to of acceptors) out.send.push({ to, message: { kind: "Prepare", ballot: this.#ballot, from } });
  }

  #accepted(from: Address, { ballot, slot }: Accepted, out: Output): void {
    // A vote counts only for its own ballot.
    if (ballot !== this.#ballot || this.#leadership === undefined) return;
    const node = nodeOf(from);
    this.#leadership.vote(slot, node, out);
    if (node === this.#node) this.#transfers?.ownDisk.voted(slot);
  }

  #rejected({ ballot, promised }: Rejected, out: Output): void {
    this.#election.saw(promised);
    if (ballot === this.#ballot && promised > ballot) this.#standDown(out);
  }

  #heartbeat({ ballot, commitPoint, memberships }: Heartbeat, out: Output): void {
    this.#commitPoint = Math.max(this.#commitPoint, commitPoint);
    this.#learnMemberships(memberships, commitPoint);
    const trying = this.#leadership !== undefined || this.#preparation !== undefined;
    if (trying && ballot < this.#ballot) return;
    this.#standDown(out);
    this.#election.heard(ballot);
    this.#candidacy.hasLeader();
  }

  #heartbeatAck(from: Address, message: HeartbeatAck, out: Output): void {
    if (message.ballot !== this.#ballot) return;
    this.#leadership?.acknowledged(nodeOf(from), message, out);
    this.#transfers?.acknowledged(from, message);
  }

  #clockReading(from: Address, { ballot, round, shown }: ClockReading, out: Output): void {
    if (ballot !== this.#ballot || this.#leadership === undefined) return;
    const node = nodeOf(from);
    // An acceptor without leases acknowledges a heartbeat without a clock reading, and has granted nothing.
    this.#grants?.acknowledged(node, round);
    if (this.#grants?.reads(node, round, shown) === true) out.deliver.push({ kind: "clock", node });
  }

  /** Stops leading or preparing, and waits before it tries again. */
  #standDown(out: Output, shortage?: Shortage): void {
    if (this.#leadership === undefined && this.#preparation === undefined) return;
    this.#election.standDown(shortage);
    this.#release(out);
  }

  /** Informs waiting clients, so that they can ask another node. Sessions make a repeated request harmless. */
  #release(out: Output): void {
    const transferred = this.#transfers?.askers ?? [];
    const origins = [...this.#queue.clear(), ...(this.#leadership?.origins() ?? []), ...transferred];
    this.#commitPoint = Math.max(this.#commitPoint, this.#leadership?.commitPoint ?? 0);
    this.#leasedReads += this.#leadership?.reads.leasedReads ?? 0;
    // This proposer may have to finish slots that only it knows to be chosen, because later members may not know yet
    // that they are members.
    if (this.#leadership !== undefined) {
      const { memberships, knownThrough } = this.#leadership.members;
      this.#learnMemberships(memberships.bytes, knownThrough);
    }
    this.#leadership = undefined;
    this.#preparation = undefined;
    for (const { client, sequence } of origins) out.send.push({ to: client, message: this.#refusal(sequence) });
    this.#transfers = undefined;
  }
}
