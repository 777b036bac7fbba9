import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { quoteWord, splitWords, WordsError } from "@synod/client/internal/prompt";

const raw = String.raw;

describe("a line splits into words", () => {
  test.each<[line: string, words: readonly string[]]>([
    ["", []],
    ["  \t ", []],
    ["put k v", ["put", "k", "v"]],
    ["  put\tk   v  \r", ["put", "k", "v"]],
    [`put 'two words' "two more"`, ["put", "two words", "two more"]],
    [`put "" ''`, ["put", "", ""]],
    [raw`get C:\temp\new \\server\share a\d+`, ["get", raw`C:\temp\new`, raw`\\server\share`, raw`a\d+`]],
    [
      raw`"C:\my dir" "\\server\my share" 'C:\my dir\'`,
      [raw`C:\my dir`, raw`\\server\my share`, raw`C:\my dir\ `.trim()],
    ],
    [raw`"say \"hello\" '" "C:\my dir\\" "\\\""`, [`say "hello" '`, "C:\\my dir\\", raw`\"`]],
    [`{"a":1} it's 5"`, [`{"a":1}`, "it's", `5"`]],
    ["ключ 🗝️ “quoted”", ["ключ", "🗝️", "“quoted”"]],
    ["a no\u00a0break　space\ufeff", ["a", "no", "break", "space"]],
  ])("%j", (line, words) => {
    expect(splitWords(line)).toEqual(words);
  });

  test.each<[line: string, message: string]>([
    [`put "abc`, "the quote at column 5 is not closed"],
    [`put 'abc"`, "the quote at column 5 is not closed"],
    [
      raw`put "C:\my dir\"`,
      raw`the quote at column 5 is not closed: \" is a quote within, and \\" ends with a \ `.trim(),
    ],
    [`put "a"b`, "the word goes on after the quote at column 7: expected a blank"],
  ])("%j is refused", (line, message) => {
    expect(() => splitWords(line)).toThrow(new WordsError(message));
  });
});

describe("a text at the end is the rest of the line, as typed", () => {
  test.each<[typed: string, text: string]>([
    [`{"a": 1, "b": "x  y"}`, `{"a": 1, "b": "x  y"}`],
    [raw`C:\Program Files\x `, raw`C:\Program Files\x`],
    [`"two words"\r`, "two words"],
    [`' with blanks '`, " with blanks "],
    [`"a", "b"`, `"a", "b"`],
    [`"Hello" she said`, `"Hello" she said`],
    [`'it's'`, `'it's'`],
    [raw`"say \"hello\""`, `say "hello"`],
    ["10\u00a0€", "10\u00a0€"],
    [`""`, ""],
  ])("%j", (typed, text) => {
    expect(splitWords(`put k  ${typed}`, 0, 2)).toEqual(["put", "k", text]);
  });

  test("when there is one", () => {
    expect(splitWords("put k \t", 0, 2)).toEqual(["put", "k"]);
    expect(() => splitWords(`put k "abc`, 0, 2)).toThrow("the quote at column 7 is not closed");
  });
});

test("any quoted text is read unchanged, as a word and as a text", () => {
  const word = fc.string({ unit: fc.constantFrom("a", "\\", '"', "'", " ", "🗝", "\u00a0") });
  fc.assert(
    fc.property(fc.array(word), word, (words, text) => {
      const line = [...words, text].map(quoteWord).join(" ");
      expect(splitWords(line)).toEqual([...words, text]);
      expect(splitWords(line, 0, words.length)).toEqual([...words, text]);
    }),
  );
});

test("any text without quotes at its ends is stored unchanged", () => {
  fc.assert(
    fc.property(fc.string({ unit: "grapheme" }), (text) => {
      fc.pre(text.trim() === text && text !== "" && !/^['"]/.test(text));
      expect(splitWords(`put k ${text}`, 0, 2)[2]).toBe(text);
    }),
  );
});

test("a word of millions of characters is read in a single step", () => {
  const long = "x".repeat(4 * 1024 * 1024);
  expect(splitWords(`put ${long} "${long}"`)).toEqual(["put", long, long]);
  const backslashes = "\\".repeat(1024 * 1024);
  expect(splitWords(`put k "${backslashes}${backslashes}"`)).toEqual(["put", "k", backslashes]);
});
