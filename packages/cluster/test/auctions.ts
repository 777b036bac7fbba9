/** Machines for the tests of `defineMachine`. Worker threads import this module. */
import { defineMachine } from "@synod/machines";
import { z } from "zod";

export class TooLow extends Error {
  readonly highest: number;

  constructor(highest: number) {
    super(`bid more than ${highest}`);
    this.highest = highest;
  }
}

interface Auction {
  highest: number;
  bids: number[];
  openedAt: Date;
  closings: number;
}

export const auctions = defineMachine(import.meta, {
  name: "auctions",
  version: 1,
  initial: () => new Map<string, Auction>(),
  inputs: { bid: z.object({ id: z.string(), cents: z.coerce.number().int().positive() }) },
  errors: { TooLow },
  commands: {
    open(state, { id, ms }: { id: string; ms: number }, { after, now }) {
      state.set(id, { highest: 0, bids: [], openedAt: new Date(now), closings: 0 });
      return after(ms).close({ id });
    },
    bid(state, { id, cents }) {
      const auction = state.get(id);
      if (auction === undefined) throw new RangeError(`no auction ${id}`);
      auction.bids.push(cents);
      if (cents <= auction.highest) throw new TooLow(auction.highest);
      auction.highest = cents;
      return { isHighest: true };
    },
    close(state, { id }: { id: string }) {
      const auction = state.get(id);
      if (auction !== undefined) auction.closings += 1;
    },
    extend(_state, { timer, id, ms }: { timer: number; id: string; ms: number }, { after, cancel }) {
      cancel(timer);
      cancel(after(0).close({ id }));
      after(ms).close({ id });
    },
    echo: (_state, value: unknown) => value,
    draw: (_state, _nothing: undefined, { random }) => random(),
  },
  queries: {
    highest: (state, id: string) => state.get(id)?.highest,
    auction: (state, id: string) => state.get(id),
    count: (state) => state.size,
  },
});

export const account = defineMachine(import.meta, {
  name: "account",
  version: 1,
  initial: () => ({ cents: 0 }),
  commands: { pay: (state, cents: number) => (state.cents += cents) },
  queries: { balance: (state) => state.cents },
});

const withFees = {
  name: "account",
  version: 2,
  initial: () => ({ balance: 0, fees: 0 }),
  commands: {
    pay(state: { balance: number; fees: number }, cents: number) {
      state.fees += 1;
      return (state.balance += cents - 1);
    },
  },
  queries: { balance: (state: { balance: number }) => state.balance },
};

export const accountWithFees = defineMachine(import.meta, {
  ...withFees,
  previous: account,
  migrate: ({ cents }) => ({ balance: cents, fees: 0 }),
});

export const onlyVersion3 = defineMachine(import.meta, {
  ...withFees,
  version: 3,
  previous: defineMachine(import.meta, withFees),
});

export const failingMigration = defineMachine(import.meta, {
  ...withFees,
  version: 4,
  previous: account,
  migrate(old) {
    old.cents = -1;
    throw new Error("not finished");
  },
});

export const echoes = defineMachine(import.meta, {
  name: "echoes",
  version: 1,
  initial: () => ({}),
  commands: {},
  queries: { echo: (_state, input: { id: string }) => input },
});
