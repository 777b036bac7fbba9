/** The view of the runs of a workflow. */
import type { Views } from "@synod/cli/console-api";
import type { RunSummary } from "@synod/workflows/internal";
import { runFilterOf } from "./filter.ts";
import { BadRequest, pageRows, type Asked } from "./request.ts";
import type { Source } from "./source.ts";

type Cluster = Pick<Source["cluster"], "inspect" | "workflow">;

/**
 * A page begins at a time, so that it stays in place while new runs start. Many runs may start in one millisecond, so `from`
 * also has the number of those that earlier pages have shown.
 */
export async function runsView(cluster: Cluster, asked: Asked): Promise<Views["runs"]> {
  const workflow = cluster.workflow(asked.text("workflow"));
  const from = asked.optional("from");
  if (from !== undefined && !/^\d+-\d+$/.test(from)) throw new BadRequest("from: expected TIME-COUNT");
  const [startedUntil, shown = 0] = from?.split("-").map(Number) ?? [];
  const counts = await countsOf(cluster, workflow.name, asked);
  const rows: RunSummary[] = [];
  let time = startedUntil;
  let position = 0;
  for await (const run of workflow.list({
    ...asked.options,
    ...runFilterOf(asked),
    isNewestFirst: true,
    startedUntil,
  })) {
    if (run.startedAt !== time) {
      time = run.startedAt;
      position = 0;
    }
    if (rows.length === pageRows) return { rows, counts, next: `${time}-${position}` };
    if (time !== startedUntil || position >= shown) rows.push(run);
    position += 1;
  }
  return { rows, counts };
}

async function countsOf(cluster: Cluster, name: string, { options }: Asked): Promise<Views["runs"]["counts"]> {
  const summary = (await cluster.inspect().workflows(options)).find((each) => each.name === name);
  const { retrying = 0, unserved = 0, counts = await cluster.workflow(name).counts(options) } = summary ?? {};
  const { running, waiting, ...others } = counts;
  const all = Object.values(counts).reduce((sum, count) => sum + count);
  return { all, running, waiting, retrying, unserved, ...others };
}
