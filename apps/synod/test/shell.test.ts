import { UnknownActor } from "@synod/actors";
import { ChangeRefused, NoQuorum, type ChangeMade } from "@synod/client";
import { describe, expect, test } from "vitest";
import {
  clusterCommands,
  commandsOf,
  runLine,
  showText,
  storeVerbs,
  withHelp,
  type ClusterDesk,
  type ShellCommands,
  type StoreClient,
} from "@synod/client/internal/prompt";

interface Stage {
  readonly shell: ShellCommands;
  /** The calls that the cluster has received. */
  readonly asked: string[];
}

function newShell(
  overrides: {
    readonly client?: Partial<StoreClient>;
    readonly leader?: number;
    readonly membersChange?: boolean;
  } = {},
): Stage {
  const values = new Map<string, string>();
  const asked: string[] = [];
  const client: StoreClient = {
    put: async (key, value) => void values.set(String(key), String(value)),
    getBytes: async (key) => {
      const value = values.get(String(key));
      return value === undefined ? undefined : new Uint8Array(Buffer.from(value));
    },
    append: async (key, value) => {
      const whole = (values.get(String(key)) ?? "") + String(value);
      values.set(String(key), whole);
      return whole.length;
    },
    delete: async (key) => values.delete(String(key)),
    deletePrefix: async (prefix) =>
      [...values.keys()].filter((key) => key.startsWith(String(prefix)) && values.delete(key)).length,
    cas: async (key, expected, value) => {
      if (values.get(String(key)) !== expected) return false;
      values.set(String(key), String(value));
      return true;
    },
    keysBytes: async (prefix, { after = "", limit = 0 } = {}) => {
      const all = [...values.keys()].sort().filter((key) => key.startsWith(String(prefix)) && key > String(after));
      const keys = all.slice(0, limit).map((key) => new Uint8Array(Buffer.from(key)));
      return { keys, next: all.length > limit ? keys.at(-1) : undefined };
    },
    count: async (prefix) => [...values.keys()].filter((key) => key.startsWith(String(prefix))).length,
    ...overrides.client,
  };
  const changed = async (what: string): Promise<ChangeMade> => {
    if (what === "add 2") throw new ChangeRefused({ reason: "the number 2 has been used" });
    asked.push(what);
    return { number: 1, fromSlot: 65 };
  };
  const desk: ClusterDesk = {
    roles: ["proposer", "acceptor", "learner"],
    cluster: {
      status: async () => ({ leader: overrides.leader ?? 2, roles: [], sentMessages: 0 }),
      kill: async (node, role) => {
        if (node > 3) throw new UnknownActor({ message: `no node ${node}: expected one of 1, 2, 3` });
        asked.push(`kill ${node} ${role}`);
      },
      restart: async (node, role) => void asked.push(`restart ${node} ${role}`),
    },
    members:
      overrides.membersChange === false
        ? undefined
        : {
            add: (node) => changed(`add ${node}`),
            remove: (node) => changed(`remove ${node}`),
            replace: (old, node) => changed(`replace ${old} ${node}`),
            transferLeadership: async (node) => void asked.push(`transfer ${node}`),
          },
    quit: () => void asked.push("quit"),
  };
  return { shell: withHelp({ ...commandsOf(storeVerbs, client), ...clusterCommands(desk) }), asked };
}

async function replies(lines: readonly string[], { shell } = newShell()): Promise<readonly (string | undefined)[]> {
  const answered: (string | undefined)[] = [];
  for (const line of lines) {
    const reply = await runLine(shell, line);
    const shown = reply && showText(reply);
    answered.push(shown instanceof Uint8Array ? Buffer.from(shown).toString() : shown);
  }
  return answered;
}

describe("the reply to", () => {
  test.each<[command: string, lines: readonly string[], expected: readonly string[]]>([
    ["put", ["put k v", "get k", "put k w", "get k"], ["OK", "v", "OK", "w"]],
    ["get", ["get k", `put k ""`, "get k"], ["(nil)", "OK", ""]],
    ["append", ["append k ab", "append k c", "get k"], ["(integer) 2", "(integer) 3", "abc"]],
    ["delete", ["delete k", "put k v", "delete k", "get k"], ["(integer) 0", "OK", "(integer) 1", "(nil)"]],
    [
      "delete-prefix",
      ["put a/1 v", "put a/2 v", "delete-prefix a/", "count"],
      ["OK", "OK", "(integer) 2", "(integer) 0"],
    ],
    ["cas", ["put k a", "cas k b c", "cas k a c", "get k"], ["OK", "(integer) 0", "(integer) 1", "c"]],
    ["cas of nothing", ["cas k a b", "get k"], ["(integer) 0", "(nil)"]],
    ["leader", ["leader"], ["(integer) 2"]],
    ["quotes", [`put "a key" 'its value'`, "get 'a key'"], ["OK", "its value"]],
    ["capitals", ["PUT k v", "Get k"], ["OK", "v"]],
    ["JSON", [`put k {"a": 1}`, "get k"], ["OK", `{"a": 1}`]],
    ["a path", [String.raw`put k C:\temp\new`, "get k"], ["OK", String.raw`C:\temp\new`]],
    ["an appended text", ["append k a", "append k b c", "get k"], ["(integer) 1", "(integer) 4", "ab c"]],
    ["names from elsewhere", ["set k v", "del k", "get k", "exit"], ["OK", "(integer) 1", "(nil)", "OK"]],
  ])("%s", async (_command, lines, expected) => {
    expect(await replies(lines)).toEqual(expected);
  });

  test("keys are listed in a form that can be typed, and the last line has the command for the next page", async () => {
    const puts = ["user/1", "'user/a b'", '"user/\x1b"', "other", `"it's"`].map((key) => `put ${key} v`);
    const [listed, page, rest, none, count, all] = (
      await replies([...puts, "keys", "keys user/ 2", 'keys user/ 2 "user/1"', "keys x", "count user/", "count"])
    ).slice(puts.length);
    expect(listed?.split("\n")).toEqual([`it's`, "other", "user/\\x1b", "user/1", `"user/a b"`, "(5 keys)"]);
    expect(page?.split("\n")).toEqual(["user/\\x1b", "user/1", "(2 keys, more with: keys user/ 2 user/1)"]);
    expect(rest?.split("\n")).toEqual([`"user/a b"`, "(1 key)"]);
    expect([none, count, all]).toEqual(["(0 keys)", "(integer) 3", "(integer) 5"]);
  });

  test("leader is (nil) if there is no leader", async () => {
    expect(await replies(["leader"], newShell({ leader: 0 }))).toEqual(["(nil)"]);
  });

  test("an empty line or a comment is nothing", async () => {
    expect(await replies(["", "   ", "\t\r", "#", "# put k v", "#!/usr/bin/env synod"])).toEqual(
      Array(6).fill(undefined),
    );
  });

  test("kill and restart is OK, for a node or one of its roles", async () => {
    const stage = newShell();
    expect(await replies(["kill 1", "kill 2/acceptor", "restart 1", "restart 2/learner"], stage)).toEqual(
      Array(4).fill("OK"),
    );
    expect(stage.asked).toEqual(["kill 1 undefined", "kill 2 acceptor", "restart 1 undefined", "restart 2 learner"]);
  });

  test("add, remove and replace is OK when the members have changed", async () => {
    const stage = newShell();
    expect(await replies(["add 4", "remove 1", "replace 2 5", "add 2"], stage)).toEqual([
      "OK",
      "OK",
      "OK",
      "(error) refused: the number 2 has been used",
    ]);
    expect(stage.asked).toEqual(["add 4", "remove 1", "replace 2 5"]);
    expect(await replies(["add 4"], newShell({ membersChange: false }))).toEqual([
      "(error) unknown command 'add'; try help",
    ]);
  });

  test("transfer is OK when the other member leads", async () => {
    const stage = newShell();
    expect(await replies(["transfer 2"], stage)).toEqual(["OK"]);
    expect(stage.asked).toEqual(["transfer 2"]);
  });

  test("quit is OK", async () => {
    const stage = newShell();
    expect(await replies(["quit"], stage)).toEqual(["OK"]);
    expect(stage.asked).toEqual(["quit"]);
  });

  test("help names every command", async () => {
    const [help = ""] = await replies(["help"]);
    const ofStore = ["put", "get", "append", "delete", "delete-prefix", "cas", "keys", "count"];
    const ofCluster = ["status", "leader", "kill", "restart", "add", "remove", "replace", "transfer", "quit", "help"];
    const lines = help?.split("\n") ?? [];
    expect(lines.slice(0, -1).map((line) => line.split(" ")[0])).toEqual([...ofStore, ...ofCluster]);
    expect(lines.at(-1)).toMatch(/VALUE is the rest of the line as typed/);
  });
});

const quotesHelp = 'put quotes around a word with blanks: "two words"';

describe("a wrong command is refused:", () => {
  test.each<[line: string, expected: string]>([
    ["frobnicate", "(error) unknown command 'frobnicate'; try help"],
    ["constructor", "(error) unknown command 'constructor'; try help"],
    ["__proto__", "(error) unknown command '__proto__'; try help"],
    ["put", "(error) expected put KEY VALUE, got 0 words after put"],
    ["put k", "(error) expected put KEY VALUE, got 1 word after put"],
    ["dlete k", "(error) unknown command 'dlete' (did you mean delete?); try help"],
    ["\x1b[31mput\x07", "(error) unknown command '\\x1b[31mput\\x07'; try help"],
    ["get a b", `(error) expected get KEY, got 2 words after get; ${quotesHelp}`],
    [`cas k {"a": 1} 2`, `(error) expected cas KEY OLD NEW, got 4 words after cas; ${quotesHelp}`],
    ["get", "(error) expected get KEY, got 0 words after get"],
    ["append k", "(error) expected append KEY VALUE, got 1 word after append"],
    ["delete", "(error) expected delete KEY, got 0 words after delete"],
    [`delete-prefix ""`, "(error) expected a prefix of at least one character: an empty one would delete every key"],
    ["cas k a", "(error) expected cas KEY OLD NEW, got 2 words after cas"],
    ["keys a 0", "(error) expected how many keys to list, such as 100, got '0'"],
    ["status now", "(error) expected status, got 1 word after status"],
    ["leader 1", "(error) expected leader, got 1 word after leader"],
    ["help put", "(error) expected help, got 1 word after help"],
    ["quit now", "(error) expected quit, got 1 word after quit"],
    ["kill", "(error) expected kill NODE[/ROLE], got 0 words after kill"],
    ["kill one", "(error) expected NODE or NODE/ROLE, such as 1 or 1/acceptor, got 'one'"],
    ["kill -1", "(error) expected NODE or NODE/ROLE, such as 1 or 1/acceptor, got '-1'"],
    ["kill 1/", "(error) expected NODE or NODE/ROLE, such as 1 or 1/acceptor, got '1/'"],
    ["kill 1/king", "(error) no role 'king': expected one of proposer, acceptor, learner"],
    ["restart 1/acceptor/2", "(error) expected NODE or NODE/ROLE, such as 1 or 1/acceptor, got '1/acceptor/2'"],
    ["kill 4", "(error) no node 4: expected one of 1, 2, 3"],
    ["add", "(error) expected add NODE, got 0 words after add"],
    ["add 0", "(error) expected the number of a node, such as 4, got '0'"],
    ["replace 1", "(error) expected replace OLD NEW, got 1 word after replace"],
    ["replace 1 four", "(error) expected the number of a node, such as 4, got 'four'"],
    ["get 'k", "(error) the quote at column 5 is not closed"],
  ])("%s", async (line, expected) => {
    const stage = newShell();
    expect(await replies([line], stage)).toEqual([expected]);
    expect(stage.asked).toEqual([]);
  });

  test("any refusal of the cluster is one line", async () => {
    const client = {
      put: async () => Promise.reject(new NoQuorum({ reachable: 1, needed: 2, afterMs: 5000 })),
      getBytes: async () => Promise.reject(new Error("one\n  two\n")),
    };
    expect(await replies(["put k v", "get k"], newShell({ client }))).toEqual([
      "(error) no quorum: 1 of 2 needed acceptors answer, tried for 5000 ms; restart a node, or check the network",
      "(error) one two",
    ]);
  });
});
