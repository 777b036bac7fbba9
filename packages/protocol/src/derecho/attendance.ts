/**
 * Tracks which members of a view are alive. A member is suspected when it has not written into the table for a while,
 * or when it writes but holds no further slots for a long time while a majority does. A wrong suspicion is safe: the
 * member only has to join again.
 */
import type { Timing } from "../limits.ts";
import type { Slot } from "../log-messages.ts";
import type { Place, View } from "./messages.ts";
import { majorityOf, rankOf } from "./turns.ts";

/** How many election times a member gets to begin a view: by starting, in the first view, or by learning of a later one. */
const startsOfSilence = 4;

/**
 * A member may hold no further slots for this many times longer than it may be silent. In that time, missing messages,
 * which may be large, are sent again.
 */
const silencesOfLag = 6;

export class Attendance {
  readonly #view: View;
  readonly #node: number;
  readonly #timing: Timing;
  /** Ticks since the last message of each member, by rank. */
  readonly #silentTicks: number[];
  /**
   * The last slot that each member held, and the ticks for which it has made no progress while a majority has, by rank.
   */
  readonly #held: Slot[] = [];
  readonly #lagTicks: number[];
  /** The time that members still have to begin this view. */
  #startTicks: number;

  constructor(view: View, node: number, timing: Timing) {
    this.#view = view;
    this.#node = node;
    this.#timing = timing;
    this.#startTicks = startsOfSilence * timing.electionTicks;
    // Threads and machines do not all start at the same time, so members get more time in the first view.
    const ticks = view.number === 1 ? -this.#startTicks : 0;
    this.#silentTicks = view.members.map(() => ticks);
    this.#lagTicks = view.members.map(() => 0);
  }

  tick(): void {
    if (this.#startTicks > 0) this.#startTicks -= 1;
    this.#silentTicks.forEach((ticks, rank) => (this.#silentTicks[rank] = ticks + 1));
  }

  /**
   * Compares the last slot that each member holds, in the order of the view, with the previous call. If the messages of
   * a member reach no other member, all others lack them, so none of these counts as lagging.
   */
  compare(held: readonly Slot[]): void {
    const most = held.toSorted((one, other) => other - one)[majorityOf(this.#view) - 1] ?? 0;
    held.forEach((slot, rank) => {
      const stands = slot < most && slot === this.#held[rank];
      this.#lagTicks[rank] = stands ? (this.#lagTicks[rank] ?? 0) + 1 : 0;
      this.#held[rank] = slot;
    });
  }

  hears(node: number): void {
    const rank = rankOf(this.#view, node);
    if (rank >= 0 && this.#silentTicks[rank] !== Infinity) this.#silentTicks[rank] = 0;
  }

  /** A member writes as if it did not know this view yet. On a slow network, it does so for a whole round trip. */
  hearsBehind(node: number): void {
    if (this.#startTicks > 0) this.hears(node);
  }

  /** The member has reported that it lost its state. */
  isGone(node: number): void {
    const rank = rankOf(this.#view, node);
    if (rank >= 0) this.#silentTicks[rank] = Infinity;
  }

  /** Whether so many members have lost their state that the view can never end. */
  get isLost(): boolean {
    return this.#silentTicks.filter((ticks) => ticks !== Infinity).length < majorityOf(this.#view);
  }

  /** Whether messages arrive from a majority, of which this member is one. */
  get hearsMajority(): boolean {
    const maxTicks = Math.max(this.#timing.electionTicks, this.#timing.retryTicks);
    const isHeard = ({ node }: Place, rank: number): boolean =>
      node === this.#node || (this.#silentTicks[rank] ?? 0) < maxTicks;
    return this.#view.members.filter(isHeard).length >= majorityOf(this.#view);
  }

  readonly isMissed = (node: number): boolean =>
    node !== this.#node &&
    ((this.#silentTicks[rankOf(this.#view, node)] ?? 0) >= this.#timing.electionTicks || this.lags(node));

  /** Whether a member is alive but has delayed all others for a long time. */
  lags(node: number): boolean {
    const { electionTicks, retryTicks } = this.#timing;
    return (this.#lagTicks[rankOf(this.#view, node)] ?? 0) >= silencesOfLag * Math.max(electionTicks, retryTicks);
  }

  get missesAny(): boolean {
    return this.#view.members.some(({ node }) => this.isMissed(node));
  }

  /** The members that are alive, in the order of the view. */
  get present(): readonly number[] {
    return this.#view.members.map(({ node }) => node).filter((node) => !this.isMissed(node));
  }
}
