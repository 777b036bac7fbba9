/**
 * Tests `synod up` with a pipe as its input: stdout contains only replies, one per line.
 */
import { limits } from "@synod/protocol";
import { describe, expect, test } from "vitest";
import { maxLineBytes } from "../src/shell/lines.ts";
import { linesOf, newFolder, Program, run, upIn } from "./program.ts";
import { changeHere, runHere } from "./run-here.ts";

/** A cluster in memory that starts as fast as possible, for tests of the commands. */
const quick = ["up", "--volatile", "--nodes", "1"];

test("the election timeout reaches the protocol, which may refuse it", async () => {
  const flags = [...quick, "--election-timeout-ms", "2000"];
  expect(await runHere(flags, "put a b\n")).toMatchObject({ code: 0, stdout: "OK\n" });
  expect((await runHere([...flags, "--protocol", "basic"])).stderr).toContain("only multi and cheap have it");
});

test("the first commands work, and the folder opens again", async () => {
  const data = newFolder();
  const commands = ["put k1 v1", "append k1 x", "get k1", "kill 1/acceptor", "get k1", "status", "restart 1/acceptor"];
  const first = await run(
    ["up", "--data", data],
    [...commands, "kill 1", "put k2 v2", "get k2", "status", ""].join("\n"),
  );
  const lines = linesOf(first.stdout);
  const rows = (from: number): readonly (readonly string[])[] =>
    lines.slice(from, from + 9).map((line) => line.split(/\s+/).slice(0, 4));
  expect(lines.slice(0, 5)).toEqual(["OK", "(integer) 3", "v1x", "OK", "v1x"]);
  expect(lines[5]).toMatch(/^node +role +thread +state +ballot/);
  expect(rows(6).filter(([, , , state]) => state === "down")).toEqual([["1", "acceptor", "-", "down"]]);
  expect(lines.slice(16, 20)).toEqual(["OK", "OK", "OK", "v2"]);
  expect(rows(21).slice(0, 3)).toEqual([
    ["1", "proposer", "-", "down"],
    ["1", "acceptor", "-", "down"],
    ["1", "learner", "-", "down"],
  ]);
  // Nine roles run in nine threads, and three were killed.
  expect(new Set(rows(24).map(([, , thread]) => thread)).size).toBeGreaterThanOrEqual(6);
  expect(lines[30]).toMatch(/^leader: node [23]$/);
  expect(lines).toHaveLength(31);
  expect(first.stderr).toBe(`new cluster in ${data}\n`);
  expect(first.code).toBe(0);

  const second = await runHere(upIn(data), "get k1\nget k2\nleader\n");
  expect(linesOf(second.stdout)).toEqual(["v1x", "v2", expect.stringMatching(/^\(integer\) [123]$/)]);
  expect(second.code).toBe(0);
  for (const node of [1, 2, 3]) {
    expect(second.stderr).toMatch(new RegExp(`^node ${node} recovered from ${data}: \\d+ log records`, "m"));
  }
});

test("members change at the prompt, and the folder remembers them", async () => {
  let data = "";
  const commands = ["put k v", "add 4", "kill 2", "replace 2 5", "restart 2", "replace 1 2"];
  const { stdout, code } = await changeHere(() =>
    runHere([...upIn((data = newFolder())), "--no-strict"], commands.join("\n")),
  );
  expect(linesOf(stdout)).toEqual([
    ...["OK", "OK", "OK", "OK"],
    "(error) no node 2: expected one of 1, 3, 4, 5",
    "(error) refused: the number 2 was used before, and numbers are never reused: expected 6 or more",
  ]);
  expect(code).toBe(1);
  const again = await runHere(upIn(data), "get k\nstatus\n");
  const [value, , ...rows] = linesOf(again.stdout);
  expect(value).toBe("v");
  expect([...new Set(rows.slice(0, -1).map((row) => row.split(" ")[0]))]).toEqual(["1", "3", "4", "5"]);
});

test("with two of three nodes down, commands fail with NoQuorum, and a restart repairs that", async () => {
  const commands = ["put k before", "kill 1", "kill 2", "put k v", "restart 1", "put k after", "get k"];
  const { stdout, code } = await runHere([...upIn(newFolder()), "--no-strict"], commands.join("\n"));
  expect(linesOf(stdout)).toEqual([
    ...["OK", "OK", "OK"],
    expect.stringMatching(
      /^\(error\) no quorum: 1 of 2 needed acceptors answer, tried for \d{4,} ms; restart a node, or check the network$/,
    ),
    ...["OK", "OK", "after"],
  ]);
  expect(code).toBe(1);
});

test("with one thread per node, only whole nodes can be killed", async () => {
  const input = "put k v\nkill 1/acceptor\nkill 1\nput k w\nrestart 1\nkill 2\nget k\nstatus\n";
  const { stdout, code } = await runHere([...upIn(newFolder()), "--no-strict"], input);
  const lines = linesOf(stdout);
  expect(lines.slice(0, 7)).toEqual([
    "OK",
    '(error) the roles of a node share a thread in this placement: name only the node, or start the cluster with placement "role"',
    "OK",
    "OK",
    "OK",
    "OK",
    "w",
  ]);
  expect(new Set(lines.slice(8, 17).map((line) => line.split(/\s+/)[2])).size).toBe(3);
  expect(code).toBe(1);
});

test.each([1, 5])("%d nodes", async (nodes) => {
  const words = [...upIn(newFolder()), "--nodes", String(nodes), "--no-strict"];
  const { stdout, code } = await runHere(words, `put k v\nkill ${nodes + 1}\nget k\nstatus\n`);
  const lines = linesOf(stdout);
  const numbers = Array.from({ length: nodes }, (_, index) => index + 1).join(", ");
  expect(lines.slice(0, 3)).toEqual(["OK", `(error) no node ${nodes + 1}: expected one of ${numbers}`, "v"]);
  expect(lines).toHaveLength(4 + 3 * nodes + 1);
  expect(code).toBe(1);
});

test("--volatile writes no files, and a killed node returns with its votes", async () => {
  const { stdout, stderr, code } = await runHere(
    ["up", "--volatile", "--placement", "node"],
    "put k v\nkill 1\nrestart 1\nkill 2\nget k\nkill 3\nrestart 2\nget k\n",
  );
  expect(linesOf(stdout)).toEqual(["OK", "OK", "OK", "OK", "v", "OK", "OK", "v"]);
  expect(stderr).toBe("volatile: all data is in memory, and is lost when this process ends\n");
  expect(code).toBe(0);
});

test("--json distinguishes values from refusals, and encodes bytes as base64", async () => {
  const input = `put k (error) no\nget k\nget none\nappend k !\ndelete k\nget\nleader\n\nput k "\n`;
  const { stdout, code } = await runHere([...quick, "--json", "--no-strict"], `${input}status\nhelp\nsend 1 x\nexit\n`);
  const objects: unknown[] = linesOf(stdout).map((line) => JSON.parse(line));
  expect(objects).toEqual([
    { ok: true },
    { ok: true, value: "(error) no" },
    { ok: true, value: null },
    { ok: true, value: 11 },
    { ok: true, value: true },
    { ok: false, error: "expected get KEY, got 0 words after get" },
    { ok: true, value: expect.any(Number) },
    { ok: false, error: "the quote at column 7 is not closed" },
    { ok: true, value: expect.objectContaining({ leader: expect.any(Number), roles: expect.any(Array) }) },
    { ok: true, value: expect.arrayContaining([{ usage: "get KEY", help: "prints the value, or (nil)" }]) },
    { ok: false, error: "the protocol multi has no plain messages: derecho has them" },
    { ok: true },
  ]);
  expect(code).toBe(1);
});

describe("input", () => {
  test("may contain empty lines, quotes, any language, and mistakes", async () => {
    const longest = "x".repeat(limits.largeStoredBytes);
    const lines = [
      "\n  \nput \"a key\" 'two words'\nget 'a key'\n",
      "put ключ 値🗝️\nget ключ\nappend ключ ë\n",
      'get missing\nput k ""\nget k\nput k "\nnothing\n',
      Uint8Array.of(0x67, 0x65, 0x74, 0x20, 0xff, 0x0a),
      `put k ${longest}\nput k ${longest}y\nappend k y\nput ${"k".repeat(limits.largeStoredBytes + 1)} v\n`,
      `put k ${"x".repeat(maxLineBytes)}\ndelete k`,
    ];
    const { stdout, code } = await runHere(
      [...quick, "--no-strict"],
      Buffer.concat(lines.map((line) => Buffer.from(line))),
    );
    expect(linesOf(stdout)).toEqual([
      "OK",
      "two words",
      "OK",
      "値🗝️",
      "(integer) 12",
      "(nil)",
      "OK",
      "",
      "(error) the quote at column 7 is not closed",
      "(error) unknown command 'nothing'; try help",
      "(error) line 13 is not UTF-8",
      "OK",
      `(error) a value of ${limits.largeStoredBytes + 1} bytes is over the limit of ${limits.largeStoredBytes} bytes (storedBytes)`,
      `(error) a value of ${limits.largeStoredBytes + 1} bytes is over the limit of ${limits.largeStoredBytes} bytes (storedBytes)`,
      `(error) a key of ${limits.largeStoredBytes + 1} bytes is over the limit of ${limits.largeStoredBytes} bytes (keyBytes)`,
      `(error) line 18 has ${maxLineBytes + 6} bytes: at most ${maxLineBytes} are read`,
      "(integer) 1",
    ]);
    expect(code).toBe(1);
  });

  test("may have thousands of lines at once", async () => {
    const numbers = Array.from({ length: 2000 }, (_, index) => index);
    const { stdout, code } = await runHere(
      quick,
      `${numbers.map((each) => `append all ${each % 10}`).join("\n")}\nget all`,
    );
    const lines = linesOf(stdout);
    expect(lines.slice(0, -1)).toEqual(numbers.map((each) => `(integer) ${each + 1}`));
    expect(lines.at(-1)).toBe(numbers.map((each) => each % 10).join(""));
    expect(code).toBe(0);
  });

  test("may be empty", async () => {
    expect(await runHere(quick)).toMatchObject({ stdout: "", code: 0 });
  });

  test("ends at quit, without the end of the file", async () => {
    const program = new Program(...quick);
    program.send("put k v\nquit\nput k w\n");
    expect(await program.ended).toMatchObject({ stdout: "OK\nOK\n", code: 0 });
  });
});

test("the program ends silently when its output is closed", async () => {
  const program = new Program(...quick);
  expect(await program.ask("put k v")).toBe("OK");
  program.closeOutput();
  program.send("get k\nget k\n");
  expect(await program.ended).toMatchObject({
    code: 141,
    stderr: "volatile: all data is in memory, and is lost when this process ends\n",
  });
});
