/** The smallest possible state machine of a user. Its speed shows the cost that every such machine has. */
import { jsonMachine } from "@synod/machines";

/** The name of a counter. The command increases it and returns its value. */
export type Count = string;

export const newCounter = () =>
  jsonMachine<Map<string, number>, Count, number, null, number>({
    name: "bench-counter/1",
    initial: () => new Map(),
    apply(counts, name) {
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      return count;
    },
    query: (counts) => counts.size,
  });
