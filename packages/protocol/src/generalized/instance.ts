/**
 * One instance, as seen by a role that counts votes: the votes of the highest ballot, and the part that is known to be
 * chosen. An instance is one history, which grows until a checkpoint closes it.
 */
import { noBallot, type Ballot } from "../ballot.ts";
import { noAcceptors, withAcceptor, type AcceptorSet, type QuorumSystem } from "../quorum.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import { agreedUpon, chosenIn, haveCollided } from "./chosen.ts";
import { CommandHistory } from "./command-history.ts";
import { Vocabulary, type Interference } from "./interference.ts";
import type { Accept, Accepted } from "./messages.ts";

/** The history that an acceptor has reported in this ballot. */
interface Told {
  readonly history: CommandHistory;
  /** The number of commands that it has reported. */
  readonly length: number;
}

/** The number of votes of one acceptor that are kept until the votes before them arrive. */
const mostEarly = 16;

export class Instance {
  /** The first slot, which identifies the instance. */
  readonly slot: Slot;
  readonly #quorums: QuorumSystem;
  readonly #empty: CommandHistory;
  #ballot: Ballot = noBallot;
  /** The history with which the ballot began; undefined until it is reported. */
  #begun: Told | undefined;
  /** The reported history of each acceptor, by acceptor. */
  readonly #told = new Map<number, Told>();
  readonly #early = new Map<number, Accepted[]>();
  #chosen: CommandHistory;
  /** Whether a vote has arrived since the votes were last counted. */
  #changed = false;

  constructor(slot: Slot, quorums: QuorumSystem, interference: Interference) {
    this.slot = slot;
    this.#quorums = quorums;
    this.#empty = CommandHistory.empty(new Vocabulary(interference));
    this.#chosen = this.#empty;
  }

  /** The empty history, for comparison with the chosen one. */
  get empty(): CommandHistory {
    return this.#empty;
  }

  get ballot(): Ballot {
    return this.#ballot;
  }

  /** Everything that is known to be chosen. This history only grows, and the order of its commands never changes. */
  get chosen(): CommandHistory {
    return this.#chosen;
  }

  /** Whether the complete history is chosen, including its checkpoint. */
  get isClosed(): boolean {
    return this.#chosen.isClosed;
  }

  /** The last known slot. */
  get lastSlot(): Slot {
    return this.slot + this.#chosen.length - 1;
  }

  /** The acceptors that have voted in the ballot. */
  get voters(): AcceptorSet {
    let voters = noAcceptors;
    for (const node of this.#told.keys()) voters = withAcceptor(voters, node);
    return voters;
  }

  /** The number of commands that an acceptor has reported. */
  toldBy(node: number): number {
    return this.#told.get(node)?.length ?? 0;
  }

  /** Whether any acceptor has accepted commands that are not known to be chosen. */
  get isUnsettled(): boolean {
    for (const { history } of this.#told.values()) if (!history.isPrefixOf(this.#chosen)) return true;
    return false;
  }

  /** Whether some accepted commands can no longer be chosen in this ballot. */
  get hasCollided(): boolean {
    const accepted = [...this.#told.values()].map(({ history }) => history);
    return haveCollided(accepted, this.#quorums.phase2, this.#quorums.acceptors);
  }

  /**
   * The combined history of a quorum, if its histories in this ballot agree. It also contains commands of other
   * acceptors if there is room.
   */
  agreed(roomBytes: number): CommandHistory | undefined {
    const accepted = [...this.#told.values()].map(({ history }) => history);
    return agreedUpon(accepted, this.#quorums.phase2, roomBytes);
  }

  /** The number of acceptors that have accepted commands outside a history, and so cannot continue with it. */
  opposedTo(whole: CommandHistory): number {
    return [...this.#told.values()].filter(({ history }) => !history.isPrefixOf(whole)).length;
  }

  /** The commands of a history that an acceptor lacks, if it has reported a beginning of that history. */
  lackedBy(node: number, whole: CommandHistory): readonly Value[] {
    const told = this.#told.get(node)?.history;
    return told?.isPrefixOf(whole) === true ? whole.commands.filter((command) => !told.has(command)) : [];
  }

  /** The number of acceptors whose history has reached this number of commands or bytes. */
  filled(commands: number, bytes: number): number {
    return [...this.#told.values()].filter(({ history }) => history.length >= commands || history.sizeBytes >= bytes)
      .length;
  }

  /** A leader begins a ballot. */
  begins({ ballot, history }: Pick<Accept, "ballot" | "history">): void {
    if (ballot < this.#ballot) return;
    this.#enter(ballot);
    if (this.#begun !== undefined) return;
    const commands = history.map(({ command }) => command);
    this.#begun = { history: this.#empty.append(...commands), length: commands.length };
    for (const [node, votes] of [...this.#early]) {
      this.#early.delete(node);
      for (const vote of votes) this.accepted(node, vote);
    }
  }

  /** An acceptor votes. */
  accepted(node: number, vote: Accepted): void {
    if (vote.ballot < this.#ballot) return;
    this.#enter(vote.ballot);
    const { from, commands } = vote;
    const before = this.#told.get(node) ?? this.#beginning(from, commands.length);
    if (before === undefined || from > before.length) return this.#keepEarly(node, vote);
    const added = commands.slice(before.length - from).map(({ command }) => command);
    if (added.length === 0 && this.#told.has(node)) return;
    this.#changed = true;
    this.#told.set(node, { history: before.history.append(...added), length: before.length + added.length });
    const early = this.#early.get(node) ?? [];
    this.#early.delete(node);
    for (const next of early) this.accepted(node, next);
  }

  /** Counts the votes. Returns true when more is known to be chosen. */
  count(): boolean {
    if (!this.#changed) return false;
    this.#changed = false;
    const chosen = chosenIn(
      [...this.#told.values()].map(({ history }) => history),
      this.#quorums.phase2,
    );
    return chosen !== undefined && this.#learn(chosen);
  }

  /**
   * A log or a leader reports chosen commands. Returns true if this adds something. Returns false if it does not, or if
   * it contradicts what is known.
   */
  isTold(commands: readonly Value[]): boolean {
    return this.#learn(this.#empty.append(...commands));
  }

  #learn(chosen: CommandHistory): boolean {
    const before = this.#chosen.length;
    if (this.#chosen.isCompatibleWith(chosen)) this.#chosen = this.#chosen.lub(chosen);
    return this.#chosen.length > before;
  }

  #enter(ballot: Ballot): void {
    if (ballot === this.#ballot) return;
    this.#ballot = ballot;
    this.#begun = undefined;
    this.#told.clear();
    this.#early.clear();
  }

  /** The beginning of an acceptor's history, if its first vote reports that `from` commands come before. */
  #beginning(from: number, count: number): Told | undefined {
    if (from === 0 && (this.#begun === undefined || count >= this.#begun.length)) {
      return { history: this.#empty, length: 0 };
    }
    return this.#begun !== undefined && from + count >= this.#begun.length ? this.#begun : undefined;
  }

  #keepEarly(node: number, vote: Accepted): void {
    const early = this.#early.get(node) ?? [];
    // In one ballot, a history only grows, so votes for the same places are equal. A repeated vote must not take the room of others.
    const { from, commands } = vote;
    if (early.some((other) => other.from === from && other.commands.length === commands.length)) return;
    if (early.length < mostEarly) early.push(vote);
    this.#early.set(node, early);
  }
}
