/**
 * The proposer of Fast Byzantine Paxos. Every proposer knows the clients' requests, and the leader proposes them. If a
 * leader lets a request wait too long, the others suspect it; when 2f+1 proposers agree, the owner of the next ballot
 * replaces it.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import { ballotOwner, noBallot, type Ballot } from "../ballot.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import { commandsOf, isCommand } from "../commands.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import type { Digest } from "../digest.ts";
import { Leadership } from "./leadership.ts";
import type { Entry, Message, Request, Served, Stable, Standing, Suspect } from "./messages.ts";
import { isPlausible } from "./plausible.ts";
import { PendingRequests } from "./requests.ts";
import { Suspicions } from "./suspicions.ts";

/** Each leader that is replaced too early doubles the time for the next one, at most this many times. */
const mostDoublings = 3;
/** While other requests are served, a request may wait this many times as long, because it may only be in a queue. */
const patience = 4;
/**
 * The number of election times after which a request is forgotten. It is longer than the time for any leader. A client
 * that still needs the answer repeats the request.
 */
const keptElectionTimes = 2 * patience * 2 ** mostDoublings;

const unsigned = new Uint8Array(0);

export class Proposer implements RoleMachine<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #digest: Digest;
  readonly #proposers: readonly Address[];
  readonly #suspicions: Suspicions;
  readonly #pending: PendingRequests;
  #ticks = 0;
  /** The current ballot, as far as this proposer knows. */
  #ballot: Ballot = noBallot;
  #ballotSince = 0;
  /** It suspects the leaders of all ballots up to this one. */
  #suspects: Ballot = noBallot;
  #suspectedTicks = 0;
  /** The number of ballots that ended too early, minus those that lasted. */
  #hastyBallots = 0;
  #servedAt = -Infinity;
  /** The highest ballot that it has led, also before a restart. It is on stable storage before it is used. */
  #led: Ballot = noBallot;
  #leadership: Leadership | undefined;
  #stableThrough = 0;

  constructor(configuration: Configuration, node: number, digest: Digest) {
    this.#configuration = configuration;
    this.#node = node;
    this.#digest = digest;
    this.#proposers = configuration.nodes.map((each) => addressOf("proposer", each));
    this.#suspicions = new Suspicions(configuration.quorums);
    this.#pending = new PendingRequests(configuration.limits, digest);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, from, message)) return;
    switch (message.kind) {
      case "Request":
        return this.#request(from, message, out);
      case "Suspect":
        return this.#suspect(from, message, out);
      case "Promised":
        return this.#leadership?.promised(nodeOf(from), message, out);
      case "Payload":
        return this.#leadership?.payload(nodeOf(from), message, out);
      case "Accepted":
        return this.#leadership?.accepted(nodeOf(from), message);
      case "Standing":
        return this.#standing(from, message, out);
      case "Served":
        return this.#served(from, message);
      case "Stable":
        return this.#stable(from, message);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#ticks += 1;
    if (this.#ballot === noBallot) this.#enter(out);
    this.#leadership?.tick(out);
    const { electionTicks } = this.#configuration.timing;
    this.#pending.forget(this.#ticks - keptElectionTimes * electionTicks);
    if (this.#isLate) this.#beginToSuspect(this.#ballot, out);
    this.#suspectAgain(out);
  }

  flush(out: Output): void {
    this.#leadership?.flush(this.#pending, out);
  }

  restore(entry: Entry): void {
    if (entry.kind === "Prepare") this.#led = Math.max(this.#led, entry.ballot);
  }

  checkpoint(): readonly Entry[] {
    return [{ kind: "Prepare", ballot: this.#led, suspicions: [] }];
  }

  status(): RoleStatus {
    const leading = this.#leadership;
    return {
      state: leading === undefined ? "following" : leading.isCertified ? "leading" : "preparing",
      ballot: this.#ballot,
      leader: this.#leader,
      suspects: this.#suspects,
      commitPoint: this.#stableThrough,
      slotsInFlight: leading?.slotsInFlight ?? 0,
      pendingBytes: this.#pending.sizeBytes,
    };
  }

  get #leader(): number {
    return ballotOwner(this.#ballot, this.#proposers.length);
  }

  #request(from: Address, { sequence, command }: Request, out: Output): void {
    const isValid = isCommand(command) && command.length <= this.#configuration.limits.valueBytes;
    // The leader may have room for a request even if this proposer has none, and then needs the vote of this node.
    if (isValid)
      out.send.push({ to: addressOf("acceptor", this.#node), message: { kind: "Known", commands: command } });
    if (!isValid || !this.#pending.add(command, this.#ticks))
      out.send.push({ to: from, message: { kind: "Overloaded", sequence } });
  }

  /** The acceptor of this node ignores leaders of ballots below its own, so this proposer suspects them. */
  #standing(from: Address, { ballot }: Standing, out: Output): void {
    if (from === addressOf("acceptor", this.#node)) this.#beginToSuspect(ballot - 1, out);
  }

  /** The learner of this node has learned these commands. */
  #served(from: Address, { commands }: Served): void {
    if (from !== addressOf("learner", this.#node)) return;
    if (!this.#pending.served(commandsOf(commands) ?? [])) return;
    this.#servedAt = this.#ticks;
    // A leader that lasts has enough time. One that served only a few requests before it was replaced had not.
    const lastedTicks = this.#ticks - this.#ballotSince;
    if (this.#hastyBallots > 0 && lastedTicks > patience * this.#timeoutTicks) this.#hastyBallots -= 1;
  }

  #stable(from: Address, { through }: Stable): void {
    if (from !== addressOf("learner", this.#node)) return;
    this.#stableThrough = Math.max(this.#stableThrough, through);
    this.#leadership?.stabilized(through);
  }

  /** How long a request may wait for the leader of this ballot. */
  get #timeoutTicks(): number {
    return this.#configuration.timing.electionTicks * 2 ** Math.min(this.#hastyBallots, mostDoublings);
  }

  /** Whether a request has waited too long for the leader of this ballot. */
  get #isLate(): boolean {
    const { oldest } = this.#pending;
    if (oldest === undefined || this.#suspects >= this.#ballot) return false;
    const timeoutTicks = this.#timeoutTicks;
    const servesOthers = this.#ticks - this.#servedAt < timeoutTicks;
    const since = Math.max(oldest, this.#ballotSince);
    return this.#ticks - since >= timeoutTicks * (servesOthers ? patience : 1);
  }

  /** Takes a signed suspicion from another proposer, or from this one. */
  #suspect(from: Address, { ballot, signature }: Suspect, out: Output): void {
    const node = nodeOf(from);
    this.#suspicions.take({ node, ballot, signature });
    this.#beginToSuspect(this.#suspicions.honest, out);
    // A leader that suspects itself has restarted or makes no progress, so the others need not wait.
    if (node === this.#leader && ballot >= this.#ballot) this.#beginToSuspect(this.#ballot, out);
    if (this.#suspicions.current > this.#ballot) this.#enter(out);
  }

  #beginToSuspect(ballot: Ballot, out: Output): void {
    if (ballot <= this.#suspects) return;
    this.#suspects = ballot;
    this.#tellSuspicion(out);
  }

  /** Repeats the suspicion until the ballot ends, and then from time to time for proposers that were away. */
  #suspectAgain(out: Output): void {
    if (this.#suspects === noBallot) return;
    this.#suspectedTicks += 1;
    const { retryTicks, electionTicks } = this.#configuration.timing;
    if (this.#suspectedTicks >= (this.#suspects < this.#ballot ? electionTicks : retryTicks)) this.#tellSuspicion(out);
  }

  #tellSuspicion(out: Output): void {
    this.#suspectedTicks = 0;
    const suspect: Suspect = { kind: "Suspect", ballot: this.#suspects, signature: unsigned };
    for (const to of this.#proposers) out.send.push({ to, message: suspect });
  }

  /** Enters the ballot that the suspicions determine. Its owner leads it, but only once. */
  #enter(out: Output): void {
    const { current } = this.#suspicions;
    if (this.#ballot !== noBallot) this.#hastyBallots = Math.min(this.#hastyBallots + 1, mostDoublings);
    this.#ballot = current;
    this.#ballotSince = this.#ticks;
    this.#leadership = undefined;
    if (this.#leader !== this.#node) return;
    // This proposer no longer knows what it proposed in this ballot before its restart, and must not propose something
    // else.
    if (current <= this.#led) return this.#beginToSuspect(current, out);
    this.#led = current;
    const suspicions = this.#suspicions.proof(current);
    out.persist.push({ kind: "Prepare", ballot: current, suspicions });
    this.#pending.beginAnew();
    this.#leadership = new Leadership(this.#configuration, current, suspicions, this.#digest);
    this.#leadership.stabilized(this.#stableThrough);
    this.#leadership.begin(out);
  }
}
