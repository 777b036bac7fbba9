/**
 * Decides when a leader transfers its leadership: when an administrator requests it, when the disk of its own node
 * stalls, and when it has been removed.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import type { Origin } from "../leader/queue.ts";
import { isPhase1Quorum } from "../quorum.ts";
import { membersAmong, type Membership } from "../reconfiguration/memberships.ts";
import { refusal } from "./changing.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import type { Leadership } from "./leadership.ts";
import type { HeartbeatAck, Slot, Transfer as Asked } from "./messages.ts";
import { OwnDisk } from "./own-disk.ts";
import { Transfer } from "./transfer.ts";

/** The number of election times after which it tries again to transfer leadership because of its disk. */
const restElections = 4;

export class Transfers {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #ballot: Ballot;
  readonly #leadership: Leadership;
  readonly ownDisk: OwnDisk;
  /** The transfer under way. Meanwhile, the leader proposes nothing new. */
  transfer: Transfer | undefined;
  /** The last node that was chosen as successor because of the stalled disk. */
  #tried = 0;
  #restTicks = 0;
  /** For each node, the last slot up to which it has every chosen value. */
  readonly #known = new Map<number, Slot>();

  constructor(configuration: Configuration, node: number, ballot: Ballot, leadership: Leadership) {
    this.#configuration = configuration;
    this.#node = node;
    this.#ballot = ballot;
    this.#leadership = leadership;
    this.ownDisk = new OwnDisk(configuration.timing, leadership.commitPoint);
  }

  /** The node that should lead, or 0. */
  get successor(): number {
    return this.transfer?.to ?? 0;
  }

  get askers(): readonly Origin[] {
    return this.transfer?.askers ?? [];
  }

  /** An administrator requests a transfer, possibly again. */
  asked(client: Address, request: Asked, out: Output): void {
    const { sequence, node } = request;
    if (node === this.#node) {
      this.#leadership.confirm(client, request);
    } else if (!this.#members.mains.includes(node)) {
      out.send.push({ to: client, message: refusal(sequence, "no such node is a member") });
    } else if (this.transfer !== undefined && this.transfer.to !== node) {
      out.send.push({ to: client, message: refusal(sequence, "another change is under way") });
    } else {
      this.transfer ??= new Transfer(this.#configuration, this.#ballot, node);
      this.transfer.asks(client, sequence);
    }
  }

  promised(from: Address): void {
    if (nodeOf(from) === this.#node) this.ownDisk.promised();
  }

  acknowledged(from: Address, answered: HeartbeatAck): void {
    const node = nodeOf(from);
    this.#known.set(node, answered.missingThrough === 0 ? answered.chosenThrough : 0);
    this.transfer?.hears(node, answered);
  }

  /** The number of the next ticks in which neither a transfer nor the leader has anything to do. */
  get quietTicks(): number {
    const isWaiting = this.transfer !== undefined || this.ownDisk.isAwaited(this.#leadership.commitPoint);
    return isWaiting ? 0 : this.#leadership.quietTicks;
  }

  pass(ticks: number): void {
    this.#restTicks -= ticks;
    this.#leadership.pass(ticks);
  }

  tick(out: Output): void {
    const { commitPoint } = this.#leadership;
    if (this.ownDisk.tick(commitPoint)) this.#leadership.asksAgain(this.#node, out);
    this.#restTicks -= 1;
    if (this.transfer === undefined && this.ownDisk.isStalled && this.#restTicks <= 0) this.#giveUp();
    if (this.transfer?.tick(this.#leadership, out) === false) this.transfer = undefined;
  }

  /** A leader that was removed asks a member that has voted lately to lead. Otherwise clients would wait for the election timeout. */
  stepsDown(out: Output): void {
    const { mains } = this.#members;
    // A node also votes while it is far behind. Clients would wait for its replica.
    const [next] = this.#leadership.window.lastVoters
      .filter((node) => mains.includes(node))
      .sort((one, other) => (this.#known.get(other) ?? 0) - (this.#known.get(one) ?? 0));
    if (next === undefined || mains.includes(this.#node)) return;
    out.send.push({ to: addressOf("proposer", next), message: { kind: "TakeOver", ballot: this.#ballot } });
  }

  /** Transfers leadership to a member that has voted lately, so that its disk works. It tries each such member in turn. */
  #giveUp(): void {
    this.#restTicks = restElections * this.#configuration.timing.electionTicks;
    if (!this.#isReplaceable) return;
    const { lastVoters } = this.#leadership.window;
    const healthy = this.#members.mains
      .filter((node) => node !== this.#node && lastVoters.includes(node))
      .sort((one, other) => one - other);
    const next = healthy.find((node) => node > this.#tried) ?? healthy[0];
    if (next === undefined) return;
    this.#tried = next;
    this.transfer = new Transfer(this.#configuration, this.#ballot, next);
  }

  /**
   * Whether the other members can elect a leader without the acceptor of this node. If not, this leader stays, because
   * it can still choose values.
   */
  get #isReplaceable(): boolean {
    const { members, quorums } = this.#members;
    const others = members.filter((node) => node !== this.#node);
    return isPhase1Quorum(quorums, membersAmong(this.#members, others));
  }

  get #members(): Membership {
    return this.#leadership.members.memberships.latest.membership;
  }
}
