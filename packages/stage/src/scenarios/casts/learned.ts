/**
 * The outcome of a scenario with a log: the values of the learners by slot, and the answers to the clients.
 */
import { nodeOf, roleOf, showAddress, type Address } from "@synod/protocol";
import type { Sent } from "../../stage.ts";
import { learner } from "./addresses.ts";
import type { Script } from "./journal.ts";

/** How a snapshot that was taken over is shown. */
export const snapshotShown = "a snapshot up to here";

export class LearnedValues {
  /** The values that each learner has learned, by slot, and the chosen values. */
  readonly #learned = new Map<string, Map<number, string>>();
  readonly #chosen = new Map<number, string>();
  #preparedSlots = 0;

  learn(node: number, slot: number, value: string): void {
    const name = showAddress(learner(node));
    const values = this.#learned.get(name) ?? new Map<number, string>();
    this.#learned.set(name, values.set(slot, value));
    if (value !== snapshotShown && !this.#chosen.has(slot)) this.#chosen.set(slot, value);
  }

  /** Values that were learned during the preparation are not part of the scenario. */
  raiseCurtain(): void {
    this.#preparedSlots = Math.max(0, ...this.#chosen.keys());
  }

  get chosen(): readonly string[] {
    return this.#shown(this.#chosen);
  }

  get learned(): Readonly<Record<string, readonly string[]>> {
    return Object.fromEntries([...this.#learned].map(([name, values]) => [name, this.#shown(values)]));
  }

  #shown(values: ReadonlyMap<number, string>): readonly string[] {
    return [...values]
      .filter(([slot]) => slot > this.#preparedSlots)
      .sort(([one], [other]) => one - other)
      .map(([slot, value]) => `${slot}: ${value}`);
  }
}

/** The answers that each client has received, decoded, and the kinds of its other messages. */
export function answersOf(
  received: readonly Sent<{ readonly kind: string; readonly reply?: Uint8Array }>[],
  script: Script,
): Readonly<Record<string, readonly string[]>> {
  const answers: Record<string, string[]> = {};
  for (const { to, message } of received) {
    const answer = message.reply === undefined ? message.kind : script.show("reply", message.reply);
    (answers[showAddress(to)] ??= []).push(answer);
  }
  return answers;
}

/** No time passes between roles of one node: they share a thread. */
export function collapsed(from: Address, to: Address): number {
  const onNodes = roleOf(from) !== "client" && roleOf(to) !== "client";
  return onNodes && nodeOf(from) === nodeOf(to) ? 0 : 1;
}
