/** A correct machine with time, randomness, timers, errors and a migration, and calls for it. */
import { defineMachine } from "@synod/machines";
import type { MachineTest } from "../../src/index.ts";

interface Auction {
  highest: number;
  openedAt: Date;
  closings: number;
  luck: number;
}

const first = defineMachine(import.meta, {
  name: "auctions",
  version: 1,
  initial: () => new Map<string, number>(),
  commands: {
    open: (state, id: string, { after }) => void (state.set(id, 0), after(60_000).close(id)),
    bid: (state, { id, cents }: { id: string; cents: number }) => void state.set(id, cents),
    close: () => undefined,
  },
});

export const auctions = defineMachine(import.meta, {
  name: "auctions",
  version: 2,
  previous: first,
  migrate: (old) =>
    new Map([...old].map(([id, highest]) => [id, { highest, openedAt: new Date(0), closings: 0, luck: 0 }])),
  initial: () => new Map<string, Auction>(),
  commands: {
    open(state, id: string, { after, now, random }) {
      state.set(id, { highest: 0, openedAt: new Date(now), closings: 0, luck: random() });
      after(random() < 0.5 ? 100 : 3_600_000).close(id);
      return id;
    },
    bid(state, { id, cents }: { id: string; cents: number }) {
      const auction = state.get(id);
      if (auction === undefined || cents <= auction.highest) throw new RangeError("too low");
      auction.highest = cents;
    },
    close(state, id: string) {
      const auction = state.get(id);
      if (auction !== undefined) auction.closings += 1;
    },
  },
  queries: { highest: (state, id: string) => state.get(id)?.highest },
});

export const calls: MachineTest<typeof auctions>["calls"] = (machine, random, step) => {
  const id = `lot ${step - (step % 10)}`;
  if (step % 10 === 0) return machine.open(id);
  return random.chance(0.6) ? machine.bid({ id, cents: random.integer(1, 999) }) : machine.highest(id);
};
