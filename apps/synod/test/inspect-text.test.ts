import { expect, test } from "vitest";
import { tableLines } from "../src/inspect/tables.ts";
import { commandLinesWith, showData } from "../src/inspect/text.ts";

test("a command to paste names the run itself, not one whose id looks like its escapes", () => {
  expect(commandLinesWith({})("runs retry", "it's", "a\n'\\\u202e")).toBe(
    String.raw`synod runs retry 'it'\''s' $'a\x0a\'\\\xe2\x80\xae'`,
  );
});

test("JSON has escapes for all that a terminal would obey", () => {
  expect(showData(["\x1b\x9b\u202e"], 1)).toBe('[\n "\\u001b\\u009b\\u202e"\n]');
});

test("a table shows how far its index is, and what stops it, as harmless text", () => {
  const indexes = [{ name: "byEmail", fields: ["email"], isUnique: true, isReady: false, duplicates: 2 }];
  const tables = [{ name: "users", key: ["id"], rows: 9, indexes, progress: { rows: 3, obstacle: "\x1b fails" } }];
  expect(tableLines([{ name: "shop", tables }]).filter(Boolean)).toEqual([
    "table       rows  key  indexes",
    "shop users  9     id   byEmail (email), unique, filling, duplicates: 2",
    "shop users: 3 of 9 rows are converted and indexed; the others wait, because \\x1b fails",
  ]);
});

test("a command to paste goes to the same cluster, and does not show the token", () => {
  const commandLine = commandLinesWith({ config: "my shop.yaml", token: "secret" });
  expect(commandLine("runs retry", "checkout", "-1")).toBe(
    "synod runs retry --config='my shop.yaml' --token=TOKEN -- checkout -1",
  );
});
