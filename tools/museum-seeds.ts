/**
 * Searches seeds 1, 2, 3 ... for each bug of the museum, and writes the seed and the checker that finds it to
 * `packages/museum/src/found.json`, for the tests. The correct code must pass the same seeds.
 *
 *     npm run museum-seeds [NAME...]     all exhibits, which takes some minutes, or only these
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { acquit, exhibits, visit, type Exhibit } from "@synod/museum";
import { root } from "./workspace.ts";

interface Found {
  readonly checker: string;
  readonly seed: number;
}

function search(exhibit: Exhibit): Found {
  const { name } = exhibit;
  const { caught, checker, seeds } = visit(exhibit);
  if (!caught) throw new Error(`${name}: no checker finds the bug in ${seeds} seeds`);
  const { failed } = acquit(exhibit, seeds);
  if (failed !== undefined) {
    const { violation, seed } = failed;
    throw new Error(`${name}: the correct code fails in seed ${seed}: ${violation.checker}: ${violation.message}`);
  }
  process.stderr.write(`${name}: ${checker}, seed ${seeds}\n`);
  return { checker, seed: seeds };
}

const file = join(root, "packages", "museum", "src", "found.json");
const known: Readonly<Record<string, Found>> = JSON.parse(readFileSync(file, "utf8"));
const asked = process.argv.slice(2);
const unknown = asked.filter((name) => !exhibits.some((exhibit) => exhibit.name === name));
if (unknown.length > 0) throw new Error(`no exhibit ${unknown.join(", ")}: synod museum --list names them`);

const lines = exhibits.map((exhibit) => {
  const { name } = exhibit;
  const isAsked = asked.length === 0 || asked.includes(name);
  const { checker, seed } = (isAsked ? undefined : known[name]) ?? search(exhibit);
  return `  "${name}": { "checker": "${checker}", "seed": ${seed} }`;
});
writeFileSync(file, `{\n${lines.join(",\n")}\n}\n`);
