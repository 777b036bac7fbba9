/** Explains the messages and entries of Multi-Paxos to the checkers. */
import { addressOf, noBallot, nodeOf, roleOf, showAddress, type Address, type Ballot } from "@synod/protocol/internal";
import type * as multi from "@synod/protocol/internal/multi";
import type { RoleRecovered } from "@synod/driver/internal";
import { byteString } from "@synod/wire/internal";
import { CatchUpWatch, learnsEach } from "../stores/catch-up-watch.ts";
import { FullDisks } from "./full-disks.ts";
import { LeaderWatcher, type LeaderWatcherOptions } from "../stores/leader-watcher.ts";
import { earlierBy } from "../stores/stale-reads.ts";
import type { Part } from "../../faults/fault.ts";
import type { MultiCheckers } from "./checkers.ts";
import { MultiReached } from "./reached.ts";
import type { Report } from "../../base/violation.ts";

export interface MultiWatcherOptions extends LeaderWatcherOptions {
  readonly checkers: MultiCheckers;
  readonly limits: multi.Bounds;
  readonly report: Report;
  readonly hasLeases: boolean;
}

export class MultiWatcher extends LeaderWatcher<multi.Message, multi.Entry, multi.Delivery, Ballot> {
  readonly #options: MultiWatcherOptions;
  readonly #checkers: MultiCheckers;
  readonly #reached: MultiReached;
  readonly #catchUp: CatchUpWatch;
  readonly #fullDisks: FullDisks;
  /** By node and question, the highest ballot of a read index that has reached the acceptor. The ReadAt that follows has no ballot. */
  readonly #indexBallots = new Map<string, Ballot>();

  constructor(options: MultiWatcherOptions) {
    super(options);
    this.#options = options;
    this.#checkers = options.checkers;
    this.#reached = new MultiReached(options);
    this.#fullDisks = new FullDisks({
      lifeOf: (address) => this.lives.lifeOf(address),
      count: (name) => this.#reached.count(name),
    });
    this.#catchUp = new CatchUpWatch({
      ...options,
      saysChosen: (who, told) => learnsEach(this.#checkers.consensus, who, told),
    });
  }

  /** The node that became leader last. */
  get leader(): number | undefined {
    return this.#reached.leader;
  }

  nodeAs(part: Part): number | undefined {
    return this.#reached.nodeAs(part);
  }

  /** The last ballot with which a node led. */
  ballotOf(node: number): Ballot {
    return this.#reached.ballotOf(node);
  }

  override sent(from: Address, to: Address, message: multi.Message): void {
    // This message is examined for each receiver.
    if (message.kind === "Probe") this.#reached.probes(nodeOf(from), nodeOf(to), message.round);
    if (message.kind === "Trim" && roleOf(from) === "learner") this.#tellsOfSnapshot(from, nodeOf(to), message.slot);
    super.sent(from, to, message);
  }

  /** A learner whose state includes a change of members must know of the change. */
  #tellsOfSnapshot(learner: Address, node: number, slot: number): void {
    const electorates = this.#checkers.consensus.electorates.since(slot + 1);
    if (node === nodeOf(learner) || electorates.some(({ membership }) => membership.members.includes(node))) return;
    this.#options.report(
      "members",
      `${showAddress(learner)} has a snapshot of slot ${slot}, but still takes node ${node} for a member`,
    );
  }

  received(from: Address, to: Address, message: multi.Message): void {
    if (message.kind === "ReadAt") this.#checkers.staleReads.confirms({ node: nodeOf(to), ...message });
    if (message.kind === "ReadIndex") {
      const key = `${nodeOf(to)} ${byteString(message.query)}`;
      this.#indexBallots.set(key, Math.max(message.ballot, this.#indexBallots.get(key) ?? noBallot));
    }
    if (message.kind !== "Read" && message.kind !== "StaleRead") return;
    const { reads, staleReads, consensus, isKnownEnough } = this.#checkers;
    const read = { client: from, query: message.query };
    if (message.kind === "StaleRead") {
      if (isKnownEnough) staleReads.usesCommitPoint({ node: nodeOf(to), ...read });
      return staleReads.arrives({ node: nodeOf(to), ...read }, earlierBy(message.staleMs));
    }
    const covered = isKnownEnough && roleOf(from) === "learner" ? consensus.highestKnown : consensus.highestChosen;
    reads.arrives({ leader: nodeOf(to), ...read }, covered);
    staleReads.arrives({ node: message.learner, ...read }, 0);
  }

  recovered(address: Address, entry: multi.Entry): void {
    const log = this.lives.recovering(address);
    if (log === undefined) return;
    if (entry.kind === "Trim") log.trimmedThrough = Math.max(log.trimmedThrough, entry.slot);
    if (entry.kind === "Prepare" || entry.kind === "Accept") log.ballot = Math.max(log.ballot, entry.ballot);
    if (entry.kind === "Accept") log.votes.set(entry.slot, Math.max(entry.ballot, log.votes.get(entry.slot) ?? 0));
  }

  began(address: Address, recovered: RoleRecovered): void {
    const log = this.lives.began(address, recovered);
    if (log === undefined) return;
    if (this.lives.lifeOf(address) > 1) this.#reached.restarted(nodeOf(address));
    else this.#reached.started(nodeOf(address));
    this.#checkers.consensus.began(nodeOf(address), log, recovered.damage !== undefined);
  }

  durable(address: Address, entry: multi.Entry): void {
    const node = nodeOf(address);
    const { consensus, snapshots, copies } = this.#checkers;
    if (roleOf(address) === "proposer" && entry.kind === "Prepare") consensus.durableBallot(node, entry.ballot);
    if (roleOf(address) !== "acceptor") return;
    this.#reached.durable(entry);
    this.#fullDisks.wrote(node);
    switch (entry.kind) {
      case "Prepare":
        consensus.claims(showAddress(address), entry.from - 1);
        copies.claimsComplete(node, entry.from - 1);
        return consensus.durablePromise(node, entry.ballot);
      case "Accept":
        consensus.durableVote(node, entry.ballot, entry.slot, entry.value);
        snapshots.holds(node, entry.slot, entry.value.length);
        copies.logs(node, entry.slot, entry.value);
        this.#checkers.staleReads.chosen(consensus.chosenThrough);
        this.#checkers.staleReads.known(consensus.highestKnown);
        return this.#checkers.advance();
      case "Trim":
        this.#catchUp.keeps(address, entry);
        return copies.trims(node, entry.slot);
      case "Chosen":
        for (const [index, { value }] of entry.values.entries()) copies.logs(node, entry.from + index, value);
        this.#catchUp.keeps(address, entry);
        return copies.claimsComplete(node, entry.from - 1);
    }
  }

  delivered(address: Address, delivery: multi.Delivery): void {
    this.#reached.delivered(delivery);
    if (delivery.kind === "read") {
      const node = nodeOf(address);
      this.#fullDisks.reads(node);
      this.#checkers.staleReads.answers({ node, ...delivery }, this.#checkers.delivery.knownThrough(node));
    }
    if (delivery.kind === "removed") {
      this.#reached.count("nodes-left");
      this.#checkers.copies.releases(`node ${nodeOf(address)} stops for good`, delivery.from);
    }
    if (delivery.kind === "clock") {
      // Leases allow for the worst clocks of the simulated world, so no node may find a clock wrong.
      this.#options.report(
        "clocks",
        `${showAddress(address)} finds the clock of node ${delivery.node} apart, and it is not`,
      );
    }
    if (delivery.kind !== "chosen") return;
    this.#checkers.consensus.learns(showAddress(address), delivery.slot, delivery.value);
    this.#checkers.staleReads.known(this.#checkers.consensus.highestKnown);
    this.#checkers.delivery.delivers(nodeOf(address), delivery.slot);
  }

  override failed(endpoint: Address, reason: string): void {
    super.failed(endpoint, reason);
    this.#fullDisks.failed(endpoint, reason);
  }

  protected counts(from: Address, message: multi.Message, to: Address): void {
    this.#reached.sent(from, message, to);
  }

  protected sentByClient(message: multi.Message): void {
    if (message.kind === "Request") this.#checkers.asked.asks(message.command);
  }

  protected sentByProposer(from: Address, message: multi.Message): void {
    const { consensus, counted, reads, copies } = this.#checkers;
    const node = nodeOf(from);
    switch (message.kind) {
      case "Prepare":
        return this.leads(from, message);
      case "Heartbeat":
        this.leads(from, message);
        reads.asks(node, message.ballot, message.round);
        return counted.commits(message.ballot, message.commitPoint);
      case "Accept":
        this.uses(from, message.ballot);
        consensus.claims(showAddress(from), message.commitPoint);
        counted.commits(message.ballot, message.commitPoint);
        if (!consensus.proposes(message.ballot, message.slot, message.value)) return;
        counted.proposes(message.ballot, message.slot);
        return this.#reached.proposed(message);
      case "Learned":
        consensus.learns(showAddress(from), message.slot, message.value);
        return counted.commits(this.ballotOf(node), message.slot);
      case "ReadAt":
        return reads.answers({ leader: node, ...message }, this.ballotOf(node), message.slot);
      case "ReadIndex": {
        const read = { leader: node, client: addressOf("learner", message.node), query: message.query };
        return reads.answers(read, message.ballot, message.commitPoint, [node, message.node]);
      }
      case "Reconfigured":
        return copies.releases(`node ${node} reports a change of members as done`, message.from);
      case "Request":
        // The time for defined machines.
        return this.#checkers.asked.asks(message.command);
      default:
        return;
    }
  }

  protected sentByAcceptor(from: Address, message: multi.Message): void {
    const { consensus, counted, reads } = this.#checkers;
    const node = nodeOf(from);
    switch (message.kind) {
      case "Promised":
        consensus.promises(node, message);
        reads.promises(node, message.ballot);
        return consensus.claims(showAddress(from), message.chosenThrough);
      case "Accepted":
        counted.votes(node, message.ballot, message.slot);
        return consensus.votes(node, message.ballot, message.slot);
      case "AcceptedValue":
        consensus.claims(showAddress(from), message.commitPoint);
        consensus.tells(node, message.ballot, message.slot, message.value);
        return consensus.votes(node, message.ballot, message.slot);
      case "Learned":
        return consensus.learns(showAddress(from), message.slot, message.value);
      case "HeartbeatAck":
        consensus.claims(showAddress(from), message.chosenThrough);
        reads.confirms(node, message.ballot, message.round);
        return consensus.confirms(node, message.ballot);
      case "ReadIndex":
        return consensus.confirms(node, message.ballot);
      case "ReadAt":
        return consensus.confirms(node, this.#indexBallots.get(`${node} ${byteString(message.query)}`) ?? noBallot);
      case "Chosen":
        return this.#catchUp.says(from, message);
      default:
        return;
    }
  }

  protected sentByLearner(from: Address, message: multi.Message): void {
    switch (message.kind) {
      case "Read":
        return this.#checkers.staleReads.asks({ node: nodeOf(from), client: from, query: message.query });
      case "Request":
        // Commands that were due, such as the expiry of a lease.
        return this.#checkers.asked.asks(message.command);
      case "Chosen":
      case "SnapshotPart":
      case "Trim":
      case "Restored":
      case "Response":
        return this.#catchUp.says(from, message);
      default:
        return;
    }
  }
}
