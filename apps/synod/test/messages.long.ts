/**
 * Tests plain messages at the prompt, and `synod messages`.
 */
import { expect, test } from "vitest";
import { beginCluster } from "./one-node-cluster.ts";
import { linesOf, newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

test("messages that were acknowledged at the prompt are listed at each node, one per line", async () => {
  const lines = ["send 1 hello, world", 'send 2 "\x1b[31m"', "put k v", "messages 3", "messages 1 1000", "send 4 x"];
  const { stdout, code } = await runHere(
    ["up", "--protocol", "derecho", "--volatile", "--placement", "node"],
    lines.join("\n"),
  );
  expect(linesOf(stdout)).toEqual([
    ...["OK", "OK", "OK"],
    ...["hello, world", "\\x1b[31m", expect.stringMatching(/^\(2 messages, later ones with: messages 3 \d+\)$/)],
    "(0 messages, later ones with: messages 1 1000)",
    "(error) no node 4: expected one of 1, 2, 3",
  ]);
  expect(code).toBe(1);
});

test("synod messages prints each message as it arrives, up to --count", async () => {
  const cluster = await beginCluster(newFolder(), "--protocol", "derecho");
  const reader = new Program("messages", "--json", "--count", "1", ...cluster);
  expect(await runHere(["send", "1", "two\nlines", ...cluster])).toEqual({ code: 0, stdout: "OK\n", stderr: "" });
  const { code, stdout, stderr } = await reader.ended;
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  expect(JSON.parse(stdout)).toEqual({ ok: true, value: "two\nlines", next: expect.any(Number) });
});
