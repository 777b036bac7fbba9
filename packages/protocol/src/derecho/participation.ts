/**
 * The state that a member keeps for one view and drops with it: the table, the present members, values that arrived too
 * early, and the end of the view.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Random } from "../output.ts";
import type { Slot } from "../log-messages.ts";
import type { Value } from "../value.ts";
import { Attendance } from "./attendance.ts";
import type { Configuration } from "./configuration.ts";
import type { Output } from "./delivery.ts";
import { Ending } from "./ending.ts";
import type { Join, Multicast, Place, Row, View } from "./messages.ts";
import { has, StateTable } from "./state-table.ts";
import { isPlace, rankOf, senderOf } from "./turns.ts";

/**
 * A member that has made no progress for this many turns gets its missing messages again. After the last of these, it
 * gets them each time `longestRest` turns have passed.
 */
const rests = new Set([1, 2, 4]);
const longestRest = 8;

/**
 * The number of send windows that a node outside the view may lack when it joins. It receives delivered values on one
 * path and confirms them on another, with a sync in between.
 */
const windowsBehind = 4;

export class Participation {
  readonly view: View;
  /** The identity with which this node is a member, or asks to join. */
  readonly place: Place;
  /** Its place in the order of the view, from 0; -1 when it is not a member. */
  readonly rank: number;
  /**
   * The addresses of all members, including this one. A member also reads its own row only once the content is durable.
   */
  readonly members: readonly Address[];
  readonly table: StateTable;
  readonly attendance: Attendance;
  readonly ending: Ending;
  /** The last slot in which another member has sent a message. */
  loudest: Slot = 0;
  /**
   * Whether this member has restarted in this view. It may have sent more messages than it knows, so it sends nothing,
   * and wants the view to end.
   */
  isMute = false;
  /**
   * The last slot that this member held before a restart, if it has lost values since. The others may have delivered
   * these slots, so the view must not end earlier.
   */
  heldOnce: Slot = 0;
  /** Its row as it was last sent to the other members. */
  written: Row | undefined;
  readonly #configuration: Configuration;
  readonly #node: number;
  /** Values that arrived before earlier ones. */
  readonly #early = new Map<Slot, Value>();
  #joiners: readonly Place[] = [];
  readonly #heldBefore: Slot[] = [];
  /** The number of times that each member was found to have made no progress, by rank. */
  readonly #stoodStill: number[] = [];
  #sentBefore: Slot = 0;

  constructor(configuration: Configuration, place: Place, random: Random, view: View) {
    const { node } = place;
    this.place = place;
    this.#configuration = configuration;
    this.#node = node;
    this.view = view;
    const rank = rankOf(view, node);
    this.rank = isPlace(place, view.members[rank]) ? rank : -1;
    this.members = view.members.map((member) => addressOf("learner", member.node));
    this.table = new StateTable(view);
    this.attendance = new Attendance(view, node, configuration.timing);
    this.ending = new Ending(configuration, node, random, view);
  }

  get isMember(): boolean {
    return this.rank >= 0;
  }

  /**
   * The receivers of this member's row. In a view that cannot end these are all nodes, because others may be in a later
   * view.
   */
  get readers(): readonly Address[] {
    if (!this.ending.isStuck) return this.members;
    return this.#configuration.nodes.map((node) => addressOf("learner", node));
  }

  /**
   * Whether it may send messages. It must not have frozen, and its own row must show that its membership is durable.
   */
  get maySend(): boolean {
    return this.isMember && !this.isMute && !this.ending.hasFrozen && this.table.rowOf(this.#node) !== undefined;
  }

  /** Stores the messages of a member. They may be as far ahead as other members can have sent by now. */
  take(node: number, { view, from, values }: Multicast, held: Slot, settled: Slot): void {
    const members = this.view.members.length;
    // On a slow path, a member's messages may arrive long before its row, so they count as a sign of life.
    if (view === this.view.number) this.attendance.hears(node);
    if (!this.isMember || view !== this.view.number || this.ending.hasFrozen || from <= this.view.after) return;
    if (senderOf(this.view, from) !== rankOf(this.view, node)) return;
    // Other members may know that more slots are settled, up to the number of slots under way.
    const last = settled + 2 * members * (this.#configuration.limits.windowSlots + 1);
    values.forEach(({ value }, index) => {
      const slot = from + index * members;
      if (slot > last || slot <= held) return;
      this.#early.set(slot, value);
      if (value.length > 0 && node !== this.#node && slot > this.loudest) this.loudest = slot;
    });
  }

  /** Removes and returns the values that follow a slot without a gap. */
  following(through: Slot): readonly { readonly value: Value }[] {
    const values: { readonly value: Value }[] = [];
    if (this.ending.hasFrozen) return values;
    for (let slot = through + 1; ; slot++) {
      const value = this.#early.get(slot);
      if (value === undefined) return values;
      this.#early.delete(slot);
      values.push({ value });
    }
  }

  earlyValueOf(slot: Slot): Value | undefined {
    return this.#early.get(slot);
  }

  /**
   * The members that have made no progress since the last call, and lack messages that had been sent by then. Each is
   * returned less and less often, because a message to it may still be on its way.
   *
   * @param sent the last slot in which this member has sent
   */
  laggards(sent: Slot): readonly { readonly node: number; readonly held: Slot }[] {
    const sentBefore = this.#sentBefore;
    this.#sentBefore = sent;
    return this.view.members.flatMap(({ node }, rank) => {
      const held = this.table.rowOf(node)?.held ?? 0;
      const before = this.#heldBefore[rank];
      this.#heldBefore[rank] = held;
      const times = held < sentBefore && held === before ? (this.#stoodStill[rank] ?? 0) + 1 : 0;
      this.#stoodStill[rank] = times;
      return rests.has(times) || (times > 0 && times % longestRest === 0) ? [{ node, held }] : [];
    });
  }

  /**
   * Asks all other nodes to let this one into the next view. The message waits for the disk, because the disk must work
   * when the node is a member.
   */
  askToJoin(held: Slot, out: Output): void {
    const message = { kind: "Join", life: this.place.life, view: this.view.number, held } as const;
    for (const node of this.#configuration.nodes) {
      if (node !== this.#node) out.sendAfterPersist.push({ to: addressOf("learner", node), message });
    }
  }

  /**
   * A node asks to join the next view. That view waits until the node has everything before it, so a node that lacks
   * many slots, or the state, is not admitted yet.
   *
   * @param lacks how many slots the node still has to get
   */
  hearsJoin(from: Address, { life, view: heard }: Join, lacks: number, out: Output): void {
    if (!this.isMember) return;
    const place = { node: nodeOf(from), life };
    const known = this.view.members[rankOf(this.view, place.node)];
    if (isPlace(place, known)) this.attendance.hearsBehind(place.node);
    // A Join from an earlier life of the node may arrive late, after this view has begun. It does not mean that the
    // member has lost its state.
    if (heard !== this.view.number || isPlace(place, known)) out.send.push({ to: from, message: this.view });
    else if (known !== undefined) this.attendance.isGone(place.node);
    else if (
      lacks <= this.#mostLacked &&
      !has(this.#joiners, place) &&
      this.#joiners.length < this.#configuration.nodes.length
    ) {
      this.#joiners = [...this.#joiners, place];
    }
  }

  /**
   * The number of slots that a joining node may lack. While all members send as much as they may, a node outside the
   * view is always some windows behind.
   */
  get #mostLacked(): number {
    const { nodes, limits } = this.#configuration;
    return Math.max(limits.learnerSlots, windowsBehind * limits.windowSlots * nodes.length);
  }

  /** Restores its own row from the log. */
  restore(row: Row): void {
    if (row.view !== this.view.number) return;
    this.heldOnce = Math.max(this.heldOnce, row.held);
    this.ending.restore(row);
  }

  /**
   * Its own row. Outside the view, the row contains the identity with which the node asks to join, so that it stays the
   * same after a restart.
   */
  rowWith(held: Slot): Row {
    const { promised, accepted, end } = this.ending;
    const { through, next } = end;
    const most = this.heldOnce > this.view.after ? Math.max(held, this.heldOnce) : held;
    return {
      kind: "Row",
      view: this.view.number,
      held: most,
      promised,
      accepted,
      through,
      next,
      joiners: this.isMember ? this.#joiners : [this.place],
    };
  }

  /**
   * Sends the row to all members, including this one, when it has changed. Repeats it from time to time for members
   * that missed it.
   */
  write(held: Slot, out: Output): void {
    const row = this.rowWith(held);
    if (!this.isMember || isSameRow(row, this.written)) return;
    this.written = row;
    for (const to of this.readers) out.sendAfterPersist.push({ to, message: row });
  }

  /** A tick. @returns whether it has promised a ballot */
  tick(): boolean {
    this.attendance.tick();
    if (!this.ending.hasFrozen) this.attendance.compare(this.table.held);
    const isWanted = this.isMute || this.attendance.missesAny || this.table.joiner !== undefined;
    return this.ending.tick(isWanted, this.table, this.attendance);
  }
}

/**
 * Whether a newly received view has already ended without this node. That is so if the node would be a member of it,
 * but already knows later slots.
 *
 * @param settled the last slot that counts, as far as the node knows
 */
export function isOver({ after, members }: View, place: Place, settled: Slot): boolean {
  return after < settled && has(members, place);
}

/** Whether a row contains nothing new compared with an earlier one. */
function isSameRow(row: Row, before: Row | undefined): boolean {
  return (
    row.held === before?.held &&
    row.promised === before.promised &&
    row.accepted === before.accepted &&
    row.joiners.length === before.joiners.length
  );
}
