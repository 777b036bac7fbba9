/**
 * Counts the situations that a run of Multi-Paxos reaches, so that a run without any is noticed.
 */
import { isMembershipValue, nodeOf, roleOf, type Address, type Ballot } from "@synod/protocol/internal";
import type * as multi from "@synod/protocol/internal/multi";
import type { Part } from "../../faults/fault.ts";
import type { Tally } from "../../base/tally.ts";
import { Handovers } from "./handovers.ts";
import type { MultiCheckers } from "./checkers.ts";
import { SnapshotFetches } from "./snapshot-fetches.ts";

export interface MultiReachedOptions {
  readonly checkers: MultiCheckers;
  readonly limits: multi.Bounds;
  readonly reached: Tally;
  readonly hasLeases: boolean;
}

/** The last question of a proposer, and whether all nodes that received it have left. */
interface Probed {
  readonly round: number;
  isAmongStrangers: boolean;
}

/** Messages that show by themselves that a situation was reached. */
const counted: Partial<Record<multi.Message["kind"], string>> = {
  Redirect: "redirects",
  Overloaded: "overloads",
  NoQuorum: "no-quorum",
  Rejected: "rejections",
  ReadAt: "reads-confirmed",
};

export class MultiReached {
  readonly #options: MultiReachedOptions;
  readonly #handovers = new Handovers();
  readonly #fetches = new SnapshotFetches((name) => this.count(name));
  #leader: Ballot = 0;
  #leaderNode: number | undefined;
  #formerLeader: number | undefined;
  #joiner: number | undefined;
  /** For each node, the last ballot with which it led. */
  readonly #led = new Map<number, Ballot>();
  /** Acceptors that have sent nothing since their start. */
  readonly #restarted = new Set<number>();
  readonly #probes = new Map<number, Probed>();

  constructor(options: MultiReachedOptions) {
    this.#options = options;
  }

  /** The node that became leader last. */
  get leader(): number | undefined {
    return this.#leaderNode;
  }

  nodeAs(part: Part): number | undefined {
    const { consensus } = this.#options.checkers;
    switch (part) {
      case "leader":
        return this.#leaderNode;
      case "former-leader":
        return this.#formerLeader;
      case "newest-member":
        return Math.max(...consensus.members.members);
      case "holder":
        return this.#holder();
      case "joiner":
        return this.#joiner;
      case "importer":
        return undefined;
    }
  }

  /** The last ballot with which a node led. */
  ballotOf(node: number): Ballot {
    return this.#led.get(node) ?? 0;
  }

  count(name: string): void {
    this.#options.reached.count(name);
  }

  /** A message leaves a role or a client. */
  sent(from: Address, message: multi.Message, to: Address): void {
    const isFirst = this.#restarted.size > 0 && roleOf(from) === "acceptor" && this.#restarted.delete(nodeOf(from));
    if (message.kind === "Rejected" && message.ballot < this.#leader) {
      this.count("old-leaders-refused");
      if (isFirst) this.count("old-leaders-at-a-restart");
    }
    const name = counted[message.kind];
    if (name !== undefined) return this.count(name);
    switch (message.kind) {
      case "Heartbeat":
        return this.#leads(nodeOf(from), message.ballot);
      case "FetchSnapshot":
        this.count("snapshot-fetches");
        return this.#fetches.asks(from, message);
      case "SnapshotPart":
        this.count("snapshot-parts");
        return this.#fetches.given(to, message);
      case "ReadIndex":
        if (roleOf(from) === "acceptor") this.count("read-indexes");
        return;
      case "HeartbeatAck":
        if (message.missingThrough > 0 && nodeOf(from) === this.#joiner) this.count("joiners-behind");
        return;
      case "Transfer":
        return this.#handovers.asked(message.node);
      case "TakeOver":
        return this.#handovers.told(nodeOf(to), message.ballot);
      case "Promised":
        if (message.next > 0) this.count("promise-pages");
        return;
      case "Learned":
      case "AcceptedValue": {
        const { checkers, limits } = this.#options;
        const held = checkers.delivery.knownThrough(nodeOf(from)) + limits.learnerSlots;
        if (message.slot > held) this.count("votes-let-go");
        return;
      }
      case "Chosen":
        // Values from a learner to the acceptor of its node are a repair, which is counted when it is stored.
        if (roleOf(from) === "acceptor" && message.values.length > 0) this.count("log-catch-ups");
        return;
      default:
        return;
    }
  }

  /** An acceptor has started for the first time. */
  started(acceptor: number): void {
    if (acceptor <= this.#options.checkers.consensus.members.highest) return;
    this.#joiner = acceptor;
    this.count("joiners-started");
  }

  /** An acceptor has started again. */
  restarted(acceptor: number): void {
    this.#restarted.add(acceptor);
  }

  /** A proposer asks an acceptor for the leader. */
  probes(proposer: number, acceptor: number, round: number): void {
    const { members } = this.#options.checkers.consensus.members;
    let probed = this.#probes.get(proposer);
    if (probed?.round !== round) {
      // All nodes that it asked have left, so only a present member can find it.
      if (probed?.isAmongStrangers === true) this.count("members-unknown");
      probed = { round, isAmongStrangers: true };
      this.#probes.set(proposer, probed);
    }
    if (acceptor !== proposer && members.includes(acceptor)) probed.isAmongStrangers = false;
  }

  /** The member that knows most of the chosen values. */
  #holder(): number | undefined {
    const { consensus, delivery } = this.#options.checkers;
    const { members } = consensus.members;
    const most = Math.max(...members.map((node) => delivery.knownThrough(node)));
    return members.find((node) => delivery.knownThrough(node) === most);
  }

  /** New members are proposed. Counts whether the other members have all slots that were dropped from the logs. */
  #judgeHolders(): void {
    const { consensus, delivery, snapshots } = this.#options.checkers;
    const dropped = snapshots.trimmedThrough;
    const { members } = consensus.members;
    const holders = members.filter((node) => delivery.knownThrough(node) >= dropped);
    if (holders.length < members.length) this.count("members-behind-at-a-change");
    if (holders.length === 1 && members.length > 1) this.count("last-holders-at-a-change");
  }

  #leads(node: number, ballot: Ballot): void {
    this.#led.set(node, Math.max(ballot, this.#led.get(node) ?? 0));
    if (ballot <= this.#leader) return;
    if (node === this.#leaderNode) this.count("leaders-again");
    else {
      if (this.#leaderNode !== undefined) this.count("leaders-replaced");
      this.#formerLeader = this.#leaderNode;
    }
    if (this.#options.hasLeases) this.count("leased-leaders");
    this.count("leader-changes");
    if (!this.#options.checkers.consensus.isSettled) this.count("elections-within-a-change");
    const handover = this.#handovers.leads(node, this.#leader);
    if (handover !== undefined) this.count(handover);
    this.#leader = ballot;
    this.#leaderNode = node;
  }

  /** A leader proposes a value for the first time in its ballot. */
  proposed({ ballot, slot, commitPoint, value }: multi.Accept): void {
    const { limits, checkers } = this.#options;
    this.count("proposals");
    if (value.length === 0) this.count("no-ops");
    else if (isMembershipValue(value)) {
      this.count("memberships-proposed");
      if ((this.#joiner ?? 0) > checkers.consensus.members.highest) this.count("joiners-proposed");
      this.#judgeHolders();
    }
    if (checkers.consensus.wasBegunBefore(ballot, slot)) this.count("slots-finished");
    if (slot - commitPoint >= limits.windowSlots) this.count("full-windows");
  }

  durable({ kind }: multi.Entry): void {
    if (kind === "Trim") this.count("trims");
    if (kind === "Chosen") this.count("repairs");
  }

  delivered({ kind }: multi.Delivery): void {
    if (kind === "read") this.count("reads");
  }
}
