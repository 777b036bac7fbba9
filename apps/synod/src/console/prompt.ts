/** The command `console` at the prompt of `synod up`, whose cluster no other process can reach. */
import type { ShellCommand } from "@synod/client/internal/prompt";
import type { Served } from "./server.ts";
import type { Source } from "./source.ts";

export function offerConsole(cluster: Source["cluster"]): { readonly command: ShellCommand; close(): void } {
  let served: Served | undefined;
  let isClosed = false;
  const run = async (): Promise<string> => {
    const { openConsole } = await import("./open.ts");
    const opened = served ?? (await openConsole({ cluster, name: "synod up", mayWrite: true }, 0));
    // Ctrl-C does not wait for a command, so the prompt may have ended, or run this one again.
    if (isClosed || opened !== (served ??= opened)) opened.close();
    return (served ?? opened).link;
  };
  return {
    command: { usage: "console", help: "prints the link of a web page that shows this cluster", words: 0, run },
    close: () => {
      isClosed = true;
      served?.close();
    },
  };
}
