/**
 * Copies the builds of all packages into `dist` of the root, which the package `synod` contains.
 *
 *     node tools/assemble.ts
 */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, posix } from "node:path";
import stubborn from "stubborn-fs";
import { entriesOf, folderOf, withPaths } from "./assembled.ts";
import { bundle } from "./bundle.ts";
import { filesIn, readManifest, root, workspacePackages } from "./workspace.ts";

const packages = workspacePackages();
const entries = entriesOf(packages);
// The build gets the name `dist` when it is complete, so an interrupted one is never used.
const unfinished = join(root, "dist.new");
const replaced = join(root, "dist.old");
for (const folder of [unfinished, replaced]) rmSync(folder, { recursive: true, force: true });
for (const one of packages) {
  for (const file of filesIn(one.folder, "{bin,dist}/**/*.{js,json,d.ts,js.map}")) {
    const path = posix.join(folderOf(one), file);
    const text = readFileSync(join(root, one.folder, file), "utf8");
    const copy = join(unfinished, posix.relative("dist", path));
    const mode = file.startsWith("bin/") ? 0o777 : 0o666;
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, file.endsWith(".map") ? text : withPaths(text, path, entries), { mode });
  }
}

// Bundle the modules that programs and threads load first. These packages are not bundled, because they look for their
// own files, or share state with the rest of the process.
const apart = ["piscina", "etcd3", "@aws-sdk/client-s3"];
// A module whose name ends with `worker` or `-thread` counts as the script of a thread, and gets its own copy of each library.
const starts = [
  "command/dist/main.js",
  "test-tools/dist/bench/goals/measured-program.js",
  ...filesIn(unfinished, "*/dist/**/{worker,*-worker,*-thread}.js"),
  // An executor imports these machines. They come last, because other scripts contain them.
  "test-tools/dist/bench/bank.js",
  "test-tools/dist/torture/tables/bank.js",
];
const made = new Set(filesIn(unfinished, "*/bin/*.js").map((path) => join(unfinished, path)));
const make = async (folder: string, files: readonly string[], others: readonly string[]): Promise<void> => {
  for (const file of await bundle(join(unfinished, folder), files, others)) made.add(file);
};
for (const [folder, paths] of Map.groupBy(starts, (start) => dirname(start))) {
  await make(
    folder,
    paths.map((path) => basename(path)),
    apart,
  );
}

// Bundle all exported modules together, so that a class is the same however it is imported.
const manifestText = readFileSync(join(root, "package.json"), "utf8");
const manifest = readManifest(manifestText);
const imported = [...manifest.exports.values()].flatMap((targets) => targets.get("default") ?? []);
await make(
  ".",
  imported.map((path) => posix.relative("dist", path)),
  [...manifest.dependencies.keys()],
);

for (const path of filesIn(unfinished, "**/*.{js,js.map}")) {
  if (!made.has(join(unfinished, path))) rmSync(join(unfinished, path));
}

// For each import, Node parses the exports of the nearest package.json again. This one has none.
const kept = ["name", "version", "type", "sideEffects"];
writeFileSync(join(unfinished, "package.json"), JSON.stringify(JSON.parse(manifestText), kept));

// `synod bench --etcd` builds its load generator from these files.
const load = "test-tools/bin/etcd-load";
cpSync(join(root, "packages", load), join(unfinished, load), { recursive: true });

// The command serves these pages.
for (const page of ["playground/dist/page", "console/dist/page"]) {
  cpSync(join(root, "apps", page), join(unfinished, page), { recursive: true });
}

// On Windows, a rename fails while a virus scanner reads the new files.
const rename = stubborn.retry.rename({ timeout: process.platform === "win32" ? 60_000 : 0 });
if (existsSync(join(root, "dist"))) await rename(join(root, "dist"), replaced);
await rename(unfinished, join(root, "dist"));
rmSync(replaced, { recursive: true, force: true });
