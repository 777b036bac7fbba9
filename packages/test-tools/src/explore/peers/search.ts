/** Visits every state of three peers, in the order of their distance from the first, until a rule breaks. */
import { exhibits, type Target } from "@synod/museum/internal";
import type { PeerParts } from "@synod/world/internal";
import { peerCases, type PeerCase } from "./cases.ts";
import { Moves, type State } from "./moves.ts";

export interface PeersTask {
  readonly target: Target;
  /** A name from `peerCases`. */
  readonly begins: string;
  /** An `Int32Array` with one number: the count of visited states. */
  readonly visited: SharedArrayBuffer;
}

export interface PeersViolation {
  readonly rule: string;
  /** Describes the case. */
  readonly begins: string;
  /** The fewest steps that break it, as sentences. */
  readonly steps: readonly string[];
}

/** The steps to a state, the last one first. */
interface Way {
  readonly words: string;
  readonly before: Way | undefined;
}

export function explorePeers({ target, begins, visited }: PeersTask): PeersViolation | undefined {
  const peerCase = peerCases[begins];
  if (peerCase === undefined) throw new RangeError(`peers have no case ${JSON.stringify(begins)}`);
  const exhibit = exhibits.find(({ name }) => target.kind === "exhibit" && name === target.name);
  const count = new Int32Array(visited);
  return searchPeers(peerCase, Object(exhibit?.simulation).replaced ?? {}, () => void Atomics.add(count, 0, 1));
}

export function searchPeers(
  peerCase: PeerCase,
  replaced: Partial<PeerParts>,
  onVisit: () => void,
): PeersViolation | undefined {
  const moves = new Moves(peerCase, replaced);
  const begins = peerCase.what;
  const keys = new Keys();
  const known = new Map([[keys.of(moves.first), [moves.first.left]]]);
  let level: { readonly state: State; readonly way?: Way }[] = [{ state: moves.first }];
  while (level.length > 0) {
    const next: typeof level = [];
    for (const { state, way: before } of level) {
      onVisit();
      const own = keys.of(state);
      let isFinal = true;
      for (const move of moves.from(state)) {
        const way = { words: move.words, before };
        if (moves.broken !== undefined) return { rule: moves.broken, begins, steps: stepsOf(way) };
        const key = keys.of(move.state);
        if (!move.isFault && key !== own) isFinal = false;
        // Whatever can happen in a state can also happen in the same state with more faults left.
        const lefts = known.get(key) ?? [];
        if (lefts.some((left) => covers(left, move.state.left))) continue;
        known.set(key, [...lefts, move.state.left]);
        next.push({ state: move.state, way });
      }
      const { world } = state;
      const why = isFinal && world.isProgressDue(moves.lastList) ? world.unsettled(moves.lastList) : undefined;
      if (why !== undefined) return { rule: `${why}, and no peer can do anything`, begins, steps: stepsOf(before) };
    }
    level = next;
  }
  return undefined;
}

function covers(more: Readonly<Record<string, number>>, fewer: Readonly<Record<string, number>>): boolean {
  return Object.entries(fewer).every(([bound, count]) => (more[bound] ?? 0) >= count);
}

function stepsOf(way: Way | undefined): readonly string[] {
  return way === undefined ? [] : [...stepsOf(way.before), way.words];
}

/** Gives states that differ only in the faults left equal keys. The parts of a state never change, so each is written as text only once. */
class Keys {
  readonly #byText = new Map<string, number>();
  readonly #byPart = new WeakMap<object, number>();

  of({ world, slow }: State): string {
    return [...world.machines, world.logs, slow].map((part) => part && this.#numberOf(part)).join();
  }

  #numberOf(part: object): number {
    const known = this.#byPart.get(part);
    if (known !== undefined) return known;
    const text = JSON.stringify(part, (_, field: unknown) => (field instanceof Map ? [...field] : field));
    const number = this.#byText.get(text) ?? this.#byText.size;
    this.#byText.set(text, number);
    this.#byPart.set(part, number);
    return number;
  }
}
