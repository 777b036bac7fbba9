/**
 * Checks the rules of protocols with lying nodes, as far as honest nodes can break them. It uses the messages of honest
 * roles and the contents of their disks. A value counts as chosen when enough honest acceptors have voted for it in one
 * ballot, so that a learner may learn it together with the votes of lying ones.
 */
import { keyOf, type Ballot, type Value } from "@synod/protocol";
import type { Report } from "../base/violation.ts";
import { AcceptorRecord, type PromiseReport, type RecoveredLog } from "./acceptor-record.ts";
import type { Values } from "./consensus.ts";
import { sameValue } from "./values.ts";

export interface SlotVotesOptions {
  /** This many votes of honest acceptors are enough for learners to learn a value. */
  readonly enough: number;
  /** Calculates the digest that votes contain instead of the value. */
  readonly digest: (value: Value) => Uint8Array;
  readonly values: Values;
  readonly report: Report;
}

interface BallotVotes {
  readonly value: Value;
  readonly acceptors: Set<number>;
}

interface Instance {
  /** For each ballot, the values for which honest acceptors have voted. A lying leader may propose several. */
  readonly votes: Map<Ballot, Map<string, BallotVotes>>;
  /** For each ballot with an honest leader, its proposal. */
  readonly proposed: Map<Ballot, Value>;
  chosen: { readonly ballot: Ballot; readonly value: Value } | undefined;
}

export class SlotVotesChecker {
  readonly #options: SlotVotesOptions;
  readonly #report: Report;
  readonly #instances = new Map<number, Instance>();
  readonly #acceptors = new Map<number, AcceptorRecord>();
  /** For each acceptor, ballot and slot, the value of the vote. */
  readonly #cast = new Map<string, string>();
  readonly #ballots = new Set<Ballot>();
  #chosenThrough = 0;

  constructor(options: SlotVotesOptions) {
    this.#options = options;
    this.#report = options.report;
  }

  /** Every slot up to this one has a chosen value. */
  get chosenThrough(): number {
    while (this.#instances.get(this.#chosenThrough + 1)?.chosen !== undefined) this.#chosenThrough += 1;
    return this.#chosenThrough;
  }

  get ballots(): number {
    return this.#ballots.size;
  }

  chosen(slot: number): Value | undefined {
    return this.#instances.get(slot)?.chosen?.value;
  }

  /** Whether a slot has votes in ballots below this one. */
  wasBegunBefore(ballot: Ballot, slot: number): boolean {
    return [...this.#instance(slot).votes.keys()].some((before) => before < ballot);
  }

  /**
   * An honest leader proposes a value. It must not propose another one in the same ballot. Returns true if this is new.
   */
  proposes(ballot: Ballot, slot: number, value: Value): boolean {
    this.#ballots.add(ballot);
    const { proposed } = this.#instance(slot);
    const before = proposed.get(ballot);
    proposed.set(ballot, before ?? value);
    if (before === undefined) {
      this.#mustBeAsked(`ballot ${ballot} proposes`, slot, value);
      return true;
    }
    if (!sameValue(before, value)) {
      const both = `${this.#show(before)} and ${this.#show(value)}`;
      this.#report("proposals", `ballot ${ballot} proposes two values for slot ${slot}: ${both}`);
    }
    return false;
  }

  /** An honest acceptor sends a vote, for the first time or again. The vote must be on its disk. */
  votes(acceptor: number, ballot: Ballot, slot: number, digest: Uint8Array): void {
    if (this.#cast.get(`${acceptor}/${ballot}/${slot}`) === keyOf(digest)) return;
    const vote = `the vote of acceptor ${acceptor} for slot ${slot} in ballot ${ballot}`;
    this.#report("durability", `${vote} leaves and is not on its disk`);
  }

  /** A promise is on the disk of an honest acceptor. */
  durablePromise(acceptor: number, ballot: Ballot): void {
    const record = this.#record(acceptor);
    record.durableBallot = Math.max(record.durableBallot, ballot);
  }

  /** A vote is on the disk of an honest acceptor. */
  durableVote(acceptor: number, ballot: Ballot, slot: number, value: Value): void {
    const record = this.#record(acceptor);
    const who = `acceptor ${acceptor} votes in ballot ${ballot} for slot ${slot}`;
    if (ballot < record.durableBallot && !record.hasVote(slot, ballot)) {
      this.#report("promises", `${who} after it has promised ${record.durableBallot}`);
    }
    this.durablePromise(acceptor, ballot);
    record.addVote(slot, ballot);
    const key = keyOf(this.#options.digest(value));
    const cast = `${acceptor}/${ballot}/${slot}`;
    const before = this.#cast.get(cast);
    if (before !== undefined && before !== key) this.#report("votes", `${who} twice, for different values`);
    this.#cast.set(cast, key);
    this.#mustBeAsked(`acceptor ${acceptor} votes in ballot ${ballot} for`, slot, value);
    this.#count(slot, ballot, key, value, acceptor);
  }

  /** An honest acceptor reports its votes. The report must be complete and true. */
  promises(acceptor: number, promise: PromiseReport): void {
    const record = this.#record(acceptor);
    const { ballot } = promise;
    if (ballot < record.toldBallot) {
      this.#report("promises", `acceptor ${acceptor} promises ballot ${ballot} after ballot ${record.toldBallot}`);
    }
    record.toldBallot = Math.max(record.toldBallot, ballot);
    if (record.durableBallot < ballot) {
      const on = `its disk has ballot ${record.durableBallot}`;
      this.#report("durability", `a promise of acceptor ${acceptor} for ballot ${ballot} leaves, ${on}`);
    }
    const wrong = record.wrongPromise(promise);
    if (wrong !== undefined) this.#report("reports", `acceptor ${acceptor} reports to ballot ${ballot} ${wrong}`);
  }

  /** The disk of an honest acceptor says that votes up to here are not needed any more. */
  durableTrim(acceptor: number, through: number): void {
    const record = this.#record(acceptor);
    record.trimmedThrough = Math.max(record.trimmedThrough, through);
  }

  /** An honest acceptor has restored its log. Nothing may be missing. */
  began(acceptor: number, recovered: RecoveredLog): void {
    const missing = this.#record(acceptor).missingFrom(recovered);
    if (missing !== undefined) this.#report("durability", `acceptor ${acceptor} comes back ${missing}`);
  }

  /** An honest role learns that a value is chosen in a slot. */
  learns(who: string, slot: number, value: Value): void {
    const chosen = this.chosen(slot);
    if (chosen !== undefined && sameValue(chosen, value)) return;
    const was = chosen === undefined ? "nothing" : this.#show(chosen);
    const rule = chosen === undefined ? "learning" : "agreement";
    this.#report(rule, `${who} has ${this.#show(value)} for slot ${slot}, chosen is ${was}`);
  }

  #count(slot: number, ballot: Ballot, key: string, value: Value, acceptor: number): void {
    const instance = this.#instance(slot);
    let ofBallot = instance.votes.get(ballot);
    if (ofBallot === undefined) {
      ofBallot = new Map();
      instance.votes.set(ballot, ofBallot);
    }
    let votes = ofBallot.get(key);
    if (votes === undefined) {
      votes = { value, acceptors: new Set() };
      ofBallot.set(key, votes);
    }
    votes.acceptors.add(acceptor);
    if (votes.acceptors.size < this.#options.enough) return;
    const { chosen } = instance;
    if (chosen === undefined) instance.chosen = { ballot, value };
    else if (!sameValue(chosen.value, value)) {
      const one = `${this.#show(chosen.value)} in ballot ${chosen.ballot}`;
      this.#report("agreement", `slot ${slot} has two values: ${one} and ${this.#show(value)} in ballot ${ballot}`);
    }
  }

  /** An honest node may not support a value that no client asked for. */
  #mustBeAsked(who: string, slot: number, value: Value): void {
    const unasked = this.#options.values.unasked(value);
    if (unasked !== undefined) {
      this.#report("validity", `${who} slot ${slot} a value that no client requested: ${unasked}`);
    }
  }

  #show(value: Value): string {
    return this.#options.values.show(value);
  }

  #instance(slot: number): Instance {
    let instance = this.#instances.get(slot);
    if (instance === undefined) {
      instance = { votes: new Map(), proposed: new Map(), chosen: undefined };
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
