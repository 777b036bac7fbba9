/** Tests that a command fails if its output or input cannot be complete. */
import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { newFolder, program } from "./program.ts";

/** Runs a line of a shell, in which `"$@"` is the program. */
function shell(line: string) {
  const options = { cwd: newFolder(), encoding: "utf8" } as const;
  return spawnSync("sh", ["-c", line, "sh", process.execPath, ...program()], options);
}

test("output that fits only partly into its file is an error", () => {
  expect(shell(`ulimit -f 1; "$@" trace --list > out`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("stdout cannot be written to"),
  });
  expect(shell(`"$@" trace --list > out && cat out`)).toMatchObject({
    status: 0,
    stdout: shell(`"$@" trace --list`).stdout,
  });
});

test("a folder as input is an error", () => {
  const { status, stdout, stderr } = shell(`"$@" up --volatile --nodes 1 < .`);
  expect([status, `${stdout}${stderr}`]).toEqual([1, expect.stringContaining("standard input is a folder")]);
});
