import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { program } from "./program.ts";

function inRemovedFolder(...words: string[]) {
  const script = 'cd "$(mktemp -d)" && rmdir "$PWD" && exec "$@"';
  return spawnSync("sh", ["-c", script, "sh", process.execPath, ...program(), ...words], { encoding: "utf8" });
}

test.each([["status"], ["init", "--dir", "D"]])("%s says that the working directory is gone", (...words) => {
  expect(inRemovedFolder(...words)).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringMatching(/^\(error\) the working directory no longer exists[^\n]*\n$/),
  });
});
