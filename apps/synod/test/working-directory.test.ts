import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { newFolder, program } from "./program.ts";

function inRemovedFolder(...words: string[]) {
  const script = `"$1" -e "fs.rmdirSync(process.cwd())" && exec "$@"`;
  const options = { cwd: newFolder(), encoding: "utf8" } as const;
  return spawnSync("sh", ["-c", script, "sh", process.execPath, ...program(), ...words], options);
}

test.each([["status"], ["init", "--dir", "D"]])("%s says that the working directory is gone", (...words) => {
  expect(inRemovedFolder(...words)).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringMatching(/^\(error\) the working directory no longer exists[^\n]*\n$/),
  });
});
