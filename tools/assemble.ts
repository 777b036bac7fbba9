/**
 * Copies the builds of all packages into `dist` of the root, which the package `synod` contains.
 *
 *     node tools/assemble.ts
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, posix } from "node:path";
import { entriesOf, folderOf, withPaths } from "./assembled.ts";
import { bundle } from "./bundle.ts";
import { filesIn, readManifest, root, workspacePackages } from "./workspace.ts";

const packages = workspacePackages();
const entries = entriesOf(packages);
rmSync(join(root, "dist"), { recursive: true, force: true });
for (const one of packages) {
  for (const file of filesIn(one.folder, "{bin,dist}/**/*.{js,json,d.ts,js.map}")) {
    const path = posix.join(folderOf(one), file);
    const text = readFileSync(join(root, one.folder, file), "utf8");
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), file.endsWith(".map") ? text : withPaths(text, path, entries));
  }
}

// Bundle the modules that programs and threads load first. These packages are not bundled, because they look for their
// own files, or share state with the rest of the process.
const apart = ["piscina", "etcd3", "@aws-sdk/client-s3"];
// A module whose name ends with `worker` or `-thread` counts as the script of a thread, and gets its own copy of each library.
const starts = [
  "command/dist/main.js",
  "test-tools/dist/bench/goals/measured-program.js",
  ...filesIn("dist", "*/dist/**/{worker,*-worker,*-thread}.js"),
  // An executor imports this machine. It comes last, because other scripts contain it.
  "test-tools/dist/bench/bank.js",
];
const made = new Set(filesIn(".", "dist/*/bin/*.js").map((path) => join(root, path)));
const make = async (folder: string, files: readonly string[], others: readonly string[]): Promise<void> => {
  for (const file of await bundle(join(root, "dist", folder), files, others)) made.add(file);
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

for (const path of filesIn(".", "dist/**/*.{js,js.map}")) {
  if (!made.has(join(root, path))) rmSync(join(root, path));
}

// For each import, Node parses the exports of the nearest package.json again. This one has none.
const kept = ["name", "version", "type", "sideEffects"];
writeFileSync(join(root, "dist", "package.json"), JSON.stringify(JSON.parse(manifestText), kept));

// `synod bench --etcd` builds its load generator from these files.
const load = "test-tools/bin/etcd-load";
cpSync(join(root, "packages", load), join(root, "dist", load), { recursive: true });

// The command serves these pages.
for (const page of ["playground/dist/page", "console/dist/page"]) {
  cpSync(join(root, "apps", page), join(root, "dist", page), { recursive: true });
}
