import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LineError, maxLineBytes, readLines } from "../src/shell/lines.ts";

async function* inChunks(bytes: Uint8Array, sizeBytes: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += sizeBytes) yield bytes.subarray(at, at + sizeBytes);
}

/** The lines, and the messages of refused ones. */
async function read(bytes: Uint8Array, chunkBytes = 64 * 1024): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const line of readLines(inChunks(bytes, chunkBytes))) {
    lines.push(line instanceof LineError ? `refused: ${line.message}` : line);
  }
  return lines;
}

test.each<[text: string, lines: readonly string[]]>([
  ["", []],
  ["one", ["one"]],
  ["one\ntwo\n", ["one", "two"]],
  ["one\n\n\ntwo", ["one", "", "", "two"]],
  ["one\r\ntwo\r", ["one\r", "two\r"]],
  ["a\u2028b\u2029c\u0085d\n", ["a\u2028b\u2029c\u0085d"]],
])("%j", async (text, lines) => {
  expect(await read(Buffer.from(text))).toEqual(lines);
});

test("lines are read correctly however the input is divided", async () => {
  await fc.assert(
    fc.asyncProperty(fc.string({ unit: "grapheme" }), fc.integer({ min: 1, max: 9 }), async (text, chunkBytes) => {
      const expected = text.split("\n");
      if (expected.at(-1) === "") expected.pop();
      expect(await read(Buffer.from(text), chunkBytes)).toEqual(expected);
    }),
  );
});

test("a line that is not UTF-8 is refused, and the other lines are read", async () => {
  const bytes = Buffer.concat([Buffer.from("é\n"), Buffer.from([0x61, 0xff, 0x0a]), Buffer.from("ü\n\xe9", "utf8")]);
  expect(await read(bytes)).toEqual(["é", "refused: line 2 is not UTF-8", "ü", "é"]);
});

/** UTF-16 as PowerShell and Notepad write it: in both byte orders. */
const inUtf16: readonly [name: string, encode: (text: string) => Uint8Array][] = [
  ["little-endian", (text) => Buffer.from(`\ufeff${text}`, "utf16le")],
  ["big-endian", (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16()],
];

test.each(inUtf16)("UTF-16, %s, is read however the input is divided", async (_name, encode) => {
  const text = 'put greeting "Grüß 🗝"\r\nget 鍵\n';
  for (const chunkBytes of [1, 2, 3, 7, 1000]) {
    expect(await read(encode(text), chunkBytes)).toEqual(['put greeting "Grüß 🗝"\r', "get 鍵"]);
  }
});

test.each(inUtf16)("invalid UTF-16, %s, is refused with the number of its line", async (_name, encode) => {
  expect(await read(encode("a\nb\ud83d\nc"))).toEqual(["a", "refused: line 2 is not UTF-16", "c"]);
  expect(await read(encode("a\nbc").subarray(0, -1))).toEqual(["a", "refused: line 2 is not UTF-16"]);
});

test.each(inUtf16)("UTF-16, %s, is refused without its byte order mark", async (_name, encode) => {
  const [first] = await read(encode("get a\n").subarray(2));
  expect(first).toMatch(/^refused: line 1 .* UTF-16 without a byte order mark/);
});

test("carriage returns without newlines are refused, because the first value would include the following lines", async () => {
  expect(await read(Buffer.from("put a 1\rget a\r"))).toEqual([
    "refused: line 1 contains a carriage return: end each line with a newline",
  ]);
  expect(await read(Buffer.from("get a\r\r\nget b\r\n"))).toEqual(["get a\r\r", "get b\r"]);
});

test("an incomplete character at the end is refused", async () => {
  expect(await read(Buffer.from("🗝").subarray(0, 3))).toEqual(["refused: line 1 is not UTF-8"]);
});

test("a line may have exactly the largest size", async () => {
  const most = "x".repeat(maxLineBytes);
  const text = `${most}\n${most}y\nnext\n`;
  expect(await read(Buffer.from(text))).toEqual([
    most,
    `refused: line 2 has ${maxLineBytes + 1} bytes: at most ${maxLineBytes} are read`,
    "next",
  ]);
});

test("no more input is read than needed", async () => {
  let chunks = 0;
  async function* endless(): AsyncGenerator<Uint8Array> {
    for (;;) {
      chunks += 1;
      yield Buffer.from("line\n");
    }
  }
  const lines = readLines(endless());
  await lines.next();
  await lines.next();
  expect(chunks).toBe(2);
  await lines.return(undefined);
});
