/** Runs of three empty steps, beside DBOS on Postgres. */
import { execFile } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { table } from "./page.ts";
import { postgresVersion, withPostgres } from "./postgres.ts";
import { scratch } from "./scratch.ts";
import { inTurns, showProgress, withSpread } from "./series.ts";
import { withServers } from "./servers.ts";
import type { Figures, Target } from "./workflow-callers.ts";

const dbosVersion = "5.3.0";
const run = promisify(execFile);

export async function workflows(): Promise<readonly string[]> {
  const dbos = `DBOS ${dbosVersion}, Postgres ${postgresVersion()}`;
  const folder = mkdtempSync(join(scratch, "dbos-"));
  await run("npm", [
    "install",
    "--prefix",
    folder,
    "--ignore-scripts",
    "--no-audit",
    `@dbos-inc/dbos-sdk@${dbosVersion}`,
  ]);
  const inSynod = () => withServers("Synod", ({ client, pids }) => measure({ system: "Synod", client, pids }));
  const inDbos = () => withPostgres(({ url, pids }) => measure({ system: "DBOS", folder, url, pids }));
  const series = await inTurns([inSynod, inDbos], (each) => each());
  const row = (figure: keyof Figures) => series.map((all) => withSpread(all.map((figures) => figures[figure])));
  return table(
    ["", "Synod", dbos],
    [
      ["runs per core-second, 256 callers", ...row("runsPerCoreSecond")],
      ["ms for one run alone", ...row("aloneMs")],
    ],
  );
}

async function measure(target: Target): Promise<Figures> {
  showProgress(`workflows in ${target.system}`);
  const program = join(import.meta.dirname, "workflow-callers.ts");
  // Variables could connect DBOS to its cloud, so the program gets none.
  return JSON.parse((await run(process.execPath, [program, JSON.stringify(target)], { env: {} })).stdout);
}
