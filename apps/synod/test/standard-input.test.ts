import { commandsOf, storeVerbs, type Verb } from "@synod/client/internal/prompt";
import { describe, expect, test } from "vitest";
import { readLastWord, type Input } from "../src/remote/standard-input.ts";

const verbs = commandsOf(storeVerbs, {} as never);
const verbOf = (name: string): Pick<Verb<never>, "words" | "usage" | "mostBytes"> => {
  const verb = verbs[name];
  if (verb === undefined) throw new Error(`no verb ${name}`);
  return verb;
};

interface Source {
  readonly kind: "file" | "pipe" | "folder" | "terminal";
  readonly parts?: readonly Uint8Array[];
}

function inputOf({ kind, parts = [] }: Source, read: number[] = []): () => Input {
  return () => ({
    isTTY: kind === "terminal",
    stats: { isFile: () => kind === "file", isDirectory: () => kind === "folder" },
    async *[Symbol.asyncIterator]() {
      for (const part of parts) {
        read.push(part.length);
        yield part;
      }
    },
  });
}

const bytes = Uint8Array.of(0xff, 0, 0x0d, 0x0a);

test.each<[name: string, typed: readonly string[], words: readonly string[]]>([
  ["put", ["k"], ["k"]],
  ["put", ["k", "-"], ["k"]],
  ["append", ["k"], ["k"]],
  ["cas", ["k", "-", "-"], ["k", "-"]],
])("%s %j reads its last word from standard input, unchanged", async (name, typed, words) => {
  const given = await readLastWord(verbOf(name), typed, inputOf({ kind: "pipe", parts: [bytes, bytes] }));
  expect(given).toEqual({ words, lastWord: Buffer.concat([bytes, bytes]) });
});

test.each<[name: string, typed: readonly string[]]>([
  ["put", ["k", "v"]],
  ["put", ["k", "-", "-"]],
  ["put", []],
  ["get", ["-"]],
  ["cas", ["k"]],
])("%s %j does not read standard input", async (name, words) => {
  const open = (): Input => expect.unreachable("nothing is read");
  expect(await readLastWord(verbOf(name), words, open)).toEqual({ words });
});

test("an empty file is an empty value", async () => {
  expect(await readLastWord(verbOf("put"), ["k"], inputOf({ kind: "file" }))).toEqual({
    words: ["k"],
    lastWord: Buffer.of(),
  });
});

describe("standard input is refused:", () => {
  test.each<[what: string, typed: readonly string[], source: Source, message: RegExp]>([
    ["a pipe that brings nothing", ["k"], { kind: "pipe" }, /is empty: for an empty value type ""/],
    ["a folder", ["k"], { kind: "folder" }, /is a folder/],
    ["no value at a terminal", ["k"], { kind: "terminal" }, /^expected put KEY VALUE, .*: synod put KEY < FILE$/],
    ["a dash at a terminal", ["k", "-"], { kind: "terminal" }, /for a dash printf %s - \| synod put KEY$/],
  ])("%s", async (_what, typed, source, message) => {
    await expect(readLastWord(verbOf("put"), typed, inputOf(source))).rejects.toThrow(message);
  });

  test("input that is too large is refused before it is read completely", async () => {
    const read: number[] = [];
    const part = new Uint8Array(300_000);
    const input = inputOf({ kind: "file", parts: Array(1000).fill(part) }, read);
    await expect(readLastWord(verbOf("put"), ["k"], input)).rejects.toThrow("more than 1572864 bytes");
    expect(read).toHaveLength(6);
  });
});
