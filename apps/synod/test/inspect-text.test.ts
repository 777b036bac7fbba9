import { expect, test } from "vitest";
import { commandLine, showData } from "../src/inspect/text.ts";

test("a command to paste names the run itself, not one whose id looks like its escapes", () => {
  expect(commandLine("runs retry", "it's", "a\n'\\\u202e")).toBe(
    String.raw`synod runs retry 'it'\''s' $'a\x0a\'\\\xe2\x80\xae'`,
  );
});

test("JSON has escapes for all that a terminal would obey", () => {
  expect(showData(["\x1b\x9b\u202e"], 1)).toBe('[\n "\\u001b\\u009b\\u202e"\n]');
});
