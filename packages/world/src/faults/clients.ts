/**
 * Difficult behaviour of clients. Each kind has the name of a field of `ClientBehaviour`.
 */
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { ClientBehaviour } from "../behaviour.ts";
import type { FaultKind } from "./fault.ts";

/** The amount is the probability of this behaviour, at most `most`. */
function mannerKind(name: keyof ClientBehaviour, title: string, most: number): FaultKind {
  return {
    name,
    group: "clients",
    title,
    draw: (randomness) => ({
      microseconds: randomness.integer(200, 4000) * ms,
      nodes: [],
      amount: (randomness.integer(1, 10) * most) / 10,
    }),
    begin({ amount }, { manners }) {
      manners[name] += amount;
      return () => {
        manners[name] = Math.max(0, manners[name] - amount);
      };
    },
  };
}

export const clientsFaults: readonly FaultKind[] = [
  mannerKind("impatience", "clients stop waiting after 10 to 400 milliseconds, and send another request", 0.6),
  mannerKind("fickleness", "clients cancel their requests", 0.5),
  mannerKind("repetition", "copies of clients' messages arrive up to a second later, at any node", 0.5),
  mannerKind("departure", "clients leave during a request, and return with a new session", 0.2),
  mannerKind("crowding", "clients send several requests at once, in one session", 0.5),
];
