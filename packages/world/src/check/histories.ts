/**
 * Checks the rules of Generalized Paxos, in the terms of *Generalized Consensus and Paxos* (Lamport 2005). It uses only
 * the messages that leave the roles and the contents of the acceptors' disks. In an instance, the ⊔ of what each quorum
 * has accepted in a ballot is chosen, and everything learned must be a prefix of it.
 */
import type { Ballot, QuorumSystem, Value } from "@synod/protocol";
import type * as generalized from "@synod/protocol/generalized";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import { ConsensusChecker, type Values } from "./consensus.ts";
import {
  closesOtherwise,
  everyQuorum,
  historyOf,
  mayAdd,
  newInstance,
  orders,
  sameCommand,
  votesOf,
} from "./history-instance.ts";
import type { CommandHistory, Instance } from "./history-instance.ts";
import { HistoryRecord, type RecoveredHistories } from "./history-record.ts";
import { isPhase1Quorum, noAcceptors, withAcceptor } from "./quorums.ts";

export type { Held, RecoveredHistories } from "./history-record.ts";

export interface HistoriesCheckerOptions {
  readonly quorums: QuorumSystem;
  /** Tells which commands really interfere. */
  readonly interference: generalized.Interference;
  readonly report: Report;
  readonly values: Values;
  readonly reached: Tally;
}

export class HistoriesChecker {
  readonly #quorums: QuorumSystem;
  readonly #interference: generalized.Interference;
  readonly #report: Report;
  readonly #values: Values;
  readonly #reached: Tally;
  /** The rules for the owners of ballots are the same as in other Paxos protocols. */
  readonly #ballots: ConsensusChecker;
  readonly #instances = new Map<number, Instance>();
  readonly #acceptors = new Map<number, HistoryRecord>();
  /** The nodes of every quorum. */
  readonly #everyQuorum: readonly (readonly number[])[];
  /** All chosen commands, beginning with slot 1, in one of the orders that the histories allow. */
  readonly #log: Value[] = [];
  /** The first slot of the present instance. */
  #open = 1;
  /** The last slots of the closed instances. */
  readonly #ends = new Set<number>([0]);
  /** For each learner, its present instance, and the commands that it has delivered there. */
  readonly #learners = new Map<number, { readonly instance: Instance; history: CommandHistory }>();
  /** For each learner, the last delivered command, and its position in `#log`. */
  readonly #last = new Map<number, { readonly slot: number; readonly number: number }>();

  constructor({ quorums, interference, report, values, reached }: HistoriesCheckerOptions) {
    this.#quorums = quorums;
    this.#interference = interference;
    this.#report = report;
    this.#values = values;
    this.#reached = reached;
    this.#ballots = new ConsensusChecker(quorums, report);
    this.#everyQuorum = everyQuorum(quorums.acceptors, quorums.phase2);
  }

  /** Every position of the log up to this one has a chosen command. */
  get chosenThrough(): number {
    return this.#log.length;
  }

  get ballots(): number {
    return this.#ballots.ballots;
  }

  /** The chosen command at this position of the log; undefined when there is none. */
  chosen(slot: number): Value | undefined {
    return this.#log[slot - 1];
  }

  /** Whether an instance ends at a slot. All replicas are equal there. */
  isEnd(slot: number): boolean {
    return this.#ends.has(slot);
  }

  /** The position in the log of the command that a learner last delivered at this slot. */
  numberOf(node: number, slot: number): number {
    const last = this.#last.get(node);
    return last?.slot === slot ? last.number : slot;
  }

  durableBallot(proposer: number, ballot: Ballot): void {
    this.#ballots.durableBallot(proposer, ballot);
  }

  uses(ballot: Ballot, node: number, life: number): void {
    this.#ballots.uses(ballot, node, life);
  }

  prepares(node: number, ballot: Ballot): void {
    this.#ballots.prepares(node, ballot);
  }

  /** A proposer begins an instance (phase 2a). Its history must be safe. Returns true if this is new. */
  begins({ ballot, slot, isClassic, history: commands }: generalized.Accept): boolean {
    const instance = this.#instance(slot);
    const history = historyOf(instance, commands);
    const before = instance.begun.get(ballot);
    if (before !== undefined) {
      if (!before.equals(history)) this.#report("safety", `ballot ${ballot} begins slot ${slot} with two histories`);
      return false;
    }
    instance.begun.set(ballot, history);
    if (isClassic) instance.ordered.set(ballot, [...history.commands]);
    for (const { command } of commands) this.#mustBeAsked(command, `ballot ${ballot} begins slot ${slot} with`);
    const unsafe = this.#whyUnsafe(instance, ballot, history);
    if (unsafe !== undefined) this.#report("safety", `ballot ${ballot} begins slot ${slot} with a history: ${unsafe}`);
    return true;
  }

  /** A proposer adds commands to its history in a ballot. */
  appends(message: generalized.Append): void {
    const { ballot, slot, commands } = message;
    for (const { command } of commands) this.#mustBeAsked(command, `ballot ${ballot} continues slot ${slot} with`);
    if (orders(this.#instance(slot), message)) return;
    this.#report("safety", `ballot ${ballot} continues slot ${slot} with commands that do not follow its earlier ones`);
  }

  /**
   * An acceptor sends a promise. The promise must be on its disk, must not be lower than an earlier one, and must be
   * complete.
   */
  promises(acceptor: number, promise: generalized.Promised): void {
    const record = this.#record(acceptor);
    const wrong = record.wrongPromise(promise);
    if (wrong !== undefined) this.#report(wrong.checker, `acceptor ${acceptor} ${wrong.message}`);
    for (const { slot, ballot, history } of promise.accepted) {
      const held = this.#instances.get(slot)?.votes.get(ballot)?.get(acceptor);
      const told = historyOf(this.#instance(slot), history);
      // In the ballot of the promise itself, the acceptor may have accepted more after it answered.
      const isHeld = ballot === promise.ballot ? told.isPrefixOf : told.equals;
      if (held !== undefined && isHeld.call(told, held)) continue;
      const what = `a history that it has not accepted in ballot ${ballot} for slot ${slot}`;
      this.#report("reports", `acceptor ${acceptor} reports to ballot ${promise.ballot} ${what}`);
    }
  }

  /** An acceptor sends a vote. */
  votes(acceptor: number, { ballot, slot, from, commands }: generalized.Accepted): void {
    const instance = this.#instance(slot);
    const held = instance.votes.get(ballot)?.get(acceptor)?.commands ?? [];
    const told = commands.every(({ command }, index) => sameCommand(held[from + index], command));
    if (told && from + commands.length <= held.length) return;
    // Votes in a closed instance need not be stored: the acceptors that closed it inform a proposer of a higher ballot.
    if (slot < this.#open && this.#record(acceptor).durableBallot >= ballot) return;
    const vote = `the vote of acceptor ${acceptor} for slot ${slot} in ballot ${ballot}`;
    this.#report("durability", `${vote} has ${from + commands.length} commands, but its disk has ${held.length}`);
  }

  /** The disk of an acceptor contains a promise. */
  durablePromise(acceptor: number, ballot: Ballot): void {
    this.#record(acceptor).promised(ballot);
  }

  /** The disk of an acceptor contains the history with which a ballot began. */
  durableBegin(acceptor: number, { ballot, slot, history: commands }: generalized.Accept): void {
    const instance = this.#instance(slot);
    const history = historyOf(instance, commands);
    const votes = votesOf(instance, ballot);
    // After a power failure, the same records are read again.
    if (votes.get(acceptor)?.length !== undefined) return;
    this.#mustBePromised(acceptor, ballot, slot);
    if (instance.begun.get(ballot)?.equals(history) !== true) {
      this.#report(
        "validity",
        `acceptor ${acceptor} accepts another history in slot ${slot} than the one with which ballot ${ballot} began`,
      );
    }
    votes.set(acceptor, history);
    this.#record(acceptor).accepts(slot, ballot, history.length);
    this.#choose(instance, votes);
  }

  /** The disk of an acceptor contains commands that it has added. A vote can only grow. */
  durableAdd(acceptor: number, vote: generalized.Accepted): void {
    const { ballot, slot, from, commands } = vote;
    const instance = this.#instance(slot);
    if (!mayAdd(instance, vote)) {
      const where = `slot ${slot} in classic ballot ${ballot}`;
      this.#report("validity", `acceptor ${acceptor} adds to ${where} what its leader has not proposed there`);
    }
    const votes = votesOf(instance, ballot);
    const before = votes.get(acceptor) ?? instance.empty;
    const held = before.commands;
    const known = commands.slice(0, Math.max(0, held.length - from));
    if (from > held.length || known.some(({ command }, index) => !sameCommand(held[from + index], command))) {
      const where = `slot ${slot} in ballot ${ballot}`;
      this.#report("stability", `acceptor ${acceptor} puts other commands in the place of its vote for ${where}`);
      return;
    }
    const added = commands.slice(known.length).map(({ command }) => command);
    if (added.length === 0) return;
    this.#mustBePromised(acceptor, ballot, slot);
    for (const command of added) this.#mustBeAsked(command, `acceptor ${acceptor} adds in ballot ${ballot}`);
    const history = before.append(...added);
    if (closesOtherwise(votes, history))
      this.#report(
        "safety",
        `ballot ${ballot} closes slot ${slot} with two histories, one of them at acceptor ${acceptor}`,
      );
    this.#seeCollision(instance, ballot, history);
    votes.set(acceptor, history);
    this.#record(acceptor).accepts(slot, ballot, history.length);
    this.#choose(instance, votes);
  }

  /** The disk of an acceptor says that slots up to this one are not needed any more. */
  durableTrim(acceptor: number, through: number): void {
    this.#record(acceptor).trimmedThrough = Math.max(through, this.#record(acceptor).trimmedThrough);
  }

  /** A learner begins to deliver after this slot, because it started or installed a snapshot. */
  starts(node: number, through: number): void {
    const instance = this.#instance(through + 1);
    this.#learners.set(node, { instance, history: instance.empty });
  }

  /**
   * A learner delivers a command. Its history must be a prefix of the chosen one, and compatible with those of all
   * other learners.
   */
  learns(node: number, slot: number, value: Value): void {
    const learner = this.#learners.get(node);
    if (learner === undefined) return;
    const { instance } = learner;
    // When a snapshot arrives, the learner may still deliver commands that the snapshot contains, in the same turn.
    if (slot !== instance.slot + learner.history.length) return;
    learner.history = learner.history.append(value);
    this.#last.set(node, { slot, number: instance.slot + (instance.numbers.numberOf(value) ?? slot - instance.slot) });
    const what = `learner ${node} learns ${this.#values.show(value)} at slot ${slot}`;
    if (!instance.learned.isCompatibleWith(learner.history)) {
      this.#report("compatibility", `${what}, but another learner has the opposite order`);
    } else instance.learned = instance.learned.lub(learner.history);
    if (!learner.history.isPrefixOf(instance.chosen)) {
      this.#report("learning", `${what}, but its history is not chosen`);
    }
    if (value.length === 0) this.starts(node, slot);
  }

  /** Somebody reports the chosen commands of closed instances, from a slot on. */
  saysChosen(who: string, { from, values }: Pick<generalized.Chosen, "from" | "values">): void {
    let slot = from;
    let commands: Value[] = [];
    for (const { value } of values) {
      commands.push(value);
      if (value.length > 0) continue;
      const instance = this.#instance(slot);
      if (!instance.empty.append(...commands).equals(instance.chosen)) {
        this.#report("learning", `${who} has another history for slot ${slot} than the chosen one`);
      }
      slot += commands.length;
      commands = [];
    }
  }

  /** Somebody reports a part of the chosen history of an instance. */
  saysLearned(who: string, { slot, history }: generalized.Learned): void {
    const instance = this.#instance(slot);
    if (historyOf(instance, history).isPrefixOf(instance.chosen)) return;
    this.#report("learning", `${who} reports a history for slot ${slot} that is not chosen`);
  }

  /** Somebody reports that all instances up to a slot are closed. */
  claims(who: string, through: number): void {
    if (this.#ends.has(through)) return;
    const truth = through < this.#open ? "no instance ends there" : `only those up to ${this.#open - 1} are`;
    this.#report("learning", `${who} says that all instances up to slot ${through} are closed, but ${truth}`);
  }

  /** An acceptor has restored its log. Nothing that was on its disk or in its messages may be missing. */
  began(acceptor: number, recovered: RecoveredHistories): void {
    const missing = this.#record(acceptor).missingFrom(recovered);
    if (missing !== undefined) this.#report("durability", `acceptor ${acceptor} comes back ${missing}`);
  }

  #seeCollision({ votes, collided }: Instance, ballot: Ballot, history: CommandHistory): void {
    if (collided.has(ballot)) return;
    for (const other of votes.get(ballot)?.values() ?? []) {
      if (other.isCompatibleWith(history)) continue;
      collided.add(ballot);
      return this.#reached.count("collisions");
    }
  }

  /** Calculates what each quorum has chosen. It must be compatible with everything else that is chosen. */
  #choose(instance: Instance, votes: ReadonlyMap<number, CommandHistory>): void {
    for (const quorum of this.#everyQuorum) {
      const held = quorum.flatMap((node) => votes.get(node) ?? []);
      if (held.length < quorum.length) continue;
      const chosen = held.reduce((bound, history) => bound.glb(history));
      if (chosen.isPrefixOf(instance.chosen)) continue;
      if (held.some((one) => !one.commands.every((command, at) => sameCommand(held[0]?.commands[at], command)))) {
        this.#reached.count("reordered-and-chosen");
      }
      if (instance.chosen.isCompatibleWith(chosen)) instance.chosen = instance.chosen.lub(chosen);
      else this.#report("agreement", `in slot ${instance.slot} two histories are chosen that contradict each other`);
    }
    this.#extendLog();
  }

  #extendLog(): void {
    for (;;) {
      const instance = this.#instance(this.#open);
      const { commands } = instance.chosen;
      for (const command of commands.slice(instance.numbers.size)) {
        instance.numbers.add(command);
        this.#log.push(command);
      }
      if (commands.at(-1)?.length !== 0) return;
      this.#open += commands.length;
      this.#ends.add(this.#open - 1);
      this.#reached.count("instances-closed");
    }
  }

  /**
   * A history is safe in a ballot if it contains everything that can be chosen in lower ballots. That is what a quorum
   * has accepted there. Members of the quorum that have promised a higher ballot accept nothing more; the others may.
   */
  #whyUnsafe({ slot, votes }: Instance, ballot: Ballot, history: CommandHistory): string | undefined {
    let promised = noAcceptors;
    for (const [node, { durableBallot }] of this.#acceptors) {
      if (durableBallot >= ballot) promised = withAcceptor(promised, node);
    }
    if (!isPhase1Quorum(this.#quorums, promised)) return "no phase 1 quorum has promised it";
    for (const [lower, accepted] of votes) {
      if (lower >= ballot) continue;
      for (const quorum of this.#everyQuorum) {
        const bound = quorum.filter((node) => this.#record(node).durableBallot > lower);
        const held = bound.flatMap((node) => accepted.get(node) ?? []);
        if (held.length < bound.length) continue;
        if (bound.length === 0) return `acceptors ${quorum.join(", ")} may still choose anything in ballot ${lower}`;
        const choosable = held.reduce((least, each) => least.glb(each));
        if (choosable.isPrefixOf(history)) continue;
        return `acceptors ${quorum.join(", ")} may have chosen commands in slot ${slot}, ballot ${lower}, that it lacks`;
      }
    }
    return undefined;
  }

  #mustBePromised(acceptor: number, ballot: Ballot, slot: number): void {
    const { durableBallot } = this.#record(acceptor);
    if (ballot >= durableBallot) return this.#record(acceptor).promised(ballot);
    const after = `after it has promised ${durableBallot}`;
    this.#report("promises", `acceptor ${acceptor} accepts ballot ${ballot} in slot ${slot} ${after}`);
  }

  #mustBeAsked(command: Value, where: string): void {
    const unasked = this.#values.unasked(command);
    if (unasked !== undefined) this.#report("validity", `${where} a command that no client requested: ${unasked}`);
  }

  #instance(slot: number): Instance {
    let instance = this.#instances.get(slot);
    if (instance === undefined) {
      instance = newInstance(slot, this.#interference);
      this.#instances.set(slot, instance);
    }
    return instance;
  }

  #record(acceptor: number): HistoryRecord {
    let record = this.#acceptors.get(acceptor);
    if (record === undefined) {
      record = new HistoryRecord();
      this.#acceptors.set(acceptor, record);
    }
    return record;
  }
}
