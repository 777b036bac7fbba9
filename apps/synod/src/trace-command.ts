/** The flags of `synod trace`, and their checks. */
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { json } from "@synod/cli/command-line";
import { failWith } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { listScenarios, trace } from "./trace.ts";

export const traceCommand = Command.make(
  "trace",
  {
    protocol: Argument.String("PROTOCOL").pipe(
      Argument.withDescription("The protocol, such as basic or multi"),
      Argument.optional,
    ),
    scenario: Argument.String("SCENARIO").pipe(
      Argument.withDescription("The scenario; --list shows all of them"),
      Argument.optional,
    ),
    list: Flag.Boolean("list").pipe(Flag.withDescription("List the scenarios"), Flag.withDefault(false)),
    json,
  },
  ({ list, json: asJson, ...names }) => {
    const protocol = Option.getOrUndefined(names.protocol);
    const scenario = Option.getOrUndefined(names.scenario);
    const columns = process.stdout.isTTY ? process.stdout.columns : undefined;
    const settings = { protocol, scenario, json: asJson, columns };
    return (list ? listScenarios(settings) : trace(settings)).pipe(Effect.flatMap(print), failWith);
  },
).pipe(
  Command.withDescription("Run a scenario with the real roles and draw the messages"),
  Command.withShortDescription("draws the messages of a scenario"),
  Command.withExamples([
    { command: "synod trace --list", description: "All scenarios" },
    { command: "synod trace basic no-failure", description: "A sequence diagram" },
  ]),
);
