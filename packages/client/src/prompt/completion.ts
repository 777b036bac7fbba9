/** Completes a line that is being typed: with the name of a command, or with an existing key. */
import { visible } from "@synod/calls/internal";
import { exactText } from "../base/texts.ts";
import type { KeyValueClient } from "../key-value/key-value.ts";
import { findCommand, type ShellCommands } from "./shell.ts";
import { quoteWord, readWord, WordsError } from "./words.ts";

export interface Completion {
  /** Whole words, as they are typed. */
  readonly choices: readonly string[];
  /** The end of the line, which the completion replaces. */
  readonly typed: string;
}

/** Keys that begin with a prefix, in order: the first of them, and then `moreKeys` when there are others. */
export type KeysFrom = (prefix: string) => Promise<readonly string[]>;

const moreKeys = "...";
const mostKeys = 100;
/** Completion must be fast, so it does not wait longer for the keys. */
const deadlineMs = 1000;

/** The keys of a store for completion; empty while the cluster does not answer. */
export function keysOf(client: Pick<KeyValueClient, "keysBytes">): KeysFrom {
  return async (prefix) => {
    const page = await client.keysBytes(prefix, { limit: mostKeys, deadlineMs }).catch(() => undefined);
    const texts = page?.keys.map(exactText).filter((key) => key !== undefined) ?? [];
    // Keys with control characters are left out, because a terminal would interpret them, and nobody can type them.
    const keys = texts.filter((key) => visible(key) === key);
    return page?.next === undefined ? keys : [...keys, moreKeys];
  };
}

/** @param line up to where its next character would be typed */
export async function complete(commands: ShellCommands, line: string, keysFrom?: KeysFrom): Promise<Completion> {
  const { words, typed, text } = readUnfinished(line);
  const [name] = words;
  if (name === undefined) {
    const names = Object.keys(commands).filter((each) => each.startsWith(text.toLowerCase()));
    return { choices: names.map((each) => `${each} `), typed };
  }
  // The words of `keys [PREFIX [LIMIT [AFTER]]]`, of which the first is the name.
  const usage = findCommand(commands, name)?.usage.match(/[\w-]+/g) ?? [];
  const isKey = ["KEY", "PREFIX", "AFTER"].includes(usage[words.length] ?? "");
  // In a value a tab is a character.
  if (!isKey) return { choices: [`${typed}\t`], typed };
  const keys = (await keysFrom?.(text)) ?? [];
  return { choices: keys.map(quoteWord), typed };
}

/** The complete words of a line, and its unfinished last word: as typed, and without quotes. */
function readUnfinished(line: string): { readonly words: readonly string[]; readonly typed: string; text: string } {
  const words: string[] = [];
  let at = 0;
  for (;;) {
    const typed = line.slice(at).trimStart();
    try {
      const word = readWord(line, at);
      if (word === undefined) return { words, typed: "", text: "" };
      if (word.end === line.length) return { words, typed, text: word.text };
      words.push(word.text);
      at = word.end;
    } catch (failure) {
      if (!(failure instanceof WordsError)) throw failure;
      return { words, typed, text: typed.slice(1) };
    }
  }
}
