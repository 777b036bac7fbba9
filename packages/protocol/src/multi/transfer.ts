/**
 * Transfers leadership to another member (Ongaro, *Consensus: Bridging Theory and Practice* 2014, §3.10). For a while,
 * the leader proposes nothing new, until the successor has every chosen value. Then it asks the successor to prepare.
 * If the successor does not lead in time, this leader continues.
 *
 * Safety does not depend on any of this, because the successor runs phase 1 as after any election.
 */
import { addressOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import type { Origin } from "../leader/queue.ts";
import type { ChangeRefusal } from "../reconfiguration/messages.ts";
import { WaitingClients } from "./waiting-clients.ts";
import { refusal } from "./changing.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import type { HeartbeatAck, Slot } from "./messages.ts";

/** Each of the two steps may take this many round trips to the successor, but at most this many election times. */
const stepTrips = 3;
const maxElections = 5;

/** The state of the leader, as far as the transfer needs it. */
export interface Outgoing {
  readonly commitPoint: Slot;
  readonly answerTicks: number;
  readonly window: { readonly size: number };
  readonly reads: { readonly lastRound: number };
  readonly members: { readonly mayChange: boolean };
}

export class Transfer {
  /** The node that should lead. */
  readonly to: number;
  readonly #configuration: Configuration;
  readonly #ballot: Ballot;
  readonly #askers = new WaitingClients();
  /** The last slot up to which the successor has, and knows, every chosen value. */
  #known: Slot = 0;
  #isTold = false;
  /** Ticks since the transfer began, or since the successor was asked to prepare. */
  #ticks = 0;
  #ageTicks = 0;
  /** The last round of heartbeats before the transfer, and the last one that the successor has answered. */
  #roundBefore = Infinity;
  #roundAnswered = 0;
  /** The round trip to the successor. It grows while answers to earlier rounds still arrive. */
  #tripTicks = 0;

  constructor(configuration: Configuration, ballot: Ballot, to: number) {
    this.#configuration = configuration;
    this.#ballot = ballot;
    this.to = to;
  }

  /** The clients that wait for the transfer. */
  get askers(): readonly Origin[] {
    return this.#askers.all;
  }

  /** Whether this leader sends nothing, so that its leases end. They bind the acceptors while it sends heartbeats. */
  get isSilent(): boolean {
    return this.#isTold && this.#configuration.lease !== undefined;
  }

  /** A client requests the transfer, possibly again. */
  asks(client: Address, sequence: number): void {
    this.#askers.add(client, sequence);
  }

  /** The acceptor of a node answers a heartbeat. */
  hears(node: number, { round, chosenThrough, missingThrough }: HeartbeatAck): void {
    if (node !== this.to) return;
    if (round > this.#roundAnswered && this.#roundAnswered <= this.#roundBefore) this.#tripTicks = this.#ageTicks;
    this.#roundAnswered = Math.max(this.#roundAnswered, round);
    if (missingThrough === 0) this.#known = Math.max(this.#known, chosenThrough);
  }

  /** A tick. Returns false when the transfer has failed. The waiting clients are then informed. */
  tick(leader: Outgoing, out: Output): boolean {
    const { retryTicks, electionTicks } = this.#configuration.timing;
    if (this.#ageTicks === 0) this.#roundBefore = leader.reads.lastRound;
    this.#ageTicks += 1;
    if (!this.#isTold && this.#hasAll(leader)) {
      this.#isTold = true;
      this.#ticks = 0;
    }
    if (this.#isTold && this.#ticks % retryTicks === 0) {
      out.send.push({ to: addressOf("proposer", this.to), message: { kind: "TakeOver", ballot: this.#ballot } });
    }
    this.#ticks += 1;
    // The acceptors may ignore the successor's Prepare until the leases have ended. The successor then repeats it.
    const leaseTicks = this.isSilent ? (this.#configuration.lease?.ticks ?? 0) + retryTicks : 0;
    const stepTicks = Math.max(leader.answerTicks, Math.min(stepTrips * this.#tripTicks, maxElections * electionTicks));
    if (this.#ticks <= stepTicks + leaseTicks) return true;
    this.#refuse(this.#isTold ? "the successor has not begun to lead in time" : this.#whyNot(leader), out);
    return false;
  }

  #hasAll({ commitPoint, window, members }: Outgoing): boolean {
    return window.size === 0 && members.mayChange && this.#known >= commitPoint;
  }

  #whyNot({ members }: Outgoing): ChangeRefusal {
    return members.mayChange ? "the successor has not caught up in time" : "another change is under way";
  }

  #refuse(reason: ChangeRefusal, out: Output): void {
    for (const { client, sequence } of this.#askers.take()) {
      out.send.push({ to: client, message: refusal(sequence, reason) });
    }
  }
}
