/** Runs a line as one of several named commands. Each line has one reply. */
import type { QueryOptions } from "@synod/calls/internal";
import type { WriteOptions } from "../key-value/write-options.ts";
import type { Answer, Reply } from "./reply.ts";
import { readWord, splitWords } from "./words.ts";

/** An invalid command; the message says what was expected. */
export class ShellError extends Error {
  override readonly name = "ShellError";
}

/** The options of a command besides its words. */
export interface Asking extends QueryOptions, WriteOptions {
  /** The last word, if it was read from a file or another program. It may not be text. */
  readonly lastWord?: Uint8Array | undefined;
}

/** A command for a client of any kind. */
export interface Verb<Client> {
  readonly usage: string;
  readonly help: string;
  /** How many words follow the name. */
  readonly words: number;
  /** How many of them may be left out, from the last on. */
  readonly optional?: number;
  /** Whether the last word is a text that continues to the end of the line. */
  readonly endsWithText?: boolean;
  /** The largest size of the last word, if it may be bytes: see `Asking.lastWord`. */
  readonly mostBytes?: number;
  /** Set for commands that only read, and can accept older answers. */
  readonly reads?: true;
  /** Set for commands that `Asking.lock` protects. */
  readonly takesLock?: true;
  run(client: Client, words: readonly string[], asking?: Asking): Promise<Answer>;
}

export interface ShellCommand extends Omit<Verb<never>, "run"> {
  readonly run: (words: readonly string[], asking?: Asking) => Promise<Answer>;
}

/** By name, in the order in which help shows them. */
export type ShellCommands = Readonly<Record<string, ShellCommand>>;

/** The verbs as commands of one client. */
export function commandsOf<Client>(verbs: Readonly<Record<string, Verb<Client>>>, client: Client): ShellCommands {
  return Object.fromEntries(
    Object.entries(verbs).map(([name, verb]) => [
      name,
      { ...verb, run: (words, asking) => verb.run(client, words, asking) },
    ]),
  );
}

/** Names of the same commands in other programs. */
const otherNames: Readonly<Record<string, string>> = { set: "put", del: "delete", exit: "quit" };

/** Runs a line; returns undefined for an empty one, or a comment that begins with `#`. */
export async function runLine(
  commands: ShellCommands,
  line: string,
  asking?: QueryOptions,
): Promise<Reply | undefined> {
  try {
    const name = readWord(line, 0);
    if (name === undefined || name.text.startsWith("#")) return undefined;
    const command = commandOf(commands, name.text);
    const words = splitWords(line, name.end, command.endsWithText === true ? command.words - 1 : undefined);
    return await runWords(command, name.text, words, asking);
  } catch (failure) {
    return { refusal: failure instanceof Error ? failure.message : String(failure) };
  }
}

/** Runs a command from separate words, as a shell passes them. */
export async function runWords(
  command: ShellCommand,
  name: string,
  words: readonly string[],
  asking?: Asking,
): Promise<Reply> {
  try {
    checkWords(command, name, words, asking);
    return { answer: await command.run(words, asking) };
  } catch (failure) {
    return { refusal: failure instanceof Error ? failure.message : String(failure) };
  }
}

/** The command with this name, in upper or lower case. */
export function findCommand(commands: ShellCommands, name: string): ShellCommand | undefined {
  const lower = name.toLowerCase();
  const known = Object.hasOwn(commands, lower) ? lower : Object.hasOwn(otherNames, lower) ? otherNames[lower] : lower;
  return Object.hasOwn(commands, known ?? lower) ? commands[known ?? lower] : undefined;
}

function commandOf(commands: ShellCommands, name: string): ShellCommand {
  const command = findCommand(commands, name);
  if (command !== undefined) return command;
  const lower = name.toLowerCase();
  const similar = Object.keys(commands).filter((each) => isSimilar(each, lower));
  const question = similar.length === 0 ? "" : ` (did you mean ${similar.join(" or ")}?)`;
  throw new ShellError(`unknown command '${name}'${question}; try help`);
}

/** Whether at most one letter differs. */
function isSimilar(name: string, typed: string): boolean {
  const others = Array.from(typed).filter((letter) => !name.includes(letter));
  return name[0] === typed[0] && Math.abs(name.length - typed.length) <= 1 && others.length <= 1;
}

/** @throws ShellError when there are too few words for a command, or too many */
export function checkWords(
  { words: most, optional = 0, usage }: Pick<ShellCommand, "words" | "optional" | "usage">,
  name: string,
  words: readonly string[],
  asking?: Pick<Asking, "lastWord">,
): void {
  const typed = words.length + (asking?.lastWord === undefined ? 0 : 1);
  if (typed <= most && typed >= most - optional) return;
  const count = typed === 1 ? "1 word" : `${typed} words`;
  const hint = most > 0 && typed > most ? `; put quotes around a word with blanks: "two words"` : "";
  throw new ShellError(`expected ${usage}, got ${count} after ${name}${hint}`);
}

/** Commands with a list of them all. */
export function withHelp(commands: ShellCommands): ShellCommands {
  const helped: ShellCommands = {
    ...commands,
    help: { usage: "help", help: "this list", words: 0, run: async () => helpOf(helped) },
  };
  return helped;
}

const quoting = `A last VALUE is the rest of the line as typed; "quotes" around a whole word or value are taken off.`;

function helpOf(commands: ShellCommands): Answer {
  const data = Object.values(commands).map(({ usage, help }) => ({ usage, help }));
  const width = Math.max(...data.map(({ usage }) => usage.length));
  return { text: [...data.map(({ usage, help }) => `${usage.padEnd(width)}  ${help}`), quoting].join("\n"), data };
}
