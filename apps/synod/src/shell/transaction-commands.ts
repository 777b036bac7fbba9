/** The prompt's commands for transactions. */
import type { TransactionClient } from "@synod/client";
import { ShellError, type ShellCommands } from "@synod/client/internal/prompt";

export function transactionCommands(
  client: Pick<TransactionClient, "begin" | "put" | "getBytes" | "commit" | "abort">,
): ShellCommands {
  let begun: number | undefined;
  /** A script cannot read the number from a reply, so "-" stands for the latest transaction. */
  const numberOf = (word: string): number => {
    if (word === "-" && begun !== undefined) return begun;
    if (/^\d{1,15}$/.test(word)) return Number(word);
    throw new ShellError(
      `expected the number of a transaction, as printed by begin, or - for the latest, got '${word}'`,
    );
  };
  return {
    begin: {
      usage: "begin",
      help: "begins a transaction and prints its number, which is TX below; - means the latest one",
      words: 0,
      run: async () => {
        begun = await client.begin();
        return begun;
      },
    },
    put: {
      usage: "put TX KEY VALUE",
      help: "writes a key in a transaction; aborts it if another transaction is writing the same key",
      words: 3,
      endsWithText: true,
      run: async ([transaction = "", key = "", value = ""]) => {
        await client.put(numberOf(transaction), key, value);
        return undefined;
      },
    },
    get: {
      usage: "get KEY",
      help: "prints the committed value, or (nil)",
      words: 1,
      run: async ([key = ""]) => (await client.getBytes(key)) ?? null,
    },
    commit: {
      usage: "commit TX",
      help: "writes all changes of a transaction or none; prints committed or aborted",
      words: 1,
      run: async ([transaction = ""]) => ((await client.commit(numberOf(transaction))) ? "committed" : "aborted"),
    },
    abort: {
      usage: "abort TX",
      help: "aborts a transaction",
      words: 1,
      run: async ([transaction = ""]) => {
        await client.abort(numberOf(transaction));
        return undefined;
      },
    },
  };
}
