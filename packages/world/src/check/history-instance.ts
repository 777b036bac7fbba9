/** One instance of Generalized Paxos, as the checkers see it. */
import type { Ballot, Value } from "@synod/protocol";
import * as generalized from "@synod/protocol/internal/generalized";
import { sameValue } from "./values.ts";

export type CommandHistory = generalized.CommandHistory;

/** The state of an instance, according to all disks and learners. */
export interface Instance {
  /** The first slot of the instance. */
  readonly slot: number;
  readonly empty: CommandHistory;
  /** The history with which each ballot began. */
  readonly begun: Map<Ballot, CommandHistory>;
  /** For each classic ballot, the commands that its leader has proposed, in order. */
  readonly ordered: Map<Ballot, Value[]>;
  /** For each ballot, the history on the disk of each acceptor. */
  readonly votes: Map<Ballot, Map<number, CommandHistory>>;
  /** The ballots in which acceptors have added interfering commands in different orders. */
  readonly collided: Set<Ballot>;
  chosen: CommandHistory;
  /** Everything that any learner has learned. */
  learned: CommandHistory;
  /** The chosen commands, with their positions in the order in which they became chosen. */
  readonly numbers: generalized.CommandSet;
}

export function newInstance(slot: number, interference: generalized.Interference): Instance {
  const empty = generalized.CommandHistory.empty(new generalized.Vocabulary(interference));
  return {
    slot,
    empty,
    begun: new Map(),
    ordered: new Map(),
    votes: new Map(),
    collided: new Set(),
    chosen: empty,
    learned: empty,
    numbers: new generalized.CommandSet(),
  };
}

export function historyOf({ empty }: Instance, commands: generalized.Commands): CommandHistory {
  return empty.append(...commands.map(({ command }) => command));
}

/**
 * Adds a leader's proposal to its earlier ones in a classic ballot. Returns false if it contradicts them. In a fast
 * ballot, a leader only closes the instance.
 */
export function orders(instance: Instance, { ballot, from, commands }: generalized.Append): boolean {
  const ordered = instance.ordered.get(ballot);
  if (ordered === undefined) return instance.begun.has(ballot) && commands.at(-1)?.command.length === 0;
  if (from > ordered.length) return false;
  for (const [index, { command }] of commands.entries()) {
    if (from + index === ordered.length) ordered.push(command);
    else if (!sameCommand(ordered[from + index], command)) return false;
  }
  return true;
}

/** Whether an acceptor may add these commands in a ballot. In a classic ballot, the leader must have proposed them. */
export function mayAdd(instance: Instance, { ballot, from, commands }: generalized.Accepted): boolean {
  const ordered = instance.ordered.get(ballot);
  if (ordered === undefined) return true;
  return commands.every(({ command }, index) => sameCommand(ordered[from + index], command));
}

/**
 * Whether another vote in the same ballot closes the instance with a different history. That is forbidden, because an
 * acceptor considers its own history as the chosen one.
 */
export function closesOtherwise(votes: ReadonlyMap<number, CommandHistory>, history: CommandHistory): boolean {
  return history.isClosed && [...votes.values()].some((other) => other.isClosed && !other.equals(history));
}

export function votesOf({ votes }: Instance, ballot: Ballot): Map<number, CommandHistory> {
  const known = votes.get(ballot) ?? new Map<number, CommandHistory>();
  votes.set(ballot, known);
  return known;
}

export function sameCommand(one: Value | undefined, other: Value): boolean {
  return one !== undefined && sameValue(one, other);
}

/** All subsets of `size` nodes from 1 to `count`. */
export function everyQuorum(count: number, size: number, first = 1): readonly (readonly number[])[] {
  if (size === 0) return [[]];
  const found: number[][] = [];
  for (let node = first; node + size - 1 <= count; node++) {
    for (const rest of everyQuorum(count, size - 1, node + 1)) found.push([node, ...rest]);
  }
  return found;
}
