/** The machines for the operations `command` and `table`. The executor's thread imports this module. */
import { defineMachine, table } from "@synod/machines/internal";

interface Account {
  readonly owner: string;
  cents: number;
  transfers: number;
}

interface Opening {
  readonly first: number;
  readonly count: number;
}

interface Transfer {
  readonly from: number;
  readonly to: number;
  readonly cents: number;
}

const startCents = 1_000_000;

const inMap = defineMachine(import.meta, {
  name: "bank",
  version: 1,
  initial: () => new Map<number, Account>(),
  commands: {
    open(accounts, { first, count }: Opening) {
      for (let id = first; id < first + count; id++)
        accounts.set(id, { owner: `owner ${id}`, cents: startCents, transfers: 0 });
    },
    transfer(accounts, { from, to, cents }: Transfer) {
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

const inTable = defineMachine(import.meta, {
  name: "table-bank",
  version: 1,
  tables: { accounts: table<Account & { readonly id: number }>({ key: "id" }) },
  commands: {
    open({ accounts }, { first, count }: Opening) {
      for (let id = first; id < first + count; id++)
        accounts.insert({ id, owner: `owner ${id}`, cents: startCents, transfers: 0 });
    },
    transfer({ accounts }, { from, to, cents }: Transfer) {
      const payer = accounts.get(from);
      const payee = accounts.get(to);
      if (payer === undefined || payee === undefined) throw new RangeError("there is no such account");
      if (payer.cents < cents || from === to) return false;
      accounts.update(from, { cents: payer.cents - cents, transfers: payer.transfers + 1 });
      accounts.update(to, { cents: payee.cents + cents });
      return true;
    },
  },
});

/** By operation. */
export const banks = { command: inMap, table: inTable };
