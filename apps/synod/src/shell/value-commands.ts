/** The prompt's commands for values that a primary stores. */
import type { PrimaryClient } from "@synod/client";
import type { ShellCommands } from "@synod/client/internal/prompt";

export function valueCommands(client: Pick<PrimaryClient, "put" | "getBytes" | "delete">): ShellCommands {
  return {
    put: {
      usage: "put KEY VALUE",
      help: "stores a value on the primary and its backup",
      words: 2,
      endsWithText: true,
      run: async ([key = "", value = ""]) => {
        await client.put(key, value);
        return undefined;
      },
    },
    get: {
      usage: "get KEY",
      help: "prints the value that the primary has, or (nil)",
      words: 1,
      run: async ([key = ""]) => (await client.getBytes(key)) ?? null,
    },
    delete: {
      usage: "delete KEY",
      help: "deletes a value",
      words: 1,
      run: async ([key = ""]) => {
        await client.delete(key);
        return undefined;
      },
    },
  };
}
