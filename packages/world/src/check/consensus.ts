/**
 * Checks the rules that all Paxos protocols share, in the terms of *Paxos Made Simple* §2.2. It uses only the messages
 * that leave the roles and the contents of the acceptors' disks. Each protocol has a watcher that explains its messages
 * to this checker.
 */
import type { AcceptorSet, Ballot, QuorumSystem, Value } from "@synod/protocol/internal";
import type { Report } from "../base/violation.ts";
import { AcceptorRecord, type PromiseReport, type RecoveredLog } from "./acceptor-record.ts";
import { classicBallots, type BallotRules } from "./ballot-rules.ts";
import { BallotUses } from "./ballot-uses.ts";
import { choosableBelow, hasPhase1Quorum, votesOf, type SlotView } from "./choosable.ts";
import { Electorates, type Changes } from "./electorates.ts";
import { mayPropose, type Vote } from "./p2c.ts";
import { hasAcceptor, noAcceptors, withAcceptor } from "./quorums.ts";
import { bytes, sameValue, type Values } from "./values.ts";
import type { Members } from "./members.ts";

export type { PromiseReport, RecoveredLog } from "./acceptor-record.ts";
export type { Values } from "./values.ts";

/** One instance of consensus. */
interface Instance {
  /** The proposed values of each ballot. Only a fast ballot may have more than one. */
  readonly proposed: Map<Ballot, Value[]>;
  /** For each ballot, the accepted values with their acceptors, according to the disks. */
  readonly votes: Map<Ballot, Vote[]>;
  chosen: { readonly ballot: Ballot; readonly value: Value } | undefined;
}

export class ConsensusChecker {
  readonly #quorums: QuorumSystem;
  readonly #report: Report;
  readonly #values: Values;
  readonly #rules: BallotRules;
  readonly electorates: Electorates;
  readonly #instances = new Map<number, Instance>();
  readonly #acceptors = new Map<number, AcceptorRecord>();
  /** For each ballot, the acceptors that have sent a promise. */
  readonly #promises = new Map<Ballot, AcceptorSet>();
  readonly #uses: BallotUses;
  /** For each node, the highest ballot on the disk of its proposer. */
  readonly #durableBallots = new Map<number, Ballot>();
  /** For each fast ballot, the first slot in which acceptors may vote for requests of clients. */
  readonly #opened = new Map<Ballot, number>();
  #chosenThrough = 0;
  /** The last slot with a chosen value. Earlier ones may have none yet. */
  highestChosen = 0;
  /** The last slot that any role has learned, or has reported as chosen. */
  highestKnown = 0;

  /**
   * @param changes for protocols with changing members and classic ballots; `quorums` then belongs to the first members
   */
  constructor(
    quorums: QuorumSystem,
    report: Report,
    values: Values = bytes,
    rules: BallotRules = classicBallots(quorums),
    changes?: Changes,
  ) {
    this.electorates = new Electorates(quorums, changes, (slot) => this.chosen(slot));
    this.#quorums = quorums;
    this.#report = report;
    this.#values = values;
    this.#rules = rules;
    this.#uses = new BallotUses((ballot) => this.electorates.ownerOf(ballot) ?? rules.ownerOf(ballot), report);
  }

  /** Every slot up to this one has a chosen value. */
  get chosenThrough(): number {
    while (this.#instances.get(this.#chosenThrough + 1)?.chosen !== undefined) this.#chosenThrough += 1;
    return this.#chosenThrough;
  }

  get ballots(): number {
    return this.#uses.size;
  }

  /** The chosen value of a slot; undefined when there is none. */
  chosen(slot: number): Value | undefined {
    return this.#instances.get(slot)?.chosen?.value;
  }

  /** The number of different values for which acceptors have voted in a slot. */
  valuesVotedFor(slot: number): number {
    const values: Value[] = [];
    for (const vote of [...this.#instance(slot).votes.values()].flat()) {
      if (!values.some((value) => sameValue(value, vote.value))) values.push(vote.value);
    }
    return values.length;
  }

  /** The newest members, even if they do not decide yet. */
  get members(): Members {
    return this.electorates.latest(this.chosenThrough);
  }

  /** The newest members, with the first slot for which they decide. */
  get newest(): { readonly membership: Members; readonly from: number } {
    return { membership: this.members, from: this.electorates.latestFrom(this.chosenThrough) };
  }

  /** Whether the current members can choose values without any earlier ones. */
  get isSettled(): boolean {
    return this.electorates.at(this.chosenThrough + 1)?.membership === this.members;
  }

  /** Whether a slot has votes in ballots below this one. */
  wasBegunBefore(ballot: Ballot, slot: number): boolean {
    const votes = this.#instances.get(slot)?.votes.keys() ?? [];
    for (const before of votes) if (before < ballot) return true;
    return false;
  }

  /** The disk of a proposer contains a ballot. */
  durableBallot(proposer: number, ballot: Ballot): void {
    this.#durableBallots.set(proposer, Math.max(ballot, this.#durableBallots.get(proposer) ?? 0));
  }

  /** A proposer uses a ballot. `life` counts its restarts. */
  uses(ballot: Ballot, node: number, life: number): void {
    this.#uses.uses(ballot, { node, life });
  }

  /** A proposer sends a Prepare message. For proposers that store their ballots. */
  prepares(node: number, ballot: Ballot): void {
    const durable = this.#durableBallots.get(node) ?? 0;
    if (durable >= ballot) return;
    this.#report("durability", `proposer ${node} prepares ballot ${ballot}, its disk has ballot ${durable}`);
  }

  /** A proposer sends a proposal (phase 2a), which P2c must allow. Returns true if the proposal is new. */
  proposes(ballot: Ballot, slot: number, value: Value): boolean {
    const instance = this.#instance(slot);
    const before = instance.proposed.get(ballot) ?? [];
    if (before.some((each) => sameValue(each, value))) return false;
    const [other] = before;
    if (other !== undefined && !this.#rules.isFast(ballot)) {
      const both = `${this.#values.show(other)} and ${this.#values.show(value)}`;
      this.#report("p2c", `ballot ${ballot} proposes two values for slot ${slot}: ${both}`);
      return false;
    }
    instance.proposed.set(ballot, [...before, value]);
    this.#mustBeAsked(`ballot ${ballot} proposes`, slot, value);
    this.#mustBeAllowed(`proposes ${this.#values.show(value)}`, slot, ballot, value);
    return true;
  }

  /**
   * A leader opens a fast ballot: acceptors may vote for any requests in all slots from `from` on. Returns true if this
   * is new.
   */
  opens(ballot: Ballot, from: number): boolean {
    if (this.#opened.get(ballot) === from) return false;
    this.#opened.set(ballot, from);
    const behind = [...this.#instances.keys()].filter((slot) => slot > from);
    for (const slot of [from, ...behind]) this.#mustBeAllowed("lets acceptors choose", slot, ballot, undefined);
    return true;
  }

  /**
   * An acceptor sends a promise. The promise must be on its disk, must not be lower than an earlier one, and must be
   * complete.
   */
  promises(acceptor: number, promise: PromiseReport): void {
    const { ballot } = promise;
    const record = this.#record(acceptor);
    if (ballot < record.toldBallot) {
      this.#report("promises", `acceptor ${acceptor} promises ballot ${ballot} after ballot ${record.toldBallot}`);
    }
    record.toldBallot = Math.max(record.toldBallot, ballot);
    this.#mustBeDurable(acceptor, ballot, "promise");
    this.#promises.set(ballot, withAcceptor(this.#promises.get(ballot) ?? noAcceptors, acceptor));
    const wrong = record.wrongPromise(promise);
    if (wrong !== undefined) this.#report("reports", `acceptor ${acceptor} reports to ballot ${ballot} ${wrong}`);
    for (const { slot, ballot: accepted, value } of promise.accepted) this.#mustBeVote(acceptor, slot, accepted, value);
  }

  /** An acceptor sends a vote, for the first time or again. */
  votes(acceptor: number, ballot: Ballot, slot: number): void {
    const record = this.#record(acceptor);
    // A vote that is older than a higher promise may still be sent. Its position on the disk shows when it was made.
    if (record.hasVote(slot, ballot)) return;
    // A trimmed slot is chosen. Its votes need not be stored any more, but the acceptor must not contradict them.
    if (slot <= record.trimmedThrough) {
      if (ballot < record.toldBallot) {
        const late = `votes for slot ${slot} in ballot ${ballot} after it has promised ${record.toldBallot}`;
        this.#report("promises", `acceptor ${acceptor} ${late}`);
      }
      return this.#mustBeDurable(acceptor, ballot, "vote");
    }
    const vote = `the vote of acceptor ${acceptor} for slot ${slot} in ballot ${ballot}`;
    this.#report("durability", `${vote} leaves and is not on its disk`);
  }

  /** An acceptor reports a vote with its value, which must be the value of the ballot. */
  tells(acceptor: number, ballot: Ballot, slot: number, value: Value): void {
    this.#mustBeVote(acceptor, slot, ballot, value);
  }

  /** An acceptor confirms that it has not promised a higher ballot. */
  confirms(acceptor: number, ballot: Ballot): void {
    const { toldBallot } = this.#record(acceptor);
    if (toldBallot <= ballot) return;
    this.#report("promises", `acceptor ${acceptor} confirms ballot ${ballot} after it has promised ${toldBallot}`);
  }

  /** The disk of an acceptor contains a promise. */
  durablePromise(acceptor: number, ballot: Ballot): void {
    const record = this.#record(acceptor);
    record.durableBallot = Math.max(record.durableBallot, ballot);
  }

  /** The disk of an acceptor contains a vote. If a quorum has voted for the value, it is chosen. */
  durableVote(acceptor: number, ballot: Ballot, slot: number, value: Value): void {
    const record = this.#record(acceptor);
    // Checks P1a by the order of the records. They are read again after a power failure.
    const promised = Math.max(record.durableBallot, record.highestVote(slot, Infinity));
    if (ballot < promised && !record.hasVote(slot, ballot)) {
      const after = `after it has promised ${promised}`;
      this.#report("promises", `acceptor ${acceptor} accepts ballot ${ballot} in slot ${slot} ${after}`);
    }
    this.durablePromise(acceptor, this.#rules.promiseOf(ballot));
    record.addVote(slot, ballot);
    this.#mustBeProposed(acceptor, ballot, slot, value);
    this.#mustBeOnlyVote(acceptor, ballot, slot, value);
    const instance = this.#instance(slot);
    const votes = instance.votes.get(ballot) ?? [];
    let vote = votes.find((each) => sameValue(each.value, value));
    if (vote === undefined) {
      vote = { value, acceptors: noAcceptors };
      instance.votes.set(ballot, [...votes, vote]);
    }
    vote.acceptors = withAcceptor(vote.acceptors, acceptor);
    if (this.#isChosenBy(acceptor, ballot, slot, vote.acceptors)) this.#choose(instance, slot, ballot, value);
  }

  /** The disk of an acceptor says that slots up to this one are not needed any more. */
  durableTrim(acceptor: number, through: number): void {
    const record = this.#record(acceptor);
    record.trimmedThrough = Math.max(record.trimmedThrough, through);
  }

  /** Somebody learns or reports that a value is chosen in a slot. */
  learns(who: string, slot: number, value: Value): void {
    this.highestKnown = Math.max(this.highestKnown, slot);
    const chosen = this.chosen(slot);
    if (chosen !== undefined && sameValue(chosen, value)) return;
    const was = chosen === undefined ? "nothing" : this.#values.show(chosen);
    this.#report("learning", `${who} has ${this.#values.show(value)} for slot ${slot}, but ${was} is chosen`);
  }

  /** Somebody reports that all slots up to this one are chosen. */
  claims(who: string, through: number): void {
    this.highestKnown = Math.max(this.highestKnown, through);
    if (through <= this.chosenThrough) return;
    const is = this.chosenThrough === 0 ? "none is" : `only those up to ${this.chosenThrough} are`;
    this.#report("learning", `${who} says that all slots up to ${through} are chosen, but ${is}`);
  }

  /**
   * An acceptor has restored its log. Nothing that was on its disk or in its messages may be missing. If it reports
   * damage, votes may be missing, but it must not send reports without them.
   */
  began(acceptor: number, recovered: RecoveredLog, isDamaged = false): void {
    const missing = this.#record(acceptor).missingFrom(recovered, isDamaged);
    if (missing !== undefined) this.#report("durability", `acceptor ${acceptor} comes back ${missing}`);
  }

  #choose(instance: Instance, slot: number, ballot: Ballot, value: Value): void {
    const { chosen } = instance;
    if (chosen === undefined) {
      instance.chosen = { ballot, value };
      this.highestChosen = Math.max(this.highestChosen, slot);
      return;
    }
    if (sameValue(chosen.value, value)) return;
    const one = `${this.#values.show(chosen.value)} in ballot ${chosen.ballot}`;
    this.#report(
      "agreement",
      `slot ${slot} has two values: ${one} and ${this.#values.show(value)} in ballot ${ballot}`,
    );
  }

  #mustBeDurable(acceptor: number, ballot: Ballot, what: string): void {
    const { durableBallot } = this.#record(acceptor);
    if (durableBallot >= ballot) return;
    const on = `its disk has ballot ${durableBallot}`;
    this.#report("durability", `a ${what} of acceptor ${acceptor} for ballot ${ballot} leaves, ${on}`);
  }

  #mustBeAsked(who: string, slot: number, value: Value): void {
    const unasked = this.#values.unasked(value);
    if (unasked === undefined) return;
    this.#report("validity", `${who} for slot ${slot} a value that no client requested: ${unasked}`);
  }

  /**
   * Checks P2c or, if a ballot may have several values, its purpose. `value` is undefined when acceptors may vote for
   * any value.
   */
  #mustBeAllowed(what: string, slot: number, ballot: Ballot, value: Value | undefined): void {
    const { votes } = this.#instance(slot);
    const promised = this.#promises.get(ballot) ?? noAcceptors;
    const electorate = this.electorates.at(slot);
    const open = `but its members are not known yet: only the slots up to ${this.chosenThrough} are chosen`;
    if (electorate === undefined) return this.#report("members", `ballot ${ballot} ${what} for slot ${slot}, ${open}`);
    const wrong =
      this.#rules.hasFast || value === undefined
        ? this.#unsafe(slot, ballot, value)
        : mayPropose((set) => electorate.isPhase1Quorum(set), votes, promised, ballot, value);
    if (wrong === undefined) return;
    const why =
      wrong === "no quorum"
        ? `no phase 1 quorum of acceptors ${electorate.show()} has promised it`
        : this.#showVotes(slot);
    this.#report("p2c", `ballot ${ballot} ${what} for slot ${slot}: ${why}`);
  }

  /** Whether the vote of this acceptor completes a quorum. The vote of a node that is not a member does not count. */
  #isChosenBy(acceptor: number, ballot: Ballot, slot: number, voters: AcceptorSet): boolean {
    if (!this.electorates.mayChange) return this.#rules.isChosenBy(ballot, voters);
    const electorate = this.electorates.at(slot);
    if (electorate?.has(acceptor) === false) {
      this.#report("members", `acceptor ${acceptor} votes for slot ${slot}, which ${electorate.show()} choose`);
    }
    return electorate?.isPhase2Quorum(voters) === true;
  }

  #unsafe(slot: number, ballot: Ballot, value: Value | undefined): undefined | "no quorum" | "other value" {
    const { votes } = this.#instance(slot);
    const view: SlotView = { slot, votes, recordOf: (acceptor) => this.#record(acceptor) };
    if (!hasPhase1Quorum(this.#quorums, this.#rules, view, ballot)) return "no quorum";
    const other = choosableBelow(this.#quorums, this.#rules, view, ballot, value);
    return other === undefined ? undefined : "other value";
  }

  #mustBeProposed(acceptor: number, ballot: Ballot, slot: number, value: Value): void {
    const proposed = this.#instance(slot).proposed.get(ballot) ?? [];
    if (proposed.some((each) => sameValue(each, value))) return;
    const accepts = `acceptor ${acceptor} accepts ${this.#values.show(value)} for slot ${slot} in ballot ${ballot}`;
    // In these slots, the leader lets acceptors vote for requests of clients.
    if (slot >= (this.#opened.get(ballot) ?? Infinity)) {
      return this.#mustBeAsked(`acceptor ${acceptor} accepts in ballot ${ballot}`, slot, value);
    }
    if (this.#rules.isPickedByAcceptors(ballot)) return void this.proposes(ballot, slot, value);
    const [first] = proposed;
    this.#report("validity", `${accepts}, proposed was ${first === undefined ? "nothing" : this.#values.show(first)}`);
  }

  #mustBeOnlyVote(acceptor: number, ballot: Ballot, slot: number, value: Value): void {
    const other = votesOf(this.#instance(slot).votes.get(ballot), acceptor).find((each) => !sameValue(each, value));
    if (other === undefined || !this.#rules.isFast(ballot)) return;
    const both = `${this.#values.show(other)} and ${this.#values.show(value)}`;
    this.#report("votes", `acceptor ${acceptor} votes twice for slot ${slot} in ballot ${ballot}: ${both}`);
  }

  /** A reported vote must be one that the acceptor cast in that slot and ballot. */
  #mustBeVote(acceptor: number, slot: number, ballot: Ballot, value: Value): void {
    const votes = this.#instance(slot).votes.get(ballot);
    if (votes === undefined) return;
    const cast = this.#rules.isFast(ballot) ? votesOf(votes, acceptor) : votes.map((vote) => vote.value);
    if (cast.some((each) => sameValue(each, value))) return;
    const reported = `acceptor ${acceptor} reports ${this.#values.show(value)} for slot ${slot} in ballot ${ballot}`;
    const accepted = cast.map((each) => this.#values.show(each)).join(" and ");
    this.#report("reports", `${reported}, it has accepted ${accepted === "" ? "nothing" : accepted}`);
  }

  #showVotes(slot: number): string {
    const nodes = [...this.#acceptors.keys()].sort((one, other) => one - other);
    const votes = [...this.#instance(slot).votes].flatMap(([ballot, each]) =>
      each.map(({ value, acceptors }) => {
        const holders = nodes.filter((node) => hasAcceptor(acceptors, node));
        return `${this.#values.show(value)} in ballot ${ballot} at node${holders.length === 1 ? "" : "s"} ${holders.join(", ")}`;
      }),
    );
    return `the acceptors hold ${votes.join("; ")}`;
  }

  #instance(slot: number): Instance {
    let instance = this.#instances.get(slot);
    if (instance === undefined) {
      instance = { proposed: new Map(), votes: new Map(), chosen: undefined };
      this.#instances.set(slot, instance);
    }
    return instance;
  }

  #record(acceptor: number): AcceptorRecord {
    let record = this.#acceptors.get(acceptor);
    if (record === undefined) {
      record = new AcceptorRecord();
      this.#acceptors.set(acceptor, record);
    }
    return record;
  }
}
