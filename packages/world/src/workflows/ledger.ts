/** The machine that simulated runs call. It counts how often each entry was booked. */
import { defineMachine } from "@synod/machines/internal";

export const ledger = defineMachine(import.meta, {
  name: "ledger",
  version: 1,
  initial: () => new Map<string, number>(),
  commands: {
    book(counts, entry: string): number {
      const count = (counts.get(entry) ?? 0) + 1;
      counts.set(entry, count);
      return count;
    },
  },
  queries: { repeated: (counts) => [...counts].filter(([, count]) => count > 1).map(([entry]) => entry) },
});
