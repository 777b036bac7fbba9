/**
 * Checks that replicas that have applied the same slots are equal: on any node, after any restart, from the log or from
 * a snapshot.
 */
import { showBytes } from "@synod/stage/internal";
import type { Report } from "../base/violation.ts";
import { refusedAnswer, type AppliedSlot } from "./watched-machine.ts";

/** The first observation of a state, and where it was made. */
interface Seen {
  readonly checksum: number;
  readonly where: string;
}

/** Advice for users who test their own state machine. */
const advice =
  "apply may use only the state and the command (no clock, no randomness, no variable outside the state), and a " +
  "snapshot must contain the whole state, with equal bytes for equal states";

export class ReplicasChecker {
  readonly #report: Report;
  /** The states after each slot. */
  readonly #states = new Map<number, Seen>();
  readonly #answers = new Map<number, { readonly applied: AppliedSlot; readonly node: number }>();

  constructor(report: Report) {
    this.#report = report;
  }

  /** The number of states that were compared with another one. */
  compared = 0;

  /** Whether the state after a slot is known. */
  isKnown(slot: number): boolean {
    return this.#states.has(slot);
  }

  /** Compares a state after a slot, or a snapshot of it, by its checksum. */
  holds(where: string, slot: number, checksum: number): void {
    const seen = this.#states.get(slot);
    if (seen === undefined) {
      this.#states.set(slot, { checksum, where });
      return;
    }
    this.compared += 1;
    if (seen.checksum === checksum) return;
    this.#report("replicas", `after slot ${slot} ${where} differs from ${seen.where}; ${advice}`);
  }

  /** The answers of a node's state machine to the commands of a slot. */
  answers(node: number, slot: number, applied: AppliedSlot): void {
    const seen = this.#answers.get(slot);
    if (seen === undefined) {
      this.#answers.set(slot, { applied, node });
      return;
    }
    const ours = applied.answers;
    const theirs = seen.applied.answers;
    if (ours.length === theirs.length && ours.every((each, index) => each === theirs[index])) return;
    const first = ours.findIndex((each, index) => each !== theirs[index]);
    const place = first === -1 ? ours.length : first;
    const answer = showAnswer(applied, place);
    const other = showAnswer(seen.applied, place);
    const command = `at slot ${slot} the state machines answer command ${place + 1} differently`;
    this.#report("replicas", `${command}: node ${node} with ${answer}, node ${seen.node} with ${other}; ${advice}`);
  }
}

function showAnswer({ answers, beginnings }: AppliedSlot, place: number): string {
  if (place >= answers.length) return "no answer";
  return answers[place] === refusedAnswer ? "a refusal" : showBytes(beginnings[place] ?? new Uint8Array(0));
}
