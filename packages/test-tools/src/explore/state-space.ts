/**
 * The states that a small cluster can reach, and the transitions between them. A state consists of the positions of all
 * roles: see `Positions`. A way is the turn of a role: see `Turns`.
 */
import { openingOf } from "@synod/museum/internal";
import { Judge } from "./judge.ts";
import type { Comparison } from "./known-states.ts";
import { noMessages, type Messages } from "./messages.ts";
import { far, Positions } from "./positions.ts";
import { inputOf, tick } from "./role-table.ts";
import { Symmetry, type Names } from "./symmetry.ts";
import type { Tables } from "./tables.ts";
import { Turns, type Act, type Situation, type Trail } from "./turns.ts";
import { ends, isAnswering, Verdicts, type Breach } from "./verdicts.ts";

/** The turn of a role. */
export interface Passage {
  /** The next state. */
  readonly positions: Int32Array;
  /** How many things the roles take in that change them. */
  readonly steps: number;
  readonly trail: Trail | undefined;
}

export class StateSpace<
  Message extends { readonly kind: string },
  Entry extends Message,
  Delivery,
> implements Comparison {
  readonly countsSteps: boolean;
  readonly messages: Messages<Message>;
  /** The roles whose messages others receive. */
  readonly roles: readonly Positions[];
  readonly learners: readonly Positions[];
  /** The set of the clients' requests. */
  readonly requests: number;
  /** What happens before the first state. */
  readonly opening: readonly Act[];
  readonly #opened: Int32Array;
  /** Whether no roles answer. */
  readonly #allAct: boolean;
  readonly #symmetry: Symmetry;
  readonly #turns: Turns;
  readonly #verdicts: Verdicts;

  /** @param countsSteps the search looks for the fewest steps; otherwise it visits fewer states */
  constructor({ cluster, messages, roles }: Tables<Message, Entry, Delivery>, countsSteps: boolean) {
    this.countsSteps = countsSteps;
    this.messages = messages;
    const all = roles.map((table) => new Positions(table, messages, countsSteps));
    this.roles = all.filter(({ table }) => table.role.part !== "learns");
    this.learners = all.filter(({ table }) => table.role.part === "learns");
    this.#allAct = !this.roles.some(isAnswering);
    this.requests = this.messages.setOf(cluster.requests.map((request) => this.messages.numberOf(request)));
    this.opening = openingOf(cluster).flatMap((event) => {
      const isTick = typeof event === "number";
      const role = this.roles.find(({ table }) => table.role.address === (isTick ? event : event.to));
      return role === undefined ? [] : [{ role, input: isTick ? tick : inputOf(this.messages.numberOf(event)) }];
    });
    this.#opened = this.#open();
    this.#symmetry = new Symmetry(this.roles, cluster.alike, this.messages);
    this.#turns = new Turns(this.roles, this.messages);
    const judge = new Judge(cluster, this.messages);
    this.#verdicts = new Verdicts(this.roles, this.learners, this.messages, this.#turns, judge);
  }

  /** The first state, in which roles have only answered since the opening. */
  first(): Int32Array {
    const positions = this.#opened.slice();
    this.#reply(positions);
    return positions;
  }

  /** All messages that were sent in the opening, and all requests. */
  get sentInOpening(): number {
    return this.roles.reduce(
      (sum, role, index) => this.messages.union(sum, role.sentBy(this.#opened[index] ?? 0)),
      this.requests,
    );
  }

  /** The state of a role after the opening. */
  stateAfterOpening(role: Positions): number {
    return role.stateOf(this.#opened[this.roles.indexOf(role)] ?? 0);
  }

  /** The positions of the roles after the opening. */
  #open(): Int32Array {
    const positions = new Int32Array(this.roles.length);
    for (const [at, { role, input }] of this.opening.entries()) {
      const index = this.roles.indexOf(role);
      const position = positions[index] ?? 0;
      const state = role.stateOf(position);
      const isLast = !this.opening.slice(at + 1).some((later) => later.role === role);
      const effect = isLast ? role.table.effect(state, input) : role.table.open(state, input);
      if (effect === undefined) throw new RangeError("the opening goes beyond the limits of the cluster");
      positions[index] = role.numberOf(effect.next, this.messages.union(role.sentBy(position), effect.sent));
    }
    return positions;
  }

  /** A state with the messages that each role may receive in it. */
  situationOf(positions: Int32Array): Situation {
    return { positions, inboxes: this.roles.map((role) => this.#inbox(positions, role)) };
  }

  /** Every turn of at most `mostSteps` that a role can have in a state, and every way in which one stops for good. */
  *passages(situation: Situation, mostSteps = Infinity): Generator<Passage | Breach> {
    const { positions, inboxes } = situation;
    for (const [index, role] of this.roles.entries()) {
      if (isAnswering(role)) continue;
      const position = positions[index] ?? 0;
      const before = role.sentBy(position);
      const found: (Passage | Breach)[] = [];
      const inbox = inboxes[index] ?? noMessages;
      this.#turns.walk({ role, position, inbox, mostSteps }, situation, (moment, { sent, failure }) => {
        const { steps, trail } = moment;
        const after = this.messages.union(before, sent);
        if (failure !== undefined) found.push({ rule: ends(role, failure), steps, trail });
        else if (after === before) return "goes on";
        else {
          const next = moment.positions.slice();
          next[index] = role.numberOf(moment.state, after);
          this.#reply(next);
          found.push({ positions: next, steps, trail });
        }
        return "ends";
      });
      yield* found;
    }
  }

  /**
   * The fewest steps that break a rule before a role that acts sends anything new.
   *
   * @param mostSteps a breach with more steps may be overlooked; never higher than in the previous call
   */
  breachIn(situation: Situation, mostSteps = Infinity): Breach | undefined {
    const heard = this.learners.map((learner) => this.#inbox(situation.positions, learner));
    return this.#verdicts.on(situation, heard, mostSteps);
  }

  /**
   * Replaces a state by the representative of all states that differ from it only in the names of roles. Returns the
   * new names.
   */
  represent(positions: Int32Array): Names {
    return this.#symmetry.represent(positions);
  }

  /** By the states of the roles that act; by their votes if no roles answer. */
  hashOf(positions: Int32Array): number {
    let hash = 0;
    for (const [index, role] of this.roles.entries()) {
      if (isAnswering(role)) continue;
      const position = positions[index] ?? 0;
      hash = Math.imul(
        hash ^ (this.#allAct ? this.messages.votesIn(role.sentBy(position)) : role.stateOf(position)),
        0x9e3779b1,
      );
      hash ^= hash >>> 15;
    }
    return hash;
  }

  /**
   * All roles that act are in the same state and have sent as much, and those that answer can go on to where they stand in the
   * other state, or have sent more there: everything can happen that can happen in the other state. If no roles answer, those
   * that act can also go on, as long as they send nothing new.
   */
  distance({ positions, inboxes }: Situation, other: Int32Array): number {
    let distance = 0;
    for (const [index, role] of this.roles.entries()) {
      if (this.#allAct || isAnswering(role)) continue;
      if (!role.isWithin(other[index] ?? 0, positions[index] ?? 0)) return far;
    }
    for (const [index, role] of this.roles.entries()) {
      const from = positions[index] ?? 0;
      const to = other[index] ?? 0;
      if (from === to) continue;
      const inbox = inboxes[index] ?? noMessages;
      if (this.#allAct) distance += role.quietDistance(from, inbox, to);
      else if (isAnswering(role)) distance += role.distance(from, inbox, to);
      if (distance >= far) return far;
    }
    return distance;
  }

  /** All messages that a role may receive now. */
  #inbox(positions: Int32Array, { table }: Positions): number {
    const { address } = table.role;
    let inbox = this.messages.to(address, this.requests);
    for (let index = 0; index < this.roles.length; index++) {
      const sent = this.#role(index).sentBy(positions[index] ?? 0);
      inbox = this.messages.union(inbox, this.messages.to(address, sent));
    }
    return inbox;
  }

  /** Lets all roles give the answers that do not change them, until none is left. */
  #reply(positions: Int32Array): void {
    const count = this.roles.length;
    for (let index = 0, quiet = 0; quiet < count; index = (index + 1) % count) {
      const role = this.#role(index);
      const replied = role.replied(positions[index] ?? 0, this.#inbox(positions, role));
      quiet = replied === positions[index] ? quiet + 1 : 1;
      positions[index] = replied;
    }
  }

  #role(index: number): Positions {
    const role = this.roles[index];
    if (role === undefined) throw new RangeError(`there is no role ${index}`);
    return role;
  }
}
