/**
 * Checks the rules of atomic multicast with views. It uses the messages of the members, the contents of their disks,
 * and the delivered values. A view is decided when a majority of the previous one has stored its end.
 */
import { noOp, type Value } from "@synod/protocol/internal";
import type { Multicast, Place } from "@synod/protocol/derecho";
import { isPlace, isPlain, majorityOf, senderOf, type Row, type View } from "@synod/protocol/internal/derecho";
import type { Report } from "../base/violation.ts";
import type { AskedRequests } from "./asked.ts";
import { sameValue } from "./values.ts";

/** The contents of a member's disk. */
interface Kept {
  readonly values: Map<number, Value>;
  /** The last slot on the disk. */
  through: number;
}

export class ViewsChecker {
  readonly #report: Report;
  readonly #asked: AskedRequests;
  /** The views, by their number, beginning with 1. */
  readonly #views = new Map<number, View>();
  /** For each view, the values that were sent in it, by slot. */
  readonly #sent = new Map<number, Map<number, Value>>();
  /**
   * For each view and each ballot of its end, the nodes that have accepted it. Some of them may have accepted a later
   * one, too.
   */
  readonly #accepted = new Map<string, Set<number>>();
  /** For each node, how often it has lost its disk. After each loss it counts as another member. */
  readonly #lives = new Map<number, number>();
  /** The contents of the disks, by node and number of losses. */
  readonly #kept = new Map<string, Kept>();
  /** For each node, the newest view on its disk, and the newest view in which it has frozen. */
  readonly #entered = new Map<number, number>();
  readonly #frozen = new Map<number, number>();
  /** The first delivered value of each slot, beginning with slot 1. */
  readonly #delivered: Value[] = [];

  constructor(first: View, report: Report, asked: AskedRequests) {
    this.#report = report;
    this.#asked = asked;
    this.#views.set(first.number, first);
  }

  get chosenThrough(): number {
    return this.#delivered.length;
  }

  /** The number of views. */
  get ballots(): number {
    return this.#views.size;
  }

  /** The value of a slot, as the state machine sees it. */
  chosen(slot: number): Value | undefined {
    const value = this.valueIn(slot);
    return value && shown(value);
  }

  /** The value delivered in a slot, even if the state machine ignores it. */
  valueIn(slot: number): Value | undefined {
    return this.#delivered[slot - 1];
  }

  /**
   * A member sends values, for the first time or again. It may use only its own turns, and must never send two values
   * in one turn.
   */
  sends(node: number, { view: number, from, values }: Multicast): void {
    const view = this.#views.get(number);
    if (view === undefined)
      return this.#report("views", `member ${node} sends in view ${number}, which is not decided`);
    const sent = this.#sent.get(number) ?? new Map<number, Value>();
    this.#sent.set(number, sent);
    values.forEach(({ value }, index) => {
      const slot = from + index * view.members.length;
      const where = `in slot ${slot} of view ${number}`;
      if (view.members[senderOf(view, slot)]?.node !== node) {
        this.#report("turns", `member ${node} sends ${where}, which is not its turn`);
      }
      const before = sent.get(slot);
      if (before === undefined) {
        sent.set(slot, value);
        const stranger = this.#asked.unasked(value);
        if (stranger !== undefined)
          this.#report("validity", `member ${node} sends ${stranger}, which no client requested`);
      } else if (!sameValue(before, value)) {
        const both = `${this.#asked.show(before)} and ${this.#asked.show(value)}`;
        this.#report("turns", `member ${node} sends two values ${where}: ${both}`);
      }
    });
  }

  /** The disk of a member contains new values from a slot on. They replace older ones. */
  keeps(node: number, from: number, values: readonly { readonly value: Value }[]): void {
    const kept = this.#keptBy({ node, life: this.#lifeOf(node) });
    for (let slot = kept.through; slot >= from; slot--) kept.values.delete(slot);
    values.forEach(({ value }, index) => kept.values.set(from + index, value));
    kept.through = from + values.length - 1;
  }

  /**
   * The disk of a member contains its row. When a majority has accepted the same end of a view, the next view is
   * decided.
   */
  accepts(node: number, row: Row): void {
    const own = row.joiners.find((joiner) => joiner.node === node);
    if (own !== undefined) this.#lives.set(node, own.life);
    if (row.promised > 0) this.#frozen.set(node, row.view);
    const view = this.#views.get(row.view);
    if (view === undefined || row.accepted === 0) return;
    const end = `${row.view} ${row.accepted}`;
    const nodes = this.#accepted.get(end) ?? new Set();
    this.#accepted.set(end, nodes.add(node));
    if (view.members.filter((member) => nodes.has(member.node)).length < majorityOf(view)) return;
    this.#decides({ kind: "View", number: row.view + 1, after: row.through, members: row.next });
  }

  /** The disk of a node says that it has entered a view, or belongs to none. */
  enters(node: number, view: View): void {
    this.#entered.set(node, view.number);
    if (view.number > 0) this.tells(node, view);
  }

  /** A node has lost its disk, so it belongs to no view. */
  beginsAnew(node: number): void {
    this.#entered.delete(node);
  }

  /**
   * Whether the others can continue without a node that is lost for good. All of them must know the newest view,
   * because the previous one may need the lost node. A frozen member may be part of the next view, which may be too
   * small to lose it.
   */
  maySpare(node: number): boolean {
    const view = this.#views.get(this.#views.size);
    if (view === undefined || this.#frozen.get(node) === view.number) return false;
    const others = view.members.filter((member) => member.node !== node);
    return others.length >= majorityOf(view) && others.every((each) => this.#entered.get(each.node) === view.number);
  }

  /** A member reports that a view is decided. */
  tells(node: number, view: View): void {
    const decided = this.#views.get(view.number);
    if (decided !== undefined && isSame(decided, view)) return;
    const is = decided === undefined ? "no majority has decided one" : `decided is ${show(decided)}`;
    this.#report("views", `member ${node} tells of ${show(view)}, ${is}`);
  }

  /** A member sends another one a value that it has delivered. */
  repeats(who: string, slot: number, value: Value): void {
    const before = this.valueIn(slot);
    if (before === undefined) this.#report("order", `${who} has slot ${slot}, which no member has delivered`);
    else if (!sameValue(before, value)) this.#contradicts(who, slot, value);
  }

  /**
   * A member delivers a value to its state machine. All members must deliver the same value in a slot, and the first
   * one may do so only when all have stored it.
   */
  delivers(who: string, slot: number, value: Value): void {
    if (slot === this.#delivered.length + 1) this.#deliversFirst(who, slot);
    const first = this.chosen(slot);
    if (first === undefined) {
      const next = this.#delivered.length + 1;
      this.#report("order", `${who} delivers slot ${slot}, but no member has delivered slot ${next}`);
    } else if (!sameValue(first, value)) this.#contradicts(who, slot, value);
  }

  #contradicts(who: string, slot: number, value: Value): void {
    const both = `${this.#asked.show(value)} in slot ${slot}, where others deliver ${this.#asked.show(this.valueIn(slot) ?? noOp)}`;
    this.#report("order", `${who} delivers ${both}`);
  }

  /** Checks the first delivery of a slot: the value must have been sent in this slot, and must be on all disks. */
  #deliversFirst(who: string, slot: number): void {
    const view = [...this.#views.values()].findLast(({ after }) => after < slot);
    if (view === undefined) return;
    // If the view has ended, each member that continues in the next one must have every slot that counts.
    const next = this.#views.get(view.number + 1);
    const holders = next === undefined ? view.members : view.members.filter((each) => isIn(next, each));
    const held = holders.map((holder) => this.#keptBy(holder).values.get(slot));
    const value = this.#sent.get(view.number)?.get(slot) ?? held.find((each) => each !== undefined);
    if (value === undefined) return;
    this.#delivered.push(value);
    const lacking = holders.filter((_, index) => {
      const kept = held[index];
      return kept === undefined || !sameValue(kept, value);
    });
    if (lacking.length === 0) return;
    const nodes = lacking.map(({ node }) => node).join(", ");
    this.#report("stability", `${who} delivers slot ${slot} of view ${view.number}, which the disk of ${nodes} lacks`);
  }

  #decides(view: View): void {
    const before = this.#views.get(view.number);
    if (before === undefined) this.#views.set(view.number, view);
    else if (!isSame(before, view)) this.#report("views", `${show(view)} is decided, and was ${show(before)}`);
  }

  #lifeOf(node: number): number {
    return this.#lives.get(node) ?? 0;
  }

  #keptBy({ node, life }: Place): Kept {
    const place = `${node} ${life}`;
    let kept = this.#kept.get(place);
    if (kept === undefined) {
      kept = { values: new Map(), through: 0 };
      this.#kept.set(place, kept);
    }
    return kept;
  }
}

/** Plain messages are no-ops for the state machine. */
function shown(value: Value): Value {
  return isPlain(value) ? noOp : value;
}

function isIn({ members }: View, place: Place): boolean {
  return members.some((each) => isPlace(each, place));
}

function isSame(one: View, other: View): boolean {
  return (
    one.after === other.after &&
    one.members.length === other.members.length &&
    one.members.every((place, rank) => isPlace(place, other.members[rank]))
  );
}

function show({ number, after, members }: View): string {
  return `view ${number} of ${members.map(({ node }) => node).join(", ")} after slot ${after}`;
}
