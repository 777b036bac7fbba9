/**
 * Prints the output of a command. It waits for a slow reader, and ends the command when the reader has gone.
 */
import { visible } from "@synod/calls/internal";
import { visibleData } from "@synod/client/internal/prompt";
import * as Effect from "effect/Effect";
import { ProgramError, ReaderGone } from "./failure.ts";

/** Without a listener, an error of stdout would end the process. Errors are reported to the callers that print. */
const ignoreError = (): void => undefined;

/** Prints text or bytes, followed by a newline. On a terminal, control characters are escaped. */
export function print(data: string | Uint8Array): Effect.Effect<void, ProgramError | ReaderGone> {
  const text = process.stdout.isTTY ? visibleData(data) : data;
  return write(typeof text === "string" ? `${text}\n` : Buffer.concat([text, Buffer.from("\n")]));
}

/** Writes data to stdout unchanged. */
export function write(data: string | Uint8Array): Effect.Effect<void, ProgramError | ReaderGone> {
  return Effect.callback((resume) => {
    if (!process.stdout.listeners("error").includes(ignoreError)) process.stdout.on("error", ignoreError);
    process.stdout.write(data, (failure) => {
      resume(failure ? Effect.fail(outputError(failure)) : Effect.void);
    });
  });
}

/** Converts an error of stdout. */
export function outputError(failure: Error): ProgramError | ReaderGone {
  if ("code" in failure && failure.code === "EPIPE") return new ReaderGone();
  return new ProgramError({ message: `stdout cannot be written to: ${failure.message}` });
}

/** A path as one word of a command that the user may paste into a shell. */
export function shellWord(path: string): string {
  // Only between these quotes does a shell read escapes.
  if (visible(path) !== path) return `$'${Array.from(path, shellEscape).join("")}'`;
  return /^[\p{L}\p{N}_./:@%+=,-]+$/u.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

function shellEscape(character: string): string {
  if (visible(character) === character) return character.replace(/['\\]/, "\\$&");
  return Buffer.from(character).toString("hex").replace(/../g, "\\x$&");
}
