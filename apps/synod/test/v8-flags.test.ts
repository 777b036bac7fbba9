import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { newFolder } from "./program.ts";

/** The test fires the command's timer itself. V8's tag for code caches is a hash of its flags. */
const preload = `
  globalThis.setTimeout = (run) => ((globalThis.fireTimer = run), { unref() {} });
  globalThis.printTag = () => console.log(require("node:v8").cachedDataVersionTag());
  if (require("node:worker_threads").isMainThread) printTag();`;

test.each([
  ["when a thread has started", `await once(new Worker("", { eval: true }), "exit")`],
  ["after a while without threads", "fireTimer()"],
])("the command loads with Node's code cache, and sets V8's flags %s", (_, action) => {
  const cwd = newFolder();
  cpSync(new URL("../bin", import.meta.url), join(cwd, "bin"), { recursive: true });
  mkdirSync(join(cwd, "dist"));
  writeFileSync(join(cwd, "package.json"), '{ "type": "module" }');
  writeFileSync(join(cwd, "preload.cjs"), preload);
  writeFileSync(
    join(cwd, "dist", "main.js"),
    `import { once } from "node:events";
     import { setFlagsFromString } from "node:v8";
     import { Worker } from "node:worker_threads";
     printTag();
     ${action};
     printTag();
     setFlagsFromString("--heap-growing-percent=150");
     printTag();`,
  );
  const printed = execFileSync(process.execPath, ["-r", "./preload.cjs", "bin/synod.js"], { cwd, encoding: "utf8" });
  const [ofNode, atLoad, afterAction, withFlags] = printed.split("\n");
  expect(withFlags).not.toBe(ofNode);
  expect([atLoad, afterAction]).toEqual([ofNode, withFlags]);
});
