/**
 * Determines whether a rule can be broken before the next turn of a proposer: by the votes that acceptors can cast until then, or
 * by the values that learners can learn.
 */
import { wronglyLearned, wrongOrder } from "@synod/museum/internal";
import { showAddress } from "@synod/protocol";
import type { AnyJudge } from "./judge.ts";
import { noMessages, type AnyMessages } from "./messages.ts";
import type { Positions, Stop } from "./positions.ts";
import type { Situation, Trail, Turn, Turns } from "./turns.ts";

/** A way to break a rule. */
export interface Breach {
  readonly rule: string;
  /** The number of steps that change a role. */
  readonly steps: number;
  readonly trail: Trail | undefined;
}

/** Votes that a role can have cast, and the nearest stop at which it has cast them. */
interface Cast {
  readonly role: Positions;
  readonly votes: number;
  readonly stop: Stop;
}

export class Verdicts {
  readonly #roles: readonly Positions[];
  readonly #learners: readonly Positions[];
  readonly #messages: AnyMessages;
  readonly #turns: Turns;
  readonly #judge: AnyJudge;
  /** The results, by everything on which they depend. */
  readonly #known = new Map<string, Breach | undefined>();

  constructor(
    roles: readonly Positions[],
    learners: readonly Positions[],
    messages: AnyMessages,
    turns: Turns,
    judge: AnyJudge,
  ) {
    this.#roles = roles;
    this.#learners = learners;
    this.#messages = messages;
    this.#turns = turns;
    this.#judge = judge;
  }

  /**
   * The fewest steps that break a rule; undefined when none can be broken.
   *
   * @param heard the messages that each learner may receive
   * @param mostSteps a breach with more steps may be overlooked. Results are remembered, so this limit must never grow
   */
  on(situation: Situation, heard: readonly number[], mostSteps: number): Breach | undefined {
    const { positions, inboxes } = situation;
    const parts = this.#roles.map((role, index) => {
      const position = positions[index] ?? 0;
      return isAnswering(role) ? `${position}/${inboxes[index]}` : this.#messages.votesIn(role.sentBy(position));
    });
    const key = [...parts, ...heard].join();
    if (this.#known.has(key)) return this.#known.get(key);
    let first: Breach | undefined;
    for (const breach of this.#breaches(situation, heard, mostSteps))
      if (breach.steps < (first?.steps ?? Infinity)) first = breach;
    this.#known.set(key, first);
    return first;
  }

  *#breaches(situation: Situation, heard: readonly number[], mostSteps: number): Generator<Breach> {
    const { positions, inboxes } = situation;
    const castBy: (readonly Cast[])[] = [];
    for (const [index, role] of this.#roles.entries()) {
      const stops = isAnswering(role) ? role.stops(positions[index] ?? 0, inboxes[index] ?? noMessages) : [];
      for (const stop of stops) {
        if (stop.failure === undefined) continue;
        yield { rule: ends(role, stop.failure), steps: stop.steps, trail: { before: undefined, role, took: stop } };
      }
      if (stops.length > 0) castBy.push(this.#castsOf(role, stops));
    }
    yield* this.#choices(castBy, this.#votesIn(positions));
    for (const [index, learner] of this.#learners.entries()) {
      yield* this.#mistakes({ role: learner, position: 0, inbox: heard[index] ?? noMessages, mostSteps }, situation);
    }
  }

  /** The sets of votes that a role can have cast. Leaves out a set if a larger one takes as few steps. */
  #castsOf(role: Positions, stops: readonly Stop[]): readonly Cast[] {
    const casts: Cast[] = [];
    for (const stop of stops) {
      const votes = this.#messages.votesIn(role.sentBy(stop.position));
      if (!casts.some((each) => this.#messages.isWithin(votes, each.votes))) casts.push({ role, votes, stop });
    }
    return casts;
  }

  /** All combinations of votes that break a rule. */
  *#choices(castBy: readonly (readonly Cast[])[], votes: number, before: readonly Cast[] = []): Generator<Breach> {
    const all = castBy.flat().reduce((sum, cast) => this.#messages.union(sum, cast.votes), votes);
    // A rule that all votes together keep is kept by fewer votes.
    const rule = this.#judge.brokenBy(all);
    if (rule === undefined) return;
    const [casts, ...others] = castBy;
    if (casts !== undefined) {
      for (const cast of casts) {
        yield* this.#choices(others, this.#messages.union(votes, cast.votes), [...before, cast]);
      }
      return;
    }
    yield {
      rule,
      steps: before.reduce((sum, { stop }) => sum + stop.steps, 0),
      trail: before.reduce<Trail | undefined>(
        (trail, { role, stop }) => ({ before: trail, role, took: stop }),
        undefined,
      ),
    };
  }

  /** The fewest steps after which a learner learns a value that is not chosen, or slots in the wrong order, or stops. */
  *#mistakes(turn: Turn, situation: Situation): Generator<Breach> {
    const learner = turn.role;
    const who = showAddress(learner.table.role.address);
    const found: Breach[] = [];
    this.#turns.walk(turn, situation, (moment, { learned, failure }, before) => {
      const { steps, trail } = moment;
      // One step of the learner can come with several steps of an acceptor, so a later mistake may take fewer steps.
      if (steps >= (found.at(-1)?.steps ?? Infinity)) return "ends";
      if (failure !== undefined) found.push({ rule: ends(learner, failure), steps, trail });
      else if (learned.length > 0) {
        const votes = this.#votesIn(moment.positions);
        const wrong = learned.find((each) => !this.#judge.isChosen(votes, each));
        const rule = wrong === undefined ? wrongOrder(who, before.learned, learned) : wronglyLearned(who, wrong);
        if (rule !== undefined) found.push({ rule, steps, trail });
      }
      return found.at(-1)?.steps === steps ? "ends" : "goes on";
    });
    yield* found;
  }

  #votesIn(positions: Int32Array): number {
    return this.#roles.reduce(
      (votes, role, index) => this.#messages.union(votes, this.#messages.votesIn(role.sentBy(positions[index] ?? 0))),
      noMessages,
    );
  }
}

export function isAnswering({ table }: Positions): boolean {
  return table.role.part === "answers";
}

/** The broken rule when a role stops for good. */
export function ends({ table }: Positions, failure: string): string {
  return `${showAddress(table.role.address)} stops: ${failure}`;
}
