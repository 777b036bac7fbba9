import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { isSessionRunning, signalGroup } from "../src/lock/process-group.ts";

test("a group whose processes have ended does not run, even if their parent never waits for them", async () => {
  // The parent blocks its event loop by reading stdin, so it cannot wait for its child.
  const script = `
    const fs = require("node:fs");
    const words = ["-e", "require('node:net').createServer().listen(0, '127.0.0.1')"];
    const { pid } = require("node:child_process").spawn(process.execPath, words, { detached: true, stdio: "ignore" });
    fs.writeSync(1, pid + "\\n");
    fs.readFileSync(0);`;
  const parent = spawn(process.execPath, ["-e", script], { stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void parent.stdin.end());
  const group = Number(await once(createInterface(parent.stdout), "line"));
  expect(isSessionRunning(group)).toBe(true);
  expect(signalGroup(group, "SIGKILL")).toBe(true);
  await expect.poll(() => isSessionRunning(group)).toBe(false);
  if (process.platform === "linux") expect(signalGroup(group, 0)).toBe(true);
});
