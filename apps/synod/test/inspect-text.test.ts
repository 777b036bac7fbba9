import { expect, test } from "vitest";
import { commandLinesWith, showData } from "../src/inspect/text.ts";

test("a command to paste names the run itself, not one whose id looks like its escapes", () => {
  expect(commandLinesWith({})("runs retry", "it's", "a\n'\\\u202e")).toBe(
    String.raw`synod runs retry 'it'\''s' $'a\x0a\'\\\xe2\x80\xae'`,
  );
});

test("JSON has escapes for all that a terminal would obey", () => {
  expect(showData(["\x1b\x9b\u202e"], 1)).toBe('[\n "\\u001b\\u009b\\u202e"\n]');
});

test("a command to paste goes to the same cluster, and does not show the token", () => {
  const commandLine = commandLinesWith({ config: "my shop.yaml", token: "secret" });
  expect(commandLine("runs retry", "checkout", "-1")).toBe(
    "synod runs retry --config='my shop.yaml' --token=TOKEN -- checkout -1",
  );
});
