import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { program } from "./program.ts";

/** Node itself can only pass UTF-8 to a program, so a shell makes the bytes. */
function getKey(octal: string): string {
  const script = `exec "$@" get "$(printf '${octal}')" --config no-such-file`;
  return spawnSync("sh", ["-c", script, "sh", process.execPath, ...program()], { encoding: "utf8" }).stderr;
}

test("on Linux, a word that is not UTF-8 is refused, and a real replacement character is not", () => {
  expect(getKey(String.raw`caf\351`)).toContain(process.platform === "linux" ? "is not text in UTF-8" : "no-such-file");
  expect(getKey(String.raw`caf\357\277\275`)).toContain("no-such-file");
});
