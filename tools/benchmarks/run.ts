/**
 * Measures and writes the figures of docs/benchmarks.md: `npm run benchmarks`. With the names of sections, it measures only
 * these. `--all-libraries` adds the libraries other than etcd's, of which one needs Rust.
 */
import { parseArgs } from "node:util";
import { backups } from "./backups.ts";
import { calls } from "./calls/calls.ts";
import { etcdLoads } from "./etcd-loads.ts";
import { largeStore } from "./large-store.ts";
import { machines } from "./machines.ts";
import { ownClient } from "./own-client.ts";
import { writeFigures } from "./page.ts";
import { placementsBeside } from "./placements.ts";
import { allProtocols, multicast } from "./protocols.ts";
import { showProgress } from "./series.ts";
import { tables } from "./tables.ts";
import { workflows } from "./workflows.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { "all-libraries": { type: "boolean" } },
});
const sections: Readonly<Record<string, () => Promise<readonly string[]>>> = {
  etcd: etcdLoads,
  "large-store": largeStore,
  "own-client": ownClient,
  calls,
  placements: () => placementsBeside(values["all-libraries"] === true),
  machines,
  tables,
  workflows,
  protocols: allProtocols,
  multicast,
  backups,
};

const unknown = positionals.filter((name) => !Object.hasOwn(sections, name));
if (unknown.length > 0) {
  console.error(`there is no section ${unknown.join(", ")}; expected some of ${Object.keys(sections).join(", ")}`);
  process.exit(1);
}
for (const [name, measure] of Object.entries(sections)) {
  if (positionals.length === 0 || positionals.includes(name)) writeFigures(name, await measure());
}
showProgress("");
