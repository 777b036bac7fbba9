/** The prompt's commands for named decrees. */
import type { DecreeClient } from "@synod/client";
import type { ShellCommands } from "@synod/client/internal/prompt";

export function decreeCommands(client: Pick<DecreeClient, "proposeBytes">): ShellCommands {
  return {
    propose: {
      usage: "propose NAME VALUE",
      help: "proposes a value for a name, and prints the value that was chosen",
      words: 2,
      endsWithText: true,
      run: async ([name = "", value = ""]) => client.proposeBytes(name, value),
    },
  };
}
