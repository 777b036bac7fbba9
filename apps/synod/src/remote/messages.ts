/**
 * `synod messages` prints each plain message when a member delivers it, until the reader ends.
 */
import { attempt } from "@synod/cli/failure";
import { firstRunning, showMessage, textOrBase64 } from "@synod/client/internal/prompt";
import { maxNode } from "@synod/protocol/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { json, wholeNumber, wholeWord } from "@synod/cli/command-line";
import { print } from "@synod/cli/output";
import { following, place, reach, type Place } from "../connection/reach.ts";

interface Asked extends Place {
  readonly node: Option.Option<number>;
  readonly from: Option.Option<number>;
  readonly count: Option.Option<number>;
  readonly json: boolean;
}

const follow = Effect.fnUntraced(function* ({ node, from, count, json: asJson, ...flags }: Asked) {
  const cluster = yield* reach(flags);
  const batches = yield* attempt(async () => {
    const status = await cluster.status();
    const own = Option.getOrElse(node, () => firstRunning(status));
    const client = cluster.multicast(own);
    if (!status.roles.some((role) => role.node === own && role.running)) {
      process.stderr.write(`node ${own} does not answer; its messages come once it does\n`);
    }
    return client.batches({ from: Option.getOrUndefined(from) });
  });
  let next = Option.getOrElse(from, () => 1);
  for (let left = Option.getOrElse(count, () => Infinity); left > 0;) {
    const { done, value: batch } = yield* attempt(() => batches.next());
    if (done === true) return;
    const all = [...batch];
    const messages = all.slice(0, left);
    left -= messages.length;
    // Only the last message of a batch contains the position of the next batch. A reader that continues from an earlier
    // message sees some messages again, but misses none.
    const placeOf = (index: number): number => (index === all.length - 1 ? batch.next : next);
    yield* print(
      asJson ? messages.map((message, index) => showAsJson(message, placeOf(index))).join("\n") : show(messages),
    );
    next = batch.next;
  }
});

function showAsJson(message: Uint8Array, next: number): string {
  return JSON.stringify({ ok: true, value: textOrBase64(message), next });
}

/** All messages are written at once, because members store only the newest ones. */
function show(messages: readonly Uint8Array[]): string | Uint8Array {
  if (process.stdout.isTTY) return messages.map(showMessage).join("\n");
  const newline = Buffer.from("\n");
  return Buffer.concat(messages.flatMap((message, index) => (index === 0 ? [message] : [newline, message])));
}

export const messagesCommand = Command.make(
  "messages",
  {
    node: wholeWord("NODE", maxNode, "the number of a node, from 1").pipe(
      Argument.optional,
      Argument.withDescription("The node whose deliveries are printed. Default: any running node"),
    ),
    from: wholeWord("FROM", Number.MAX_SAFE_INTEGER, "where to go on, from 1").pipe(
      Argument.optional,
      Argument.withDescription(
        "The position to continue from, as printed by an earlier messages. Default: the oldest message that is still stored",
      ),
    ),
    count: wholeNumber("count", 1, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription("Stop after this many. Default: continue until interrupted"),
      Flag.optional,
    ),
    json: json.pipe(
      Flag.withDescription("Print each message as a JSON object on one line, with the FROM that continues after it"),
    ),
    ...place,
  },
  following(follow),
).pipe(
  Command.withDescription("With derecho: print each message that a node delivers, one per line"),
  Command.withShortDescription("prints each message that a node delivers"),
);
