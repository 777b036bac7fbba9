/**
 * `synod watch` prints the keys with a prefix and then each change, until the reader ends.
 */
import { visible } from "@synod/calls/internal";
import { json, wholeNumber } from "@synod/cli/command-line";
import { attempt } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import type { Change } from "@synod/client";
import { showKey, textOrBase64, visibleBytes } from "@synod/client/internal/prompt";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { explained, following, place, reach, type Place } from "../connection/reach.ts";

interface Asked extends Place {
  readonly prefix: string;
  readonly from: Option.Option<number>;
  readonly count: Option.Option<number>;
  readonly json: boolean;
}

const follow = Effect.fnUntraced(function* ({ prefix, from, count, json: asJson, ...flags }: Asked) {
  const cluster = yield* reach(flags);
  const changes = cluster.client().watchBytes(prefix, { from: Option.getOrUndefined(from) });
  for (let left = Option.getOrElse(count, () => Infinity); left > 0; left--) {
    const { done, value: change } = yield* attempt(() => explained(cluster, changes.next()));
    if (done === true) return;
    yield* print(asJson ? showAsJson(change) : show(change));
  }
});

/** Formats a change like a command at the prompt. */
function show({ key, value }: Change<Uint8Array>): string {
  return value === undefined ? `delete ${showKey(key)}` : `put ${showKey(key)} ${visible(visibleBytes(value))}`;
}

function showAsJson({ key, value, revision }: Change<Uint8Array>): string {
  const change = { key: textOrBase64(key), value: value === undefined ? null : textOrBase64(value) };
  return JSON.stringify({ ok: true, value: change, revision });
}

export const watchCommand = Command.make(
  "watch",
  {
    prefix: Argument.String("PREFIX").pipe(
      Argument.withDefault(""),
      Argument.withDescription("The beginning of the watched keys. Default: all keys"),
    ),
    from: wholeNumber("from", 0, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withMetavar("REVISION"),
      Flag.withDescription(
        "Print the changes from this revision on, which --json shows. Default: first the present values, then the changes",
      ),
      Flag.optional,
    ),
    count: wholeNumber("count", 1, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription("Stop after this many. Default: continue until interrupted"),
      Flag.optional,
    ),
    json: json.pipe(Flag.withDescription("Print each change as a JSON object on one line, with its revision")),
    ...place,
  },
  following(follow),
).pipe(
  Command.withDescription(
    "Print the keys that begin with PREFIX with their values, and then each change, one per line",
  ),
  Command.withShortDescription("prints the keys that begin with PREFIX, and then each change"),
);
