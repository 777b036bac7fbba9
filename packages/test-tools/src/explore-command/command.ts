/**
 * The command `explore`.
 */
import { exploredProtocols, protocolOf, usualProtocol } from "@synod/museum/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import * as flags from "../check/flags.ts";
import { json, wholeNumber } from "@synod/cli/command-line";
import { failWith, ProgramError } from "@synod/cli/failure";
import { explore } from "./explore.ts";
import { exploreAllPeers } from "./explore-peers.ts";

const [first = usualProtocol] = exploredProtocols;
const names = [...exploredProtocols, "peers"];

const mostBallots = 9;
const mostSlots = 4;

export const exploreCommand = Command.make(
  "explore",
  {
    protocol: Argument.String("PROTOCOL").pipe(
      Argument.filter(
        (name) => names.includes(name),
        () => names.join(" or "),
      ),
      Argument.withDescription(`The protocol: ${names.join(", ")}. Default: ${first}`),
      Argument.optional,
    ),
    exhibit: flags.exhibit,
    ballots: wholeNumber("ballots", 1, mostBallots).pipe(
      Flag.withDescription(
        "The highest ballot. Each further one takes many times as long. Default: 3 with basic and commit, 4 with cheap, 5 with multi, 2 with generalized and derecho, 2 terms with fast",
      ),
      Flag.optional,
    ),
    slots: wholeNumber("slots", 1, mostSlots).pipe(
      Flag.withDescription("The last slot of the log, with multi, cheap and fast. Two take some minutes. Default: 1"),
      Flag.optional,
    ),
    json,
  },
  ({ protocol, exhibit, ballots, slots, json: asJson }) =>
    Effect.gen(function* () {
      if (Option.isSome(protocol) && Option.isSome(exhibit)) {
        return yield* new ProgramError({ message: "explore: expected a protocol or --exhibit, not both" });
      }
      const target = flags.targetOf({ protocol: Option.orElseSome(protocol, () => first), exhibit });
      if (protocolOf(target) === "peers") {
        if (Option.isNone(ballots) && Option.isNone(slots))
          return yield* Effect.scoped(exploreAllPeers(target, asJson));
        return yield* new ProgramError({ message: "explore: peers have no --ballots or --slots; leave them out" });
      }
      const howFar = { ballots: Option.getOrUndefined(ballots), slots: Option.getOrUndefined(slots) };
      yield* Effect.scoped(explore({ target, ...howFar, json: asJson }));
    }).pipe(failWith),
).pipe(
  Command.withDescription(
    "Visit every state that a small cluster can reach, with every order of messages, losses, crashes and restarts, and report the fewest steps that break a rule",
  ),
  Command.withShortDescription("visits every state of a small cluster"),
  Command.withExamples([
    { command: "synod explore multi", description: "Three nodes, two of which lead, in every possible order" },
    {
      command: "synod explore --exhibit stale-promise-counted",
      description: "The fewest steps in which a known bug breaks a rule",
    },
  ]),
);
