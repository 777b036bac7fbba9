/** What the commands that look into a cluster have in common: their flags, their two forms of output, and their exit codes. */
import { json, wholeNumber } from "@synod/cli/command-line";
import { CommandFailed } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { openLine } from "@synod/cli/progress-line";
import type { RemoteCluster } from "@synod/client";
import { fromReadableJson, NameNotFound } from "@synod/client/internal";
import { showError } from "@synod/client/internal/prompt";
import { messageOf } from "@synod/replica/internal";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { isConfirmed } from "../confirmation.ts";
import { typedFlags } from "../node/flags.ts";
import { cancellable } from "../connection/cancellable.ts";
import { place, reach, type Place } from "../connection/reach.ts";
import { commandLinesWith, showData, type CommandLine } from "./text.ts";

/** Every other failure has the exit code 1. */
const notFoundCode = 2;

/** The answer of a command, for people and as plain data for `--json`. */
export interface Shown {
  readonly lines: readonly string[];
  readonly data: unknown;
  /** Where the next page begins, if `data` is a bare list. */
  readonly next?: string | undefined;
}

/** The cluster, and the options for its calls. */
export interface Asking {
  readonly cluster: RemoteCluster;
  readonly options: { readonly signal: AbortSignal };
  readonly commandLine: CommandLine;
  readonly showProgress: (text: string) => void;
  /** False where nobody can be asked. */
  readonly confirm: (question: string) => Promise<boolean>;
}

export const commonFlags = { json, ...place };

/** Makes the handler of a command that has `commonFlags`. */
export function answering<Words>(answer: (asking: Asking, words: Words) => Promise<Shown>) {
  return Effect.fnUntraced(function* (words: Words & Place & { readonly json: boolean }) {
    // The others would be taken for settings.
    const flags = Object.fromEntries(Object.entries(words).filter(([name]) => name in place)) as Place;
    const cluster = yield* reach(flags).pipe(Effect.catch(({ message }) => refuse(message, 1, words.json)));
    const commandLine = commandLinesWith(typedFlags(flags));
    const replyTo = (showProgress: Asking["showProgress"], signal: AbortSignal) => {
      const confirm = async (question: string): Promise<boolean> => !words.json && isConfirmed(question, signal);
      return answer({ cluster, options: { signal }, commandLine, showProgress, confirm }, words).then(
        (shown) => ({ answer: undefined, shown }),
        (failure: unknown) => ({
          refusal: messageOf(failure),
          code: failure instanceof NameNotFound ? notFoundCode : 1,
        }),
      );
    };
    const reply = yield* Effect.scoped(
      Effect.flatMap(openLine(""), (show) => cancellable((signal) => replyTo(show, signal))),
    );
    if ("refusal" in reply) return yield* refuse(reply.refusal, reply.code, words.json);
    const { lines, data, next } = reply.shown;
    return yield* print(
      words.json ? showData({ ok: true, value: data, ...(next !== undefined && { next }) }) : lines.join("\n"),
    );
  }, Effect.scoped);
}

const refuse = Effect.fnUntraced(function* (error: string, code: number, asJson: boolean) {
  yield* asJson ? print(showData({ ok: false, error })) : Console.error(showError(error));
  return yield* new CommandFailed({ code });
});

/** @param short begins with a verb in lower case. @param more further sentences for the command's own help */
export function described(short: string, more?: string) {
  return <Name extends string, Input, ContextInput, Failure, Needs>(
    command: Command.Command<Name, Input, ContextInput, Failure, Needs>,
  ) =>
    command.pipe(
      Command.withDescription(
        `${short.charAt(0).toUpperCase()}${short.slice(1)}${more === undefined ? "" : `. ${more}`}`,
      ),
      Command.withShortDescription(short),
    );
}

export function word(name: string, description: string): Argument.Argument<string> {
  return Argument.String(name).pipe(Argument.withDescription(description));
}

/** An optional argument in the form that `--json` prints. */
export function dataWord(name: string, description: string): Argument.Argument<Option.Option<unknown>> {
  return Argument.String(name).pipe(
    Argument.filterMap(
      (text) => Option.liftThrowable(readData)(text),
      (text) => `JSON, such as 12, '"text"' or '{"seat":"A1"}'${faultOfTags(text)}`,
    ),
    Argument.withDescription(description),
    Argument.optional,
  );
}

function readData(text: string): unknown {
  return fromReadableJson(JSON.parse(text));
}

function faultOfTags(text: string): string {
  try {
    readData(text);
    return "";
  } catch (failure) {
    return failure instanceof TypeError ? ` (${failure.message})` : "";
  }
}

export function limitFlag(things: string, maximum = Number.MAX_SAFE_INTEGER): Flag.Flag<number> {
  return wholeNumber("limit", 1, maximum).pipe(
    Flag.withDescription(`Print at most this many ${things}. Default: 100`),
    Flag.withDefault(100),
  );
}

/** The first items of a list, and whether it has more. It reads no further. */
export async function firstOf<Item>(
  items: AsyncIterable<Item>,
  limit: number,
): Promise<{ readonly items: readonly Item[]; readonly hasMore: boolean }> {
  const first: Item[] = [];
  for await (const item of items) {
    if (first.length === limit) return { items: first, hasMore: true };
    first.push(item);
  }
  return { items: first, hasMore: false };
}

/** A wrong id or key is compared with this many. */
export const maxCompared = 1000;

/** @throws NameNotFound */
export function requireName(missing: string, name: string, all: readonly { readonly name: string }[]): void {
  const names = all.map((each) => each.name);
  if (!names.includes(name)) throw new NameNotFound(missing, name, names);
}
