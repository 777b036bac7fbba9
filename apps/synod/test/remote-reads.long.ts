import { expect, test } from "vitest";
import { beginCluster } from "./one-node-cluster.ts";
import { newFolder, Program, run } from "./program.ts";
import { runHere } from "./run-here.ts";

test("only commands that read have the flag --stale", async () => {
  const cluster = await beginCluster(newFolder());
  const stale = ["--stale", "60000", ...cluster];
  // If the last word is missing, it is read from standard input.
  expect(await run(["put", "city", ...cluster], "Vienna")).toMatchObject({ code: 0 });
  expect(await runHere(["get", "city", ...stale])).toMatchObject({ code: 0, stdout: "Vienna\n" });
  expect(await runHere(["get", "city", "--raw", ...cluster])).toMatchObject({ code: 0, stdout: "Vienna" });
  expect(await runHere(["get", "none", "--raw", ...cluster])).toMatchObject({ code: 1, stdout: "" });
  expect(await runHere(["count", ...stale])).toMatchObject({ code: 0, stdout: "(integer) 1\n" });
  expect(await runHere(["delete", "city", ...stale])).toMatchObject({
    stderr: expect.stringMatching(/unknown flag --stale/),
  });
});

test("synod watch prints the present keys and each write, in the form of commands", async () => {
  const cluster = await beginCluster(newFolder());
  await runHere(["put", "a/1", "two words", ...cluster]);
  expect(await runHere(["entries", "a/", ...cluster])).toMatchObject({ code: 0, stdout: "a/1 two words\n(1 key)\n" });
  const reader = new Program("watch", "a/", "--count", "2", ...cluster);
  expect(await reader.line()).toBe("put a/1 two words");
  await runHere(["delete", "a/1", ...cluster]);
  expect(await reader.ended).toMatchObject({ code: 0, stdout: "put a/1 two words\ndelete a/1\n" });
});
