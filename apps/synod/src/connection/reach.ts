/** Connects to a cluster whose nodes run elsewhere, as given by flags, the environment or a file. */
import { CommandRefused, UnreadableReply } from "@synod/calls/internal";
import { failWith, ProgramError, Refused } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { connect, Unreachable, type ConnectOptions, type RemoteCluster } from "@synod/client";
import { ShellError, showJson } from "@synod/client/internal/prompt";
import { clientVariables, loadClientConfig, type ClientFlag } from "@synod/node/internal/client";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import type * as Scope from "effect/Scope";
import { configFile, flagsOf, typedFlags } from "../node/flags.ts";

export const place = { config: configFile, ...flagsOf(clientVariables) };
export type Place = { readonly config: Option.Option<string> } & Readonly<Record<ClientFlag, Option.Option<string>>>;

/** Connects to the cluster. The connection ends when the scope closes. */
export function reach(flags: Place): Effect.Effect<RemoteCluster, ProgramError, Scope.Scope> {
  return Effect.flatMap(settingsOf(flags), connectWith);
}

export function settingsOf({ config, ...flags }: Place): Effect.Effect<ConnectOptions, ProgramError> {
  return loadClientConfig({ file: Option.getOrUndefined(config), flags: typedFlags(flags) }).pipe(
    Effect.mapError(({ message }) => new ProgramError({ message })),
  );
}

export function connectWith(settings: ConnectOptions): Effect.Effect<RemoteCluster, ProgramError, Scope.Scope> {
  return Effect.acquireRelease(
    Effect.tryPromise({
      try: () => connect(settings),
      catch: (failure) => failure,
    }).pipe(
      Effect.catch((failure) =>
        failure instanceof Unreachable
          ? new ProgramError({ message: failure.message, cause: failure })
          : Effect.die(failure),
      ),
    ),
    (cluster) => Effect.promise(() => cluster.close()),
  );
}

/** Reports why a command was refused: as text on stderr, or as a JSON object on stdout. */
export const refuse = Effect.fnUntraced(function* (reply: { readonly refusal: string }, asJson: boolean) {
  if (!asJson) return yield* new ProgramError({ message: reply.refusal });
  yield* print(showJson(reply));
  return yield* new Refused();
});

/**
 * Explains an error if a command of the key-value store was sent to a cluster with another state machine. That
 * machine's own message would not help the user.
 */
export async function explained<Answer>(
  { machine }: Pick<RemoteCluster, "machine">,
  answer: Promise<Answer>,
): Promise<Answer> {
  try {
    return await answer;
  } catch (failure) {
    const isStranger = failure instanceof CommandRefused || failure instanceof UnreadableReply;
    if (machine.startsWith("kv/") || !isStranger) throw failure;
    const advice = "use a program with machineClient for it";
    throw new ShellError(
      `this command is for the key-value store, but the cluster runs the state machine ${machine}: ${advice}`,
    );
  }
}

type Followed = Effect.Effect<void, ProgramError | Effect.Error<ReturnType<typeof print>>, Scope.Scope>;

/**
 * Runs a command that prints until its reader ends. If it ends earlier, the reason is reported in the requested format.
 */
export const following = <Asked extends { readonly json: boolean }>(follow: (asked: Asked) => Followed) =>
  Effect.fnUntraced(
    function* (asked: Asked) {
      yield* follow(asked).pipe(
        Effect.catchTag("ProgramError", ({ message }) => refuse({ refusal: message }, asked.json)),
      );
    },
    Effect.scoped,
    failWith,
  );
