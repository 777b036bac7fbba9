/**
 * Decides which nodes a client asks: the leading proposer as far as it knows, or every role that its protocol sends
 * requests to; and which learner answers.
 */
import { addressOf, everyReplica, nodeOf, type Access, type Address, type Random } from "@synod/protocol/internal";

/**
 * How long a learner that did not answer is not asked again, in milliseconds; twice as long if it then does not answer
 * either, and so on. Then the client returns to the leader's learner, because the others hear of a commit later.
 */
const distrustMs = 1000;
/** The time after which the replica that the caller named is asked again, if it did not answer. */
const returnMs = 10_000;
/**
 * During an election, nodes may name each other or themselves as leader. A redirect that is followed repeats all batches, and each
 * of these is redirected again. So only this many are followed within `redirectsMs`.
 */
const maxRedirects = 4;
const redirectsMs = 40;

/** A learner that did not answer at `until - forMs`, and is not asked again until then. */
interface Distrusted {
  readonly node: number;
  readonly until: number;
  readonly forMs: number;
}

export class Target {
  readonly #access: Access;
  readonly #random: Random;
  readonly #onlyLearner: number | undefined;
  readonly #everyProposer: readonly Address[];
  readonly #acceptors: readonly Address[];
  /** The proposer that gets requests. */
  proposer: Address;
  #learnerNode: number;
  /** 0 until the first replica is asked. */
  #replicaNode: number;
  readonly #namedReplica: number;
  #returnsAt = 0;
  #isSilentUntil = 0;
  #distrusted: Distrusted | undefined;
  /** The leader that was followed last, and the learners that were silent with it. Redirects lead to the other learners first. */
  #followed = 0;
  readonly #silentLearners = new Set<number>();
  /** Whether no answer was missing since the last redirect. */
  #isRedirected = false;
  #redirects = 0;
  /** Whether only the leader's node can answer, as for calls of machines. */
  staysAtLeader = false;
  #redirectsUntil = 0;

  /**
   * @param onlyLearner the only node whose learner may answer; by default, any node
   * @param replica the node that is asked first for reads that accept older answers; by default, any node
   */
  constructor(access: Access, random: Random, onlyLearner?: number, replica = 0) {
    this.#replicaNode = this.#namedReplica = replica;
    this.#onlyLearner = onlyLearner;
    this.#access = access;
    this.#random = random;
    this.#everyProposer = access.nodes.map((node) => addressOf("proposer", node));
    this.#acceptors = access.acceptors.map((node) => addressOf("acceptor", node));
    this.#learnerNode = access.nodes[0] ?? 1;
    this.proposer = addressOf("proposer", this.#learnerNode);
  }

  /** The receivers of a request. A `late` request was not answered in time. */
  takers(late: boolean): readonly Address[] {
    switch (this.#access.requests) {
      case "leader":
        return [this.proposer];
      case "proposers":
        return this.#everyProposer;
      case "acceptors":
        return late ? [...this.#acceptors, this.proposer] : this.#acceptors;
      case "member":
        return [addressOf("learner", this.learner)];
    }
  }

  /** Whether a single proposer decides about a request, so that its refusal is final. */
  get followsLeader(): boolean {
    return this.#access.requests === "leader";
  }

  /** The node whose learner must answer a request, or all nodes. */
  get replyTo(): number {
    return this.#access.answers > 1 ? everyReplica : this.learner;
  }

  /** The node whose learner answers a read that a leader has confirmed. */
  get learner(): number {
    return this.staysAtLeader ? nodeOf(this.proposer) : (this.#onlyLearner ?? this.#learnerNode);
  }

  /**
   * The node whose replica answers reads that accept older answers. Clients choose different ones, to share the work. A
   * client stays with its choice while it answers, so that its answers do not go back in time.
   */
  get replica(): number {
    if (this.staysAtLeader || this.#onlyLearner !== undefined) return this.learner;
    const nodes = this.#reachable;
    if (!nodes.includes(this.#replicaNode)) this.#replicaNode = this.#any(nodes, this.#learnerNode);
    return this.#replicaNode;
  }

  /** The replica for reads that accept any age. They stay with the named replica if it is only too old for other reads. */
  anyAgeReplica(now: number): number {
    const isAsked = !this.staysAtLeader && this.#onlyLearner === undefined && now >= this.#isSilentUntil;
    return isAsked && this.#reachable.includes(this.#namedReplica) ? this.#namedReplica : this.replica;
  }

  /** The replica did not even answer a read that accepts any age. */
  replicaIsSilent(now: number): void {
    if (now >= this.#isSilentUntil) this.#isSilentUntil = now + returnMs;
    this.replicaUnanswered(now);
  }

  /** The replica that was asked did not answer. Its state may only be too old. */
  replicaUnanswered(now: number): void {
    this.#returnsAt = now + returnMs;
    this.#replicaNode = this.#anyBut(this.#replicaNode);
  }

  /**
   * There was no answer, so the proposer, the learner or the path to them may have failed. The next proposer is used.
   * Usually a whole node has failed, so the first repetitions use the learner beside that proposer. Later ones use a random
   * learner, because with a fixed order, redirects could prevent that the two working ones are ever used together.
   *
   * @param asked the node whose learner should have answered. The client may have returned to another one since
   * @param timesInAll how often this request got no answer
   */
  unanswered(now: number, asked = this.#learnerNode, timesInAll = 1): void {
    // A redirect shows that the next node works, and tries the other learners itself. It may only still name a leader that has failed.
    const times = this.#isRedirected ? 1 : timesInAll;
    this.#isRedirected = false;
    if (asked !== everyReplica) this.#learnerNode = asked;
    this.#distrust(this.#learnerNode, now);
    if (this.followsLeader && nodeOf(this.proposer) === this.#followed) this.#silentLearners.add(this.#learnerNode);
    const nodes = this.#reachable;
    const next = nodeAfter(nodes, nodeOf(this.proposer));
    this.proposer = addressOf("proposer", next);
    // If one of two nodes has failed, both roles must be on the other. Only if that fails on each node twice, the roles are mixed.
    if (nodes.length === 2) this.#learnerNode = times % 6 < 4 ? next : nodeAfter(nodes, next);
    else this.#learnerNode = this.followsLeader && times <= 2 ? next : this.#anyBut(this.#learnerNode);
  }

  /** This learner has answered a late request. So it works, and so does the proposer that had the request. */
  answeredLate(proposer: Address, learnerNode: number): void {
    if (!this.followsLeader) return;
    this.proposer = proposer;
    this.#learnerNode = learnerNode;
    this.#silentLearners.delete(learnerNode);
    if (learnerNode === nodeOf(proposer) && this.#distrusted?.node === learnerNode) this.#distrusted = undefined;
  }

  /** Stops asking the learner of this node for a while. */
  avoid(learnerNode: number, now: number): void {
    this.#distrust(learnerNode, now);
    if (this.#learnerNode === learnerNode) this.#learnerNode = this.#anyBut(learnerNode);
    if (this.#namedReplica === learnerNode) this.#isSilentUntil = now + returnMs;
    if (this.#replicaNode === learnerNode) this.replicaUnanswered(now);
  }

  /**
   * A proposer does not lead and knows no other: asks the next one. Only its first refusal counts. If each counted, three
   * refused requests would lead back to the same one of three nodes.
   */
  refusedBy(proposer: Address, now: number): void {
    if (this.followsLeader && proposer !== this.proposer) return;
    this.follow(nodeAfter(this.#reachable, nodeOf(this.proposer)), now);
  }

  /** Called at each tick. @returns whether the proposer is not reachable any more, so that another one is asked now */
  tick(now: number): boolean {
    if (now >= this.#returnsAt && this.#reachable.includes(this.#namedReplica)) this.#replicaNode = this.#namedReplica;
    if (!this.#reachable.includes(nodeOf(this.proposer))) {
      this.unanswered(now);
      return true;
    }
    // The learner beside the leader answers first, because the others must hear from the leader what is chosen. So it is asked
    // again some time after it did not answer.
    const isTrusted = this.#distrusted === undefined || now >= this.#distrusted.until;
    if (isTrusted && this.followsLeader) this.#learnerNode = nodeOf(this.proposer);
    return false;
  }

  /**
   * Follows a redirect if that may help. For as long as an election takes, other nodes may name a leader that has ended.
   *
   * @returns whether it was followed
   */
  redirect(leader: number, now: number): boolean {
    if (!this.followsLeader || leader === nodeOf(this.proposer) || !this.#reachable.includes(leader)) return false;
    if (now >= this.#redirectsUntil) {
      this.#redirects = 0;
      this.#redirectsUntil = now + redirectsMs;
    }
    if (this.#redirects === maxRedirects) return false;
    this.#redirects += 1;
    this.follow(leader, now);
    return true;
  }

  /** Whether a redirect names a leader that the client needs, and to which it has no connection. */
  isUnreachable(leader: number): boolean {
    return this.followsLeader && leader !== 0 && !this.#reachable.includes(leader);
  }

  /** Another proposer leads. The learner of the same node is used, because it receives the votes first. */
  follow(leader: number, now: number): void {
    if (!this.#access.nodes.includes(leader)) return;
    this.proposer = addressOf("proposer", leader);
    this.#isRedirected = true;
    const isDistrusted = this.#distrusted?.node === leader && now < this.#distrusted.until;
    if (!isDistrusted) this.#learnerNode = leader;
    // A random one could be on the node whose failure has caused the redirect.
    else if (this.#learnerNode === leader || !this.followsLeader) this.#learnerNode = this.#anyBut(leader);
    const untried = this.#reachable.filter((node) => !this.#silentLearners.has(node));
    if (leader !== this.#followed || untried.length === 0) this.#silentLearners.clear();
    else if (this.#silentLearners.has(this.#learnerNode)) this.#learnerNode = this.#any(untried, leader);
    this.#followed = leader;
  }

  #distrust(node: number, now: number): void {
    const before = this.#distrusted;
    // Several requests may be refused at the same time.
    if (before?.node === node && now < before.until) return;
    const isAgain = before?.node === node && now < before.until + before.forMs;
    const forMs = isAgain ? 2 * before.forMs : distrustMs;
    this.#distrusted = { node, until: now + forMs, forMs };
  }

  get #reachable(): readonly number[] {
    return this.#access.reachable ?? this.#access.nodes;
  }

  #anyBut(node: number): number {
    const others = this.#reachable.filter((each) => each !== node);
    return this.#any(others, node);
  }

  #any(nodes: readonly number[], otherwise: number): number {
    return nodes[Math.floor(this.#random() * nodes.length)] ?? otherwise;
  }
}

/** The node to ask after an unsuitable one; the first after the last, or after one that does not exist. */
export function nodeAfter(nodes: readonly number[], node: number): number {
  return nodes[(nodes.indexOf(node) + 1) % nodes.length] ?? node;
}
