/** The table of packages in README.md says how much each installs. */
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** New versions of libraries change the sizes a little. */
const allowedFactor = 1.5;

/** The megabytes that the table states, by the name of the package. */
export const statedSizes = (markdown: string): ReadonlyMap<string, number> =>
  new Map(
    [...markdown.matchAll(/^\| \[?`(@?synod[^`]*)`.*\| +([\d.]+) MB \|$/gm)].map(([, name = "", size]) => [
      name,
      Number(size),
    ]),
  );

/** The megabytes of all files in a folder. */
export const sizeOf = (folder: string): number =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + lstatSync(join(parentPath, name)).size, 0) / 1e6;

export const sizeProblems = (statedMb: number, measuredMb: number): readonly string[] =>
  Math.max(statedMb / measuredMb, measuredMb / statedMb) <= allowedFactor
    ? []
    : [`it installs ${Number(measuredMb.toPrecision(2))} MB, but README.md says ${statedMb} MB; correct the table`];
