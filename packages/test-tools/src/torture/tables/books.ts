/** Compares a node's rows with the transfers that the clients have made. It uses only arrays and maps. */
import { isDeepStrictEqual } from "node:util";
import { accountCount, type Account, type Entry, type Transfer } from "./bank.ts";

/** What the queries of one node have returned. */
export interface Books {
  readonly accounts: readonly Account[];
  readonly byCents: readonly Account[];
  readonly ledger: readonly Entry[];
  readonly byPayer: readonly Entry[];
  readonly counts: {
    readonly accounts: number;
    readonly ledger: number;
    readonly byPayer: readonly number[];
    readonly ballast: number;
  };
}

export interface Known {
  /** By name. */
  readonly sent: ReadonlyMap<string, Transfer>;
  /** The names of the transfers that were acknowledged, or that a node has shown. */
  readonly certain: ReadonlySet<string>;
  readonly ballastRows: number;
}

/** Describes the first contradiction, if there is one. */
export function faultOfBooks(books: Books, { sent, certain, ballastRows }: Known): string | undefined {
  const { ledger } = books;
  const names = new Set<string>();
  const balances = new Map<number, number>();
  for (const { number, ...transfer } of ledger) {
    const { name, from, to, cents } = transfer;
    if (number !== names.size + 1) return `the ledger has entry ${number} after entry ${names.size}`;
    if (names.has(name)) return `the transfer ${name} is in the ledger twice`;
    if (!isDeepStrictEqual(transfer, sent.get(name))) return `no client has sent ${JSON.stringify(transfer)}`;
    names.add(name);
    balances.set(from, (balances.get(from) ?? 0) - cents);
    balances.set(to, (balances.get(to) ?? 0) + cents);
  }
  for (const name of certain) if (!names.has(name)) return `the transfer ${name} is missing from the ledger`;
  const accounts = [...balances].map(([id, cents]) => ({ id, cents })).toSorted((one, other) => one.id - other.id);
  const byPayer = Array.from({ length: accountCount }, (_, id) => ledger.filter(({ from }) => from === id));
  const counts = {
    accounts: accounts.length,
    ledger: ledger.length,
    byPayer: byPayer.map(({ length }) => length),
    ballast: ballastRows,
  };
  const byCents = accounts.toSorted((one, other) => one.cents - other.cents);
  return (
    difference("the table of accounts", books.accounts, accounts) ??
    difference("the index of accounts", books.byCents, byCents) ??
    difference("the index of the ledger", books.byPayer, byPayer.flat()) ??
    difference("the list of counts", [books.counts], [counts])
  );
}

function difference(what: string, found: readonly object[], expected: readonly object[]): string | undefined {
  for (let at = 0; at < Math.max(found.length, expected.length); at++) {
    const is = found[at];
    const should = expected[at];
    if (is !== undefined && should !== undefined && isDeepStrictEqual({ ...is }, should)) continue;
    return `${what} has ${JSON.stringify(is) ?? "nothing"} in place of ${JSON.stringify(should) ?? "nothing"}`;
  }
  return undefined;
}
