/** The views of the jobs of a queue, and of the schedules. */
import type { JobGroup, JobRow, Views } from "@synod/cli/console-api";
import type { Inspector } from "@synod/client";
import { queues } from "@synod/jobs/internal";
import { type Queue, infoOf, jobPages } from "@synod/jobs/internal/worker";
import { BadRequest, pageRows, type Asked } from "./request.ts";
import type { Source } from "./source.ts";
import { showLine, showWhole } from "./values.ts";

const byUrgency: readonly JobGroup[] = ["dead", "retrying", "waiting", "active", "delayed"];

/** A page begins at the stage and position of a job, so it reads none of those before it. */
export async function jobsView(cluster: Source["cluster"], asked: Asked): Promise<Views["jobs"]> {
  const queue = asked.text("queue");
  const summary = (await cluster.inspect().queues(asked.options)).find(({ name }) => name === queue);
  const { waiting = 0, delayed = 0, retrying = 0, active = 0, dead = 0 } = summary ?? {};
  const counts = { waiting, delayed, retrying, active, dead };
  // `jobPages` refuses other states.
  const given = asked.optional("state") as JobGroup | undefined;
  const state = given ?? byUrgency.find((each) => counts[each] > 0) ?? "waiting";
  const rows: JobRow[] = [];
  for await (const jobs of jobPages(cluster.clientOf(queues), { queue, state, from: startOf(asked) }, asked.options)) {
    for (const job of jobs) {
      if (rows.length === pageRows) return { rows, state, counts, next: `${job.stage}.${job.position.join(".")}` };
      const info = infoOf(job);
      rows.push({ ...info, data: showLine(info.data) });
    }
  }
  return { rows, state, counts };
}

function startOf(asked: Asked): { readonly stage: string; readonly position: readonly [number, number] } | undefined {
  const from = asked.optional("from");
  if (from === undefined) return undefined;
  const [, stage, rank, place] = /^([a-z]+)\.(-?\d{1,16})\.(-?\d{1,16})$/.exec(from) ?? [];
  if (stage === undefined) throw new BadRequest("from: expected the next of an earlier page");
  return { stage, position: [Number(rank), Number(place)] };
}

export async function jobView(queue: Queue<unknown>, asked: Asked): Promise<Views["job"]> {
  const job = await queue.job(asked.text("id"), asked.options);
  return { job: job === undefined || job.state === "completed" ? job : { ...job, data: showWhole(job.data) } };
}

export async function schedulesView(inspector: Inspector, asked: Asked): Promise<Views["schedules"]> {
  const read = await inspector.schedules({ from: asked.optional("from"), limit: pageRows + 1, ...asked.options });
  return { rows: read.slice(0, pageRows), next: read[pageRows]?.name };
}
