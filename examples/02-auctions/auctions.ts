// A bank ledger as a replicated state machine.
import { jsonMachine } from "synod/machines";

export type Command =
  | { readonly kind: "deposit"; readonly account: string; readonly cents: number }
  | { readonly kind: "transfer"; readonly from: string; readonly to: string; readonly cents: number };

// A Map, because clients choose the names: every object already has a property named "constructor".
type Accounts = Map<string, number>;

export const newLedger = () =>
  jsonMachine<Accounts, Command, number, string, number>({
    name: "ledger/1",
    initial: () => new Map(),
    parse,
    // Returns the new balance. Every node runs each command and must get the same result, so there is no clock and no
    // randomness here. An error refuses the command, and changes nothing.
    apply(accounts, command) {
      const balanceOf = (account: string): number => accounts.get(account) ?? 0;
      switch (command.kind) {
        case "deposit":
          accounts.set(command.account, balanceOf(command.account) + command.cents);
          return balanceOf(command.account);
        case "transfer":
          if (balanceOf(command.from) < command.cents) throw new Error("not enough money");
          accounts.set(command.from, balanceOf(command.from) - command.cents);
          accounts.set(command.to, balanceOf(command.to) + command.cents);
          return balanceOf(command.from);
      }
    },
    query: (accounts, account) => accounts.get(account) ?? 0,
  });

// A client may send anything. An error here refuses the command.
function parse(json: unknown): Command {
  const { kind, account, from, to, cents } = Object(json);
  if (!Number.isSafeInteger(cents) || cents < 0) throw new TypeError("cents must be an integer from 0");
  if (kind === "deposit" && typeof account === "string") return { kind, account, cents };
  if (kind === "transfer" && typeof from === "string" && typeof to === "string") return { kind, from, to, cents };
  throw new TypeError("expected a deposit to an account, or a transfer from one to another");
}
