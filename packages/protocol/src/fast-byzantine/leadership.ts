/**
 * The state of a proposer that leads a ballot. It collects reports until they form a certificate, and sends the
 * certificate. It then finishes slots in which a value may have been learned, and proposes requests, slot after slot.
 */
import { addressOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import { countAcceptors, hasAcceptor, noAcceptors, withAcceptor, type AcceptorSet } from "../quorum.ts";
import { NamedValues } from "../named-values.ts";
import { noOp, type Value } from "../value.ts";
import { commandsOf, joinCommands } from "../commands.ts";
import type { Judgement } from "./certificate.ts";
import { conclusive, type Conclusion } from "./conclusion.ts";
import { retryTicksOf } from "../retries.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import { keyOf, type Digest } from "../digest.ts";
import type {
  Accept,
  Accepted,
  Certificate,
  Payload,
  Prepare,
  Promised,
  Report,
  Slot,
  Suspicion,
  Vote,
} from "./messages.ts";
import type { PendingRequests } from "./requests.ts";

/** A slot that it has proposed and that is not stable yet. */
interface InFlight {
  readonly accept: Accept;
  readonly digest: string;
  voters: AcceptorSet;
  isChosen: boolean;
  /** Ticks since it was last sent. */
  ageTicks: number;
}

export class Leadership {
  readonly ballot: Ballot;
  readonly #configuration: Configuration;
  readonly #digest: Digest;
  readonly #acceptors: readonly Address[];
  /** The message that asks for reports; undefined in the first ballot, which needs none. */
  readonly #prepare: Prepare | undefined;
  readonly #reports = new Map<number, Report>();
  /** The values that may have been learned, as they arrive. */
  readonly #values: NamedValues;
  /** The result of the reports; undefined while there are too few or they contradict each other. */
  #found: Conclusion | undefined;
  #certificate: Certificate | undefined;
  #judgement: Judgement | undefined;
  #ageTicks = 0;
  readonly #inFlight = new Map<Slot, InFlight>();
  #unchosen = 0;
  #unchosenBytes = 0;
  #nextSlot: Slot = 1;
  #stableThrough: Slot = 0;

  /** @param suspicions the suspicions that ended the previous ballot; empty in the first ballot */
  constructor(configuration: Configuration, ballot: Ballot, suspicions: readonly Suspicion[], digest: Digest) {
    this.ballot = ballot;
    this.#configuration = configuration;
    this.#digest = digest;
    this.#acceptors = configuration.nodes.map((node) => addressOf("acceptor", node));
    this.#values = new NamedValues(digest);
    this.#prepare = ballot === 1 ? undefined : { kind: "Prepare", ballot, suspicions };
  }

  /** Whether the leader knows what it may propose. */
  get isCertified(): boolean {
    return this.#prepare === undefined || this.#certificate !== undefined;
  }

  get slotsInFlight(): number {
    return this.#unchosen;
  }

  /** Asks for reports, once its ballot is durable. */
  begin(out: Output): void {
    if (this.#prepare === undefined) return;
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message: this.#prepare });
  }

  promised(node: number, { ballot, stableThrough, votes, signature }: Promised, out: Output): void {
    if (ballot !== this.ballot || this.isCertified) return;
    const before = this.#reports.get(node);
    // An acceptor that has reported votes for no new value in this ballot until it gets the certificate. So a new
    // report can only contain a higher stable slot.
    if (before === undefined || stableThrough > before.stableThrough) {
      this.#reports.set(node, { node, stableThrough, votes, signature });
      this.#judge();
    }
    this.#want(this.#values.ask(node), node, out);
    for (const other of this.#reports.keys()) this.#want(this.#values.askNext(other), other, out);
    this.#certify(out);
  }

  /** Takes the value of a reported vote. */
  payload(node: number, message: Payload, out: Output): void {
    if (this.isCertified) return;
    this.#values.take(node, message);
    this.#want(this.#values.askNext(node), node, out);
    this.#certify(out);
  }

  /** Counts a vote in this ballot for a proposal of this leader. */
  accepted(node: number, { ballot, slot, digest }: Accepted): void {
    const proposal = this.#inFlight.get(slot);
    if (ballot !== this.ballot || proposal?.digest !== keyOf(digest)) return;
    proposal.voters = withAcceptor(proposal.voters, node);
    if (!proposal.isChosen && countAcceptors(proposal.voters) >= this.#configuration.quorums.learn)
      this.#choose(proposal);
  }

  /** All slots up to here are on disk at 2f+1 learners, so this leader needs no more votes there. */
  stabilized(through: Slot): void {
    this.#stableThrough = Math.max(this.#stableThrough, through);
    for (const [slot, proposal] of this.#inFlight) {
      if (slot > through) continue;
      if (!proposal.isChosen) this.#choose(proposal);
      this.#inFlight.delete(slot);
    }
  }

  /** Proposes the values that the certificate requires, then requests, while the window has room. */
  flush(pending: PendingRequests, out: Output): void {
    if (!this.isCertified) return;
    while (this.#hasRoom && this.#nextSlot <= (this.#judgement?.highest ?? 0)) this.#finish(pending, out);
    while (this.#hasRoom && pending.isWaiting) this.#propose(joinCommands(pending.take()), out);
  }

  tick(out: Output): void {
    this.#ageTicks += 1;
    const { retryTicks } = this.#configuration.timing;
    if (this.#certificate === undefined && this.#ageTicks % retryTicks === 0) this.#prepareAgain(out);
    this.#resend(out);
  }

  get #hasRoom(): boolean {
    const { windowSlots, windowBytes, learnerSlots } = this.#configuration.limits;
    if (this.#unchosen >= windowSlots || this.#unchosenBytes >= windowBytes) return false;
    return this.#nextSlot <= Math.max(this.#stableThrough, this.#judgement?.base ?? 0) + learnerSlots;
  }

  /**
   * Sends the Prepare again. Acceptors that have already reported are asked, too, because the value of a vote may have
   * been lost.
   */
  #prepareAgain(out: Output): void {
    const prepare = this.#prepare;
    if (prepare === undefined) return;
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message: prepare });
  }

  /**
   * Evaluates the reports, and determines which values are missing. If there is no new result, the previous one
   * remains.
   */
  #judge(): void {
    if (this.#reports.size < this.#configuration.quorums.reports) return;
    const reports = [...this.#reports.values()].sort((one, other) => one.node - other.node);
    const found = conclusive(this.#configuration.quorums, this.ballot, reports);
    if (found === undefined) return;
    this.#found = found;
    const { required } = found.judgement;
    const isRequired = ({ slot, digest }: Vote): boolean => required.get(slot) === keyOf(digest);
    this.#values.need(reports.map(({ node, votes }) => [node, votes.filter(isRequired)] as const));
  }

  /**
   * Requests the value of a vote. If a value may have been learned, an honest reporter has it, because more than f
   * reporters have voted for it.
   */
  #want(slot: Slot | undefined, node: number, out: Output): void {
    if (slot !== undefined) out.send.push({ to: addressOf("acceptor", node), message: { kind: "Wanted", slot } });
  }

  #certify(out: Output): void {
    if (this.#found === undefined) return;
    const { reports, judgement } = this.#found;
    for (const key of judgement.required.values()) if (this.#values.value(key) === undefined) return;
    this.#judgement = judgement;
    this.#nextSlot = judgement.base + 1;
    const certificate: Certificate = { kind: "Certificate", ballot: this.ballot, reports };
    this.#certificate = certificate;
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message: certificate });
  }

  /** Proposes the value that may have been learned, or a no-op. */
  #finish(pending: PendingRequests, out: Output): void {
    const verdict = this.#judgement?.verdict(this.#nextSlot);
    const value = typeof verdict === "object" ? this.#values.value(verdict.digest) : undefined;
    pending.finishing(commandsOf(value ?? noOp) ?? []);
    this.#propose(value ?? noOp, out);
    if (this.#nextSlot > (this.#judgement?.highest ?? 0)) this.#values.need([]);
  }

  #propose(value: Value, out: Output): void {
    const slot = this.#nextSlot;
    this.#nextSlot += 1;
    const accept: Accept = { kind: "Accept", ballot: this.ballot, slot, value };
    const digest = keyOf(this.#digest(value));
    this.#inFlight.set(slot, { accept, digest, voters: noAcceptors, isChosen: false, ageTicks: 0 });
    this.#unchosen += 1;
    this.#unchosenBytes += value.length;
    // The proposal leaves only when the ballot is durable: a leader that forgets its proposals must not propose again
    // in the same ballot.
    for (const to of this.#acceptors) out.sendAfterPersist.push({ to, message: accept });
  }

  #choose(proposal: InFlight): void {
    proposal.isChosen = true;
    this.#unchosen -= 1;
    this.#unchosenBytes -= proposal.accept.value.length;
  }

  /**
   * Repeats an unchosen proposal, with the certificate, to acceptors that have not voted. Later it also repeats chosen
   * proposals that are not stable, to all, because learners may lack votes that this leader has.
   */
  #resend(out: Output): void {
    const { retryTicks, electionTicks } = this.#configuration.timing;
    const certified = new Set<Address>();
    for (const proposal of this.#inFlight.values()) {
      proposal.ageTicks += 1;
      const usualTicks = proposal.isChosen ? electionTicks : retryTicks;
      if (proposal.ageTicks < retryTicksOf(proposal.accept.value, usualTicks)) continue;
      proposal.ageTicks = 0;
      for (const [index, to] of this.#acceptors.entries()) {
        const node = this.#configuration.nodes[index] ?? 0;
        if (!proposal.isChosen && hasAcceptor(proposal.voters, node)) continue;
        if (this.#certificate !== undefined && !certified.has(to)) {
          certified.add(to);
          out.sendAfterPersist.push({ to, message: this.#certificate });
        }
        out.sendAfterPersist.push({ to, message: proposal.accept });
      }
    }
  }
}
