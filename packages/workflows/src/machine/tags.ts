/** Keeps the index of tags, which has a row for each tag of a run. */
import { requireText } from "@synod/machines/internal";
import { workflowLimits } from "./limits.ts";
import type { StoredRun, Tags, WorkflowTables } from "./tables.ts";

export type Tag = readonly [name: string, value: string];

/** The runs that have a step in a backoff are listed as if they had this tag. */
export const retryingTag: Tag = ["", "retrying"];

/** @throws TypeError, RangeError */
export function requireTags(tags: Tags): Tags {
  if (Object.prototype.toString.call(tags) !== "[object Object]")
    throw new TypeError('tags: expected an object such as { tenant: "acme" }');
  const entries = Object.entries(tags);
  if (entries.length > workflowLimits.tags) throw new RangeError(`tags: a run may have ${workflowLimits.tags} of them`);
  for (const [name, value] of entries) {
    requireText("the name of a tag", name, workflowLimits.nameLength);
    requireText(`tags.${name}`, value);
  }
  return tags;
}

export function tagsOf({ tags = {}, isRetrying }: Readonly<StoredRun>): Tag[] {
  return isRetrying === true ? [retryingTag, ...Object.entries(tags)] : Object.entries(tags);
}

/** Adds the rows for the present state of the run, or deletes them. */
export function setTags({ tagged }: WorkflowTables, run: Readonly<StoredRun>, isListed: boolean): void {
  if (run.tags === undefined && run.isRetrying !== true) return;
  const { queue, state, startedAt, number, id } = run;
  for (const [name, value] of tagsOf(run)) {
    if (isListed) tagged.put({ queue, name, value, state, startedAt, number, id });
    else tagged.delete([queue, name, value, state, startedAt, number]);
  }
}
