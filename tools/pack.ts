/**
 * Builds packages, and packs them into the folder `packed`, together with the packages of Synod that they need.
 *
 *     npm run pack -- wire store
 */
import { join } from "node:path";
import { mustRun, npm } from "./command.ts";
import { fileOf, packageNamed, packPackages, withAllNeeded } from "./packing.ts";
import { root, workspacePackages } from "./workspace.ts";

const main = async (words: readonly string[]): Promise<void> => {
  if (words.length === 0) throw new Error("name at least one package, as in: npm run pack -- wire");
  const all = workspacePackages().filter(({ isPrivate }) => !isPrivate);
  const chosen = words.map((word) => packageNamed(word, all));
  const destination = join(root, "packed");
  await mustRun(process.execPath, ["tools/refresh.ts"], root);
  await npm(["exec", "--no", "--", "tsc", "-b", ...chosen.map(({ folder }) => folder)], root);
  await packPackages(withAllNeeded(chosen, all), destination);
  const files = chosen.map((one) => `./packed/${fileOf(one)}`);
  console.log(`Copy the folder ${destination} into your project, and run there:\n\n  npm install ${files.join(" ")}\n`);
};

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`pack: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
