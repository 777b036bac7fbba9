/** The commands that use the simulator: `check`, `replay` and `museum`. */
import { exhibits } from "@synod/simulator";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { json } from "@synod/cli/command-line";
import { failWith, ProgramError } from "@synod/cli/failure";
import { pathFlag } from "@synod/cli/path-flag";
import { check } from "./check.ts";
import * as flags from "./flags.ts";
import { museum } from "./museum.ts";
import { replayLink } from "./replay-link.ts";
import { replay } from "./replay.ts";
import { listExhibits, tellStories } from "./stories.ts";

const targets = { protocol: flags.protocol, exhibit: flags.exhibit };

/** Refuses two options that contradict each other. */
function notBoth(
  command: string,
  one: readonly [name: string, value: Option.Option<unknown>],
  other: readonly [name: string, value: Option.Option<unknown>],
): Effect.Effect<void, ProgramError> {
  if (Option.isNone(one[1]) || Option.isNone(other[1])) return Effect.void;
  return Effect.fail(new ProgramError({ message: `${command}: expected --${one[0]} or --${other[0]}, not both` }));
}

const checkCommand = Command.make(
  "check",
  {
    ...targets,
    seeds: flags.seeds,
    seconds: flags.seconds,
    nodes: flags.nodes,
    liars: flags.liars,
    length: flags.length,
    faults: flags.faults,
    json,
  },
  (given) => {
    const seconds = Option.getOrUndefined(given.seconds);
    // Searches for a time begin at the present time in milliseconds. So two of them run different seeds, unless one
    // runs more than a thousand seeds per second.
    const soaked = { first: Date.now(), last: Number.MAX_SAFE_INTEGER };
    const range = Option.getOrElse(given.seeds, () => (seconds === undefined ? flags.usualSeeds : soaked));
    return Effect.gen(function* () {
      yield* notBoth("check", ["seeds", given.seeds], ["seconds", given.seconds]);
      yield* notBoth("check", ["protocol", given.protocol], ["exhibit", given.exhibit]);
      yield* Effect.scoped(
        check({
          target: flags.targetOf(given),
          nodes: Option.getOrUndefined(given.nodes),
          liars: Option.getOrUndefined(given.liars),
          length: Option.getOrUndefined(given.length),
          faults: Option.getOrUndefined(given.faults),
          ...range,
          seconds,
          json: given.json,
        }),
      );
    }).pipe(failWith);
  },
).pipe(
  Command.withDescription(
    "Simulate a protocol with random faults, seed by seed, until one breaks a rule; then find the fewest faults that break it",
  ),
  Command.withShortDescription("simulates clusters with random faults, and checks them"),
  Command.withExamples([
    { command: "synod check", description: "A thousand seeds of multi" },
    { command: "synod check --seconds 3600 --nodes 5", description: "An hour of new seeds" },
    {
      command: "synod check --faults partition,process",
      description: "Only faults with these names, or of these groups",
    },
  ]),
);

const replayCommand = Command.make(
  "replay",
  {
    seed: flags.seedOrLink,
    ...targets,
    nodes: flags.nodes,
    liars: flags.liars,
    length: flags.length,
    faults: flags.faults,
    only: flags.only,
    clients: flags.clients,
    messages: Flag.Boolean("messages").pipe(
      Flag.withDescription("Print each message as it is sent"),
      Flag.withDefault(false),
    ),
    history: pathFlag("history", "file").pipe(
      Flag.withMetavar("FILE"),
      Flag.withDescription("Write the requests and answers of all clients to a file, as JSON lines"),
      Flag.optional,
    ),
    json,
  },
  ({ seed, ...given }) =>
    Effect.andThen(
      notBoth("replay", ["protocol", given.protocol], ["exhibit", given.exhibit]),
      typeof seed === "string"
        ? replayLink(seed, {
            messages: given.messages,
            history: Option.getOrUndefined(given.history),
            json: given.json,
          })
        : replay({
            target: flags.targetOf(given),
            seed,
            nodes: Option.getOrUndefined(given.nodes),
            liars: Option.getOrUndefined(given.liars),
            length: Option.getOrUndefined(given.length),
            faults: Option.getOrUndefined(given.faults),
            only: Option.getOrUndefined(given.only),
            clients: Option.getOrUndefined(given.clients),
            messages: given.messages,
            history: Option.getOrUndefined(given.history),
            json: given.json,
          }),
    ).pipe(failWith),
).pipe(
  Command.withDescription("Repeat the run of one seed exactly, and report the result"),
  Command.withShortDescription("repeats the simulated run of one seed"),
  Command.withExamples([
    { command: "synod replay 17 --only 3,5", description: "With two of its faults" },
    { command: "synod replay basic/no-failure/4-drop-7", description: "A run that was changed in the playground" },
  ]),
);

const museumCommand = Command.make(
  "museum",
  {
    name: Argument.String("NAME").pipe(
      Argument.filter(
        (name) => exhibits.some((each) => each.name === name),
        () => "the name of an exhibit, which synod museum --list names",
      ),
      Argument.withDescription("One known bug, with its story. Default: all of them"),
      Argument.optional,
    ),
    list: Flag.Boolean("list").pipe(Flag.withDescription("List the known bugs"), Flag.withDefault(false)),
    stories: Flag.Boolean("stories").pipe(
      Flag.withDescription("Print a page in Markdown with the stories and sources of all known bugs"),
      Flag.withDefault(false),
    ),
    json,
  },
  ({ name, list, stories, json: asJson }) => {
    if (list) return listExhibits(asJson).pipe(failWith);
    if (stories) return tellStories(asJson).pipe(failWith);
    return Effect.scoped(museum({ name: Option.getOrUndefined(name), json: asJson })).pipe(failWith);
  },
).pipe(
  Command.withDescription(
    "Add known consensus bugs to the correct code, one at a time, and show that the checkers find each",
  ),
  Command.withShortDescription("shows that the checkers find each known bug"),
);

export const simulatingCommands = [checkCommand, replayCommand, museumCommand];
