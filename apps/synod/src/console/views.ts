/** All that the console can read. */
import type { Views } from "@synod/cli/console-api";
import { jobsView, jobView, schedulesView } from "./jobs.ts";
import { keysView, keyView } from "./keys.ts";
import { nodesView } from "./nodes.ts";
import type { Asked } from "./request.ts";
import { runsView, runView } from "./runs.ts";
import type { Source } from "./source.ts";
import { stateView } from "./state.ts";
import { tableView } from "./table.ts";

export function viewsOf(source: Source): { readonly [View in keyof Views]: (asked: Asked) => Promise<Views[View]> } {
  const { cluster, name, mayWrite, problems } = source;
  const store = cluster.client();
  const inspector = cluster.inspect();
  return {
    session: async () => ({ cluster: name, mayWrite }),
    nodes: () => nodesView(source),
    findings: async () => ({ problems: await problems?.() }),
    keys: (asked) => keysView(store, asked),
    key: (asked) => keyView(source, store, asked),
    machines: async ({ options }) => ({
      machines: await inspector.machines(options),
      executorNode: await inspector.executorNode(options),
    }),
    state: (asked) => stateView(inspector, asked),
    table: (asked) => tableView(inspector, asked),
    queues: async ({ options }) => ({ queues: await inspector.queues(options) }),
    jobs: (asked) => jobsView(cluster, asked),
    job: (asked) => jobView(cluster.queue(asked.text("queue")), asked),
    workflows: async ({ options }) => ({ workflows: await inspector.workflows(options) }),
    runs: (asked) => runsView(cluster.workflow(asked.text("workflow")), asked),
    run: (asked) => runView(cluster.workflow(asked.text("workflow")), asked),
    schedules: (asked) => schedulesView(inspector, asked),
    locks: async ({ options }) => ({ locks: await inspector.locks(options) }),
  };
}
