/** `synod console`: serves the page for operators to this machine until the program is stopped. */
import * as Effect from "effect/Effect";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { wholeNumber } from "@synod/cli/command-line";
import { attempt, failWith } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { connectWith, place, settingsOf } from "../connection/reach.ts";
import { openConsole } from "./open.ts";
import { remoteSource } from "./source.ts";

const port = wholeNumber("port", 0, 65_535).pipe(
  Flag.withDescription("The port on 127.0.0.1. Default: 0, which means any free port"),
  Flag.withDefault(0),
);

export const consoleCommand = Command.make(
  "console",
  { port, ...place },
  Effect.fnUntraced(
    function* ({ port: asked, ...flags }) {
      const settings = yield* settingsOf(flags);
      const cluster = yield* connectWith(settings);
      const { link } = yield* Effect.acquireRelease(
        attempt(() => openConsole(remoteSource(cluster, settings), asked)),
        (served) => Effect.sync(() => served.close()),
      );
      // No browser is started with the link, because other users of this machine could read its arguments.
      yield* print(`the console is at ${link} until Ctrl-C`);
      yield* Effect.never;
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription(
    "Serve a web page with the nodes, keys, machines, queues, workflows, schedules and locks of a running cluster, and print its link. Whoever has the link on this machine acts with your credentials",
  ),
  Command.withShortDescription("shows a running cluster in your browser"),
);
