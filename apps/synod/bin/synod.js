#!/usr/bin/env node
import { readdirSync, statSync } from "node:fs";

const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
if (!(major > 24 || (major === 24 && minor >= 8) || (major === 22 && minor >= 20))) {
  process.stderr.write(`(error) synod needs Node 22.20+ or 24.8+; this is ${process.versions.node}\n`);
  process.exit(1);
}

function setV8Flags() {
  const { setFlagsFromString } = process.getBuiltinModule("node:v8");
  // New buffers count as growth of the heap. By default, V8 would collect all garbage after every 8 MB of large values.
  setFlagsFromString("--heap-growing-percent=150");
}

// After a change of its flags, V8 refuses the code cache of Node's own modules, and compiles them again. So the flags are
// set when a thread has loaded these modules, or when a command without threads has run for a while.
process.on("worker", (worker) => worker.once("online", setV8Flags));
setTimeout(setV8Flags, 1500).unref();

/**
 * The program. In a checkout `npm run assemble` has put it into few files, which start in a third of the time: they are it
 * until a package is built again.
 */
function program() {
  const place = (path) => new URL(path, import.meta.url);
  const timeOf = (path) => statSync(place(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const assembled = "../../../dist/command/dist/main.js";
  const packages = "../../../packages/";
  if (timeOf(packages) === 0 || timeOf(assembled) === 0) return "../dist/main.js";
  const folders = [...readdirSync(place(packages)).map((name) => `${packages}${name}/dist`), "../dist"];
  const builds = [...folders, "../../playground/dist/types"].map((folder) => timeOf(`${folder}/.tsbuildinfo`));
  const isLatest = builds.every((time) => time < timeOf(assembled));
  return isLatest ? assembled : "../dist/main.js";
}

await import(program());
