import { defineMachine, table, testMachine } from "@synod/world";
import { expect, test } from "vitest";

interface Account {
  id: number;
  cents: number;
}

function bank(fee: number) {
  return defineMachine(import.meta, {
    name: "bank",
    version: 1,
    tables: { accounts: table<Account>()({ key: "id", indexes: { byCents: ["cents"] } }) },
    commands: {
      transfer({ accounts }, { from, to }: { from: number; to: number }) {
        accounts.put({ id: from, cents: (accounts.get(from)?.cents ?? 0) - 1 - fee });
        accounts.put({ id: to, cents: (accounts.get(to)?.cents ?? 0) + 1 });
        if (from === to) throw new Error("it is the same account");
      },
    },
    queries: { debtors: ({ accounts }) => accounts.byCents.count({ to: 0 }) },
  });
}

function check(fee: number) {
  return testMachine(bank(fee), {
    seeds: 2,
    calls: (machine, random) =>
      random.chance(0.7)
        ? machine.transfer({ from: random.integer(1, 5), to: random.integer(1, 5) })
        : machine.debtors(),
    invariant: ({ accounts }) => accounts.byCents.page().rows.reduce((sum, { cents }) => sum + cents, 0) === 0,
  });
}

test("an invariant reads the tables after each command", async () => {
  await check(0);
  await expect(check(1)).rejects.toThrow("the invariant fails after the command transfer");
});
