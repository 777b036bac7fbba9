/** Machines with the mistakes that users make. The executor's thread imports this module. */
import { defineMachine } from "@synod/machines";
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";

const descend = (depth: number): number => descend(depth + 1) + 1;

function spin(): never {
  for (;;);
}

export const stock = defineMachine(import.meta, {
  name: "stock",
  version: 1,
  initial: () => ({ left: 2 }),
  commands: {
    take(state) {
      if (--state.left < 0) throw new RangeError("sold out");
    },
  },
  queries: { left: (state) => state.left },
});

export const careless = defineMachine(import.meta, {
  name: "careless",
  version: 1,
  initial: () => ({
    orders: new Map<string, number>(),
    words: {} as Record<string, { count: number }>,
    rows: [] as { cents: number; note: string }[],
  }),
  commands: {
    order(state) {
      const id = randomUUID();
      state.orders.set(id, Date.now() + Math.random());
      return [id, state.orders.get(id)] as const;
    },
    orderAndMail(state, id: string, { queue, machine }) {
      state.orders.set(id, 0);
      queue("mails").add({ id });
      machine(stock).take();
    },
    loop(state) {
      state.orders.clear();
      spin();
    },
    poll(state) {
      void (async () => {
        while (state.orders.size === 0) await Promise.resolve();
      })();
    },
    recurse: (state) => (state.orders.clear(), descend(0)),
    exit: (state) => (state.orders.clear(), process.exit(3)),
    count: (state, word: string) => ++(state.words[word] ??= { count: 0 }).count,
    fill(state, { count, note }: { count: number; note: string }) {
      for (let cents = 0; cents < count; cents++) state.rows.push({ cents, note });
    },
    empty: (state) => void (state.rows = []),
  },
  queries: {
    orders: (state) => state.orders,
    words: (state) => Object.entries(state.words),
    clone: (state) => structuredClone(state.orders),
    equals: (state, other: Map<string, number>) => [
      isDeepStrictEqual(state.orders, other),
      isDeepStrictEqual(other, state.orders),
    ],
    sum: (state) => state.rows.reduce((sum, { cents }) => sum + cents, 0),
    slow(_state, runs: string) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700);
      return slowRuns.push(runs);
    },
    endless: () => spin(),
  },
});

const slowRuns: string[] = [];

const shopWith = (cents: number) =>
  defineMachine(import.meta, {
    name: "shop",
    version: 1,
    initial: (): number[] => [],
    commands: { buy: (state) => (state.push(cents), cents) },
    queries: { paid: (state) => state },
  });

/** The same machine before and after its author has edited a command. */
export const shop = shopWith(5000);
export const editedShop = shopWith(5150);
