/**
 * The commands of a key-value store.
 */
import { visible } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { textOrBase64 } from "../base/json.ts";
import { exactText } from "../base/texts.ts";
import type { KeyValueClient } from "../key-value/key-value.ts";
import type { KeyPage } from "../key-value/pages.ts";
import type { Report } from "./reply.ts";
import { ShellError, type Verb } from "./shell.ts";
import { visibleBytes } from "./visible.ts";
import { quoteWord } from "./words.ts";

export type StoreClient = Pick<
  KeyValueClient,
  "put" | "getBytes" | "append" | "delete" | "deletePrefix" | "cas" | "keysBytes" | "count"
>;

export const storeVerbs: Readonly<Record<string, Verb<StoreClient>>> = {
  put: {
    usage: "put KEY VALUE",
    help: "stores a value",
    words: 2,
    endsWithText: true,
    mostBytes: limits.largeStoredBytes,
    takesLock: true,
    run: async (client, [key = "", value = ""], { lastWord = value, ...options } = {}) => {
      await client.put(key, lastWord, options);
      return undefined;
    },
  },
  get: {
    usage: "get KEY",
    help: "prints the value, or (nil)",
    words: 1,
    reads: true,
    run: async (client, [key = ""], options) => (await client.getBytes(key, options)) ?? null,
  },
  append: {
    usage: "append KEY VALUE",
    help: "appends to a value, and prints its new length in bytes",
    words: 2,
    endsWithText: true,
    mostBytes: limits.largeStoredBytes,
    takesLock: true,
    run: async (client, [key = "", value = ""], { lastWord = value, ...options } = {}) =>
      client.append(key, lastWord, options),
  },
  delete: {
    usage: "delete KEY",
    help: "deletes a key; prints 1 if it existed, otherwise 0",
    words: 1,
    takesLock: true,
    run: async (client, [key = ""], options) => client.delete(key, options),
  },
  "delete-prefix": {
    usage: "delete-prefix PREFIX",
    help: "deletes all keys that begin with PREFIX, and prints how many",
    words: 1,
    takesLock: true,
    run: async (client, [prefix = ""], options) => {
      if (prefix === "")
        throw new ShellError("expected a prefix of at least one character: an empty one would delete every key");
      return client.deletePrefix(prefix, options);
    },
  },
  cas: {
    usage: "cas KEY OLD NEW",
    help: "stores NEW if the value is OLD; prints 1 if it did, otherwise 0",
    words: 3,
    mostBytes: limits.largeStoredBytes,
    takesLock: true,
    run: async (client, [key = "", expected = "", value = ""], { lastWord = value, ...options } = {}) =>
      client.cas(key, expected, lastWord, options),
  },
  keys: {
    usage: "keys [PREFIX [LIMIT [AFTER]]]",
    help: "prints the keys that begin with PREFIX, in order, and how many",
    words: 3,
    optional: 3,
    reads: true,
    run: async (client, [prefix = "", limit = "1000", after], options) =>
      listingOf(prefix, limit, await client.keysBytes(prefix, { ...options, limit: parseLimit(limit), after })),
  },
  count: {
    usage: "count [PREFIX]",
    help: "prints how many keys begin with PREFIX",
    words: 1,
    optional: 1,
    reads: true,
    run: async (client, [prefix = ""], options) => client.count(prefix, options),
  },
};

export const entriesVerb: Verb<Pick<KeyValueClient, "entriesBytes">> = {
  usage: "entries [PREFIX [LIMIT [AFTER]]]",
  help: "prints the keys that begin with PREFIX, with their values",
  words: 3,
  optional: 3,
  reads: true,
  run: async (client, [prefix = "", limit = "1000", after], options) => {
    const page = await client.entriesBytes(prefix, { ...options, limit: parseLimit(limit), after });
    const lines = page.entries.map(({ key, value }) => `${showKey(key)} ${visible(visibleBytes(value))}`);
    const entries = page.entries.map(({ key, value }) => ({ key: textOrBase64(key), value: textOrBase64(value) }));
    return {
      text: [...lines, endOf("entries", prefix, limit, page.entries.length, page.next)].join("\n"),
      data: { entries, next: nextOf(page.next) },
    };
  },
};

function parseLimit(word: string): number {
  if (/^[1-9]\d{0,8}$/.test(word)) return Number(word);
  throw new ShellError(`expected how many keys to list, such as 100, got '${word}'`);
}

/** The last line of the reply explains how to get the next keys. */
function listingOf(prefix: string, limit: string, { keys, next }: KeyPage<Uint8Array>): Report {
  const data = { keys: keys.map(textOrBase64), next: nextOf(next) };
  return { text: [...keys.map(showKey), endOf("keys", prefix, limit, keys.length, next)].join("\n"), data };
}

function endOf(verb: string, prefix: string, limit: string, count: number, next: Uint8Array | undefined): string {
  const keys = count === 1 ? "1 key" : `${count} keys`;
  if (next === undefined) return `(${keys})`;
  const after = exactText(next);
  if (after === undefined || visible(after) !== after)
    return `(${keys}, and more; the last one cannot be typed, so choose another number or a longer prefix)`;
  return `(${keys}, more with: ${verb} ${quoteWord(prefix)} ${limit} ${quoteWord(after)})`;
}

function nextOf(next: Uint8Array | undefined): ReturnType<typeof textOrBase64> | null {
  return next === undefined ? null : textOrBase64(next);
}

/** A key in a form that can be typed, if there is one. */
export function showKey(key: Uint8Array): string {
  const text = exactText(key);
  return visible(text === undefined ? visibleBytes(key) : quoteWord(text));
}
