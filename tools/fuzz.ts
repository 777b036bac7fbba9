/**
 * Gives each parser generated input for a time: `npm run fuzz -- SECONDS [PARSER]`. PARSER is a pattern for the names of
 * the tests, such as "HPACK".
 */
import { spawnSync } from "node:child_process";

const [seconds = "60", parser = ""] = process.argv.slice(2);
if (!(Number(seconds) > 0)) throw new Error(`"${seconds}" is not a number of seconds`);
const { status } = spawnSync(
  "npx",
  ["vitest", "run", "packages/etcd/test/parsers.test.ts", "--testNamePattern", parser],
  {
    env: { ...process.env, SYNOD_FUZZ_SECONDS: seconds },
    stdio: "inherit",
  },
);
process.exitCode = status ?? 1;
