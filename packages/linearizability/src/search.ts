/**
 * Searches for a linearization of the operations on one key: Wing and Gong, *Testing and Verifying Concurrent Objects*
 * (1993), with the improvements of Lowe, *Testing for Linearizability* (2017).
 *
 * The search goes through the ends of operations in the order of time. At the latest when an operation ends, it gets
 * its place in the order, after the concurrent operations that it needs (Lowe §5: just-in-time linearization). A
 * configuration is the set of placed operations and the state after them. It is examined only once (§4).
 *
 * An operation with an unknown end may have any place after its begin, or none. So it is placed only to explain an
 * answer, directly before the operation that received it. If two configurations differ only in how many of these
 * operations they have used, the one that has used more is dropped, because it allows nothing additional.
 */
import { refused, type Answered, type Effect, type Model } from "./model.ts";
import type { ClientOperation } from "./operations.ts";

export interface SearchOutcome {
  readonly outcome: "linearizable" | "stuck" | "undecided";
  /** The number of examined configurations. */
  readonly configurations: number;
  /**
   * When the search is stuck: of the operations that cannot be placed, the one that ends first, and the possible values
   * of the key before it.
   */
  readonly stuckAt?: ClientOperation;
  readonly states?: readonly string[];
}

/** An operation with a known answer. */
interface Done extends ClientOperation, Answered {
  readonly effect: Effect;
  /** The same for operations with the same answer that can take each other's place. */
  readonly likeness: string;
}

/** An operation with an unknown end. */
interface Unsure extends ClientOperation {
  readonly effect: Effect;
  readonly bit: bigint;
  /** The bit of the previous equivalent operation; 0 when there is none. */
  readonly twin: bigint;
}

/** A partial order that the search has found. */
interface Configuration<State> {
  /** All operations before this one, in the order of their ends, have a place. */
  readonly at: number;
  /** Later operations that already have a place, in ascending order. */
  readonly placed: readonly number[];
  readonly state: State;
  /** The operations with an unknown end that have a place, with one bit for each. */
  readonly used: bigint;
}

/** A state that can be reached through operations with an unknown end, and the answers that it may still explain. */
interface Reached<State> {
  readonly state: State;
  readonly used: bigint;
  readonly goals: readonly number[];
}

/**
 * A new way to a state is compared with at most this many earlier ones. The earliest ways have used the fewest
 * operations.
 */
const compared = 32;

/** The number of different states that are shown when the search is stuck. */
const statesShown = 3;

/** @param operations the operations on one key, in the order in which they began */
export function searchLinearization<State>(
  operations: readonly ClientOperation[],
  model: Model<State>,
  maxConfigurations: number,
): SearchOutcome {
  let configurations = 0;
  for (const width of widths) {
    const search = new Search(operations, model, { maxConfigurations, width, configurations });
    const found = search.run();
    if (found.outcome !== "stuck" || !search.isNarrowed) return found;
    configurations = found.configurations;
  }
  throw new Error("the widest search leaves nothing out");
}

/**
 * How many ways to the same state are followed, if they differ only in the operations with an unknown end that they
 * have used. One usually suffices to find a linearization. Only following all proves that there is none.
 */
const widths = [1, 16, Infinity];

interface Effort {
  readonly maxConfigurations: number;
  readonly width: number;
  /** The number of configurations that were examined. */
  readonly configurations: number;
}

class Search<State> {
  readonly #model: Model<State>;
  readonly #effort: Effort;
  /** The operations with a known answer, in the order of their ends. */
  readonly #done: readonly Done[];
  /** For each of them, the operations that are under way when it ends, including itself, in the order of their ends. */
  readonly #underWay: readonly (readonly number[])[];
  /** The operations with an unknown end, in the order in which they began. */
  readonly #unsure: readonly Unsure[];
  /** For each configuration without its operations with an unknown end: the sets of such operations that led to it. */
  readonly #seen = new Map<string, Set<bigint>>();
  #configurations: number;
  #isNarrowed = false;
  #furthest = -1;
  #states = new Set<string>();

  constructor(operations: readonly ClientOperation[], model: Model<State>, effort: Effort) {
    this.#model = model;
    this.#effort = effort;
    this.#configurations = effort.configurations;
    this.#done = operations
      .flatMap((operation): readonly Done[] => {
        const { answered } = operation;
        if (answered === undefined) return [];
        const likeness = `${likenessOf(model, operation)} ${JSON.stringify(answered.answer)}`;
        return [{ ...operation, ...answered, effect: effectOf(model, operation), likeness }];
      })
      .sort((one, other) => one.end - other.end);
    this.#underWay = underWayOf(this.#done);
    this.#unsure = unsureOf(operations, model);
  }

  /** Whether any way was left out because of the width. */
  get isNarrowed(): boolean {
    return this.#isNarrowed;
  }

  get #isTooMuch(): boolean {
    return this.#configurations > this.#effort.maxConfigurations;
  }

  /** Depth-first search. The successors of a configuration are computed only as far as they are needed. */
  run(): SearchOutcome {
    const start: Configuration<State> = { at: 0, placed: [], state: this.#model.initial, used: 0n };
    const path: Iterator<Configuration<State>>[] = [[start].values()];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const next = top.next();
      if (this.#isTooMuch) return this.#ends("undecided");
      if (next.done === true) {
        path.pop();
        continue;
      }
      const configuration = this.#settle(next.value);
      if (configuration.at === this.#done.length) return this.#ends("linearizable");
      if (this.#isNew(configuration)) path.push(this.#successorsOf(configuration));
    }
    const stuckAt = this.#done[this.#furthest];
    return { ...this.#ends("stuck"), ...(stuckAt && { stuckAt }), states: [...this.#states] };
  }

  #ends(outcome: SearchOutcome["outcome"]): SearchOutcome {
    return { outcome, configurations: this.#configurations };
  }

  /**
   * Places operations that change nothing and have their answer in this state, because no other place can be better.
   * Then goes to the next operation without a place.
   */
  #settle({ at, placed, state, used }: Configuration<State>): Configuration<State> {
    const done = new Set(placed);
    const key = this.#model.keyOf(state);
    for (; at < this.#done.length; at++) {
      for (const index of this.#underWay[at] ?? []) {
        const operation = this.#done[index];
        if (operation?.effect !== "none" || done.has(index)) continue;
        const after = this.#answers(state, operation);
        if (after === undefined) continue;
        if (this.#model.keyOf(after.state) !== key) {
          throw new TypeError(`model: ${operation.f} has an effect, where effectOf says none`);
        }
        done.add(index);
      }
      if (!done.delete(at)) break;
    }
    return { at, placed: [...done].sort((one, other) => one - other), state, used };
  }

  #isNew({ at, placed, state, used }: Configuration<State>): boolean {
    const key = this.#model.keyOf(state);
    if (at > this.#furthest) {
      this.#furthest = at;
      this.#states = new Set();
    }
    if (at === this.#furthest && this.#states.size < statesShown) this.#states.add(key);
    this.#configurations += 1;
    return this.#add(this.#seen, `${at} ${placed.join(",")} ${key}`, used);
  }

  /**
   * Adds the set of operations that a way to a state has used. Returns false if another way allows everything that this
   * one does.
   */
  #add(ways: Map<string, Set<bigint>>, key: string, used: bigint): boolean {
    const others = ways.get(key);
    if (others === undefined) {
      ways.set(key, new Set([used]));
      return true;
    }
    if (others.has(used)) return false;
    let left = compared;
    for (const other of others) {
      if ((other & used) === other) return false;
      if (--left === 0) break;
    }
    if (others.size >= this.#effort.width) {
      this.#isNarrowed = true;
      return false;
    }
    others.add(used);
    return true;
  }

  /**
   * Places each operation under way that has its answer: first in this state, then after operations with an unknown
   * end.
   */
  *#successorsOf({ at, placed, state, used }: Configuration<State>): Generator<Configuration<State>, undefined> {
    // Of operations that can take each other's place, the one that ends first is placed first.
    const likes = new Set<string>();
    const waiting = (this.#underWay[at] ?? []).filter((index) => {
      const likeness = this.#done[index]?.likeness ?? "";
      if (placed.includes(index) || likes.has(likeness)) return false;
      likes.add(likeness);
      return true;
    });
    // An overwriting operation leads to the same state even if other operations are placed before it.
    const settled = new Set<number>();
    for (const index of waiting) {
      const after = this.#answers(state, this.#done[index]);
      if (after === undefined) continue;
      if (this.#done[index]?.effect === "overwrites") settled.add(index);
      yield { at, placed: [...placed, index], state: after.state, used };
    }
    const end = this.#done[at]?.end ?? 0;
    const unsure = this.#unsure.filter(({ begin }) => begin < end);
    const goals = waiting.filter((index) => !settled.has(index));
    for (const { index, after, used: more } of this.#explain({ state, used, goals }, unsure)) {
      yield { at, placed: [...placed, index], state: after, used: more };
    }
    return undefined;
  }

  /**
   * Finds states in which a goal has its answer after some operations with an unknown end. It tries few such operations
   * first.
   */
  *#explain(
    start: Reached<State>,
    unsure: readonly Unsure[],
  ): Generator<{ readonly index: number; readonly after: State; readonly used: bigint }, undefined> {
    const seen = new Map([[this.#model.keyOf(start.state), new Set([start.used])]]);
    let frontier = [start];
    for (let depth = 0; frontier.length > 0; depth++) {
      const next: Reached<State>[] = [];
      for (const from of frontier) {
        for (const operation of unsure) {
          // Operations placed before an overwriting one would be unnecessary.
          if (!isFree(from.used, operation) || (depth > 0 && operation.effect === "overwrites")) continue;
          const { state, used, goals } = this.#reach(from, operation, unsure);
          if (this.#model.mayFollow?.(from.state, operation, state) === false) continue;
          if (goals.length === 0 || !this.#add(seen, this.#model.keyOf(state), used)) continue;
          if (this.#isTooMuch) return undefined;
          const open: number[] = [];
          for (const index of goals) {
            const goal = this.#done[index];
            const after = this.#answers(state, goal);
            if (after !== undefined) yield { index, after: after.state, used };
            // For a goal that changes nothing or overwrites the state, more operations before it bring no advantage.
            if (after === undefined || goal?.effect === "depends") open.push(index);
          }
          if (open.length > 0) next.push({ state, used, goals: open });
        }
      }
      frontier = next;
    }
    return undefined;
  }

  /** Applies an operation with an unknown end to a state, and finds out which goals remain reachable. */
  #reach({ state, used, goals }: Reached<State>, { f, asked, bit }: Unsure, unsure: readonly Unsure[]): Reached<State> {
    this.#configurations += 1;
    const after = this.#model.apply(state, f, asked).state;
    const mayLead = (index: number): boolean => {
      const goal = this.#done[index];
      return goal !== undefined && this.#model.mayLeadTo?.(after, goal, unsure) !== false;
    };
    return { state: after, used: used | bit, goals: goals.filter(mayLead) };
  }

  /** The state after an operation; undefined if the operation does not have its answer in this state. */
  #answers(state: State, operation: Done | undefined): { readonly state: State } | undefined {
    if (operation === undefined) return undefined;
    const after = this.#model.apply(state, operation.f, operation.asked);
    const expected = after.answer;
    const given = operation.answer;
    const isSame =
      given === refused ? expected === refused : expected !== refused && this.#model.sameAnswer(expected, given);
    return isSame && this.#model.mayFollow?.(state, operation, after.state) !== false ? after : undefined;
  }
}

function effectOf<State>(model: Model<State>, operation: ClientOperation): Effect {
  if (operation.answered?.answer === refused) return "none";
  return model.effectOf?.(operation, operation.answered) ?? "depends";
}

function likenessOf<State>(model: Model<State>, operation: ClientOperation): string {
  return model.alike?.(operation) ?? JSON.stringify([operation.f, operation.asked]);
}

function underWayOf(done: readonly Done[]): readonly (readonly number[])[] {
  const underWay = done.map((): number[] => []);
  for (const [index, { begin }] of done.entries()) {
    for (let at = index; at >= 0 && (done[at]?.end ?? 0) > begin; at--) underWay[at]?.push(index);
  }
  return underWay;
}

function unsureOf<State>(operations: readonly ClientOperation[], model: Model<State>): readonly Unsure[] {
  const last = new Map<string, bigint>();
  let next = 1n;
  return operations.flatMap((operation) => {
    const effect = effectOf(model, operation);
    if (operation.answered !== undefined || effect === "none") return [];
    const same = likenessOf(model, operation);
    const bit = next;
    const twin = last.get(same) ?? 0n;
    last.set(same, bit);
    next <<= 1n;
    return [{ ...operation, effect, bit, twin }];
  });
}

/**
 * Whether an operation with an unknown end may be placed. Of equivalent operations, the one that began first is always
 * placed first.
 */
function isFree(used: bigint, { bit, twin }: Unsure): boolean {
  return (used & bit) === 0n && (used & twin) === twin;
}
