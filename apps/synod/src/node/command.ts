/** `synod node`: runs one node of a cluster until it is stopped. */
import { logFormats, nodeVariables, loadConfig } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { failNode } from "@synod/cli/failure";
import { configFile, flagsOf, typedFlags } from "./flags.ts";
import { startNode } from "./run.ts";

const log = Flag.Literals("log", logFormats).pipe(
  Flag.withDescription("The format of the log on stderr: text (the default) or json"),
  Flag.withDefault("text"),
);

export const nodeCommand = Command.make(
  "node",
  { config: configFile, log, ...flagsOf(nodeVariables) },
  Effect.fnUntraced(
    function* ({ config, log: format, ...flags }) {
      const settings = yield* loadConfig({ file: Option.getOrUndefined(config), flags: typedFlags(flags) });
      const { ended } = yield* startNode(settings, format);
      yield* ended;
    },
    Effect.scoped,
    failNode,
  ),
).pipe(
  Command.withDescription("Run one node of a cluster until SIGINT or SIGTERM stops it"),
  Command.withShortDescription("runs one node of a cluster"),
  Command.withExamples([
    {
      command: "synod node --peers a.example,b.example,c.example --secret-file secret --data /var/lib/synod",
      description: "The same command on each of three machines forms a cluster",
    },
    { command: "synod node --config D/node1/node.yaml", description: "Runs a node from synod init" },
  ]),
);
