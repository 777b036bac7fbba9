/**
 * Finds the turns of roles. In its turn, a role receives messages until it sends a new one. Roles that only answer, such as
 * acceptors, have no turns: they take steps in the turn of the receiver, as far as the answer that it receives next.
 *
 * The other orders of the same steps need not be explored, because they lead to the same states. Messages never disappear from
 * the network, so a role can delay a step until another step depends on it. No other role depends on the messages that a role
 * has received before it sends a new one, and none depends on an answer before it receives that answer.
 */
import { noMessages, type AnyMessages } from "./messages.ts";
import { PairMap, unknown } from "./pair-map.ts";
import type { Positions, Reaction, Stop } from "./positions.ts";
import { inputOf, restart, type Effect, type Input } from "./role-table.ts";
import { Scenes } from "./scenes.ts";

/** One input of a role. */
export interface Act {
  readonly role: Positions;
  readonly input: Input;
}

/** The positions of all roles except learners, and the messages that each of them may receive. */
export interface Situation {
  readonly positions: Int32Array;
  readonly inboxes: readonly number[];
}

/** The inputs of roles in their order, as a linked list that begins with the last one. */
export interface Trail {
  readonly before: Trail | undefined;
  readonly role: Positions;
  /** One input, or for a role that answers the last of several steps. */
  readonly took: Input | Stop;
}

/** The beginning of a turn. */
export interface Turn {
  readonly role: Positions;
  readonly position: number;
  /** The messages that the role may receive. */
  readonly inbox: number;
  /** Longer turns are of no interest. */
  readonly mostSteps: number;
}

/** A moment in a turn. */
export interface Moment {
  /** The state of the role whose turn it is. */
  readonly state: number;
  /** The positions of all roles except learners. Only roles that answer change theirs before the end of the turn. */
  readonly positions: Int32Array;
  /** The messages that the role may receive. */
  readonly inbox: number;
  /** The number of these positions: see `Scenes`. */
  readonly scene: number;
  /** The last slot that it has learned since it started; 0 for none. */
  readonly learned: number;
  /** Whether the role has written to its disk in this turn. */
  readonly hasWritten: boolean;
  readonly steps: number;
  readonly trail: Trail | undefined;
}

/** The steps of a role that answers, before another role receives the answer. */
interface Taken {
  readonly index: number;
  readonly role: Positions;
  readonly stop: Stop;
}

/** Called for each step of the role, with the moments after and before the step. Returns whether the turn continues. */
export type Visit = (next: Moment, effect: Reaction["effect"], before: Moment) => "goes on" | "ends";

export class Turns {
  /** All roles except learners. */
  readonly #roles: readonly Positions[];
  readonly #answering: readonly (readonly [index: number, role: Positions])[];
  readonly #messages: AnyMessages;
  /** The results of `#hopeful`, by role, position and messages. */
  readonly #hopes = new Map<string, ReadonlySet<number>>();

  constructor(roles: readonly Positions[], messages: AnyMessages) {
    this.#roles = roles;
    this.#answering = [...roles.entries()].filter(([, { table }]) => table.role.part === "answers");
    this.#messages = messages;
  }

  /** Visits all steps that a role can take in its turn, in the order of their distance from the beginning. */
  walk({ role, position, inbox, mostSteps }: Turn, { positions, inboxes }: Situation, visit: Visit): void {
    const { address } = role.table.role;
    const hopeful = this.#hopeful(role, position, this.heardBy(role, { positions, inboxes }, inbox));
    const state = role.stateOf(position);
    const scenes = new Scenes(this.#roles, this.#messages, address, { positions, inbox });
    const start: Moment = {
      ...{ state, ...scenes.at(0), scene: 0, learned: 0, hasWritten: false, steps: 0, trail: undefined },
    };
    /** The fewest steps to each state of the role in each scene; one map for each number of learned slots. */
    const known = [new PairMap()];
    known[0]?.set(state, 0, 0);
    const waiting: Moment[][] = [[start]];
    const go = (from: Moment, { input, effect }: Reaction, offer?: Taken) => {
      const isStill = effect.next === from.state && effect.failure === undefined;
      const steps = from.steps + (offer?.stop.steps ?? 0) + (isStill ? 0 : 1);
      if (steps > mostSteps) return;
      const learned = input === restart ? 0 : (effect.learned.at(-1)?.slot ?? from.learned);
      const scene = offer === undefined ? from.scene : scenes.after(from.scene, offer.index, offer.stop.position);
      const before = (known[learned] ??= new PairMap());
      const fewest = before.get(effect.next, scene);
      const isNew = !isStill && (fewest === unknown || steps < fewest);
      if (!isNew && isQuiet(effect)) return;
      const next: Moment = {
        ...{ state: effect.next, ...scenes.at(scene), scene, learned, steps },
        hasWritten: from.hasWritten || effect.hasWritten,
        trail: {
          before: offer === undefined ? from.trail : { before: from.trail, role: offer.role, took: offer.stop },
          ...{ role, took: input },
        },
      };
      if (visit(next, effect, from) === "ends" || !isNew) return;
      before.set(effect.next, scene, steps);
      (waiting[steps] ??= []).push(next);
    };
    // The lists grow during these loops.
    for (let steps = 0; steps < waiting.length; steps++) {
      for (const moment of waiting[steps] ?? []) {
        if (!hopeful.has(moment.state)) continue;
        // A shorter way was found later.
        if ((known[moment.learned]?.get(moment.state, moment.scene) ?? 0) < steps) continue;
        for (const reaction of role.reactions(moment.state, moment.inbox)) {
          // A restart undoes all steps since the last write, so it is enough to restart before them.
          if (reaction.input !== restart || moment === start || moment.hasWritten) go(moment, reaction);
        }
        for (const [index, answering] of this.#answering) {
          for (const { stop, message } of answering.offers(
            moment.positions[index] ?? 0,
            inboxes[index] ?? 0,
            address,
          )) {
            for (const reaction of role.reactionsTo(moment.state, inputOf(message)))
              go(moment, reaction, { index, role: answering, stop });
          }
        }
      }
    }
  }

  /** All messages that a role may receive before the end of its turn. */
  heardBy({ table }: Positions, { positions, inboxes }: Situation, inbox: number): number {
    return this.#answering.reduce(
      (sum, [index, role]) =>
        this.#messages.union(sum, role.answers(positions[index] ?? 0, inboxes[index] ?? 0, table.role.address)),
      inbox,
    );
  }

  /**
   * The states from which a role could still send a new message or learn a value if it received every message that others
   * can send by then. The search skips all other states.
   */
  #hopeful(role: Positions, position: number, heard: number): ReadonlySet<number> {
    const key = `${role.table.role.address},${position},${heard}`;
    let hopeful = this.#hopes.get(key);
    if (hopeful !== undefined) return hopeful;
    const found = new Set<number>();
    const before = new Map<number, number[]>([[role.stateOf(position), []]]);
    // The map and the set grow during these loops.
    for (const state of before.keys()) {
      for (const { effect } of role.reactions(state, heard)) {
        const isLast = endsTurn(role, position, effect, this.#messages);
        if (isLast || effect.learned.length > 0) found.add(state);
        if (isLast) continue;
        const earlier = before.get(effect.next);
        if (earlier === undefined) before.set(effect.next, [state]);
        else earlier.push(state);
      }
    }
    for (const state of found) for (const earlier of before.get(state) ?? []) found.add(earlier);
    hopeful = found;
    this.#hopes.set(key, hopeful);
    return hopeful;
  }
}

/** Whether a step only changes the role that takes it. */
function isQuiet({ sent, learned, failure }: Effect): boolean {
  return sent === noMessages && learned.length === 0 && failure === undefined;
}

/** Whether a turn ends with a step: the role sends a new message, or stops for good. */
function endsTurn(role: Positions, position: number, { sent, failure }: Effect, messages: AnyMessages): boolean {
  const before = role.sentBy(position);
  return failure !== undefined || messages.union(before, sent) !== before;
}

/** The inputs of a trail, in the order of time. */
export function actsIn(trail: Trail | undefined): readonly Act[] {
  const acts: Act[] = [];
  for (let at = trail; at !== undefined; at = at.before) {
    const { role, took } = at;
    if (typeof took === "number") acts.push({ role, input: took });
    else for (let way = took.last; way !== undefined; way = way.stop.last) acts.push({ role, input: way.input });
  }
  return acts.reverse();
}
