/**
 * The positions of one role in an exploration. A position consists of the state of the role and the messages that it
 * has sent so far.
 */
import type { SmallRole } from "@synod/museum/internal";
import type { Address } from "@synod/protocol";
import { noMessages, type AnyMessages } from "./messages.ts";
import { PairMap, unknown } from "./pair-map.ts";
import { inputOf, restart, tick, withoutDisk, type Effect, type Input } from "./role-table.ts";

/** More steps than there ever are. */
export const far = 2 ** 30;

/** An input of a role, and its effect. */
export interface Reaction {
  readonly input: Input;
  readonly effect: Effect;
}

/** A position that a role can reach with messages that have already been sent. */
export interface Stop {
  readonly position: number;
  readonly steps: number;
  /** The previous stop, and the input there; undefined for the first stop. */
  readonly last: { readonly stop: Stop; readonly input: Input } | undefined;
  /** The reason why the role has stopped for good, if it has. */
  readonly failure: string | undefined;
}

/** A stop at which the role has just sent a message to another role. */
export interface Offer {
  readonly stop: Stop;
  readonly message: number;
}

/** The table of a role, without the types of its messages. */
export interface AnyRoleTable {
  readonly role: Pick<SmallRole<never, never, never>, "address" | "part" | "hasTimers">;
  readonly size: number;
  readonly crashes: boolean;
  effect(state: number, input: Input): Effect | undefined;
  open(state: number, input: Input): Effect | undefined;
  isDiskLost(state: number): boolean;
  renamed(state: number, renameMessage: (message: number) => number, target: AnyRoleTable): number;
}

export class Positions {
  readonly table: AnyRoleTable;
  readonly #messages: AnyMessages;
  readonly #countsSteps: boolean;
  readonly #numbers = new PairMap();
  readonly #states: number[] = [];
  readonly #sent: number[] = [];
  readonly #replies = new PairMap();
  /** By state, and by the set of messages; or by the input, as a negative number. */
  readonly #reactionLists = new PairMap();
  readonly #reactions: (readonly Reaction[])[] = [];
  readonly #stopLists = new PairMap();
  readonly #stops: (readonly Stop[])[] = [];
  readonly #distances = new PairMap();
  readonly #answers = new PairMap();
  readonly #quietLists = new PairMap();
  readonly #quiet: ReadonlyMap<number, number>[] = [];
  readonly #offerLists = new PairMap();
  readonly #offers: (readonly Offer[])[] = [];

  /** @param countsSteps whether a stop can replace another one only if this takes no more steps */
  constructor(table: AnyRoleTable, messages: AnyMessages, countsSteps: boolean) {
    this.table = table;
    this.#countsSteps = countsSteps;
    this.#messages = messages;
    // The first position is that of a new role with an empty disk.
    this.numberOf(0, noMessages);
  }

  numberOf(state: number, sent: number): number {
    let position = this.#numbers.get(state, sent);
    if (position === unknown) {
      position = this.#states.push(state) - 1;
      this.#sent.push(sent);
      this.#numbers.set(state, sent, position);
    }
    return position;
  }

  stateOf(position: number): number {
    return this.#states[position] ?? 0;
  }

  sentBy(position: number): number {
    return this.#sent[position] ?? noMessages;
  }

  /**
   * Whether the role is in the same state at both positions, and has sent at least as much at the other one. The votes must be
   * equal: if a learner has learned a value too early, additional votes could hide that.
   */
  isWithin(position: number, other: number): boolean {
    if (this.#states[position] !== this.#states[other]) return false;
    const sent = this.sentBy(position);
    const otherSent = this.sentBy(other);
    return (
      this.#messages.isWithin(sent, otherSent) && this.#messages.votesIn(sent) === this.#messages.votesIn(otherSent)
    );
  }

  /**
   * The position after all answers that the role can give without changing its state. Such answers are given
   * immediately, because additional messages on their way prevent nothing.
   */
  replied(position: number, inbox: number): number {
    let replied = this.#replies.get(position, inbox);
    if (replied === unknown) {
      const state = this.stateOf(position);
      let sent = this.sentBy(position);
      const votes = this.#messages.votesIn(sent);
      for (const { effect } of this.reactions(state, inbox)) {
        if (effect.next !== state || effect.failure !== undefined) continue;
        if (this.#messages.isWithin(this.#messages.votesIn(effect.sent), votes)) {
          sent = this.#messages.union(sent, effect.sent);
        }
      }
      replied = this.numberOf(state, sent);
      this.#replies.set(position, inbox, replied);
    }
    return replied;
  }

  /** All inputs that have an effect: a restart, a tick, and messages. */
  reactions(state: number, inbox: number): readonly Reaction[] {
    let list = this.#reactionLists.get(state, inbox);
    if (list === unknown) {
      const { crashes, role } = this.table;
      const inputs = [
        ...(crashes ? [restart] : []),
        ...(role.hasTimers ? [tick] : []),
        ...this.#messages.in(inbox).map(inputOf),
      ];
      list = this.#reactions.push(inputs.flatMap((input) => this.reactionsTo(state, input))) - 1;
      this.#reactionLists.set(state, inbox, list);
    }
    return this.#reactions[list] ?? [];
  }

  /** The effects of one input: the disk can keep the new data of the role, or lose it. */
  reactionsTo(state: number, input: Input): readonly Reaction[] {
    let list = this.#reactionLists.get(state, -1 - input);
    if (list === unknown) {
      list = this.#reactions.push([...this.#reactionsTo(state, input)].filter((each) => matters(state, each))) - 1;
      this.#reactionLists.set(state, -1 - input, list);
    }
    return this.#reactions[list] ?? [];
  }

  *#reactionsTo(state: number, input: Input): Generator<Reaction> {
    const isDiskLost = this.table.isDiskLost(state) && input !== restart;
    const given = isDiskLost ? withoutDisk(input) : input;
    const effect = this.table.effect(state, given);
    if (effect === undefined) return;
    yield { input: given, effect };
    if (!effect.hasWritten || isDiskLost || !this.table.crashes) return;
    const lost = this.table.effect(state, withoutDisk(input));
    if (lost !== undefined) yield { input: withoutDisk(input), effect: lost };
  }

  /** All positions that the role can reach without new messages, in the order of their distance. */
  stops(position: number, inbox: number): readonly Stop[] {
    return this.#stops[this.#stopList(position, inbox)] ?? [];
  }

  /**
   * The number of steps from one position to another, or to one at which the role has sent more; `far` if there is no way. If
   * steps do not count, it is 0 or `far`.
   */
  distance(position: number, inbox: number, other: number): number {
    if (position === other) return 0;
    const stops = this.#stopList(position, inbox);
    let distance = this.#distances.get(stops, other);
    if (distance === unknown) {
      const reached = (this.#stops[stops] ?? []).find((stop) => this.isWithin(other, stop.position));
      distance = reached === undefined ? far : this.#countsSteps ? reached.steps : 0;
      this.#distances.set(stops, other, distance);
    }
    return distance;
  }

  /**
   * The number of steps from one position to another during which the role sends nothing new; `far` if there is no way.
   * If steps do not count, it is 0 or `far`.
   */
  quietDistance(position: number, inbox: number, other: number): number {
    const sent = this.sentBy(position);
    const otherSent = this.sentBy(other);
    if (!this.#messages.isWithin(otherSent, sent)) return far;
    if (this.#messages.votesIn(otherSent) !== this.#messages.votesIn(sent)) return far;
    let list = this.#quietLists.get(position, inbox);
    if (list === unknown) {
      list = this.#quiet.push(this.#findQuiet(this.stateOf(position), sent, inbox)) - 1;
      this.#quietLists.set(position, inbox, list);
    }
    const steps = this.#quiet[list]?.get(this.stateOf(other));
    return steps === undefined ? far : this.#countsSteps ? steps : 0;
  }

  /**
   * The stops at which the role has just sent a message to an address. If the role can reach one of them from another one, the
   * first is left out, because the role can still go there after the message was received.
   */
  offers(position: number, inbox: number, to: Address): readonly Offer[] {
    const stops = this.#stopList(position, inbox);
    let list = this.#offerLists.get(stops, to);
    if (list === unknown) {
      const stopsWith = new Map<number, Stop[]>();
      for (const stop of this.#stops[stops] ?? []) {
        for (const message of this.#newFor(to, stop)) {
          const others = stopsWith.get(message) ?? [];
          if (others.some((other) => this.#replaces(other, stop, inbox))) continue;
          stopsWith.set(message, [...others.filter((other) => !this.#replaces(stop, other, inbox)), stop]);
        }
      }
      const offers = [...stopsWith].flatMap(([message, all]) => all.map((stop) => ({ stop, message })));
      list = this.#offers.push(offers) - 1;
      this.#offerLists.set(stops, to, list);
    }
    return this.#offers[list] ?? [];
  }

  /** All messages that the role can have sent to an address without receiving new ones. */
  answers(position: number, inbox: number, to: Address): number {
    const stops = this.#stopList(position, inbox);
    let answers = this.#answers.get(stops, to);
    if (answers === unknown) {
      answers = (this.#stops[stops] ?? []).reduce(
        (sum, stop) => this.#messages.union(sum, this.#messages.to(to, this.sentBy(stop.position))),
        noMessages,
      );
      this.#answers.set(stops, to, answers);
    }
    return answers;
  }

  #replaces(stop: Stop, other: Stop, inbox: number): boolean {
    const distance = this.distance(stop.position, inbox, other.position);
    return this.#countsSteps ? stop.steps + distance <= other.steps : distance < far;
  }

  #newFor(to: Address, { position, last }: Stop): readonly number[] {
    if (last === undefined) return [];
    const before = this.#messages.to(to, this.sentBy(last.stop.position));
    const after = this.#messages.to(to, this.sentBy(position));
    if (before === after) return [];
    const known = this.#messages.in(before);
    return this.#messages.in(after).filter((message) => !known.includes(message));
  }

  /** The states that the role can reach without sending anything new, and the number of steps to each. */
  #findQuiet(first: number, sent: number, inbox: number): ReadonlyMap<number, number> {
    const found = new Map([[first, 0]]);
    // The map grows during this loop.
    for (const [state, steps] of found) {
      for (const { effect } of this.reactions(state, inbox)) {
        if (found.has(effect.next) || effect.failure !== undefined) continue;
        if (this.#messages.isWithin(effect.sent, sent)) found.set(effect.next, steps + 1);
      }
    }
    return found;
  }

  #stopList(position: number, inbox: number): number {
    let list = this.#stopLists.get(position, inbox);
    if (list === unknown) {
      list = this.#stops.push(this.#findStops(position, inbox)) - 1;
      this.#stopLists.set(position, inbox, list);
    }
    return list;
  }

  #findStops(position: number, inbox: number): readonly Stop[] {
    const stops: Stop[] = [{ position, steps: 0, last: undefined, failure: undefined }];
    const known = new Map<number, number[]>([[this.stateOf(position), [position]]]);
    // The list grows during this loop.
    for (const stop of stops) {
      if (stop.failure !== undefined) continue;
      const state = this.stateOf(stop.position);
      const before = this.sentBy(stop.position);
      for (const { input, effect } of this.reactions(state, inbox)) {
        const { next, sent, failure } = effect;
        const after = this.#messages.union(before, sent);
        if (next === state && after === before && failure === undefined) continue;
        const reached = this.replied(this.numberOf(next, after), inbox);
        let others = known.get(next);
        if (others === undefined) known.set(next, (others = []));
        if (failure === undefined && others.some((other) => this.isWithin(reached, other))) continue;
        others.push(reached);
        stops.push({ position: reached, steps: stop.steps + 1, last: { stop, input }, failure });
      }
    }
    return stops;
  }
}

function matters(state: number, { effect }: Reaction): boolean {
  const { next, sent, learned, failure } = effect;
  return next !== state || sent !== noMessages || learned.length > 0 || failure !== undefined;
}
