import { complete, keysOf, withHelp, type ShellCommands } from "@synod/client/internal/prompt";
import { describe, expect, test } from "vitest";

const command = (usage: string) => ({ usage, help: "", words: 1, run: async () => undefined });
const commands: ShellCommands = withHelp({
  put: command("put KEY VALUE"),
  get: command("get KEY"),
  delete: command("delete KEY"),
  "delete-prefix": command("delete-prefix PREFIX"),
  keys: command("keys [PREFIX [LIMIT [AFTER]]]"),
});
const stored = ["user/1", "user/2", "a key", "\x1b[2J", "\xff"].map(
  (key) => new Uint8Array(Buffer.from(key, "latin1")),
);

const keysFrom = keysOf({
  keysBytes: async (prefix) => {
    const keys = stored.filter((key) => Buffer.from(key).toString("latin1").startsWith(String(prefix)));
    return { keys, next: prefix === "user/" ? keys.at(-1) : undefined };
  },
});

describe("a line is completed with", () => {
  test.each<[line: string, typed: string, choices: readonly string[]]>([
    ["", "", ["put ", "get ", "delete ", "delete-prefix ", "keys ", "help "]],
    ["  DEL", "DEL", ["delete ", "delete-prefix "]],
    ["frob", "frob", []],
    ["get us", "us", ["user/1", "user/2"]],
    ["del user/", "user/", ["user/1", "user/2", "..."]],
    ["keys user/ 10 user/1", "user/1", ["user/1"]],
    // Keys appear as they can be typed. A key that cannot be typed is left out.
    ["put ", "", ["user/1", "user/2", '"a key"']],
    ['put "a k', '"a k', ['"a key"']],
    // In a value, a tab is an ordinary character.
    ["put k some text", "text", ["text\t"]],
    ["nobody knows", "knows", ["knows\t"]],
  ])("%j", async (line, typed, choices) => {
    expect(await complete(commands, line, keysFrom)).toEqual({ typed, choices });
  });
});

test("no key while the cluster does not answer", async () => {
  const keys = keysOf({ keysBytes: () => Promise.reject(new Error("no quorum")) });
  expect(await complete(commands, "get a", keys)).toEqual({ typed: "a", choices: [] });
});
