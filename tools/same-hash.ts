/**
 * Checks that a seed gives the same run on every Node that Synod supports, and that no run reads a clock, a timer or a
 * source of randomness: `npm run same-hash`. It runs a seed of each protocol and of workflows in this process, and twice in the oldest
 * Node, where clocks, timers and randomness throw. The hashes must be equal. npm fetches the oldest Node.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { simulate, simulations } from "@synod/simulator";
import { simulateWorkflows } from "@synod/world/internal/workflows";

const oldest = "22.23.3";
const root = join(import.meta.dirname, "..");
const script = join(root, "packages", "world", "test", "timeless-run.ts");

const there = execFileSync(
  "npm",
  [
    ...["exec", "--yes", `--package=node@${oldest}`, "--", "node"],
    ...["--disable-warning=ExperimentalWarning", "--conditions=@synod/source", script],
  ],
  { cwd: root, encoding: "utf8" },
);
const here = simulations.map(({ name: protocol }) => {
  const { hash } = simulate({ protocol, seed: 1 });
  return [hash, hash];
});
const { hash: withWorkflows } = await simulateWorkflows({ seed: 1 }, setImmediate);
here.push([withWorkflows, withWorkflows]);
const expected = JSON.stringify({ version: `v${oldest}`, hashes: here });
if (there !== expected) throw new Error(`Node ${process.version} expects\n${expected}\nand got\n${there}`);
process.stdout.write(`Node ${process.version} and v${oldest} run the same seeds to the same hashes\n`);
