import { defineMachine } from "synod/machines";
import { z } from "zod";

export class TooLow extends Error {
  readonly highest: number;

  constructor(highest: number) {
    super(`bid more than ${highest} cents`);
    this.highest = highest;
  }
}

export const auctions = defineMachine(import.meta, {
  name: "auctions",
  version: 1,
  initial: () => new Map<string, { highest: number; isOpen: boolean }>(),
  inputs: { bid: z.object({ id: z.string(), cents: z.int().positive() }) },
  errors: { TooLow },
  commands: {
    open(state, { id, ms }: { id: string; ms: number }, { after }) {
      state.set(id, { highest: 0, isOpen: true });
      after(ms).close(id);
    },
    bid(state, { id, cents }) {
      const auction = state.get(id);
      if (!auction?.isOpen) throw new RangeError(`the auction ${id} is not open`);
      if (cents <= auction.highest) throw new TooLow(auction.highest);
      auction.highest = cents;
    },
    close(state, id: string) {
      const auction = state.get(id);
      if (auction) auction.isOpen = false;
    },
  },
  queries: { auction: (state, id: string) => state.get(id) },
});
