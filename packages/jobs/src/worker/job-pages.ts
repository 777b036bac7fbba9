/** Reads the jobs in one state, page by page. */
import type { QueryOptions, ClientOf } from "@synod/calls/internal";
import type { JobPage, JobPageRequest, JobPosition, ListedJob } from "../machine/job-lists.ts";
import type { queues } from "../machine/queues.ts";

const stagesOf: Readonly<Record<string, readonly JobPageRequest["stage"][]>> = {
  waiting: ["waiting", "blocked"],
  delayed: ["retrying", "delayed"],
  retrying: ["retrying"],
  active: ["active"],
  dead: ["dead"],
};

export interface JobRange {
  readonly queue: string;
  readonly state: string;
  /** Where a job of an earlier page has stood. */
  readonly from?: { readonly stage: string; readonly position: JobPosition } | undefined;
}

/** @throws TypeError for an unknown state */
export async function* jobPages(
  client: ClientOf<typeof queues>,
  { queue, state, from: start }: JobRange,
  options: QueryOptions,
): AsyncGenerator<readonly ListedJob[], void> {
  const stages = Object.hasOwn(stagesOf, state) ? stagesOf[state] : undefined;
  if (stages === undefined)
    throw new TypeError(`state: expected waiting, delayed, retrying, active or dead, got ${state}`);
  const passed = Math.max(
    0,
    stages.findIndex((stage) => stage === start?.stage),
  );
  for (const stage of stages.slice(passed)) {
    // A job that the caller retries may fail again, and would then be listed again and again.
    let left: number | undefined;
    let from = stage === start?.stage ? start.position : undefined;
    do {
      const page: JobPage = await client.page({ queue, stage, from }, options);
      left ??= page.total;
      yield page.jobs.slice(0, left);
      left -= page.jobs.length;
      from = page.next;
    } while (from !== undefined && left > 0);
  }
}
