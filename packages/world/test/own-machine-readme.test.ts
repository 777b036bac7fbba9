import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { faultKinds, keyValueWorkload, simulations } from "../src/internal.ts";
import { optionNames } from "../src/run/options.ts";

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
const example = readFileSync(new URL("../../../examples/06-simulate.ts", import.meta.url), "utf8");

test("the README's table of faults contains all kinds, in their order", () => {
  const table = /<!-- faults -->(.*?)<!-- \/faults -->/s.exec(readme)?.[1] ?? "";
  const rows = [...table.matchAll(/^\| `([^`]+)` *\| ([^|]+?) *\| (.+?) *\|$/gm)].map(([, ...cells]) => cells);
  expect(rows).toEqual(
    faultKinds.map(({ name, group, onlyByName, inCornerCases, title }) => [
      name,
      onlyByName ? `${group}, only by name` : inCornerCases ? `${group}, in corner cases` : group,
      title,
    ]),
  );
});

/** The names in the first column of the table under a heading. */
function namesUnder(heading: string): readonly string[] {
  const [rows = ""] = (readme.split(`\n${heading}\n`)[1] ?? "").split("\n\n");
  const cells = [...rows.matchAll(/^\|([^|]+)\|/gm)].map(([, cell = ""]) => cell);
  return cells.flatMap((cell) => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name));
}

test("the README's table of options contains all options", () => {
  expect([...namesUnder("## simulate(options)")].sort()).toEqual([...optionNames, "protocol"].sort());
});

test("the README's table of checkers contains every checker that reports violations", () => {
  const folder = join(import.meta.dirname, "../src");
  const reported = globSync("**/*.ts", { cwd: folder }).flatMap((path) =>
    [...readFileSync(join(folder, path), "utf8").matchAll(/eport\(\s*"([^"]+)"/g)].map(([, name = ""]) => name),
  );
  expect([...namesUnder("## Checkers")].sort()).toEqual([...new Set(reported)].sort());
});

test("the README names the protocols without a state machine", () => {
  const refuse = simulations.filter(({ check }) => {
    try {
      check({ seed: 1, workload: keyValueWorkload });
      return false;
    } catch (failure) {
      expect(String(failure)).toContain("this protocol has no state machine");
      return true;
    }
  });
  const [last = "", ...others] = refuse.map(({ name }) => `\`${name}\``).reverse();
  expect(readme).toContain(`${others.reverse().join(", ")} and ${last} replicate no state machine`);
});

test("the README shows the example as it runs", () => {
  // Without the package `synod`, this package has its own name.
  const alone = example.replace('"synod/simulator"', '"@synod/world"');
  expect(readme).toContain(alone.slice(alone.indexOf("import assert")));
});
