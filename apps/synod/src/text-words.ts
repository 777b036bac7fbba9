/** Node turns bytes of the command line that are not UTF-8 into U+FFFD. So two different keys would become the same one. */
import { Refused } from "@synod/cli/failure";
import { showError } from "@synod/client/internal/prompt";
import * as Effect from "effect/Effect";
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";

/** Only Linux shows the original bytes, which tell such a word from one that really contains this character. */
export function requireTextWords(words: readonly string[]): Effect.Effect<void, Refused> {
  const changed = words.find((word) => word.includes("\ufffd"));
  if (changed === undefined || process.platform !== "linux" || isUtf8(readFileSync("/proc/self/cmdline")))
    return Effect.void;
  const message = `${JSON.stringify(changed)} is not text in UTF-8: convert it, for example with iconv`;
  return Effect.andThen(
    Effect.sync(() => process.stderr.write(`${showError(message)}\n`)),
    Effect.fail(new Refused()),
  );
}
