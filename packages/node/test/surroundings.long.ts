/** A service goes on when its process runs out of file descriptors, changes its folder, or loses the reader of its log. */
import { freePorts } from "@synod/transports/network";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { newFolder } from "./folders.ts";

const script = join(import.meta.dirname, "troubled-service.ts");
/** Its threads start from the bundles, as those of a test do. */
const flags = ["--conditions=@synod/source", `--import=${import.meta.resolve("../../../tools/before-each-file.ts")}`];

async function run(trouble: string, cwd = newFolder()): Promise<string> {
  const [port] = await freePorts(2);
  const words = [process.execPath, ...flags, script, trouble, `127.0.0.1:${port}`];
  const child = spawn("sh", ["-c", 'ulimit -n 400 && exec "$@"', "sh", ...words], { cwd });
  onTestFinished(() => void child.kill("SIGKILL"));
  let said = "";
  child.stdout.on("data", (text) => (said += text));
  if (trouble === "log") child.stderr.destroy();
  else child.stderr.on("data", (text) => (said += text));
  const [code] = await once(child, "close");
  return `${code} ${said}`;
}

test.each(["files of a cluster", "files of a peer", "log", "ports of node:cluster"])(
  "a service survives trouble with the %s",
  async (trouble) => {
    expect(await run(trouble)).toMatch(/^0 [^]*the last write has succeeded/);
  },
);

test("a cluster keeps its folder when the working directory changes", async () => {
  const cwd = newFolder();
  expect(await run("folder", cwd)).toMatch(/^0 the last write has succeeded/);
  expect(readdirSync(join(cwd, "other"))).toEqual([]);
});
