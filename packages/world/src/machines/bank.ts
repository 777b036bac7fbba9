/**
 * The machines of ordinary seeds. They use all that a command may: timers, other machines, jobs, shared objects, errors after
 * writes, and a clock and random numbers from outside. The state stays small, because the model copies it for each command.
 */
import { defineMachine, type CommandContext, type MachineDefinition } from "@synod/machines/internal";
import type { NextCall } from "./calls.ts";

interface Account {
  balance: number;
  memo: string;
}

interface Bank {
  readonly accounts: Map<string, Account>;
  /** One of the accounts. */
  lastPaid: Account | undefined;
  /** The timer of each hold. */
  readonly holds: Record<string, number>;
  changedAt: number;
  /** What each `migrate` was told. */
  readonly migrations: string[];
}

interface Transfer {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

const names = ["ann", "bob", "eve", "joe"];
const keptNotes = 5;
const keptReceipts = 6;

export const audit = defineMachine(import.meta, {
  name: "audit",
  version: 1,
  initial: () => ({ count: 0, notes: [] as { readonly id: number; readonly at: Date }[] }),
  commands: {
    note(state, id: number) {
      if (state.notes.push({ id, at: new Date() }) > keptNotes) state.notes.shift();
      if (Math.random() < 0.2) throw new RangeError("the auditor is away");
      return (state.count += 1);
    },
  },
});

function commandsWith(fee: number) {
  return {
    transfer(state: Bank, { id, from, to, amount }: Transfer, { now, random, machine, queue }: CommandContext) {
      const payer = accountOf(state, from);
      const payee = accountOf(state, to);
      payer.balance -= amount + fee;
      payee.balance += amount + Math.floor(3 * random());
      state.lastPaid = payee;
      state.changedAt = now;
      let note: number | undefined;
      try {
        note = machine(audit).note(id);
      } catch (failure) {
        if (id % 2 === 0) throw failure;
      }
      const receipt = queue("receipts").add({ id }, { id: `receipt ${id % keptReceipts}`, delayMs: 20 });
      if (payer.balance < 0) throw new RangeError(`${from} lacks ${-payer.balance}`);
      return { id, note, receipt, balance: payer.balance };
    },
    write(state: Bank, { id, name, length }: { readonly id: number; readonly name: string; readonly length: number }) {
      accountOf(state, name).memo = `${id} at ${Date.now()}`.padEnd(length, ".");
      return id;
    },
    close: (state: Bank, name: string) => state.accounts.delete(name),
    hold(
      state: Bank,
      { name, ms }: { readonly name: string; readonly ms: number },
      context: CommandContext<"release">,
    ) {
      context.cancel(state.holds[name] ?? 0);
      return (state.holds[name] = context.after(ms).release(name));
    },
    release(state: Bank, name: string) {
      delete state.holds[name];
      accountOf(state, name).balance += 10;
      if (Math.random() < 0.05) throw new RangeError("the release has failed");
    },
  };
}

function accountOf({ accounts }: Bank, name: string): Account {
  const account = accounts.get(name) ?? { balance: 100, memo: "" };
  if (!accounts.has(name)) accounts.set(name, account);
  return account;
}

const common = {
  name: "bank",
  initial: (): Bank => ({ accounts: new Map(), lastPaid: undefined, holds: {}, changedAt: 0, migrations: [] }),
  queries: {
    balances: ({ accounts }: Bank) => Array.from(accounts, ([name, { balance }]) => `${name} ${balance}`).join(),
    account: (state: Bank, name: string, { now }: { readonly now: number }) => ({
      account: state.accounts.get(name),
      lastPaid: state.lastPaid,
      isPast: state.changedAt <= now,
    }),
  },
};

function versionOf(version: number) {
  return { ...common, version, commands: commandsWith(version - 1) };
}

function migrationTo(version: number): (old: Bank, from: number) => Bank {
  return (old, from) => {
    for (const account of old.accounts.values()) account.balance = Math.ceil(account.balance + 50 * Math.random());
    old.migrations.push(`${from} to ${version}`);
    return old;
  };
}

export const bank = defineMachine(import.meta, versionOf(1));
const second = defineMachine(import.meta, { ...versionOf(2), migrate: migrationTo(2) });
const third = defineMachine(import.meta, { ...versionOf(3), previous: second, migrate: migrationTo(3) });

/** All versions in order. They have each way to convert a state: by `migrate`, by `previous`, and by both, also with a gap. */
export const banks: readonly MachineDefinition[] = [
  bank,
  second,
  third,
  defineMachine(import.meta, { ...versionOf(4), previous: third }),
  defineMachine(import.meta, { ...versionOf(5), previous: third, migrate: migrationTo(5) }),
  defineMachine(import.meta, { ...versionOf(6), migrate: migrationTo(6) }),
];

export const bankCalls: NextCall<typeof bank> = (machine, random, id) => {
  const name = random.pick(names);
  return random.pick([
    () => machine.transfer({ id, from: name, to: random.pick(names), amount: random.integer(1, 90) }),
    () => machine.transfer({ id, from: name, to: random.pick(names), amount: 1 }),
    () => machine.hold({ name, ms: random.pick([0, 10, 100, 3_600_000]) }),
    () => (random.chance(0.2) ? machine.close(name) : machine.write({ id, name, length: random.pick([0, 0, 600]) })),
    () => machine.balances(),
    () => machine.account(name),
  ])();
};
