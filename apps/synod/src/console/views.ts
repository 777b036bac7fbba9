/** All that the console can read. */
import type { Views } from "@synod/cli/console-api";
import { jobsView, jobView, schedulesView } from "./jobs.ts";
import { keysView, keyView, versionView } from "./keys.ts";
import { locksView, pageByName } from "./lists.ts";
import { nodesView } from "./nodes.ts";
import type { Asked } from "./request.ts";
import { runValueView, runView } from "./run.ts";
import { runsView } from "./runs.ts";
import type { Selections } from "./selections.ts";
import type { Source } from "./source.ts";
import { stateView } from "./state.ts";
import { tableView } from "./table.ts";

export function viewsOf(
  source: Source,
  selections: Selections,
): { readonly [View in keyof Views]: (asked: Asked) => Promise<Views[View]> } {
  const { cluster, name, mayWrite, problems } = source;
  const store = cluster.client();
  const inspector = cluster.inspect();
  return {
    session: async () => ({ cluster: name, mayWrite }),
    nodes: () => nodesView(source),
    findings: async () => ({ problems: await problems?.() }),
    keys: (asked) => keysView(store, asked),
    key: (asked) => keyView(source, store, asked),
    version: (asked) => versionView(store, asked),
    machines: async ({ options }) => ({
      machines: await inspector.machines(options),
      executorNode: await inspector.executorNode(options),
    }),
    state: (asked) => stateView(inspector, asked),
    table: (asked) => tableView(inspector, asked),
    queues: async (asked) => pageByName(await inspector.queues(asked.options), asked),
    jobs: (asked) => jobsView(cluster, asked),
    job: (asked) => jobView(cluster.queue(asked.text("queue")), asked),
    workflows: async (asked) => pageByName(await inspector.workflows(asked.options), asked),
    runs: (asked) => runsView(cluster, asked),
    run: (asked) => runView(cluster, asked),
    "run-value": (asked) => runValueView(cluster.workflow(asked.text("workflow")), asked),
    bulk: async (asked) => selections.progress(asked),
    schedules: (asked) => schedulesView(inspector, asked),
    locks: (asked) => locksView(inspector, asked),
  };
}
