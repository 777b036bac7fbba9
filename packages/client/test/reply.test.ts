import { visible } from "@synod/calls/internal";
import { showJson, showText, visibleBytes, visibleLines, type Answer } from "@synod/client/internal/prompt";
import { expect, test } from "vitest";

const bytes = Uint8Array.of(0x61, 0xff, 0x0a);

test.each<[answer: Answer, text: string | Uint8Array, json: string]>([
  [undefined, "OK", `{"ok":true}`],
  [null, "(nil)", `{"ok":true,"value":null}`],
  [3, "(integer) 3", `{"ok":true,"value":3}`],
  [false, "(integer) 0", `{"ok":true,"value":false}`],
  ["committed", "committed", `{"ok":true,"value":"committed"}`],
  [Buffer.from('{"a":"ü"}'), Buffer.from('{"a":"ü"}'), String.raw`{"ok":true,"value":"{\"a\":\"ü\"}"}`],
  [bytes, bytes, `{"ok":true,"value":{"base64":"Yf8K"}}`],
  [{ text: "a table", data: { leader: 1 } }, "a table", `{"ok":true,"value":{"leader":1}}`],
])("%j is told to people and to programs", (answer, text, json) => {
  expect(showText({ answer })).toEqual(text);
  expect(showJson({ answer })).toBe(json);
});

test("a refusal is shown as an error", () => {
  expect(showText({ refusal: "no\n  quorum \x07" })).toBe(String.raw`(error) no quorum \x07`);
  expect(showJson({ refusal: "no quorum" })).toBe(`{"ok":false,"error":"no quorum"}`);
});

test("a terminal gets no control characters except line breaks and tabs", () => {
  expect(visible("a\x1b[31m\tb\nc\u009b")).toBe(String.raw`a\x1b[31m\x09b\x0ac\x9b`);
  expect(visibleLines("a\x1b[31m\tb\nc\r")).toBe("a\\x1b[31m\tb\nc\\x0d");
  expect(visibleBytes(Buffer.from("ключ\x1b"))).toBe(String.raw`ключ\x1b`);
  expect(visibleBytes(bytes)).toBe("a\\xff\n");
});

test("a terminal gets no marks that reorder a line", () => {
  expect(visible("a\u202eb\u2066")).toBe(String.raw`a\u202eb\u2066`);
  expect(visibleLines("a\u061c\nb")).toBe("a\\u061c\nb");
});

test("an error with a long run of spaces becomes a line at once", () => {
  const error = `a${" ".repeat(300_000)}b`;
  expect(showText({ refusal: error })).toBe(`(error) ${error}`);
});
