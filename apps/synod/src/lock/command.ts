/** `synod lock` and `synod elect`: let a script run only on one machine at a time. */
import { KeyValue } from "@synod/client";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { hostname } from "node:os";
import { wholeNumber } from "@synod/cli/command-line";
import { CommandFailed, failWith, ProgramError } from "@synod/cli/failure";
import { place, reach, type Place } from "../connection/reach.ts";
import { interruptOnFatalSignals, runHeld } from "./run-held.ts";

interface Asked extends Place {
  readonly name: string;
  readonly command: readonly string[];
  readonly ttl: number;
  readonly holder: Option.Option<string>;
}

/**
 * How long the command may take to end after the lock was lost, as a fraction of the lock's time to live. Other clients
 * get the lock only after a tenth of that time.
 */
const graceOfTtl = 0.05;

const runWithLock = Effect.fnUntraced(
  function* ({ name, command, ttl, holder, ...flags }: Asked) {
    interruptOnFatalSignals();
    const cluster = yield* reach(flags);
    const client = KeyValue.over(cluster.client());
    const options = { ttlMs: ttl, holder: Option.getOrElse(holder, () => `${hostname()} ${process.pid}`) };
    const lock = yield* client
      .lock(name, options)
      .pipe(Effect.mapError(({ message }) => new ProgramError({ message })));
    return yield* runHeld(lock, command, { graceMs: graceOfTtl * ttl, lingerMs: ttl });
  },
  Effect.scoped,
  failWith,
);

const run = Effect.fnUntraced(function* (asked: Asked) {
  const code = yield* runWithLock(asked);
  if (code !== 0) return yield* new CommandFailed({ code });
});

function commandFor(verb: string, description: string, shortDescription: string) {
  return Command.make(
    verb,
    {
      name: Argument.String("NAME").pipe(Argument.withDescription("The name of the lock")),
      command: Argument.String("COMMAND").pipe(
        Argument.withDescription("The program to run and its arguments: everything after NAME and the flags"),
        Argument.variadic({ min: 1 }),
      ),
      ttl: wholeNumber("ttl", 1000, 24 * 60 * 60 * 1000).pipe(
        Flag.withMetavar("MS"),
        Flag.withDescription("If this client is silent for this many milliseconds, another one may get the lock"),
        Flag.withDefault(10_000),
      ),
      holder: Flag.String("holder").pipe(
        Flag.withMetavar("TEXT"),
        Flag.withDescription(
          "The name that synod holder shows. Default: the name of this host and the number of this process",
        ),
        Flag.optional,
      ),
      ...place,
    },
    run,
  ).pipe(Command.withDescription(description), Command.withShortDescription(shortDescription));
}

const handed =
  "In this command, synod put --lock and other writes with --lock fail after the lock is lost. The variable SYNOD_LOCK_TOKEN contains the fencing token. The command is stopped when the lock is lost, and its exit code becomes that of synod";

export const lockCommands = [
  commandFor(
    "lock",
    `Wait for a lock, and run a command while it is held. ${handed}`,
    "runs a command while holding a lock",
  ),
  commandFor(
    "elect",
    `Take part in an election, and run a command while this client is the leader. ${handed}`,
    "runs a command while this process is the elected leader",
  ),
];
