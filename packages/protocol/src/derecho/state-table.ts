/**
 * The state table of a view: a row for each member, written only by that member and read by all (*Derecho*, appendix
 * A.1.1). Other protocols react to single messages, but this one evaluates conditions over the table. Each counter of a
 * row only grows. So a condition that is true once stays true, in whatever order updates arrive.
 */
import type { Ballot } from "../ballot.ts";
import type { Slot } from "../log-messages.ts";
import type { Place, Row, View } from "./messages.ts";
import { isPlace, majorityOf, rankOf } from "./turns.ts";

/** The end of a view: the last slot that counts, and the members of the next view. */
export type End = Pick<Row, "through" | "next">;

export class StateTable {
  readonly #view: View;
  /** The rows, in the order of the view; undefined for a member that has not written yet. */
  readonly #rows: (Row | undefined)[];

  constructor(view: View) {
    this.#view = view;
    this.#rows = view.members.map(() => undefined);
  }

  rowOf(node: number): Row | undefined {
    return this.#rows[rankOf(this.#view, node)];
  }

  /** Applies an update to a row. Its counters never decrease. */
  write(node: number, update: Row): void {
    const rank = rankOf(this.#view, node);
    if (rank < 0 || update.view !== this.#view.number) return;
    const row = this.#rows[rank];
    if (row === undefined) {
      this.#rows[rank] = update;
      return;
    }
    const { accepted, through, next } = update.accepted > row.accepted ? update : row;
    this.#rows[rank] = {
      kind: "Row",
      view: row.view,
      held: Math.max(row.held, update.held),
      promised: Math.max(row.promised, update.promised),
      accepted,
      through,
      next,
      joiners: union(row.joiners, update.joiners),
    };
  }

  /** All members hold all slots up to here. This is the smallest value in the column `held`. */
  get heldByAll(): Slot {
    let least = Infinity;
    for (const row of this.#rows) least = Math.min(least, row?.held ?? 0);
    return least;
  }

  /** The column `held`, in the order of the view. */
  get held(): readonly Slot[] {
    return this.#rows.map((row) => row?.held ?? 0);
  }

  /** The highest ballot that any member has promised. */
  get promised(): Ballot {
    return Math.max(...this.#rows.map((row) => row?.promised ?? 0));
  }

  /** The row with the end of the view that was accepted in the highest ballot; undefined if there is none. */
  get lastAccepted(): Row | undefined {
    return this.#highestAccepted(this.#written);
  }

  /** The end of the view that a majority has accepted in one ballot. */
  get decided(): End | undefined {
    const rows = this.#written;
    return rows.find(
      ({ accepted }) =>
        accepted > 0 && rows.filter((other) => other.accepted === accepted).length >= majorityOf(this.#view),
    );
  }

  /** The members whose highest promise is this ballot. */
  followersOf(ballot: Ballot): readonly Place[] {
    return this.#view.members.filter((_, rank) => this.#rows[rank]?.promised === ballot);
  }

  /**
   * The end that the owner of a ballot may propose once a majority follows it: the one accepted in the highest lower
   * ballot, which may already be decided; otherwise its own.
   *
   * All followers have frozen, and only slots that all members hold are delivered. So each follower holds everything
   * that any member has delivered, and the view may end at the follower that holds the fewest slots (`derecho_sst.hpp`:
   * `global_min`). While a member lacks slots from before this view, nothing of this view has been delivered.
   *
   * @param lags whether a follower may be left behind, if a majority continues without it
   */
  endOf(ballot: Ballot, lags: (node: number) => boolean): End {
    const all = this.followersOf(ballot);
    const accepted = this.#highestAccepted(this.#rowsOf(all));
    if (accepted !== undefined) return { through: accepted.through, next: accepted.next };
    const timely = all.filter(({ node }) => !lags(node));
    const followers = timely.length < majorityOf(this.#view) ? all : timely;
    const rows = this.#rowsOf(followers);
    const held = Math.min(...rows.map((row) => row.held));
    const joiner = held < this.#view.after ? undefined : this.#joinerOf(rows);
    return {
      through: Math.max(held, this.#view.after),
      next: joiner === undefined ? followers : [...followers, joiner],
    };
  }

  /**
   * A node that has asked all members to join, while no member lacks anything. Nodes join one at a time, so that every
   * majority contains a member with the complete state.
   */
  get joiner(): Place | undefined {
    const rows = this.#written;
    const isWhole = rows.length === this.#rows.length && rows.every(({ held }) => held >= this.#view.after);
    return isWhole ? this.#joinerOf(rows) : undefined;
  }

  #rowsOf(places: readonly Place[]): readonly Row[] {
    return places.flatMap(({ node }) => this.rowOf(node) ?? []);
  }

  #joinerOf([first, ...others]: readonly Row[]): Place | undefined {
    return first?.joiners.find((joiner) => others.every(({ joiners }) => has(joiners, joiner)));
  }

  #highestAccepted(rows: readonly Row[]): Row | undefined {
    let highest: Row | undefined;
    for (const row of rows) if (row.accepted > (highest?.accepted ?? 0)) highest = row;
    return highest;
  }

  get #written(): readonly Row[] {
    return this.#rows.filter((row) => row !== undefined);
  }
}

export function has(places: readonly Place[], place: Place): boolean {
  return places.some((each) => isPlace(each, place));
}

function union(some: readonly Place[], more: readonly Place[]): readonly Place[] {
  const added = more.filter((place) => !has(some, place));
  return added.length === 0 ? some : [...some, ...added];
}
