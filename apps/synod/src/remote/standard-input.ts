/** Reads a value from a file or another program, as in `synod put KEY < FILE`. All bytes stay unchanged. */
import { ShellError, type Verb } from "@synod/client/internal/prompt";
import { errorMessage } from "@synod/storage/internal";
import { fstatSync, type Stats } from "node:fs";

/** `process.stdin`, or its replacement in a test. */
export interface Input extends AsyncIterable<Uint8Array> {
  readonly isTTY?: boolean;
  /** The kind of the input according to the system. */
  readonly stats: Pick<Stats, "isFile" | "isDirectory">;
}

export interface Given {
  readonly words: readonly string[];
  /** The last word, if it was read from standard input. */
  readonly lastWord?: Uint8Array;
}

/**
 * The words of a command. If the last one is missing or a dash, it is read from standard input. Rejects with
 * ShellError.
 */
export async function readLastWord(
  { words: count, usage, mostBytes }: Pick<Verb<never>, "words" | "usage" | "mostBytes">,
  words: readonly string[],
  open: () => Input = () => Object.assign(process.stdin, { stats: fstatSync(0) }),
): Promise<Given> {
  const isDash = words.length === count && words.at(-1) === "-";
  if (mostBytes === undefined || !(isDash || words.length === count - 1)) return { words };
  const input = open();
  if (input.isTTY === true) throw new ShellError(isDash ? dashRefusal(usage) : missing(usage));
  return { words: words.slice(0, count - 1), lastWord: await readAll(input, mostBytes) };
}

/** At a terminal, the missing word is reported. Waiting for input would look like a program that hangs. */
function missing(usage: string): string {
  return `expected ${usage}, or a file for the last word: synod ${withoutLast(usage)} < FILE`;
}

/** At a terminal, a dash is refused. Reading an empty input there would overwrite the value with nothing. */
function dashRefusal(usage: string): string {
  const command = `synod ${withoutLast(usage)}`;
  return `- stands for standard input, which is a terminal here: use ${command} < FILE, or for a dash printf %s - | ${command}`;
}

function withoutLast(usage: string): string {
  return usage.slice(0, usage.lastIndexOf(" "));
}

/** Stops reading as soon as there is too much. */
async function readAll(input: Input, mostBytes: number): Promise<Uint8Array> {
  if (input.stats.isDirectory()) throw new ShellError("standard input is a folder: name a file in it");
  const parts: Uint8Array[] = [];
  let sizeBytes = 0;
  try {
    for await (const part of input) {
      parts.push(part);
      sizeBytes += part.length;
      if (sizeBytes > mostBytes) break;
    }
  } catch (failure) {
    throw new ShellError(`standard input cannot be read: ${errorMessage(failure)}`);
  }
  if (sizeBytes > mostBytes) {
    throw new ShellError(`standard input has more than ${mostBytes} bytes, which is the limit here`);
  }
  // An empty pipe usually means that the other program has failed. The existing value must not be overwritten in that
  // case.
  if (sizeBytes === 0 && !input.stats.isFile()) {
    throw new ShellError('standard input is empty: for an empty value type ""');
  }
  return Buffer.concat(parts);
}
