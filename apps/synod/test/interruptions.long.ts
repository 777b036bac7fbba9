/**
 * Kills the process while it starts, or during a change of members.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { newFolder, Program, upIn } from "./program.ts";
import { changeHere, runHere } from "./run-here.ts";

test("a start after kill -9 during the first start succeeds", async () => {
  const data = newFolder();
  const { stdout } = await runHere(upIn(data), "put k v\n");
  expect(stdout).toBe("OK\n");
  const program = new Program(...upIn(data));
  await program.noticed(/recovered/);
  await program.signal("SIGKILL");
  expect(await runHere(upIn(data), "get k\n")).toMatchObject({ stdout: "v\n", code: 0 });
});

test("a change of members can be repeated after kill -9", async () => {
  const data = newFolder();
  const program = new Program(...upIn(data));
  expect(await program.ask("put k v")).toBe("OK");
  program.send("add 4\n");
  // The folder of the new node is created before the node joins.
  await vi.waitFor(() => expect(existsSync(join(data, "node-4"))).toBe(true), { timeout: 60_000, interval: 1 });
  expect((await program.signal("SIGKILL")).code).toBe("SIGKILL");
  // The change has either happened or can be repeated. Node 4 is a member: of four nodes, one may be down.
  const commands = ["add 4", "get k", "kill 1", "put l w", "get l"];
  const again = await changeHere(() => runHere(upIn(data), commands.join("\n")));
  expect(again).toMatchObject({ stdout: "OK\nv\nOK\nOK\nw\n", code: 0 });
});

test("a signal does not wait for a command that cannot be answered", async () => {
  const program = new Program("up", "--volatile", "--placement", "node");
  expect(await program.ask("kill 1")).toBe("OK");
  expect(await program.ask("kill 2")).toBe("OK");
  program.send("put k v\n");
  expect(await program.signal("SIGTERM")).toMatchObject({ code: 143, stdout: "OK\nOK\n" });
});
