import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

/** Runs code in a program that reports the rejections of a machine. */
function run(code: string, mode = "strict") {
  const script = `
    import { reportRejectionsOf } from ${JSON.stringify(new URL("../src/stray-rejections.ts", import.meta.url))};
    reportRejectionsOf("file:///shop.mjs", console.log);
    await new Promise(setImmediate);
    ${code}`;
  const flags = [`--unhandled-rejections=${mode}`, "--conditions=@synod/source", "--input-type=module"];
  return spawnSync(process.execPath, [...flags, "--eval", script], { encoding: "utf8" });
}

test("a machine's rejection is only reported, also if Node is told to raise all rejections", () => {
  const { status, stdout } = run("Promise.reject(1); Promise.reject(new Error());");
  expect([status, stdout]).toEqual([0, expect.stringContaining("a machine started a promise")]);
});

test("an exception after such a rejection still ends the program", () => {
  const { status, stderr } = run("Promise.reject(1); setImmediate(() => { throw new Error('thrown'); });");
  expect([status, stderr]).toEqual([1, expect.stringContaining("Error: thrown")]);
});

test.each(["strict", "throw"])("an error of the entry module still ends the program in the mode %s", (mode) => {
  const { status, stderr } = run("Promise.reject(1); throw new Error('thrown');", mode);
  expect([status, stderr]).toEqual([1, expect.stringContaining("Error: thrown")]);
});

test("the program's own listener gets an error of the entry module once", () => {
  const { stdout } = run("process.on('uncaughtException', () => console.log('caught')); throw new Error();");
  expect(stdout).toBe("caught\n");
});
