/** The machine of a run with `--tables`. The nodes import this module. */
import { defineMachine, table } from "@synod/machines/internal";
import { fileURLToPath } from "node:url";
import { batchOf, digestOf, type BallastRow } from "./ballast.ts";

export interface Account {
  readonly id: number;
  readonly cents: number;
}

export interface Transfer {
  /** The client gives each transfer a name of its own. */
  readonly name: string;
  readonly from: number;
  readonly to: number;
  readonly cents: number;
}

/** The key is not the name, so a transfer that ran twice would have two entries. */
export interface Entry extends Transfer {
  readonly number: number;
}

/** In a bundle, only the URL still names this module. */
export const bankFile = fileURLToPath(import.meta.url);
export const accountCount = 50;

export const bank = defineMachine(import.meta, {
  name: "bank",
  version: 1,
  tables: {
    accounts: table<Account>()({ key: "id", indexes: { byCents: ["cents"] } }),
    ledger: table<Entry>()({ key: "number", indexes: { byPayer: ["from"] } }),
    ballast: table<BallastRow>()({ key: ["batch", "place"] }),
  },
  commands: {
    transfer({ accounts, ledger }, transfer: Transfer) {
      const { from, to, cents } = transfer;
      accounts.put({ id: from, cents: (accounts.get(from)?.cents ?? 0) - cents });
      accounts.put({ id: to, cents: (accounts.get(to)?.cents ?? 0) + cents });
      ledger.insert({ ...transfer, number: ledger.count() + 1 });
    },
    fill({ ballast }, { batch, edition }: Pick<BallastRow, "batch" | "edition">) {
      // A call without an answer may arrive after later ones.
      if (edition <= (ballast.get([batch, 0])?.edition ?? 0)) return;
      for (const row of batchOf(batch, edition)) ballast.put(row);
    },
  },
  queries: {
    summary: ({ accounts, ledger, ballast }) => ({
      accounts: [...accounts.rows()],
      byCents: [...accounts.byCents.rows()],
      counts: {
        accounts: accounts.count(),
        ledger: ledger.count(),
        byPayer: Array.from({ length: accountCount }, (_, id) => ledger.byPayer.count([id])),
        ballast: ballast.count(),
      },
    }),
    ledger: ({ ledger }, after: string | undefined) => ledger.page({ after, limit: 2000 }),
    byPayer: ({ ledger }, after: string | undefined) => ledger.byPayer.page({ after, limit: 2000 }),
    digests: ({ ballast }, batches: readonly number[]) => batches.map((batch) => digestOf(ballast.rows([batch]))),
  },
});
