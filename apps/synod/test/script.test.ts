/** Commands from a pipe or a file, when one of them fails. */
import { expect, test } from "vitest";
import { runHere } from "./run-here.ts";

const up = ["up", "--volatile", "--nodes", "1", "--placement", "cluster"];
const script = "# a comment\r\nget old\r\n\r\npt new 1\r\ndelete old\r\n";
const replies = "(nil)\n(error) unknown command 'pt' (did you mean put?); try help\n";

test("a script stops at the first failure, and names its line", async () => {
  expect(await runHere(up, script)).toEqual({
    code: 1,
    stdout: replies,
    stderr: expect.stringMatching(/^line 4 has failed, so no further lines are read$/m),
  });
});

test("with --no-strict it goes on, and still fails", async () => {
  expect(await runHere([...up, "--no-strict"], `${script}quit\n`)).toMatchObject({
    code: 1,
    stdout: `${replies}(integer) 0\nOK\n`,
  });
});
