/**
 * The state of a proposer that leads a ballot. It begins the ballot in each instance with a safe history, and checks
 * whether the commands that acceptors add are chosen. If they are not, or if an instance is full, a higher ballot
 * follows. In a classic ballot, it tells acceptors which commands to add, one after the other, so that there are no
 * collisions.
 */
import { addressOf, type Address } from "../address.ts";
import type { Ballot } from "../ballot.ts";
import { Attendance } from "../leader/attendance.ts";
import { hasAcceptor, isPhase2Quorum, shortageOf, type Shortage } from "../quorum.ts";
import type { Slot } from "../log-messages.ts";
import { noOp, type Value } from "../value.ts";
import type { CommandHistory } from "./command-history.ts";
import { mostBytes, openBytes, type Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import { Instance } from "./instance.ts";
import { carried } from "./instance-log.ts";
import type { Interference } from "./interference.ts";
import type { Accept, Accepted, Append, HeartbeatAck, Inquire, Message } from "./messages.ts";
import type { Preparation } from "./preparation.ts";
import type { WaitingCommands } from "./waiting-commands.ts";

/** An instance is closed this many election times after its first command, because only then can a snapshot follow. */
const openElections = 5;
/** The longest that votes may take, in election times, however long phase 1 took. */
const maxVoteElections = 10;

export interface LeadershipOptions {
  readonly configuration: Configuration;
  readonly interference: Interference;
  readonly node: number;
  readonly ballot: Ballot;
  readonly isClassic: boolean;
  /** Whether the first instance must be closed, even if it is short. */
  readonly closes: boolean;
  /** Commands that wait for a place in a history. */
  readonly waiting: WaitingCommands;
}

export class Leadership {
  readonly #configuration: Configuration;
  readonly #interference: Interference;
  readonly #ballot: Ballot;
  readonly isClassic: boolean;
  readonly #waiting: WaitingCommands;
  readonly #preparation: Preparation;
  readonly #acceptors: readonly Address[];
  readonly #learners: readonly Address[];
  /** The other proposers, which also get heartbeats. */
  readonly #others: readonly Address[];
  readonly #attendance: Attendance;
  /** How long votes may take before they count as lost. On slow links, phase 1 shows the round trip. */
  readonly #voteTicks: number;
  #instance: Instance;
  /**
   * The Accept that began the ballot in this instance; undefined when the reports of phase 1 contradicted each other.
   */
  #accept: Accept | undefined;
  #begunWith: CommandHistory;
  /** The same history, followed by the commands that the leader has sent to acceptors. */
  #proposed: CommandHistory;
  #heartbeatTicks = 0;
  /** Ticks since the Accept was last sent to acceptors that have not voted for it. */
  #acceptTicks = 0;
  /** Ticks since the chosen history last grew, while acceptors have accepted more than that. */
  #unsettledTicks = 0;
  /** Ticks since the chosen history last grew. */
  #quietTicks = 0;
  /** Ticks since the first command of this instance was chosen. */
  #openTicks = 0;
  /**
   * A client has repeated a command of this instance because it lacks the answer. Only a later instance can accept the
   * command again.
   */
  #isAskedAgain = false;
  /**
   * The history that will close this instance in a fast ballot; undefined until it is decided. It never changes within
   * the ballot.
   */
  #closing: CommandHistory | undefined;
  /**
   * Whether the combined history is too long to close the instance with. The next ballot then keeps only the necessary
   * part of it.
   */
  #isOutgrown = false;
  /** The number of commands that each acceptor had reported when it was last sent the missing ones, by node. */
  readonly #sentBehind = new Map<number, number>();
  #closes: boolean;

  constructor(options: LeadershipOptions, preparation: Preparation) {
    const { configuration, interference, node } = options;
    const { nodes, quorums, timing } = configuration;
    this.#configuration = configuration;
    this.#interference = interference;
    this.#ballot = options.ballot;
    this.isClassic = options.isClassic;
    this.#waiting = options.waiting;
    this.#closes = options.closes;
    this.#preparation = preparation;
    this.#acceptors = nodes.map((each) => addressOf("acceptor", each));
    this.#learners = nodes.map((each) => addressOf("learner", each));
    this.#others = nodes.filter((each) => each !== node).map((each) => addressOf("proposer", each));
    const { quorum, chosenThrough, ageTicks } = preparation;
    const answered = nodes.filter((each) => hasAcceptor(quorum, each));
    this.#attendance = new Attendance(timing, nodes, answered, chosenThrough, ageTicks);
    this.#voteTicks = Math.max(timing.retryTicks, Math.min(2 * ageTicks, maxVoteElections * timing.electionTicks));
    this.#instance = new Instance(chosenThrough + 1, quorums, interference);
    this.#begunWith = this.#instance.empty;
    this.#proposed = this.#begunWith;
  }

  /** All instances up to here are closed. */
  get commitPoint(): Slot {
    return this.#instance.slot - 1;
  }

  /** The number of commands that are known to be chosen in the instance after the commit point. */
  get chosen(): number {
    return this.#instance.chosen.length;
  }

  /**
   * Set when too few acceptors for a phase 2 quorum have answered recently. Such a leader must step down, because it
   * only blocks a proposer that could reach a quorum.
   */
  get shortage(): Shortage | undefined {
    const { quorums } = this.#configuration;
    const { present } = this.#attendance;
    return isPhase2Quorum(quorums, present) ? undefined : shortageOf(quorums, present);
  }

  /** Whether acceptors know what this leader has committed, and phase 1 has found safe histories. */
  get isVouchedFor(): boolean {
    return this.#accept !== undefined && this.#attendance.isVouchedFor;
  }

  /** The reason why a higher ballot is needed; undefined if none is needed. */
  get needsBallot(): "collision" | "full" | "stuck" | undefined {
    const { quorums } = this.#configuration;
    if (this.isClassic || this.#accept === undefined || this.#begunWith.isClosed) return undefined;
    const closing = this.#closing;
    if (closing !== undefined && this.#instance.opposedTo(closing) > quorums.acceptors - quorums.phase2) return "full";
    if (this.#instance.hasCollided) return "collision";
    if (!this.hasGotOn) return undefined;
    if (closing === undefined && (this.#isWornOut || this.#isOutgrown)) return "full";
    if (this.#unsettledTicks < this.#voteTicks) return undefined;
    return closing !== undefined || this.#filled > 0 ? "full" : "stuck";
  }

  /**
   * Whether the history with which this ballot began is chosen. Only then may another ballot follow, so that every
   * ballot makes progress.
   */
  get hasGotOn(): boolean {
    return this.#accept !== undefined && this.#instance.chosen.length >= this.#begunWith.length;
  }

  /** Phase 2a of the instance after the commit point. Sends a heartbeat and the Accept. */
  begin(out: Output): void {
    this.#announce(out);
    const { slot } = this.#instance;
    const safe = this.#preparation.safeHistory(slot, this.#instance.empty);
    this.#acceptTicks = 0;
    this.#unsettledTicks = 0;
    this.#accept = undefined;
    // Honest reports never result in such a long history.
    if (safe === undefined || safe.sizeBytes > mostBytes(this.#configuration)) return;
    this.#begunWith = this.#extended(safe);
    this.#proposed = this.#begunWith;
    const { commitPoint, isClassic } = this;
    const history = carried(this.#begunWith.commands);
    this.#accept = { kind: "Accept", ballot: this.#ballot, slot, commitPoint, isClassic, history };
    this.#instance.begins(this.#accept);
    for (const to of [...this.#acceptors, ...this.#learners]) out.send.push({ to, message: this.#accept });
  }

  accepted(node: number, message: Accepted): void {
    this.#attendance.heard(node);
    if (message.ballot === this.#ballot && message.slot === this.#instance.slot) this.#instance.accepted(node, message);
  }

  /**
   * Counts the votes of this turn, and begins the next instance when this one is closed. Then it handles waiting
   * requests.
   */
  flush(out: Output): void {
    while (this.#instance.count()) {
      this.#unsettledTicks = 0;
      this.#quietTicks = 0;
      if (!this.#instance.isClosed) break;
      this.#openTicks = 0;
      this.#isAskedAgain = false;
      this.#closing = undefined;
      this.#isOutgrown = false;
      this.#sentBehind.clear();
      this.#instance = new Instance(this.#instance.lastSlot + 1, this.#configuration.quorums, this.#interference);
      this.begin(out);
    }
    if (this.isClassic) return this.#order(out);
    while (!this.#waiting.isEmpty) {
      const command = this.#waiting.take();
      if (this.#instance.chosen.has(command)) this.#isAskedAgain = true;
      else this.#passOn(command, out);
    }
    this.#close(out);
  }

  /**
   * Closes an instance without a new ballot. A full acceptor adds nothing more by itself, so a history that a quorum
   * agrees on can be ended. The leader sends each acceptor the commands that it lacks, followed by a checkpoint.
   * Acceptors treat these like commands of clients, and the chosen history is counted as usual.
   */
  #close(out: Output): void {
    if (this.#accept === undefined || this.#begunWith.isClosed || !this.hasGotOn) return;
    if (this.#closing === undefined && (this.#filled >= this.#configuration.quorums.phase2 || this.#isWornOut)) {
      const mostOpen = openBytes(this.#configuration);
      const agreed = this.#instance.agreed(mostOpen);
      this.#isOutgrown = agreed !== undefined && agreed.sizeBytes > mostOpen;
      if (!this.#isOutgrown) this.#closing = agreed?.append(noOp);
    }
    if (this.#closing === undefined) return;
    const { slot } = this.#instance;
    for (const node of this.#configuration.nodes) {
      const from = this.#instance.toldBy(node);
      const commands = carried(this.#instance.lackedBy(node, this.#closing));
      if (commands.length === 0 || this.#sentBehind.get(node) === from) continue;
      this.#sentBehind.set(node, from);
      const message: Append = { kind: "Append", ballot: this.#ballot, slot, from, commands };
      out.send.push({ to: addressOf("acceptor", node), message });
    }
  }

  /** The number of acceptors that have filled the instance. */
  get #filled(): number {
    const { historyCommands, historyBytes } = this.#configuration.limits;
    return this.#instance.filled(historyCommands, historyBytes);
  }

  /**
   * Whether the instance must be closed although it is not full: it is old, or a client waits for an answer that it
   * cannot repeat, and no other commands will fill it soon.
   */
  get #isWornOut(): boolean {
    const { electionTicks, retryTicks } = this.#configuration.timing;
    return this.#openTicks >= openElections * electionTicks || (this.#isAskedAgain && this.#quietTicks >= retryTicks);
  }

  /**
   * Phase 2a of a classic ballot: the leader adds commands to its proposal. A checkpoint ends a full instance in the
   * same ballot.
   */
  #order(out: Output): void {
    const from = this.#proposed.length;
    if (this.#accept === undefined || this.#proposed.isClosed) return;
    const most = this.#instance.chosen.length + this.#configuration.limits.windowSlots;
    while (!this.#waiting.isEmpty && this.#proposed.length < most && !this.#isFull(this.#proposed)) {
      const command = this.#waiting.take();
      if (this.#instance.chosen.has(command)) this.#isAskedAgain = true;
      this.#proposed = this.#proposed.append(command);
    }
    if (this.#isFull(this.#proposed) || this.#isWornOut) this.#proposed = this.#proposed.append(noOp);
    if (this.#proposed.length > from)
      for (const to of this.#acceptors) out.send.push({ to, message: this.#appendFrom(from) });
  }

  #appendFrom(from: number): Append {
    const commands = carried(this.#proposed.commandsFrom(from));
    return { kind: "Append", ballot: this.#ballot, slot: this.#instance.slot, from, commands };
  }

  /** An acceptor has answered a heartbeat. If it has accepted more than it has reported, a message was lost. */
  acknowledged(node: number, { chosenThrough, slot, accepted }: HeartbeatAck, out: Output): void {
    this.#attendance.heard(node);
    this.#attendance.knows(chosenThrough);
    const told = this.#instance.toldBy(node);
    if (slot === this.#instance.slot && accepted > told) this.#inquire(node, out);
  }

  /** A learner lacks votes. It may reach this leader but no quorum of acceptors. */
  tell(learner: Address, { slot, from }: Inquire, out: Output): void {
    const { chosen } = this.#instance;
    if (slot !== this.#instance.slot || from >= chosen.length) return;
    out.send.push({ to: learner, message: { kind: "Learned", slot, history: carried(chosen.commands) } });
  }

  /** Sends a late request to all acceptors. Some may already have it. */
  #passOn(command: Value, out: Output): void {
    for (const to of this.#acceptors) out.send.push({ to, message: { kind: "Request", sequence: 0, command } });
  }

  tick(out: Output): void {
    const { heartbeatTicks } = this.#configuration.timing;
    this.#heartbeatTicks += 1;
    if (this.#heartbeatTicks >= heartbeatTicks) this.#announce(out);
    this.#acceptTicks += 1;
    if (this.#acceptTicks % this.#voteTicks === 0) this.#sendToSilent(out);
    if (this.#instance.isUnsettled) this.#unsettledTicks += 1;
    this.#quietTicks += 1;
    if (this.chosen > 0) this.#openTicks += 1;
    this.#attendance.tick(this.commitPoint);
  }

  /**
   * A safe history followed by more commands is safe, too. So the leader adds everything that acceptors have accepted,
   * which ends the collision, and a checkpoint if that fills the instance.
   */
  #extended(safe: CommandHistory): CommandHistory {
    if (safe.isClosed) return safe;
    let history = safe;
    for (const command of this.#preparation.proposedIn(this.#instance.slot)) {
      if (this.#isFull(history)) break;
      history = history.append(command);
    }
    const closes = this.#closes && history.length > 0;
    this.#closes = false;
    return closes || this.#isFull(history) ? history.append(noOp) : history;
  }

  #isFull({ length, sizeBytes }: CommandHistory): boolean {
    const { historyCommands, historyBytes } = this.#configuration.limits;
    return length >= historyCommands || sizeBytes >= historyBytes;
  }

  #announce(out: Output): void {
    const { commitPoint, chosen } = this;
    const message: Message = { kind: "Heartbeat", ballot: this.#ballot, commitPoint, chosen };
    for (const to of [...this.#acceptors, ...this.#others, ...this.#learners]) out.send.push({ to, message });
    this.#heartbeatTicks = 0;
  }

  #sendToSilent(out: Output): void {
    if (this.#accept === undefined) return;
    // At the end of the turn, the commands that an acceptor lacks before a checkpoint are sent again, too.
    this.#sentBehind.clear();
    const { voters } = this.#instance;
    for (const [index, to] of this.#acceptors.entries()) {
      const node = this.#configuration.nodes[index] ?? 0;
      const told = this.#instance.toldBy(node);
      if (!hasAcceptor(voters, node)) out.send.push({ to, message: this.#accept });
      else if (this.isClassic && told < this.#proposed.length) out.send.push({ to, message: this.#appendFrom(told) });
    }
  }

  #inquire(node: number, out: Output): void {
    const { slot } = this.#instance;
    const from = this.#instance.toldBy(node);
    out.send.push({ to: addressOf("acceptor", node), message: { kind: "Inquire", slot, ballot: this.#ballot, from } });
  }
}
