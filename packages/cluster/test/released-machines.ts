/** The code with which 80e01a96 wrote `released/format-4-with-timers` and `released/peer-with-machines`. It must not change. */
import { defineMachine } from "@synod/machines";

export class SoldOut extends Error {}

interface Hold {
  readonly seat: string;
  readonly code: number;
}

const initial = () => ({ holds: new Map<string, Hold>(), expired: [] as string[] });

export const seatsV1 = defineMachine(import.meta, {
  name: "seats",
  version: 1,
  initial,
  errors: { SoldOut },
  commands: {
    hold(state, { seat, ms }: { seat: string; ms: number }, { after, random }) {
      if (state.holds.has(seat)) throw new SoldOut(`${seat} is taken`);
      state.holds.set(seat, { seat, code: random() });
      return after(ms).expire({ seat });
    },
    expire(state, { seat }: { seat: string }) {
      state.holds.delete(seat);
      state.expired.push(seat);
    },
    keep: (_state, timer: number, { cancel }) => cancel(timer),
  },
  queries: { held: ({ holds }) => [...holds.keys()], expired: ({ expired }) => expired },
});

/** The cluster has never run this version. */
export const seats = defineMachine(import.meta, {
  name: "seats",
  version: 2,
  previous: seatsV1,
  migrate: (old) => ({ ...old, heldAtUpgrade: old.holds.size }),
  initial: () => ({ ...initial(), heldAtUpgrade: 0 }),
  errors: { SoldOut },
  commands: seatsV1.commands,
  queries: { ...seatsV1.queries, heldAtUpgrade: ({ heldAtUpgrade }) => heldAtUpgrade },
});
