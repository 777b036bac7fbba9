/**
 * The acceptor of Byzantine Paxos. It verifies the leader's proposals together with the other acceptors, and votes for
 * a value that a quorum has verified. It leaves a ballot when enough acceptors suspect its leader, and accepts from the
 * next leader only proposals that are proved to be safe.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import { ballotOwner, noBallot, type Ballot } from "../ballot.ts";
import { commandsOf } from "../commands.ts";
import { keyOf } from "../digest.ts";
import { HeldProposals, Proposal } from "../held-proposals.ts";
import { keptBytes } from "../kept-bytes.ts";
import type { RoleMachine, RoleStatus } from "../output.ts";
import type { Value } from "../value.ts";
import { AcceptorKeeper } from "./acceptor-keeper.ts";
import { Checkpoints } from "./checkpoints.ts";
import type { Configuration } from "./configuration.ts";
import type { Delivery, Output } from "./delivery.ts";
import type { Accept, Checkpoint, Doubted, Entry, Learned, Message, NewView, Slot, Suspected } from "./messages.ts";
import type { Verify, Wanted } from "./messages.ts";
import { Permits } from "./permits.ts";
import { isPlausible } from "./plausible.ts";
import { firstBallot, firstView, viewOf, type View } from "./proof.ts";
import { believedBy } from "./quorums.ts";
import { Suspicions } from "./suspicions.ts";
import { Voting, type Vote } from "./voting.ts";

/** Stands in place of a signature until the host signs the message. */
export const unsigned = new Uint8Array(0);

export class Acceptor implements RoleMachine<Message, Entry, Delivery> {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #self: Address;
  readonly #ownProposer: Address;
  readonly #ownLearner: Address;
  readonly #acceptors: readonly Address[];
  readonly #learners: readonly Address[];

  #ballot: Ballot = firstBallot;
  /** What was decided when the ballot began; undefined until the leader has proved it. */
  #view: View | undefined = firstView;
  /**
   * The last of its ballots that a quorum has asked for. Only then does the time for the leader begin (*Practical Byzantine Fault
   * Tolerance* 1999, §4.5.2). Otherwise a liar could keep this acceptor one ballot ahead of the others for ever.
   */
  #joined: Ballot = firstBallot;
  readonly #voting: Voting;
  /** Proposals of this ballot that wait for the view or for a client's command. */
  readonly #held = new HeldProposals<Accept>();
  readonly #permits = new Permits();
  readonly #suspicions: Suspicions;
  readonly #checkpoints: Checkpoints;
  readonly #keeper: AcceptorKeeper;
  #ticks = 0;
  /** Whether it has reported its ballot and slots to the proposer of this node. */
  #announced = false;

  constructor(configuration: Configuration, node: number) {
    this.#configuration = configuration;
    this.#node = node;
    this.#self = addressOf("acceptor", node);
    this.#ownProposer = addressOf("proposer", node);
    this.#ownLearner = addressOf("learner", node);
    this.#acceptors = configuration.nodes.map((each) => addressOf("acceptor", each));
    this.#learners = configuration.nodes.map((each) => addressOf("learner", each));
    this.#voting = new Voting(configuration.quorums.quorum);
    this.#suspicions = new Suspicions(believedBy(configuration.quorums));
    this.#checkpoints = new Checkpoints(configuration.quorums);
    this.#keeper = new AcceptorKeeper(configuration, node, this.#voting, this.#checkpoints);
  }

  step(from: Address, message: Message, out: Output): void {
    if (!isPlausible(this.#configuration, this.#self, from, message)) return;
    switch (message.kind) {
      case "Vouched":
        return this.#vouched(keyOf(message.digest), out);
      case "Accept":
        return this.#accept(from, message, out);
      case "Verify":
        return this.#verify(nodeOf(from), message, out);
      case "Doubted":
        return this.#doubted(message, out);
      case "Suspected":
        return this.#suspected(nodeOf(from), message, out);
      case "Wanted":
        return this.#wanted(from, message, out);
      case "NewView":
        return this.#newView(from, message, out);
      case "Checkpoint":
        return this.#checkpoint(nodeOf(from), message, out);
      case "Learned":
        return this.#learned(message, out);
      case "CatchUp":
        return this.#keeper.catchUp(from, message, out);
      case "Chosen":
        return this.#advanced(this.#keeper.chosen(from, message, out), out);
      case "Trim":
        return this.#advanced(this.#keeper.trim(from, message, out), out);
      default:
        return;
    }
  }

  tick(out: Output): void {
    this.#ticks += 1;
    const { electionTicks, retryTicks } = this.#configuration.timing;
    // Repeat this from time to time, because the proposer may have restarted.
    if (!this.#announced || this.#ticks % electionTicks === 0) this.#announce(out);
    if (this.#view === undefined && this.#ticks % retryTicks === 0) {
      this.#suspect(this.#ballot, out);
      this.#promise(out);
      // A single node is its own quorum, and hears from no other acceptor.
      this.#moveOn(out);
    }
    this.#keeper.tick(out);
  }

  flush(): void {}

  restore(entry: Entry): void {
    switch (entry.kind) {
      case "Entered":
        this.#ballot = Math.max(this.#ballot, entry.ballot);
        if (this.#ballot > firstBallot) {
          this.#view = undefined;
          this.#joined = noBallot;
        }
        return;
      case "Accept": {
        const { ballot, slot, value } = entry;
        this.#voting.verify(slot, { ballot, value, digest: this.#configuration.digest(value) });
        return;
      }
      case "Certified":
        return this.#keeper.restoreVote(entry);
      case "Stable":
        this.#checkpoints.prove(entry.slot, entry.checkpoints);
        return;
      case "Complete":
      case "Chosen":
      case "Trim":
        return this.#keeper.restore(entry);
    }
  }

  checkpoint(): readonly Entry[] {
    const { stable, proof } = this.#checkpoints;
    return [
      ...this.#keeper.checkpoint(),
      { kind: "Entered", ballot: this.#ballot },
      { kind: "Stable", slot: stable, checkpoints: proof },
    ];
  }

  status(): RoleStatus {
    return {
      ballot: this.#ballot,
      isInView: this.#view !== undefined,
      stable: this.#checkpoints.stable,
      slotsVoting: this.#voting.size,
      ...this.#keeper.status(),
    };
  }

  /**
   * The proposer of this node reports that a client has sent a command. Proposals that waited for it may be verified.
   */
  #vouched(key: string, out: Output): void {
    this.#permits.vouch(key);
    this.#wake(key, out);
  }

  #wake(key: string, out: Output): void {
    for (const proposal of this.#held.waitingFor(key)) this.#consider(proposal, out);
  }

  #accept(from: Address, accept: Accept, out: Output): void {
    const { ballot, slot } = accept;
    const { windowSlots } = this.#configuration.limits;
    if (ballot !== this.#ballot || nodeOf(from) !== this.#owner) return;
    const { stable } = this.#checkpoints;
    if (slot <= stable || slot > stable + windowSlots) return;
    this.#held.remove(slot);
    const proposed = { ...accept, value: keptBytes(accept.value), signature: unsigned };
    this.#consider(new Proposal(proposed, this.#configuration.digest), out);
  }

  /** Verifies a proposal of this ballot if that is allowed now; holds it if it may be allowed later. */
  #consider(proposal: Proposal<Accept>, out: Output): void {
    const { accept, digest, key } = proposal;
    const { ballot, slot, value } = accept;
    this.#held.remove(slot);
    const verified = this.#voting.verified(slot);
    if (verified?.ballot === ballot) {
      // The leader repeats its proposal, so the answer is repeated. A leader that proposes two values gets no answer.
      if (keyOf(verified.digest) === key) this.#repeat(slot, verified.digest, out);
      return;
    }
    const lacks = this.#lacks(proposal);
    if (lacks === "never") return;
    if (lacks !== undefined) return this.#held.hold(proposal, lacks.key);
    this.#permits.use(slot, key, proposal.commandKeys);
    this.#voting.verify(slot, { ballot, digest, value });
    out.persist.push(accept);
    this.#tell(slot, digest, out);
    // Other acceptors may have verified it before.
    this.#vote(slot, out);
  }

  /**
   * Phase 1c of *Byzantizing Paxos*: a proposal must repeat what may have been chosen, or contain commands that clients
   * asked for. Returns undefined when nothing is missing; a result without a key means that the view is missing.
   */
  #lacks(proposal: Proposal<Accept>): { readonly key: string | undefined } | "never" | undefined {
    if (this.#view === undefined) return { key: undefined };
    const { base, through, required } = this.#view;
    const { slot, value } = proposal.accept;
    if (slot <= base) return "never";
    const only = required.get(slot);
    if (only !== undefined) return proposal.key === only ? undefined : "never";
    if (slot <= through) return value.length === 0 ? undefined : "never";
    return proposal.lacks(this.#permits);
  }

  /** Reports a verified value to all acceptors. It includes itself, because a certificate needs its own signature. */
  #tell(slot: Slot, digest: Uint8Array, out: Output): void {
    const message: Verify = { kind: "Verify", ballot: this.#ballot, slot, digest, signature: unsigned };
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message });
  }

  #repeat(slot: Slot, digest: Uint8Array, out: Output): void {
    this.#tell(slot, digest, out);
    const vote = this.#voting.vote(slot);
    if (vote?.ballot === this.#ballot) this.#tellVote(vote, this.#learners, out);
  }

  /**
   * An acceptor that verifies in a ballot has entered that ballot. When f + 1 acceptors have entered it, one of them is
   * honest, and this acceptor follows.
   */
  #verify(acceptor: number, message: Verify, out: Output): void {
    const { ballot, slot } = message;
    const { stable } = this.#checkpoints;
    this.#suspicions.asks(acceptor, ballot);
    this.#moveOn(out);
    if (ballot < this.#ballot || slot <= stable) return;
    if (slot > stable + 2 * this.#configuration.limits.windowSlots) return;
    this.#voting.hear(acceptor, message);
    this.#vote(slot, out);
  }

  #vote(slot: Slot, out: Output): void {
    if (this.#view === undefined) return;
    const vote = this.#voting.castVote(slot, this.#ballot);
    if (vote === undefined) return;
    this.#keeper.keep(vote);
    out.persist.push({ kind: "Certified", ballot: vote.ballot, slot, certificate: vote.certificate });
    this.#tellVote(vote, this.#learners, out);
  }

  #tellVote({ ballot, slot, digest, value }: Vote, learners: readonly Address[], out: Output): void {
    const message: Message = { kind: "Accepted", ballot, slot, digest, signature: unsigned };
    for (const to of learners) out.sendAfterPersist.push({ to, message });
    out.sendAfterPersist.push({ to: this.#ownLearner, message: { kind: "AcceptedValue", slot, digest, value } });
  }

  #doubted({ ballot }: Doubted, out: Output): void {
    if (ballot !== this.#ballot || ballot !== this.#joined) return this.#announce(out);
    this.#suspect(ballot + 1, out);
    this.#moveOn(out);
  }

  #suspect(ballot: Ballot, out: Output): void {
    this.#suspicions.asks(this.#node, ballot);
    for (const to of this.#acceptors) {
      if (to !== this.#self) out.send.push({ to, message: { kind: "Suspected", ballot, signature: unsigned } });
    }
  }

  #suspected(acceptor: number, { ballot }: Suspected, out: Output): void {
    this.#suspicions.asks(acceptor, ballot);
    this.#moveOn(out);
  }

  #moveOn(out: Output): void {
    const { wanted } = this.#suspicions;
    if (wanted > this.#ballot) {
      this.#enter(wanted, out);
      this.#view = undefined;
      this.#suspect(wanted, out);
      this.#promise(out);
    }
    if (this.#joined === this.#ballot) return;
    if (this.#suspicions.askingFor(this.#ballot) < this.#configuration.quorums.quorum) return;
    this.#joined = this.#ballot;
    this.#announce(out);
  }

  /** Enters a ballot. From now on, it verifies and votes in no lower one. */
  #enter(ballot: Ballot, out: Output): void {
    this.#ballot = ballot;
    this.#held.clear();
    out.persist.push({ kind: "Entered", ballot });
  }

  #promise(out: Output): void {
    const { stable, proof } = this.#checkpoints;
    const votes = this.#voting.votesAbove(stable);
    out.sendAfterPersist.push({
      to: addressOf("proposer", this.#owner),
      message: {
        kind: "Promised",
        ballot: this.#ballot,
        stable,
        checkpoints: proof,
        votes: votes.map(({ slot, ballot, digest, certificate }) => ({ slot, ballot, digest, certificate })),
        signature: unsigned,
      },
    });
  }

  /** The leader that received this acceptor's promise lacks the value of one of its votes. */
  #wanted(from: Address, { slot }: Wanted, out: Output): void {
    const vote = nodeOf(from) === this.#owner ? this.#voting.vote(slot) : undefined;
    if (vote !== undefined) out.send.push({ to: from, message: { kind: "Payload", slot, value: vote.value } });
  }

  #newView(from: Address, { ballot, promises }: NewView, out: Output): void {
    const { nodes } = this.#configuration;
    if (ballot < this.#ballot || nodeOf(from) !== ballotOwner(ballot, nodes.length)) return;
    if (ballot === this.#ballot && this.#view !== undefined) return;
    const view = viewOf(this.#configuration, ballot, promises);
    if (view === undefined) return;
    if (ballot > this.#ballot) this.#enter(ballot, out);
    this.#view = view;
    this.#joined = ballot;
    if (this.#checkpoints.prove(view.base, view.checkpoints)) this.#stabilised(out);
    this.#announce(out);
    this.#permits.begin(view);
    for (const proposal of this.#held.all) this.#consider(proposal, out);
  }

  #checkpoint(acceptor: number, message: Checkpoint, out: Output): void {
    if (this.#checkpoints.add(acceptor, message)) this.#stabilised(out);
    this.#keeper.tellKnown(out);
  }

  #stabilised(out: Output): void {
    const { stable, proof } = this.#checkpoints;
    out.persist.push({ kind: "Stable", slot: stable, checkpoints: proof });
    this.#keeper.stabilised(out);
    this.#held.forget(stable);
    this.#permits.forget(stable);
    this.#announce(out);
  }

  #learned(message: Learned, out: Output): void {
    this.#advanced(this.#keeper.learned(message, out), out);
  }

  /** More slots are known to be chosen. The commands in their values are done. */
  #advanced(values: readonly Value[] | undefined, out: Output): void {
    if (values === undefined) return;
    const digests = values.flatMap((value) => commandsOf(value) ?? []).map(this.#configuration.digest);
    for (const digest of digests) {
      this.#permits.serve(keyOf(digest));
      this.#wake(keyOf(digest), out);
    }
    const commands = digests.map((digest) => ({ digest }));
    const through = this.#keeper.chosenThrough;
    const { answerValues } = this.#configuration.limits;
    // One message for all commands might not fit into a frame.
    do {
      const message: Message = { kind: "Served", through, commands: commands.splice(0, answerValues) };
      out.send.push({ to: this.#ownProposer, message });
    } while (commands.length > 0);
  }

  #announce(out: Output): void {
    this.#announced = true;
    const { stable } = this.#checkpoints;
    const { chosenThrough } = this.#keeper;
    const message: Message = { kind: "Standing", ballot: this.#joined, stable, chosenThrough };
    // The message waits for the log, because a restart must not make this acceptor forget a ballot that its proposer
    // may doubt.
    out.sendAfterPersist.push({ to: this.#ownProposer, message });
  }

  get #owner(): number {
    return ballotOwner(this.#ballot, this.#configuration.nodes.length);
  }
}
