/**
 * Tests flags and subcommands. Help goes to stdout, and each error is one line on stderr.
 */
import type * as Command from "effect/cli/Command";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { synodFor } from "../src/commands.ts";
import { run } from "./program.ts";
import { runHere } from "./run-here.ts";

const wordsOf = (text: string): readonly string[] => text.split(" ").filter((word) => word !== "");

describe("an invalid command line gives one line:", () => {
  test.each<[words: string, line: string]>([
    ["up --bogus", "(error) unknown flag --bogus; see synod up --help"],
    ["put key -xv", "(error) unknown flag -x (put -- before a value that begins with a dash); see synod put --help"],
    ["put key -v", "(error) unknown flag -v (put -- before a value that begins with a dash); see synod put --help"],
    ["put key -x", "(error) unknown flag -x (put -- before a value that begins with a dash); see synod put --help"],
    ["up --node 5", "(error) unknown flag --node (did you mean --nodes?); see synod up --help"],
    ["up --nodes 0", '(error) --nodes: expected a whole number from 1 to 30, got "0"; see synod up --help'],
    ["up --nodes 31", '(error) --nodes: expected a whole number from 1 to 30, got "31"; see synod up --help'],
    ["up --nodes x", '(error) --nodes: expected a whole number from 1 to 30, got "x"; see synod up --help'],
    ["up --nodes 1.5", '(error) --nodes: expected a whole number from 1 to 30, got "1.5"; see synod up --help'],
    ["get k --stale soon", '(error) --stale: expected a whole number of at least 0, got "soon"; see synod get --help'],
    ["messages one", '(error) NODE: expected the number of a node, from 1, got "one"; see synod messages --help'],
    ["up --signatures z", '(error) --signatures: expected "pool" | "inline", got "z"; see synod up --help'],
    ["up --placement z", '(error) --placement: expected "role" | "node" | "cluster", got "z"; see synod up --help'],
    ["init --dir=", "(error) --dir: expected the name of a folder, got nothing; see synod init --help"],
    ["get k --config=", "(error) --config: expected the name of a file, got nothing; see synod get --help"],
    ["up --data=", "(error) --data: expected the name of a folder, got nothing; see synod up --help"],
    // A word after a flag without a value is a key, even if it looks like a value.
    [
      "delete --lock no",
      expect.stringMatching(/^\(error\) --lock needs the variables SYNOD_LOCK and SYNOD_LOCK_TOKEN/),
    ],
    [
      "get --raw 1 2",
      '(error) expected get KEY, got 2 words after get; put quotes around a word with blanks: "two words"',
    ],
    ["up extra", '(error) unexpected "extra"; see synod up --help'],
    [
      "bench --clients -1",
      '(error) --clients: expected a whole number from 1 to 65536, got "-1"; see synod bench --help',
    ],
    [
      "bench --payload 1048569 --seconds 0",
      '(error) --payload: expected a whole number from 0 to 1048568, got "1048569"; see synod bench --help',
    ],
    ["bench --payload 524289", "(error) --payload 524289: the benchmark stores values of at most 524288 bytes"],
    [
      "up --quorums 2",
      '(error) --quorums: expected sizes by name, such as quorum=3,faults=1, or those of phase 1 and phase 2, such as 3,1, got "2"; see synod up --help',
    ],
    [
      "up --quorums 2,2,2,2",
      expect.stringMatching(/^\(error\) --quorums: expected sizes by name, .*, got "2,2,2,2"; /),
    ],
    ["up --quorums phase1=2,2", expect.stringMatching(/^\(error\) --quorums: expected sizes by name/)],
    ["up --quorums phase1=2,phase1=3", expect.stringMatching(/^\(error\) --quorums: expected sizes by name/)],
    [
      "up --protocol byzantine --quorums 2,2 --volatile",
      "(error) quorums: the sizes of byzantine are quorum, faults; got phase1, phase2",
    ],
    [
      "up --protocol byzantine --quorums quorum=2,faults=1 --volatile",
      "(error) quorums do not share an honest acceptor: {1, 2} and {3, 4} of 4 share no acceptor, and 1 may lie; two quorums must share 2 or more",
    ],
    [
      "bench --protocol fast --quorums 3,3,2 --volatile",
      expect.stringMatching(
        /^\(error\) quorums do not intersect: fast \{3, 4\}, fast \{1, 2\} and phase 1 \{1, 2, 3\} /,
      ),
    ],
    [
      "up --quorums 1,1 --volatile",
      "(error) quorums do not intersect: phase 1 {1} and phase 2 {2} of 3 acceptors share no member; phase 1 + phase 2 sizes must exceed 3",
    ],
    ["up --volatile --recovery uncoordinated", "(error) recovery: multi does not have this option"],
    ["bench --seconds 0", '(error) --seconds: expected a whole number from 1 to 3600, got "0"; see synod bench --help'],
    [
      "bench --commands 9",
      '(error) --commands: expected a whole number of at least 10, got "9"; see synod bench --help',
    ],
    [
      "bench --commands 9007199254740992",
      '(error) --commands: expected a whole number from 10 to 9007199254740991, got "9007199254740992"; see synod bench --help',
    ],
    ["replay 5 --liars 1", "(error) replay: liars: expected none, because multi does not tolerate lying nodes, got 1"],
    ["check --liars 1", "(error) check: liars: expected none, because multi does not tolerate lying nodes, got 1"],
    [
      "check --protocol byzantine --nodes 4 --liars 9",
      "(error) check: liars: expected at most as many as there are nodes, 4, got 9",
    ],
    [
      "check --seeds 5..1",
      '(error) --seeds: expected a range of whole numbers with the lower one first, such as 1..1000, got "5..1"; see synod check --help',
    ],
    [
      "check --seeds 1..x",
      '(error) --seeds: expected a range of whole numbers with the lower one first, such as 1..1000, got "1..x"; see synod check --help',
    ],
    ["check --seeds 1..2 --seconds 3", "(error) check: expected --seeds or --seconds, not both"],
    ["check --nodes 31", '(error) --nodes: expected a whole number from 1 to 30, got "31"; see synod check --help'],
    [
      "check --protocol raft",
      expect.stringMatching(/^\(error\) --protocol: expected "basic" \| "multi".*, got "raft"; /),
    ],
    ["check --faults disk,partitoin", '(error) check: faults: there is no "partitoin" (did you mean partition?)'],
    ["check --faults jump,bogus", '(error) check: faults: there is no "jump" (did you mean clock-jump?)'],
    [
      "replay 1 --faults bogus",
      '(error) replay: faults: there is no "bogus"; the groups are all, none, network, disk, process, clients, liars, members, and the README of @synod/world has a table of all kinds',
    ],
    ["check --faults all,none", "(error) check: faults: expected either none or other names, not both, got all, none"],
    [
      "check --exhibit bogus",
      expect.stringMatching(/^\(error\) --exhibit: expected the name of an exhibit, .*"bogus"; /),
    ],
    ["replay x", expect.stringMatching(/^\(error\) SEED: expected a seed, such as 17, or a link .*, got "x"; /)],
    ["replay 9007199254740992", expect.stringMatching(/^\(error\) SEED: expected a seed, /)],
    ["replay 1 --only 3,", expect.stringMatching(/^\(error\) --only: expected indexes of faults .*, got "3,"; /)],
    ["replay 1 --history=", "(error) --history: expected the name of a file, got nothing; see synod replay --help"],
    ["museum bogus", expect.stringMatching(/^\(error\) NAME: expected the name of an exhibit, .*, got "bogus"; /)],
    ["frobnicate", '(error) unknown command "frobnicate"; see synod --help'],
    ["trase", '(error) unknown command "trase" (did you mean trace?); see synod --help'],
    [
      "trace basic nothing",
      expect.stringMatching(/^\(error\) trace: basic has no scenario "nothing"; expected one of no-failure, /),
    ],
  ])("%s", async (words, line) => {
    const { code, stdout, stderr } = await runHere(wordsOf(words));
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toMatch(/^[^\n]+\n$/);
    expect(stderr.trimEnd()).toEqual(line);
  });
});

test.each<[words: string, text: readonly string[]]>([
  ["", ["synod <subcommand> [flags]", "up ", "trace ", "bench ", "check ", "replay ", "museum "]],
  ["--help", ["synod <subcommand> [flags]"]],
  [
    "up --help",
    ["synod up [flags]", "--nodes NUMBER", "--placement", "--volatile", "--data FOLDER", "Default: synod-data"],
  ],
  ["trace --help", ["synod trace [flags] [<PROTOCOL>] [<SCENARIO>]", "--list", "--json"]],
  [
    "check --help",
    ["synod check [flags]", "--protocol", "Default: multi", "--seeds A..B", "Default: 1..1000", "--seconds NUMBER"],
  ],
  ["replay --help", ["synod replay [flags] <SEED>", "--only LIST", "--messages", "--history FILE"]],
  ["museum --help", ["synod museum [flags] [<NAME>]", "--json"]],
  [
    "bench --help",
    ["synod bench [flags]", "--clients NUMBER", "--payload NUMBER", "--seconds NUMBER", "--commands NUMBER", "--json"],
  ],
])("help: synod %s", async (words, text) => {
  const { stdout, stderr, code } = await runHere(wordsOf(words));
  expect({ stderr, code }).toEqual({ stderr: "", code: 0 });
  for (const each of text) expect(stdout).toContain(each);
});

test("the shell completes files and folders for the flags that take them", async () => {
  const { stdout } = await runHere(["--completions", "zsh"]);
  const offered = new Map([...stdout.matchAll(/--([\w-]+)\[.*:(_\w+)'$/gm)].map(([, name, kind]) => [name, kind]));
  const files = ["config", "certificate", "key", "authority", "machine-module", "snapshot", "history"];
  const folders = ["data", "dir", "from"];
  expect(files.map((name) => offered.get(name))).toEqual(files.map(() => "_files"));
  expect(folders.map((name) => offered.get(name))).toEqual(folders.map(() => "_directories"));
  expect(stdout).toContain("'*:snapshot FILE:_files'");
});

test("the installed program refuses an unknown command, and prints its version", async () => {
  expect(await run(["up", "--nodes", "0"])).toEqual({
    code: 1,
    stdout: "",
    stderr: '(error) --nodes: expected a whole number from 1 to 30, got "0"; see synod up --help\n',
  });
  const { version }: { version: string } = JSON.parse(
    readFileSync(new URL("../package.json", import.meta.url), "utf8"),
  );
  expect(await run(["--version"])).toEqual({ stdout: `synod ${version}\n`, stderr: "", code: 0 });
});

test("each command is loaded alone by its name", async () => {
  const names = ({ subcommands }: Command.Command.Any): readonly string[] =>
    subcommands.flatMap(({ commands }) => commands.map(({ name }) => name));
  const all = names(await synodFor([]));
  for (const name of all) {
    const found = names(await synodFor([name]));
    expect(found).toContain(name);
    expect(found.length).toBeLessThan(all.length);
  }
});
