/**
 * Visits all states of a very small cluster, step by step, without any reduction. The tests compare the results of
 * `synod explore` with this search.
 */
import { chosenBy, isAmong, rulingOn, type Learned, type SmallCluster } from "@synod/museum/internal";
import type { Positions } from "../src/explore/positions.ts";
import type { StateSpace } from "../src/explore/state-space.ts";

export interface Plain {
  /** All reachable states, except those of learners. */
  readonly states: readonly Int32Array[];
  /** The fewest steps that change a role until a rule is broken; undefined when that is impossible. */
  readonly steps: number | undefined;
}

/** One step of one role. */
interface PlainStep {
  readonly positions: Int32Array;
  readonly role: Positions;
  readonly changesRole: boolean;
  readonly sendsNew: boolean;
}

export class PlainSearch<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly #cluster: SmallCluster<Message, Entry, Delivery>;
  readonly #space: StateSpace<Message, Entry, Delivery>;
  /** What learners can learn, by their messages. */
  readonly #learned = new Map<string, readonly Learned[]>();

  /** @param space numbers the positions and messages, and is not searched */
  constructor(cluster: SmallCluster<Message, Entry, Delivery>, space: StateSpace<Message, Entry, Delivery>) {
    this.#cluster = cluster;
    this.#space = space;
  }

  all(): Plain {
    let steps: number | undefined;
    const states = this.reach(
      [new Int32Array(this.#space.roles.length)],
      () => true,
      (positions, taken) => {
        if (steps === undefined && this.#isBroken(positions)) steps = taken;
      },
    );
    return { states, steps };
  }

  /** The states that can be reached from others with the allowed steps, those with fewer steps first. */
  reach(
    from: readonly Int32Array[],
    isAllowed: (step: PlainStep) => boolean,
    meet: (positions: Int32Array, taken: number) => void = () => undefined,
  ): readonly Int32Array[] {
    const seen = new Map<string, Int32Array>();
    const waiting: Int32Array[][] = [[...from]];
    // These lists grow during the loop.
    for (let taken = 0; taken < waiting.length; taken++) {
      for (const positions of waiting[taken] ?? []) {
        const text = positions.join();
        if (seen.has(text)) continue;
        seen.set(text, positions);
        meet(positions, taken);
        for (const step of this.stepsFrom(positions)) {
          if (isAllowed(step)) (waiting[taken + (step.changesRole ? 1 : 0)] ??= []).push(step.positions);
        }
      }
    }
    return [...seen.values()];
  }

  *stepsFrom(positions: Int32Array): Generator<PlainStep> {
    const { messages, roles } = this.#space;
    for (const [index, role] of roles.entries()) {
      const position = positions[index] ?? 0;
      const state = role.stateOf(position);
      const sent = role.sentBy(position);
      for (const { effect } of role.reactions(state, this.#inbox(role, positions))) {
        const after = messages.union(sent, effect.sent);
        const changesRole = effect.next !== state;
        const sendsNew = after !== sent;
        if (changesRole || sendsNew) {
          yield { positions: positions.with(index, role.numberOf(effect.next, after)), role, changesRole, sendsNew };
        }
      }
    }
  }

  /** Whether two values are chosen, or a learner can learn one that is not. */
  #isBroken(positions: Int32Array): boolean {
    const { messages, roles, learners } = this.#space;
    const sent = [...positions].flatMap((position, index) => messages.in(roles[index]?.sentBy(position) ?? 0));
    const votes = sent.flatMap((message) => this.#cluster.votesIn(messages.at(message)));
    const chosen = chosenBy(votes, this.#cluster.quorums, this.#cluster.membersOf);
    const isWrong = (learned: Learned): boolean => !isAmong(chosen, learned);
    return rulingOn(chosen) !== undefined || learners.some((role) => this.#learnedBy(role, positions).some(isWrong));
  }

  /** Everything that a learner can learn from the messages that were sent so far. */
  #learnedBy(learner: Positions, positions: Int32Array): readonly Learned[] {
    const inbox = this.#inbox(learner, positions);
    const key = `${learner.table.role.address} ${inbox}`;
    let learned = this.#learned.get(key);
    if (learned === undefined) this.#learned.set(key, (learned = this.#findLearned(learner, inbox)));
    return learned;
  }

  #findLearned(learner: Positions, inbox: number): readonly Learned[] {
    const states = new Set([0]);
    const learned = new Map<string, Learned>();
    // The set grows during this loop.
    for (const state of states) {
      for (const { effect } of learner.reactions(state, inbox)) {
        states.add(effect.next);
        for (const each of effect.learned) learned.set(JSON.stringify(each), each);
      }
    }
    return [...learned.values()];
  }

  #inbox({ table }: Positions, positions: Int32Array): number {
    const { messages, roles, requests } = this.#space;
    const { address } = table.role;
    return positions.reduce(
      (sum, position, from) => messages.union(sum, messages.to(address, roles[from]?.sentBy(position) ?? 0)),
      messages.to(address, requests),
    );
  }
}
