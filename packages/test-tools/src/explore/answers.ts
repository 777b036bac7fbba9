/**
 * Removes unnecessary answers from the steps that a search has found. The search lets a role give every answer that
 * does not change the role, as early as possible. Readers need only those answers that another role then receives.
 */
import type { AnyMessages } from "./messages.ts";
import type { Positions } from "./positions.ts";
import { inputOf, messageOf, tick, withoutDisk } from "./role-table.ts";
import type { Act } from "./turns.ts";

/** An answer, and the number of acts before it. */
interface Answer extends Act {
  readonly after: number;
}

/** The part of a state space that this needs. */
interface Space {
  readonly roles: readonly Positions[];
  readonly messages: AnyMessages;
  /** All messages that were sent before the first act, also by clients. */
  readonly sentInOpening: number;
  stateAfterOpening(role: Positions): number;
}

export function withAnswers(acts: readonly Act[], space: Space): readonly Act[] {
  const { roles, messages } = space;
  /** The state of each role after the acts so far. */
  const states = new Map(roles.map((role) => [role, space.stateAfterOpening(role)]));
  const sent = new Set(messages.in(space.sentInOpening));
  const answers = new Map<number, Answer>();
  const needed: Answer[] = [];
  const collect = (after: number): void => {
    for (let known = -1; known !== answers.size;) {
      known = answers.size;
      for (const role of roles) {
        for (const input of [
          ...(role.table.role.hasTimers ? [tick] : []),
          ...[...sent, ...answers.keys()].filter(isFor(role)).map(inputOf),
        ]) {
          const state = states.get(role) ?? 0;
          const taken = role.table.isDiskLost(state) ? withoutDisk(input) : input;
          const effect = role.table.effect(state, taken);
          if (effect?.next !== state) continue;
          for (const message of messages.in(effect.sent)) {
            if (!sent.has(message) && !answers.has(message)) answers.set(message, { role, input: taken, after });
          }
        }
      }
    }
  };
  const isFor =
    ({ table }: Positions) =>
    (message: number): boolean =>
      messages.at(message).to === table.role.address;
  const need = (message: number): void => {
    const answer = answers.get(message);
    if (message < 0 || sent.has(message) || answer === undefined) return;
    need(messageOf(answer.input));
    needed.push(answer);
    sent.add(message);
  };
  for (const [index, { role, input }] of acts.entries()) {
    collect(index);
    need(messageOf(input));
    const effect = role.table.effect(states.get(role) ?? 0, input);
    if (effect === undefined) throw new Error("a step that the search has found is not allowed");
    states.set(role, effect.next);
    for (const message of messages.in(effect.sent)) sent.add(message);
  }
  return acts
    .flatMap((act, index) => [...needed.filter(({ after }) => after === index), act])
    .map(({ role, input }) => ({ role, input }));
}
