/** The views of the jobs of a queue. */
import type { JobRow, Views } from "@synod/cli/console-api";
import type { JobState, Queue } from "@synod/client";
import { pageRows, type Asked } from "./request.ts";
import { showLine, showWhole } from "./values.ts";

/** A page begins at a position in the queue. */
export async function jobsView(queue: Queue<unknown>, asked: Asked): Promise<Views["jobs"]> {
  const from = asked.whole("from") ?? 0;
  const counts = await queue.counts(asked.options);
  // `list` refuses other states.
  const state = asked.text("state") as JobState;
  const rows: JobRow[] = [];
  let position = 0;
  for await (const job of queue.list({ ...asked.options, state })) {
    if (rows.length === pageRows) return { rows, counts, next: String(position) };
    if (position++ >= from) rows.push({ ...job, data: showLine(job.data) });
  }
  return { rows, counts };
}

export async function jobView(queue: Queue<unknown>, asked: Asked): Promise<Views["job"]> {
  const job = await queue.job(asked.text("id"), asked.options);
  return { job: job === undefined || job.state === "completed" ? job : { ...job, data: showWhole(job.data) } };
}
