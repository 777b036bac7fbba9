/**
 * How a view ends. Its members agree on the last slot that counts and on the members of the next view, by *Paxos Made
 * Simple* §2.2 with the state table in place of messages. A majority of the view decides; a member outside this
 * majority stops (`view_manager.cpp`). A member that promises a ballot holds no further slots. So two views never
 * continue side by side: in the old one, no further slot is held by all.
 */
import { ballotOwner, nextBallot, noBallot, type Ballot } from "../ballot.ts";
import type { Random } from "../output.ts";
import type { Attendance } from "./attendance.ts";
import type { Configuration } from "./configuration.ts";
import type { Row, View } from "./messages.ts";
import type { End, StateTable } from "./state-table.ts";
import { majorityOf } from "./turns.ts";

/** No end has been accepted. */
const noEnd: End = { through: 0, next: [] };

export class Ending {
  readonly #configuration: Configuration;
  readonly #node: number;
  readonly #random: Random;
  readonly #view: View;
  promised: Ballot = noBallot;
  accepted: Ballot = noBallot;
  end: End = noEnd;
  /** Ticks since this member first wanted the view to end, or since the last ballot began. */
  #ticks = 0;
  #retryTicks = 0;
  #frozenTicks = 0;

  constructor(configuration: Configuration, node: number, random: Random, view: View) {
    this.#configuration = configuration;
    this.#node = node;
    this.#random = random;
    this.#view = view;
  }

  get hasFrozen(): boolean {
    return this.promised !== noBallot;
  }

  /** Whether it has been frozen for so long that probably too few members are alive to end the view. */
  get isStuck(): boolean {
    return this.#frozenTicks > 6 * this.#configuration.timing.electionTicks;
  }

  restore({ promised, accepted, through, next }: Row): void {
    this.promised = promised;
    this.accepted = accepted;
    this.end = { through, next };
  }

  /**
   * Called once a tick. The first of the present members proposes an end at once, and the others if it does not
   * succeed.
   *
   * @param isWanted whether this member wants the view to end
   * @returns whether its row has changed
   */
  tick(isWanted: boolean, table: StateTable, attendance: Attendance): boolean {
    if (!this.hasFrozen && !isWanted) {
      this.#ticks = 0;
      return false;
    }
    const { heartbeatTicks } = this.#configuration.timing;
    this.#ticks += 1;
    if (this.hasFrozen) this.#frozenTicks += 1;
    const turn = attendance.present.indexOf(this.#node);
    if (this.#ticks <= (this.hasFrozen ? this.#retryTicks : turn * 2 * heartbeatTicks)) return false;
    // Such a ballot cannot succeed. If this member's messages still arrive, it would interrupt the ballots of the others.
    if (this.hasFrozen && !attendance.hearsMajority) return false;
    const above = Math.max(this.promised, table.promised);
    this.#promise(nextBallot(above, this.#node, this.#configuration.nodes.length));
    return true;
  }

  /** Takes the steps that the state of the table allows. @returns whether its row has changed */
  advance(table: StateTable, attendance: Attendance): boolean {
    const before = this.promised + this.accepted;
    if (table.promised > this.promised) this.#promise(table.promised);
    const proposed = table.lastAccepted;
    // Phase 2b. All members that accept a ballot accept the same end, so any of their rows shows it.
    if (proposed !== undefined && proposed.accepted > this.accepted && proposed.accepted >= this.promised) {
      this.#accept(proposed.accepted, proposed);
    }
    if (this.#mayPropose(table, attendance)) {
      this.#accept(
        this.promised,
        table.endOf(this.promised, (node) => attendance.lags(node)),
      );
    }
    return this.promised + this.accepted > before;
  }

  /**
   * Whether this member may propose an end. It must own the ballot, and a majority must follow the ballot. It also
   * waits for other present members, because a slow one would be left behind. But a member that writes without
   * following the ballot for the time of a suspicion does not receive messages, and is not awaited.
   */
  #mayPropose(table: StateTable, { isMissed }: Attendance): boolean {
    const ballot = this.promised;
    if (ballot === this.accepted || ballotOwner(ballot, this.#configuration.nodes.length) !== this.#node) return false;
    const followers = table.followersOf(ballot);
    if (followers.length < majorityOf(this.#view)) return false;
    const isDeaf = (node: number): boolean =>
      this.#ticks >= this.#configuration.timing.electionTicks && table.rowOf(node) !== undefined;
    return this.#view.members.every(
      (member) => followers.includes(member) || isMissed(member.node) || isDeaf(member.node),
    );
  }

  #promise(ballot: Ballot): void {
    const { electionTicks } = this.#configuration.timing;
    this.promised = ballot;
    this.#ticks = 0;
    // The owner of the ballot may first have to find out which members are missing.
    this.#retryTicks = Math.floor((2 + 2 * this.#random()) * electionTicks);
  }

  #accept(ballot: Ballot, { through, next }: End): void {
    this.promised = ballot;
    this.accepted = ballot;
    this.end = { through, next };
  }
}
