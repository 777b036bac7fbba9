/** A service that defines a workflow of three empty steps, starts its runs and awaits them. It prints its figures as JSON. */
import { connect } from "@synod/client";
import { loadClientConfigPromise } from "@synod/node";
import { createRequire } from "node:module";
import { join } from "node:path";
import { childrenOf, coreSeconds } from "./processor-time.ts";
import { median } from "./series.ts";

/** With the processes of its servers. */
export type Target = { readonly pids: readonly number[] } & (
  | { readonly system: "Synod"; readonly client: string }
  | { readonly system: "DBOS"; readonly folder: string; readonly url: string }
);

export interface Figures {
  readonly runsPerCoreSecond: number;
  readonly aloneMs: number;
}

interface Service {
  readonly runOnce: () => Promise<unknown>;
  readonly close: () => Promise<void>;
}

const callers = 256;
const steps = ["one", "two", "three"];
const empty = async (): Promise<void> => undefined;

async function inSynod(client: string): Promise<Service> {
  const cluster = await connect(await loadClientConfigPromise({ file: join(client, "synod.yaml") }));
  const workflow = cluster.workflow(
    "bench",
    async (run) => {
      for (const name of steps) await run.step(name, empty);
    },
    { concurrency: callers },
  );
  return { runOnce: async () => (await workflow.start()).result(), close: () => cluster.close() };
}

/** Without OTLP and a key for its Conductor, DBOS contacts only Postgres. This version has no admin server. */
async function inDbos(folder: string, url: string): Promise<Service> {
  const { DBOS } = createRequire(join(folder, "package.json"))("@dbos-inc/dbos-sdk");
  const runOnce = DBOS.registerWorkflow(
    async () => {
      for (const name of steps) await DBOS.runStep(empty, { name });
    },
    { name: "bench" },
  );
  DBOS.setConfig({ name: "bench", systemDatabaseUrl: `${url}/bench`, enableOTLP: false, logLevel: "error" });
  await DBOS.launch();
  return { runOnce, close: () => DBOS.shutdown() };
}

/** The duration of each run, in milliseconds. */
async function load({ runOnce }: Service, count: number, seconds: number): Promise<readonly number[]> {
  const durations = [] as number[];
  const until = performance.now() + 1000 * seconds;
  const call = async (): Promise<void> => {
    for (let from = performance.now(); from < until; from = performance.now()) {
      await runOnce();
      durations.push(performance.now() - from);
    }
  };
  await Promise.all(Array.from({ length: count }, call));
  return durations;
}

const target: Target = JSON.parse(process.argv[2] ?? "");
const usedSeconds = (): number => coreSeconds([...target.pids, ...target.pids.flatMap(childrenOf)]);
const service = await (target.system === "Synod" ? inSynod(target.client) : inDbos(target.folder, target.url));
// The first seconds include the time to compile the code.
await load(service, callers, 5);
const before = usedSeconds();
const runsPerCoreSecond = (await load(service, callers, 8)).length / (usedSeconds() - before);
// The servers first finish writing what that load has left.
await load(service, 1, 4);
const figures: Figures = { runsPerCoreSecond, aloneMs: median(await load(service, 1, 2)) };
await service.close();
console.log(JSON.stringify(figures));
