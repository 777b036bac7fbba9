/**
 * `npm run verify`: checks the types, lint, format and tests that a change affects. The change is all that differs from
 * the branch `main`, or from the commit in the argument, whether it is committed or not.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { affectedBy, affectsAll, isPage } from "./affected.ts";
import { root } from "./workspace.ts";

const git = (...words: readonly string[]): readonly string[] =>
  execFileSync("git", words, { cwd: root, encoding: "utf8" }).split("\0").filter(Boolean);

/** Runs a program that npm has installed. If it fails, so does this one. */
function run(program: string, ...words: readonly string[]): void {
  console.log(`\n=== ${program}`);
  const npm = process.env["npm_execpath"];
  if (npm === undefined) throw new Error("This program needs npm. Start it with `npm run verify`.");
  const { status, error } = spawnSync(process.execPath, [npm, "exec", "--no", "--", program, ...words], {
    cwd: root,
    stdio: "inherit",
  });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

const base = process.argv[2] ?? "main";
const differing = (...flags: readonly string[]): readonly string[] => [
  ...git("diff", "-z", "--name-only", "--no-renames", ...flags, "--merge-base", base),
  ...git("ls-files", "-z", "--others", "--exclude-standard"),
];
const changed = differing();

if (changed.length === 0) {
  console.log(`Nothing differs from ${base}. To check the last commit, run \`npm run verify -- HEAD~1\`.`);
} else if (changed.some(affectsAll)) {
  console.log(`${changed.find(affectsAll)} affects everything.`);
  run("tsc", "-b", "tsconfig.build.json");
  run("tsc", "-p", "tsconfig.tools.json");
  run("oxlint");
  run("oxfmt", "--check");
  run("vitest", "run");
} else {
  const { packages, tests } = affectedBy(changed);
  const present = differing("--diff-filter=d");
  const linted = [...packages, ...present.filter((path) => /\.[jt]sx?$/.test(path))];
  console.log(`The change affects ${tests.length} test files, and these packages: ${packages.join(" ") || "none"}`);
  if (packages.length > 0) run("tsc", "-b", ...packages);
  if (!changed.every(isPage)) run("tsc", "-p", "tsconfig.tools.json");
  if (linted.length > 0) run("oxlint", "--no-error-on-unmatched-pattern", ...linted);
  if (present.length > 0) run("oxfmt", "--check", "--no-error-on-unmatched-pattern", ...present);
  run("vitest", "run", ...tests);
}
