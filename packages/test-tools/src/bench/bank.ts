/** The machine for the operation `command`. The executor's thread imports this module. */
import { defineMachine } from "@synod/machines/internal";

interface Account {
  readonly owner: string;
  cents: number;
  transfers: number;
}

export const bank = defineMachine(import.meta, {
  name: "bank",
  version: 1,
  initial: () => new Map<number, Account>(),
  commands: {
    open(accounts, { first, count }: { first: number; count: number }) {
      for (let id = first; id < first + count; id++)
        accounts.set(id, { owner: `owner ${id}`, cents: 1_000_000, transfers: 0 });
    },
    transfer(accounts, { from, to, cents }: { from: number; to: number; cents: number }) {
      const payer = accounts.get(from);
      const payee = accounts.get(to);
      if (payer === undefined || payee === undefined) throw new RangeError("there is no such account");
      if (payer.cents < cents) return false;
      payer.cents -= cents;
      payee.cents += cents;
      payer.transfers += 1;
      return true;
    },
  },
});
